/** Lists a source's files in a directory. Files are identified by inode, because rotation renames log files. */
import { readdir, stat } from "node:fs/promises";
import { basename, dirname, extname, join, resolve } from "node:path";

export interface FoundFile {
  readonly path: string;
  readonly inode: string;
  readonly sizeBytes: number;
  readonly modifiedMs: number;
  /** The ctime, which unlike the mtime also changes when a copy preserves times. */
  readonly changedMs: number;
}

/** With more files, scanning the directory would take longer than reading them. */
const FILES_MAX = 20_000;

/** The regular files whose names are accepted, oldest modification first. Files deleted during the scan are omitted. */
export async function findFiles(directory: string, accepts: (name: string) => boolean): Promise<FoundFile[]> {
  const names = (await namesIn(directory)).filter(accepts);
  if (names.length > FILES_MAX)
    throw new Error(
      `${directory} has ${names.length} matching files, but at most ${FILES_MAX} can be watched; ` +
        "narrow input.file.pattern, or move finished files away",
    );
  const found = await Promise.all(names.map((name) => statFile(join(directory, name))));
  return found
    .filter((file) => file !== null)
    .toSorted((a, b) => a.modifiedMs - b.modifiedMs || (a.path < b.path ? -1 : 1));
}

const TRANSIENT_CODES = new Set([
  "EMFILE",
  "ENFILE",
  "EIO",
  "ESTALE",
  "EAGAIN",
  "EBUSY",
  "ETIMEDOUT",
  "ENOSPC",
  "EDQUOT",
]);

/** Whether a file system error may go away without a change of the configuration. */
export function isTransient(error: unknown): boolean {
  const { code = "", cause } = error as NodeJS.ErrnoException;
  return TRANSIENT_CODES.has(code) || (cause instanceof Error && isTransient(cause));
}

async function namesIn(directory: string): Promise<string[]> {
  try {
    return await readdir(directory);
  } catch (error) {
    const { code, message } = error as NodeJS.ErrnoException;
    const explanation =
      code === "ENOENT" ? "it does not exist on the worker's host; create it, or correct the path" : message;
    throw new Error(`the directory ${directory} cannot be read: ${explanation}`, { cause: error });
  }
}

/** The warning for a missing file. Throws if the path is a directory. */
export async function missingFileWarning(path: string): Promise<string> {
  const isDirectory = await stat(path).then(
    (stats) => stats.isDirectory(),
    () => false,
  );
  if (isDirectory) throw new Error(`${path} is a directory; to read the files in it, set input.path instead of file`);
  return `the file ${resolve(path)} does not exist on the worker's host yet; it will be read once it is created`;
}

/** Keeps microseconds, which a double holds exactly enough to compare. */
export function millisOf(timeNs: bigint): number {
  return Number(timeNs / 1000n) / 1000;
}

/** Null if there is no regular file at `path`. */
export async function statFile(path: string): Promise<FoundFile | null> {
  try {
    const stats = await stat(path, { bigint: true });
    if (!stats.isFile()) return null;
    const { ino, size, mtimeMs, ctimeNs } = stats;
    return {
      path,
      inode: String(ino),
      sizeBytes: Number(size),
      modifiedMs: Number(mtimeMs),
      changedMs: millisOf(ctimeNs),
    };
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === "ENOENT") return null;
    throw error;
  }
}

export function isCompressed(name: string): boolean {
  return /\.(?:gz|bz2|xz|zst|zip|lz4|Z)$/.test(name);
}

/**
 * Whether `name` is a rotated copy of `path`: `app.log.1`, `app.log-20260101`, `app-2026-01-01.log` or `app.1.log`.
 * Compressed files are excluded.
 */
export function isRotated(path: string, name: string): boolean {
  const original = basename(path);
  if (name === original || isCompressed(name)) return false;
  const extension = extname(original);
  const stem = original.slice(0, original.length - extension.length);
  const dated = /^[.\-_]\d[\d.\-_T:Z]*$/;
  if (name.startsWith(original) && dated.test(name.slice(original.length))) return true;
  return (
    extension !== "" &&
    name.startsWith(stem) &&
    name.endsWith(extension) &&
    dated.test(name.slice(stem.length, name.length - extension.length))
  );
}

/**
 * The file at `path`, preceded by its rotated copies from the newest known one on. Older copies were already read, or
 * predate the connector.
 */
export async function findWithRotated(
  path: string,
  isKnown: (file: FoundFile) => Promise<boolean>,
): Promise<FoundFile[]> {
  const name = basename(path);
  const all = await findFiles(dirname(path), (other) => other === name || isRotated(path, other));
  // Normalizes "./" and "//" as `findFiles` does.
  const own = join(dirname(path), name);
  const current = all.filter((file) => file.path === own);
  const rotated = all.filter((file) => file.path !== own);
  for (let i = rotated.length - 1; i >= 0; i--)
    if (await isKnown(rotated[i]!)) return [...rotated.slice(i), ...current];
  return current;
}
