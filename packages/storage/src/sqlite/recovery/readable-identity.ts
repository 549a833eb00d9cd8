import { join } from "node:path";
import { describeUnreadable, retryingReads, START_RETRY_MS_MAX, UnreadableFile } from "../disk/read-errors.ts";
import { DIRECTORY_FILE } from "../files/file-names.ts";
import { readJsonFile } from "../files/json-file.ts";
import type { ResolvedOptions } from "../options.ts";

/** Applies DF14 to directory.json, which is read before the storage thread starts. */
export function awaitReadableIdentity({ dir, readRetryMs }: ResolvedOptions): void {
  try {
    retryingReads(Math.min(readRetryMs, START_RETRY_MS_MAX), () => readJsonFile(join(dir, DIRECTORY_FILE)));
  } catch (error) {
    throw error instanceof UnreadableFile ? new Error(describeUnreadable(dir, error), { cause: error }) : error;
  }
}
