/**
 * What Vitrine does while its installation is replaced or removed. Running processes continue, with all of their routes
 * and threads (`running-build.ts`). That is why a gateway can stay ready if no fit host could take its clients.
 *
 * No process is started, because it would run another release. Such a broker would upgrade its directory, which cannot
 * be undone, and such a service would exchange messages with a parent that may not understand them.
 */
import { type ChildProcess, fork, type ForkOptions } from "node:child_process";
import { CHECK_INTERVAL_MS, checkInstallation, watchInstallation } from "./installation-watch.ts";

/** Only the command that a user started knows how it is restarted, and passes that on to its children. */
const ADVICE_VARIABLE = "VITRINE_RESTART_ADVICE";

export const RESTART_COMMAND = "stop its command and run it again";
export const RESTART_CONTAINER = "restart its container";
/** For callers who may not learn paths. */
export const REPLACED_BRIEFLY = "Vitrine's installation was replaced or removed; its log says how to restart it";

let restartAdvice = process.env[ADVICE_VARIABLE] ?? RESTART_COMMAND;
let report = (_message: string): void => {};

const withAdvice = (replacement: string) => `${replacement}; when Vitrine is installed, ${restartAdvice}`;

/** What has happened and how to fix it, or null if the running build is installed. */
export function replacementMessage(): string | null {
  const replacement = checkInstallation();
  return replacement && withAdvice(replacement);
}

/** Reports each replacement once, and its end. `advice` is an instruction, such as "run `vitrine restart`". */
export function reportReplacements(advice: string, warn: (message: string) => void): void {
  [restartAdvice, report] = [advice, warn];
  watchInstallation((replacement) =>
    warn(
      replacement !== null
        ? `No process can start or restart, because ${withAdvice(replacement)}. The running ones keep serving.`
        : "The running release is installed again, so processes can start.",
    ),
  );
}

/** Starts one of the installation's programs. Throws a message for the user if it would not be this release. */
export function forkProgram(entry: string | URL, args: readonly string[], options: ForkOptions = {}): ChildProcess {
  const obstacle = replacementMessage();
  if (obstacle !== null) throw new Error(obstacle);
  return fork(entry, args, { ...options, env: { ...(options.env ?? process.env), [ADVICE_VARIABLE]: restartAdvice } });
}

/** Starts the process `name` now, or when the running build is installed again, so that it does not fail in a loop. */
export function whenInstalled(name: string, start: () => void): void {
  const obstacle = replacementMessage();
  if (obstacle === null) return start();
  report(`Cannot start ${name}, because ${obstacle}.`);
  // Unlike a watch, this keeps a supervisor alive whose only child has exited.
  const timer = setInterval(() => {
    if (checkInstallation() !== null) return;
    clearInterval(timer);
    start();
  }, CHECK_INTERVAL_MS);
}
