/** Signing in to a cluster without security, where only process control, fault rules and the lab require it. */
import { useMutation } from "@tanstack/react-query";
import { useState } from "react";
import { signInWithToken } from "../../access/session.ts";
import { useIsGuest } from "../../access/use-access.ts";
import { useClusterInfo } from "../../live/selectors.ts";
import { Button } from "../../ui/button.tsx";
import { CommandLine } from "../../ui/command-line.tsx";
import { FormDialog } from "../../ui/dialog.tsx";
import { InputField } from "../../ui/field.tsx";

/** The gateway redirects a ticket that it rejects to this fragment. Read before the router replaces the URL. */
const wasRejected = globalThis.location?.hash === "#link-rejected";

export function GuestSignIn() {
  const [title, setTitle] = useState(wasRejected ? "This sign-in link was already used or has expired" : null);
  const hasProcesses = useClusterInfo()?.process_control === true;
  if (!useIsGuest() || !hasProcesses) return null;
  return (
    <>
      <Button className="max-sm:hidden" onClick={() => setTitle("Sign in")} data-testid="guest-sign-in">
        Sign in
      </Button>
      {title !== null && <TokenDialog title={title} onClose={() => setTitle(null)} onDone={() => setTitle(null)} />}
    </>
  );
}

export function TokenDialog({ title, onClose, onDone }: { title: string; onClose: () => void; onDone?: () => void }) {
  const [token, setToken] = useState("");
  const signIn = useMutation({ mutationFn: () => signInWithToken(token.trim()).then(onDone), gcTime: 0 });
  return (
    <FormDialog
      title={title}
      description="Controlling brokers, injecting faults and running the lab require a sign-in."
      onClose={onClose}
      testId="token-sign-in"
      submit={{ children: "Sign in" }}
      onSubmit={signIn.mutate}
    >
      <CommandLine label="Run this in the directory where you started the cluster" command="npx vitrine open" />
      <InputField
        label="Or paste the token that was printed at startup"
        error={signIn.error?.message}
        type="password"
        autoFocus
        required
        value={token}
        onValue={setToken}
      />
    </FormDialog>
  );
}
