import { StreamsError } from "../api/errors.ts";

/** The file is damaged, or is not a state file of this version. Delete it and restore from the changelogs. */
export class CorruptStateError extends StreamsError {
  override name = "CorruptStateError";
}

/** Converts a failure of SQLite or the file system to an error that no exception handler skips. */
export function databaseError(path: string, cause: unknown): StreamsError {
  if (cause instanceof StreamsError) return cause;
  const { code = "", message } = cause as { code?: string; message: string };
  if (code === "SQLITE_FULL" || code === "ENOSPC")
    return new StreamsError(`cannot write state file ${path}: the disk is full; free some space or change stateDir`, {
      cause,
    });
  if (code.startsWith("SQLITE_CORRUPT") || code === "SQLITE_NOTADB")
    return new CorruptStateError(`state file ${path} is corrupt (${message}); it must be restored from the changelog`, {
      cause,
    });
  return new StreamsError(
    `cannot use state file ${path}: ${message} (${code}); check the free space and permissions of stateDir`,
    { cause },
  );
}
