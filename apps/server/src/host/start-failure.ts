/** Why a host's last start failed, for `vitrine status`. Under a service manager, its output is easy to miss. */
import { join } from "node:path";
import { readIfExists, removeFile, writeAtomically } from "../data-directory/atomic-file.ts";

export interface StartFailure {
  /** In ISO 8601. */
  readonly at: string;
  readonly message: string;
}

const fileOf = (hostDir: string) => join(hostDir, "logs", "start-failure.json");

/** `message` is null after a successful start. Throws file system errors. */
export function recordStart(hostDir: string, message: string | null): void {
  if (message === null) removeFile(fileOf(hostDir));
  else writeAtomically(fileOf(hostDir), { at: new Date().toISOString(), message } satisfies StartFailure);
}

export function readStartFailure(hostDir: string): StartFailure | null {
  try {
    return JSON.parse(readIfExists(fileOf(hostDir)) ?? "null") as StartFailure | null;
  } catch {
    // The rest of the status is still valid, and the node's log has the same message.
    return null;
  }
}
