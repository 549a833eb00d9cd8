/**
 * Turns a disk error into a message with the fix, which differs for a full disk, missing permissions and corruption.
 */
/** The code of an error of SQLite, such as SQLITE_FULL; null for any other error. */
export function sqliteCode(error: unknown): string | null {
  // By its name: SQLite itself is loaded by the threads that use it.
  return error instanceof Error && error.name === "SqliteError" && "code" in error ? String(error.code) : null;
}

/** Nothing was written for want of room. SQLite has a word of its own where the index of a WAL cannot grow. */
export function isFull(error: unknown): boolean {
  const code = sqliteCode(error);
  return code === "SQLITE_FULL" || code === "SQLITE_IOERR_SHMSIZE";
}

/** Stored data fails a check that SQLite does not make. */
export class CorruptData extends Error {}

/**
 * A page is not what was written, or cannot be read. All statements are fixed, so an SQL error means a damaged schema.
 */
export function isDamage(error: unknown): error is Error {
  if (
    error instanceof CorruptData ||
    (error instanceof Error &&
      "code" in error &&
      error.code === "EIO" &&
      "syscall" in error &&
      error.syscall === "read")
  )
    return true;
  return /^SQLITE_(?:CORRUPT|NOTADB|ERROR$|TOOBIG|IOERR_(?:READ|SHORT_READ|CORRUPTFS))/.test(sqliteCode(error) ?? "");
}

/** The result of a read, or null if it meets damage. */
export function unlessDamaged<Result>(read: () => Result): Result | null {
  try {
    return read();
  } catch (error) {
    if (!isDamage(error)) throw error;
    return null;
  }
}

/** Another connection is in the way: for moments, unless somebody holds a transaction open. */
export function isBusy(error: unknown): boolean {
  return /^SQLITE_(?:BUSY|LOCKED)/.test(sqliteCode(error) ?? "");
}

/** There is no such file. Any other error says nothing of that. */
export function isMissing(error: unknown): boolean {
  return error instanceof Error && "code" in error && error.code === "ENOENT";
}

/** An error with its SQLite code, if it has one. */
export function describeError(error: unknown): string {
  return error instanceof Error ? `${sqliteCode(error) ?? error.name}: ${error.message}` : String(error);
}

export function directoryFailure(dir: string, reason: string): string {
  return `The log directory ${dir} failed (${reason}) and accepts no more writes. Check the disk, then restart the node.`;
}

/** Why a directory cannot be opened, in one sentence, and what to do, in another. Only damage is worth giving up what is there. */
export function whyNotOpened(dir: string, error: unknown): string {
  const why = error instanceof Error ? error.message : String(error);
  const code = sqliteCode(error);
  const systemCode = error instanceof Error && "syscall" in error && "code" in error ? String(error.code) : null;
  if (isFull(error) || systemCode === "ENOSPC" || systemCode === "EDQUOT")
    return (
      `${dir} cannot be opened because its disk is full. Free space on that disk without changing this ` +
      "directory, then restart the node."
    );
  const told = `${dir} cannot be opened (${code ? `${code}: ` : ""}${why}).`;
  if (/^(?:EACCES|EPERM|EROFS)$/.test(systemCode ?? "") || /^SQLITE_(?:CANTOPEN|READONLY|PERM)/.test(code ?? ""))
    return `${told} Give the user of this process write access to the directory and its files, then restart the node.`;
  if (systemCode !== null || code?.startsWith("SQLITE_IOERR")) return `${told} Check the disk, then restart the node.`;
  return `${told} Restore it from a replica: move the directory away and restart the node.`;
}
