/** Why a host's start or its node failed, for `vitrine status`. A service manager hides the host's output. */
import { mkdirSync } from "node:fs";
import { dirname, join } from "node:path";
import { errorMessageOf } from "@vitrine/core";
import { readIfExists, removeFile, writeAtomically } from "../data-directory/atomic-file.ts";

export interface HostFailure {
  /** In ISO 8601. */
  readonly at: string;
  readonly message: string;
}

const fileOf = (hostDir: string) => join(hostDir, "logs", "last-failure.json");

/** `message` is null after a successful start. */
export function recordFailure(hostDir: string, message: string | null, warn: (text: string) => void): void {
  const file = fileOf(hostDir);
  try {
    if (message === null) return removeFile(file);
    mkdirSync(dirname(file), { recursive: true, mode: 0o700 });
    writeAtomically(file, { at: new Date().toISOString(), message } satisfies HostFailure);
  } catch (error) {
    warn(`Cannot update ${file} for \`vitrine status\`: ${errorMessageOf(error)}`);
  }
}

export function readLastFailure(hostDir: string): HostFailure | null {
  try {
    return JSON.parse(readIfExists(fileOf(hostDir)) ?? "null") as HostFailure | null;
  } catch {
    // The rest of the status is still valid, and the host's output has the same message.
    return null;
  }
}
