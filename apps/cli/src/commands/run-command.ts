/** Runs a data command: locates the cluster, provides output and interruption, and turns errors into exit codes. */
import { constants } from "node:os";
import { errorCodeOf } from "@vitrine/app-server/outcome";
import { onPackageManagerGone } from "@vitrine/app-server/package-manager";
import { ClusterApi } from "@vitrine/app-server/cluster-api";
import { CommandError, EXIT } from "@vitrine/app-server/command-error";
import { escapeText } from "@vitrine/app-server/terminal-text";
import { fetchFor } from "./credentials.ts";
import { type ClusterOptions, locateClusterOrBundle } from "./locate-cluster.ts";

export interface CommonOptions extends ClusterOptions {
  readonly json?: boolean;
}

/** The reader of standard output has exited, as `head` does. This is not a failure. */
class OutputClosed extends Error {}

/**
 * Resolves once the operating system has accepted the data, so a slow reader slows the caller down. Rejects when
 * `signal` is aborted, even if the reader has stopped reading.
 */
export function write(data: string | Uint8Array, signal?: AbortSignal): Promise<void> {
  return new Promise((resolve, reject) => {
    signal?.throwIfAborted();
    const onAbort = () => reject(signal!.reason as Error);
    signal?.addEventListener("abort", onAbort);
    process.stdout.write(data, (error) => {
      signal?.removeEventListener("abort", onAbort);
      if (!error) resolve();
      else if (["EPIPE", "ECONNRESET"].includes(errorCodeOf(error))) reject(new OutputClosed());
      else reject(new CommandError(`Cannot write to standard output: ${error.message}`));
    });
  });
}

/** Prints `value` with `--json`, otherwise `text`. */
export function print({ json }: CommonOptions, value: unknown, text: string): Promise<void> {
  return write(`${json ? escapeText(JSON.stringify(value)) : text}\n`);
}

export function warn(message: string): void {
  process.stderr.write(`vitrine: ${escapeText(message)}\n`);
}

export const warnOfRetry = ({ message }: Error): void => warn(`${message.replace(/\.$/, "")}. Retrying.`);

let signalExitCode: number | null = null;

/** Replaces the default handling of Ctrl-C, so that a command can finish its current step and clean up. */
export function interruption(): AbortSignal {
  const controller = new AbortController();
  const interrupt = (signal: "SIGINT" | "SIGTERM" | "SIGHUP") => {
    signalExitCode ??= 128 + constants.signals[signal];
    controller.abort();
  };
  // Not `once`: npx forwards the terminal's Ctrl-C, so the signal can arrive twice.
  for (const signal of ["SIGINT", "SIGTERM", "SIGHUP"] as const) process.on(signal, () => interrupt(signal));
  onPackageManagerGone(() => interrupt("SIGTERM"));
  return controller.signal;
}

export const isAbort = (error: unknown): boolean => error instanceof Error && error.name === "AbortError";

export function runCommand(options: CommonOptions, command: (api: ClusterApi) => Promise<void>): Promise<void> {
  return runAction(async () => {
    const location = await locateClusterOrBundle(options);
    if (!location.ok) throw new CommandError(location.message, EXIT.unreachable);
    await command(new ClusterApi(location.value, await fetchFor(location.value)));
  });
}

/** For a command that does not use the HTTP API. */
export async function runAction(action: () => Promise<void>): Promise<void> {
  // `write` reports errors through its callback.
  for (const stream of [process.stdout, process.stderr]) stream.on("error", () => {});
  try {
    await action();
  } catch (error) {
    if (error instanceof CommandError) {
      warn(error.message);
      process.exitCode = error.exitCode;
    } else if (!(error instanceof OutputClosed) && !isAbort(error)) throw error;
  }
  // A write to a reader that has stopped reading would keep the process alive.
  if (signalExitCode !== null) process.exit(signalExitCode);
}
