import { ProblemError } from "@vitrine/live-client";
import { Tooltip } from "radix-ui";
import { type FormEvent, useEffect } from "react";
import { upperFirst } from "@vitrine/core";
import { SESSION_ENDED_HASH, signIn } from "../../access/session.ts";
import { explain } from "../../rest/problem-error.ts";
import { clusterIcon } from "../../shell/cluster-label.ts";
import { Button } from "../../ui/button.tsx";
import { InputField } from "../../ui/field.tsx";
import { Notice } from "../../ui/notice.tsx";
import { root } from "../../url/root.ts";
import { useSignIn } from "./use-sign-in.ts";

/** Notices by the URL fragment that the console or the gateway redirected to. */
const notices: ReadonlyMap<string, string> = new Map([
  [SESSION_ENDED_HASH, "Your session has ended. Sign in again to continue."],
  ["#oidc-failed", "SSO sign-in failed. Try again, or ask an administrator to check the server's log."],
  ["#oidc-disabled", "Your account on this cluster is disabled or deleted. Ask an administrator to enable it."],
  ["#oidc-not-allowed", "Your account is not in a group that may use this cluster. Ask an administrator for access."],
  ["#link-rejected", "This sign-in link was already used or has expired."],
]);

/** Replaces the whole console at any URL, so signing in returns to that URL. */
export default function SignInPage({ methods }: { methods: readonly ("password" | "oidc")[] }) {
  useEffect(() => {
    document.title = "Sign in \u00b7 Vitrine";
  }, []);
  const notice = notices.get(location.hash);
  const next = encodeURIComponent(`${location.pathname}${location.search}`);
  return (
    <Tooltip.Provider>
      <main className="grid min-h-dvh place-items-center px-3 py-8">
        <div className="panel flex w-full max-w-sm flex-col gap-4 p-6" data-testid="sign-in">
          <header className="flex items-center gap-3">
            <img src={clusterIcon(null)} alt="" width={36} height={36} />
            <div className="min-w-0">
              <h1 className="text-lg leading-6 font-semibold tracking-tight">Sign in to Vitrine</h1>
              <p className="text-xs wrap-anywhere text-ink-3">{`${location.host}${root}`}</p>
            </div>
          </header>
          {notice !== undefined && (
            <Notice tone="warn" testId="sign-in-notice">
              {notice}
            </Notice>
          )}
          {methods.includes("password") && <PasswordForm />}
          {methods.includes("oidc") && (
            <a
              href={`${root}/v1/oidc/login?next=${next}`}
              className="inline-flex h-8 items-center justify-center rounded-md border border-line-strong px-3 text-sm font-medium hover:bg-hover"
              data-testid="sign-in-sso"
            >
              Sign in with SSO
            </a>
          )}
          {methods.length === 0 && <Notice tone="quiet">This server offers no sign-in method for browsers.</Notice>}
        </div>
      </main>
    </Tooltip.Provider>
  );
}

/** The inputs are uncontrolled, because some password managers fill them without an input event. */
function PasswordForm() {
  const request = useSignIn(signIn);
  const submit = (event: FormEvent<HTMLFormElement>) => {
    event.preventDefault();
    const { elements } = event.currentTarget;
    const value = (name: string) => (elements.namedItem(name) as HTMLInputElement).value;
    request.submit({ username: value("username").trim(), password: value("password") });
  };
  return (
    <form method="post" onSubmit={submit} className="flex flex-col gap-4">
      <InputField
        label="Username"
        name="username"
        autoComplete="username"
        autoCapitalize="none"
        autoFocus
        required
        data-testid="sign-in-username"
      />
      <InputField
        label="Password"
        help="The same username and password as for Kafka clients."
        name="password"
        type="password"
        autoComplete="current-password"
        required
        data-testid="sign-in-password"
      />
      {request.error !== null && (
        <Notice tone="bad" testId="sign-in-error">
          {signInError(request.error)}
        </Notice>
      )}
      <Button tone="primary" type="submit" data-testid="sign-in-submit">
        {request.isPending ? "Signing in" : "Sign in"}
      </Button>
    </form>
  );
}

function signInError(error: unknown): string {
  const status = error instanceof ProblemError ? error.problem.status : 0;
  if (status === 401) return "Incorrect username or password.";
  const { text } = explain(error);
  if (status >= 400 && status < 500) return upperFirst(text);
  return `The cluster is unavailable, so your password was not checked: ${text}`;
}
