/**
 * Which records a file already has, although their offsets are not committed (IO14a). A hidden file beside it gets
 * these offsets and the bytes of each append before the append. After a crash, the append is completed from there, and
 * redelivered records are skipped. If the file no longer fits, the log is discarded: a repeat is better than a loss.
 *
 * Two hidden files are overwritten in turn, so a crash during the write of one entry leaves the previous one. Creating
 * and renaming a file for each entry would make every sync wait for the file system's journal.
 */
import { constants, open, readFile, rm, writeFile } from "node:fs/promises";
import { basename, dirname, join } from "node:path";
import { crc32 } from "node:zlib";
import type { TopicOffset, TopicPartition } from "@vitrine/connect/plugin";
import type { Located } from "../partition-runs.ts";
import type { AppendedFile } from "./appended-file.ts";
import { readAt } from "./fingerprint.ts";
import { statFile } from "./found-files.ts";

/** The directory takes no new file, or none with so long a name. */
const NOT_ALLOWED = new Set(["EACCES", "EPERM", "EROFS", "ENAMETOOLONG"]);
const CHECKSUM_BYTES = 4;

/** The offsets of a partition from `from` up to, but without, `next`. */
interface Range {
  readonly topicId: string | null;
  readonly from: number;
  readonly next: number;
}

/** Stored as a line of JSON, between a checksum and the bytes. The rest of a longer, earlier entry may follow those. */
interface Entry {
  readonly sequence: number;
  readonly inode: string;
  readonly start: number;
  readonly length: number;
  readonly ranges: readonly (readonly [string, Range])[];
}

const idOf = ({ topic, partition }: TopicPartition) => `${topic}-${partition}`;

export const isAppendLog = (name: string) => /^\..*\.vitrine-progress$/.test(name);

export class AppendLog {
  readonly #file: string;
  readonly #prefix: string;
  /** Of the newest stored entry. */
  #sequence = 0;
  /** null: it must be recovered. */
  #ranges: Map<string, Range> | null = null;
  #isStored = false;
  #warn: ((message: string) => void) | null;

  constructor(file: string, connector: string, warn: (message: string) => void) {
    this.#file = file;
    this.#prefix = join(dirname(file), `.${basename(file)}.${crc32(connector).toString(16)}`);
    this.#warn = warn;
  }

  /** Completes an interrupted append, and returns what the file does not have of these `partitionRuns`. */
  async unwritten<One extends Located>(runs: readonly (readonly One[])[]): Promise<One[][]> {
    const ranges = (this.#ranges ??= await this.#recover());
    const isNew = ({ original }: One) => {
      const range = ranges.get(idOf(original));
      if (range === undefined || original.offset >= range.next) return true;
      if (range.topicId === (original.topicId ?? null) && original.offset >= range.from) return false;
      // The topic was recreated, or its offsets were reset.
      ranges.delete(idOf(original));
      return true;
    };
    // Offsets increase within a run, so all that follow a new record are new.
    return runs.flatMap((run) => {
      const first = run.findIndex(isNew);
      return first === -1 ? [] : [run.slice(first)];
    });
  }

  /** Appends the bytes of these runs of records. */
  async append(target: AppendedFile, runs: readonly (readonly Located[])[], bytes: Uint8Array): Promise<void> {
    const ranges = this.#ranges!;
    for (const run of runs) {
      const at = run[0]!.original;
      const { topicId = null, offset } = at;
      const known = ranges.get(idOf(at));
      const from = known?.topicId === topicId ? known.from : offset;
      ranges.set(idOf(at), { topicId, from, next: run.at(-1)!.original.offset + 1 });
    }
    this.#ranges = null;
    const file = await statFile(this.#file);
    // Not for a device or a pipe.
    if (file !== null) {
      // The new entry vouches for the earlier appends.
      await target.sync();
      await this.#store({ inode: file.inode, start: file.sizeBytes, ranges: [...ranges] }, bytes);
    }
    await target.append(bytes);
    this.#ranges = ranges;
  }

  /** Records below these offsets arrive again only if someone resets the offsets, and are then written again. */
  async committed(offsets: readonly TopicOffset[]): Promise<void> {
    const ranges = this.#ranges;
    if (ranges === null) return;
    for (const at of offsets) {
      const range = ranges.get(idOf(at));
      if (range !== undefined && at.offset < range.next) ranges.set(idOf(at), { ...range, from: at.offset });
      else ranges.delete(idOf(at));
    }
    if (ranges.size > 0 || !this.#isStored) return;
    // The older entry first, so that it is never taken for the newest.
    for (const sequence of [this.#sequence + 1, this.#sequence]) await rm(this.#pathOf(sequence), { force: true });
    this.#isStored = false;
  }

  async #store(append: Omit<Entry, "sequence" | "length">, bytes: Uint8Array): Promise<void> {
    const entry: Entry = { ...append, sequence: this.#sequence + 1, length: bytes.length };
    const text = `${JSON.stringify(entry)}\n`;
    const checksum = Buffer.alloc(CHECKSUM_BYTES);
    checksum.writeUInt32BE(crc32(bytes, crc32(text)));
    try {
      await using handle = await open(this.#pathOf(entry.sequence), constants.O_WRONLY | constants.O_CREAT, 0o600);
      this.#isStored = true;
      await writeFile(handle, [Buffer.concat([checksum, Buffer.from(text)]), bytes]);
      await handle.datasync();
      this.#sequence = entry.sequence;
    } catch (error) {
      const { code = "", message } = error as NodeJS.ErrnoException;
      if (!NOT_ALLOWED.has(code)) throw error;
      this.#warn?.(`a crash can repeat lines of ${this.#file}: ${message}; let the worker write to its directory`);
      this.#warn = null;
    }
  }

  #pathOf(sequence: number): string {
    return `${this.#prefix}.${sequence % 2}.vitrine-progress`;
  }

  /** null: there is none, or a crash interrupted its write, so that its append has not begun. */
  async #read(sequence: number): Promise<(Entry & { readonly bytes: Buffer }) | null> {
    const stored = await readFile(this.#pathOf(sequence)).catch((error: NodeJS.ErrnoException) => {
      if (error.code === "ENOENT" || NOT_ALLOWED.has(error.code ?? "")) return null;
      throw error;
    });
    if (stored === null) return null;
    this.#isStored = true;
    const bytesAt = stored.indexOf("\n", CHECKSUM_BYTES) + 1;
    try {
      const entry = JSON.parse(stored.toString("utf8", CHECKSUM_BYTES, bytesAt)) as Entry;
      const end = bytesAt + entry.length;
      const isComplete = crc32(stored.subarray(CHECKSUM_BYTES, end)) === stored.readUInt32BE();
      return isComplete ? { ...entry, bytes: stored.subarray(bytesAt, end) } : null;
    } catch {
      return null;
    }
  }

  async #recover(): Promise<Map<string, Range>> {
    const entries = [await this.#read(0), await this.#read(1)].filter((entry) => entry !== null);
    const [newest] = entries.toSorted((one, other) => other.sequence - one.sequence);
    if (newest === undefined) return new Map();
    const { sequence, inode, start, ranges, bytes } = newest;
    this.#sequence = sequence;
    const file = await statFile(this.#file);
    if (file?.inode !== inode || file.sizeBytes < start) return new Map();
    await using handle = await open(this.#file, "a+");
    const present = await readAt(handle, start, bytes.length);
    if (!present.equals(bytes.subarray(0, present.length))) return new Map();
    await handle.appendFile(bytes.subarray(present.length));
    await handle.datasync();
    return new Map(ranges);
  }
}
