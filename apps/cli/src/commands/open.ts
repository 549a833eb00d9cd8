/** `vitrine open`: prints a new console sign-in link, and opens it when run in a terminal. */
import { spawn } from "node:child_process";
import { durationText, type SessionReply } from "@vitrine/api";
import { consoleUrl } from "@vitrine/app-server/summary";
import type { ClusterApi } from "@vitrine/app-server/cluster-api";
import { type CommonOptions, print, warn } from "./run-command.ts";

export async function openConsole(api: ClusterApi, options: CommonOptions & { browser: boolean }): Promise<void> {
  const { url, token } = api.location;
  // An attached cluster has no sign-in, and neither has a caller without the token.
  const { control, security } = await api.json<SessionReply>("GET", "/session");
  const isSecured = security !== undefined && security.sign_in.length > 0;
  const maySignIn = isSecured ? security.user?.method === "password" : control;
  const issued = maySignIn ? await api.json<{ ticket: string; expires_ms: number }>("POST", "/tickets") : null;
  const link = issued === null ? `${url}/` : consoleUrl(url, encodeURIComponent(issued.ticket));
  await print(options, { url: link, signs_in: issued !== null, expires_ms: issued?.expires_ms ?? null }, link);
  if (options.json) return;
  if (issued === null && isSecured) warn("This link does not sign you in; that needs --user and the correct password.");
  else if (issued === null) {
    const reason = token === null ? "no token was given (--token or VITRINE_TOKEN)" : "the token was not accepted";
    warn(`This link does not sign you in, because ${reason}. Only starting and stopping brokers needs a sign-in.`);
  }
  if (!process.stdout.isTTY) return;
  if (issued !== null) warn(`The link works once, within ${durationText(issued.expires_ms)}.`);
  if (options.browser) launchBrowser(link);
}

/** No shell is involved, so the link stays one argument. */
function launchBrowser(link: string): void {
  const [program, ...args] = process.env.BROWSER
    ? [process.env.BROWSER]
    : process.platform === "win32"
      ? ["rundll32", "url.dll,FileProtocolHandler"]
      : [process.platform === "darwin" ? "open" : "xdg-open"];
  spawn(program, [...args, link], { detached: true, stdio: "ignore" })
    .on("error", () => warn(`Cannot run ${program}. Open the link in a browser.`))
    .unref();
}
