/** Reads a log and its rotated predecessor, `NAME.1`, as one sequence of lines, and continues across rotations. */
import { closeSync, fstatSync, openSync, readSync, statSync } from "node:fs";
import { errorCodeOf } from "@vitrine/app-server/outcome";

const CHUNK_BYTES = 64 * 1024;
/** A longer line is returned in pieces. */
const LINE_BYTES_MAX = 1024 * 1024;
const LF = 0x0a;

interface OpenFile {
  readonly fd: number;
  readonly inode: bigint;
  position: number;
}

export class LogFile {
  /** When the file of the latest line was last written. */
  modifiedMs = 0;
  readonly #path: string;
  /** Oldest first. A descriptor keeps its file readable after a rename or deletion. */
  readonly #files: OpenFile[] = [];
  #partial = Buffer.alloc(0);

  /** Starts before the last `tail` lines. */
  constructor(path: string, tail = Infinity) {
    this.#path = path;
    this.#openNewFiles();
    let wanted = tail;
    if (tail !== Infinity) for (const file of this.#files.toReversed()) wanted -= seekBack(file, wanted);
  }

  /** The lines since the previous call. Unless `isFinal`, a line waits for its line break. */
  *lines(isFinal: boolean): Generator<string> {
    // Before reading, because the writer may append to the renamed file until the new one exists.
    this.#openNewFiles();
    for (const file of this.#files.slice()) {
      const { size, mtimeMs } = fstatSync(file.fd);
      this.modifiedMs = mtimeMs;
      if (size < file.position) file.position = 0;
      while (file.position < size) {
        const chunk = readAt(file.fd, file.position, CHUNK_BYTES);
        if (chunk.length === 0) break;
        file.position += chunk.length;
        const bytes = Buffer.concat([this.#partial, chunk]);
        const end = bytes.lastIndexOf(LF) + 1 || (bytes.length > LINE_BYTES_MAX ? bytes.length : 0);
        this.#partial = bytes.subarray(end);
        if (end > 0)
          yield* bytes
            .toString("utf8", 0, end)
            .replace(/\r?\n$/, "")
            .split(/\r?\n/);
      }
      if (this.#files.length > 1) closeSync(this.#files.shift()!.fd);
    }
    if (isFinal && this.#partial.length > 0) yield this.#partial.toString();
  }

  close(): void {
    for (const { fd } of this.#files.splice(0)) closeSync(fd);
  }

  #openNewFiles(): void {
    const newest = this.#files.at(-1);
    const current = statSync(this.#path, { bigint: true, throwIfNoEntry: false });
    if (newest !== undefined && (current === undefined || current.ino === newest.inode)) return;
    const opened = [`${this.#path}.1`, this.#path].flatMap(openIfExists);
    for (const file of opened) {
      // If the log was deleted instead of rotated, its predecessor has been read already.
      const isOld = newest !== undefined && file !== opened.at(-1) && fstatSync(file.fd).mtimeMs < this.modifiedMs;
      if (isOld || this.#files.some(({ inode }) => inode === file.inode)) closeSync(file.fd);
      else this.#files.push(file);
    }
  }
}

function openIfExists(path: string): OpenFile[] {
  try {
    const fd = openSync(path, "r");
    return [{ fd, inode: fstatSync(fd, { bigint: true }).ino, position: 0 }];
  } catch (error) {
    if (errorCodeOf(error) === "ENOENT") return [];
    throw error;
  }
}

function readAt(fd: number, position: number, length: number): Buffer {
  const bytes = Buffer.allocUnsafe(length);
  return bytes.subarray(0, readSync(fd, bytes, 0, length, position));
}

/** Positions the file before its last `count` lines, and returns how many it has of those. */
function seekBack(file: OpenFile, count: number): number {
  const { size } = fstatSync(file.fd);
  file.position = size;
  if (count === 0 || size === 0) return 0;
  let found = 0;
  for (let end = size - 1; end > 0; end -= CHUNK_BYTES) {
    const start = Math.max(0, end - CHUNK_BYTES);
    const chunk = readAt(file.fd, start, end - start);
    for (let at = chunk.length - 1; at >= 0; at--) {
      if (chunk[at] !== LF || ++found < count) continue;
      file.position = start + at + 1;
      return count;
    }
  }
  file.position = 0;
  return found + 1;
}
