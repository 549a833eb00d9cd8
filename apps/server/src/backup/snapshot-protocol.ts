/** What `vitrine backup`, a host's broker and its snapshot process exchange (SPEC.md). */
import { join } from "node:path";
import { STORED_SETTINGS_FILE } from "../data-directory/stored-settings.ts";
import { UNIT_FILE } from "../host/systemd-unit.ts";

/** The methods of `CutNode`, then the transfer. */
export type SnapshotStep =
  | "prepare"
  | "log-ends"
  | "hold-sealed"
  | "capture"
  | "is-current"
  | "resume"
  | "release"
  | "list"
  | "next-file"
  | "close";

export type SnapshotReply = { readonly result?: unknown } | { readonly error: string };

export interface SnapshotListing {
  /** In the order in which `next-file` sends them. */
  readonly files: readonly { readonly name: string; readonly sizeBytes: number }[];
  readonly unreadable: readonly string[];
  /** The text of each of `HOST_FILES`; null if it is missing. */
  readonly hostFiles: readonly (string | null)[];
}

/** The files that an operator may have edited on a host. */
export const HOST_FILES = [
  "broker.json",
  "gateway.json",
  UNIT_FILE,
  STORED_SETTINGS_FILE,
  "security/required-settings.json",
];

/** Either side gives up after this long without progress. */
export const IDLE_MS_MAX = 120_000;

export const transferFileOf = (logDir: string): string => join(logDir, "backup-transfer", "file");
