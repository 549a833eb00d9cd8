/** Signing in to a cluster without security, where only process control, fault rules and the lab require it. */
import { useState } from "react";
import { signInWithToken } from "../../access/session.ts";
import { useIsGuest } from "../../access/use-access.ts";
import { useClusterInfo } from "../../live/selectors.ts";
import { Button } from "../../ui/button.tsx";
import { CommandLine } from "../../ui/command-line.tsx";
import { FormDialog } from "../../ui/dialog.tsx";
import { InputField } from "../../ui/field.tsx";
import { useSignIn } from "./use-sign-in.ts";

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
  const signIn = useSignIn((typed: string) => signInWithToken(typed.trim()).then(onDone));
  return (
    <FormDialog
      title={title}
      description="Controlling brokers, injecting faults and running the lab require a sign-in."
      onClose={onClose}
      testId="token-sign-in"
      submit={{ children: "Sign in" }}
      onSubmit={() => signIn.submit(token)}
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
