/**
 * Which records a file already has, although their offsets are not committed (IO14a). A hidden file beside it gets
 * these offsets and the bytes of each append before the append. After a crash, the append is completed from there, and
 * redelivered records are skipped. If the file no longer fits, the log is discarded: a repeat is better than a loss.
 */
import { open, readFile, rename, rm, writeFile } from "node:fs/promises";
import { basename, dirname, join } from "node:path";
import { crc32 } from "node:zlib";
import type { TopicOffset, TopicPartition } from "@vitrine/connect/plugin";
import { type Located, partitionRuns } from "../partition-runs.ts";
import type { AppendedFile } from "./appended-file.ts";
import { readAt } from "./fingerprint.ts";
import { statFile } from "./found-files.ts";

/** The directory takes no new file, or none with so long a name. */
const NOT_ALLOWED = new Set(["EACCES", "EPERM", "EROFS", "ENAMETOOLONG"]);

/** The offsets of a partition from `from` up to, but without, `next`. */
interface Range {
  readonly topicId: string | null;
  readonly from: number;
  readonly next: number;
}

interface Entry {
  readonly inode: string;
  readonly start: number;
  readonly ranges: readonly (readonly [string, Range])[];
}

const idOf = ({ topic, partition }: TopicPartition) => `${topic}-${partition}`;

export const isAppendLog = (name: string) => /^\..*\.vitrine-progress(?:\.new)?$/.test(name);

export class AppendLog {
  readonly #file: string;
  readonly #path: string;
  /** null: it must be recovered. */
  #ranges: Map<string, Range> | null = null;
  #isStored = false;
  #warn: ((message: string) => void) | null;

  constructor(file: string, connector: string, warn: (message: string) => void) {
    this.#file = file;
    this.#path = join(dirname(file), `.${basename(file)}.${crc32(connector).toString(16)}.vitrine-progress`);
    this.#warn = warn;
  }

  /** Completes an interrupted append, and returns the records that the file does not have. */
  async unwritten<One extends Located>(records: readonly One[]): Promise<One[]> {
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
    const runs = partitionRuns(records).map((run) => {
      const first = run.findIndex(isNew);
      return first === -1 ? [] : run.slice(first);
    });
    return ([] as One[]).concat(...runs);
  }

  /** Appends the bytes of these records. */
  async append(target: AppendedFile, records: readonly Located[], bytes: Uint8Array): Promise<void> {
    const ranges = this.#ranges!;
    for (const run of partitionRuns(records)) {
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
    await rm(this.#path, { force: true });
    this.#isStored = false;
  }

  async #store(entry: Entry, bytes: Uint8Array): Promise<void> {
    try {
      await writeFile(`${this.#path}.new`, [`${JSON.stringify(entry)}\n`, bytes], { flush: true, mode: 0o600 });
      await rename(`${this.#path}.new`, this.#path);
      this.#isStored = true;
    } catch (error) {
      const { code = "", message } = error as NodeJS.ErrnoException;
      if (!NOT_ALLOWED.has(code)) throw error;
      this.#warn?.(`a crash can repeat lines of ${this.#file}: ${message}; let the worker write to its directory`);
      this.#warn = null;
    }
  }

  async #recover(): Promise<Map<string, Range>> {
    const stored = await readFile(this.#path).catch((error: NodeJS.ErrnoException) => {
      if (error.code === "ENOENT" || NOT_ALLOWED.has(error.code ?? "")) return null;
      throw error;
    });
    if (stored === null) return new Map();
    this.#isStored = true;
    const entryEnd = stored.indexOf("\n");
    const { inode, start, ranges } = JSON.parse(stored.toString("utf8", 0, entryEnd)) as Entry;
    const bytes = stored.subarray(entryEnd + 1);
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
