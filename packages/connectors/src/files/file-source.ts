/** Reads lines, NDJSON or CSV from one file and its rotated copies, or from all files of a directory. */
import type { Position, SourceContext, SourceOffset, SourceRecord, SourceTask } from "@vitrine/connect/plugin";
import { defineSource } from "@vitrine/connect/plugin";
import { unlink } from "node:fs/promises";
import { basename } from "node:path";
import { RE2JS } from "re2js";
import { pause } from "../pause.ts";
import { RetriableError } from "../retriable-error.ts";
import { isAppendLog } from "./append-log.ts";
import { FileFormat } from "./file-format.ts";
import { type FilePosition, filePositionOf, isFromEarlierRelease, type LastRead, lastReadOf } from "./file-position.ts";
import {
  cleanupOf,
  csvTypesOf,
  FILE_SOURCE_SETTINGS,
  fileNameMatcher,
  type FileSourceConfig,
  formatOf,
  PER_CELL_TYPES,
  SPOOL_DIR_CLASSES,
  validateFileSource,
} from "./file-source-settings.ts";
import { moveInto } from "./finished-files.ts";
import { FollowedFile } from "./followed-file.ts";
import {
  missingFileWarning,
  type FoundFile,
  findFiles,
  findWithRotated,
  isCompressed,
  isRotated,
  isTransient,
  statFile,
} from "./found-files.ts";
import { checkCompressed, findSuccessors, hasContent } from "./rotated-copies.ts";
import type { FileRecord } from "./file-splitter.ts";

/** Directory scans may take a tenth of the time. */
const SCAN_SHARE = 10;
/** Files that are held open, so that a deleted one can still be read to its end. */
const OPEN_MAX = 256;
/** Far more files than can be finished before their reset offsets are stored. */
const FINISHED_MAX = 10_000;
const QUIET_MS_DEFAULT = 10_000;
const REPORTED_FILES_MAX = 10;
/** A log may have been rotated and compressed unseen if the task has not scanned for this long. */
const UNWATCHED_MS = 10_000;
const NO_KEY = { value: null };

interface Source {
  readonly file: FollowedFile;
  /** From the latest scan. */
  found: FoundFile;
  /** It has not been modified for `last.line.wait.ms`, and its end has not been handled since that scan. */
  isQuiet: boolean;
}

class FileSourceTask implements SourceTask {
  readonly #config: FileSourceConfig;
  /** Set by `start`. */
  #format!: FileFormat;
  /** Offsets have the types of the CSV columns. */
  #hasTypes = false;
  readonly #accepts: (name: string) => boolean;
  /** By inode, in reading order. */
  #sources = new Map<string, Source>();
  #context: SourceContext | null = null;
  #nextScanMs = 0;
  #isMissing = false;
  /** The offset of the last record in the newest file, and that file if this task read it. */
  #last: { readonly offset: Position; readonly file: FollowedFile | null } | null = null;
  /** By name, the stored offsets of a directory's files, until the first scan. */
  #unchecked = new Map<string, LastRead>();
  /** By inode, where to start in rotated files that the stored offsets do not lead to (IO16a). */
  readonly #successors = new Map<string, FilePosition | null>();
  /** By inode, the quiet files whose last line waits for its line break (IO10). */
  readonly #unfinished = new Map<string, FoundFile>();
  #problems = "";
  /** Inodes of the rotated files that the last scan did not recognize: old ones, and copies of what was read. */
  #unknown = new Set<string>();
  /** Unread lines may be in a copy, so nothing is read before the next search for successors. */
  #mustSearch = false;
  /** The file of each batch that is not written yet, oldest first. */
  readonly #inFlight: FollowedFile[] = [];
  /** Inodes of files that were moved or deleted, whose stored offsets may not be reset yet. */
  readonly #finished = new Set<string>();
  /** Resets the offset of the file that was just moved or deleted. */
  #reset: SourceOffset | null = null;
  /** Only defined if files are moved or deleted, because each call costs a message between threads. */
  readonly written?: () => void;

  constructor(config: FileSourceConfig) {
    this.#config = config;
    this.#accepts = fileNameMatcher(config["input.file.pattern"]);
    if (cleanupOf(config) !== "NONE" || config["error.path"]) this.written = () => void this.#inFlight.shift();
  }

  async start(context: SourceContext): Promise<void> {
    this.#context = context;
    const config = this.#config;
    const offsets = (await context.allOffsets?.()) ?? [];
    const types = csvTypesOf(config, formatOf(config) === "csv" && isFromEarlierRelease(offsets));
    this.#resume(offsets);
    this.#hasTypes = types !== "text" && types !== PER_CELL_TYPES;
    const pattern = config["record.start.pattern"];
    // RE2 matches in linear time, whatever the log contains.
    const beginning = pattern === null ? null : RE2JS.compile(pattern);
    this.#format = new FileFormat(config, types, beginning && ((line) => beginning.matcher(line).find()));
  }

  async poll(signal: AbortSignal): Promise<readonly SourceRecord[]> {
    try {
      while (!signal.aborted) {
        if (this.#mustSearch || performance.now() >= this.#nextScanMs) await this.#scan();
        for (const source of this.#sources.values()) {
          if (this.#mustSearch) break;
          const records = await this.#next(source);
          if (this.#reset !== null) return [];
          if (records.length === 0) continue;
          if (this.written !== undefined) this.#inFlight.push(source.file);
          return records;
        }
        if (!this.#mustSearch) await pause(Math.max(1, this.#nextScanMs - performance.now()), signal);
      }
      return [];
    } catch (error) {
      throw isTransient(error) ? new RetriableError((error as Error).message) : error;
    }
  }

  checkpoint(): SourceOffset | null {
    const reset = this.#reset;
    this.#reset = null;
    return reset;
  }

  async stop(): Promise<void> {
    await Promise.all([...this.#sources.values()].map(({ file }) => file.close()));
  }

  #resume(offsets: readonly Position[]): void {
    const { file, "input.path": directory } = this.#config;
    const reads = offsets
      .flatMap((offset) => {
        const read = lastReadOf(offset);
        return read === null ? [] : [{ offset, read, name: basename(offset["filename"] as string) }];
      })
      .toSorted((one, other) => one.read.modifiedMs - other.read.modifiedMs);
    if (directory !== null) this.#unchecked = new Map(reads.map(({ name, read }) => [name, read]));
    const last = reads.findLast(({ name }) => file !== null && (name === basename(file) || isRotated(file, name)));
    if (last !== undefined) this.#last = { offset: last.offset, file: null };
  }

  async #findSuccessors(): Promise<void> {
    const { file, "input.path": directory } = this.#config;
    if (this.#unchecked.size > 0) await checkCompressed(directory!, this.#unchecked);
    this.#unchecked.clear();
    this.#successors.clear();
    if (file === null || this.#last === null) return;
    const last = lastReadOf(this.#last.offset, this.#last.file?.isOpen)!;
    const { same, later } = await findSuccessors(file, last);
    if (same !== null && !this.#sources.has(same.inode)) this.#successors.set(same.inode, last.position);
    for (const { inode } of later) if (!this.#sources.has(inode)) this.#successors.set(inode, null);
  }

  async #next(source: Source): Promise<SourceRecord[]> {
    const { file } = source;
    if (file.hasMore) {
      do {
        const records = this.#records(source, await file.read(this.#config["batch.size"]));
        if (records.length > 0) return records;
        if (this.#mustSearch) return await this.#afterOverwrite(source);
      } while (file.hasMore);
      if (this.#sources.size > OPEN_MAX && source.isQuiet) await file.close();
    }
    if (!source.isQuiet) return [];
    source.isQuiet = false;
    if (!file.hasOpenRecord && file.headless === null && this.written === undefined) return [];
    if (this.#unfinished.has(source.found.inode) && this.#isFollowed(source)) return [];
    // The scan may be old, and a writer may have resumed since.
    const now = await statFile(file.path);
    if (now?.inode === source.found.inode && now.changedMs !== source.found.changedMs) return [];
    const last = file.takeLast();
    const mayContinue = now?.inode === source.found.inode && this.#isFollowed(source);
    if (last?.isOpen === true && mayContinue && !this.#format.isComplete(last)) {
      file.putBack(last);
      this.#unfinished.set(source.found.inode, source.found);
      return [];
    }
    if (last !== null) {
      source.isQuiet = true;
      return this.#records(source, [last]);
    }
    const message = file.headless === null || file.hasErrors ? null : this.#format.headerError(file.headless);
    if (message !== null) this.#reject(file, `${file.path}: ${message}`);
    const isFinished = now?.inode === source.found.inode && file.isReadAt(now.changedMs);
    if (isFinished && !this.#inFlight.includes(file)) await this.#cleanUp(source);
    return [];
  }

  async #afterOverwrite({ file, found }: Source): Promise<[]> {
    if (this.#last?.file === file) this.#last = { ...this.#last, file: null };
    // It may now be a copy of lines that were read, which the search decides.
    if (this.#isRotated(found)) {
      this.#sources.delete(found.inode);
      await file.close();
    }
    return [];
  }

  #isRotated({ path }: FoundFile): boolean {
    const { file } = this.#config;
    return file !== null && basename(file) !== basename(path);
  }

  /** Whether a writer may continue the file after any pause. Otherwise a quiet file counts as finished. */
  #isFollowed({ found }: Source): boolean {
    return this.#config["last.line.wait.ms"] === null && !this.#isRotated(found) && cleanupOf(this.#config) === "NONE";
  }

  /** Forgets the files that have changed or disappeared, and reports the others. */
  #reportUnfinished(all: readonly FoundFile[]): void {
    const changedMs = new Map(this.#unfinished.size === 0 ? [] : all.map((found) => [found.inode, found.changedMs]));
    for (const [inode, found] of this.#unfinished)
      if (changedMs.get(inode) !== found.changedMs) this.#unfinished.delete(inode);
    const problems = Array.from(
      this.#unfinished.values().take(REPORTED_FILES_MAX),
      ({ path }) =>
        `the last line of ${path} has no line break, so it is not read yet; if files are complete without one, ` +
        "set last.line.wait.ms or finished.path",
    );
    if (problems.join() !== this.#problems) this.#context!.reportProblems(problems);
    this.#problems = problems.join();
  }

  async #cleanUp({ file, found }: Source): Promise<void> {
    const { "finished.path": finishedPath, "error.path": errorPath } = this.#config;
    const cleanup = cleanupOf(this.#config);
    if (file.hasErrors && errorPath) await moveInto(file.path, errorPath);
    else if (cleanup === "MOVE") await moveInto(file.path, finishedPath!);
    // The skipped records exist nowhere else.
    else if (cleanup === "DELETE" && !file.hasErrors) await unlink(file.path);
    else return;
    await file.close();
    this.#sources.delete(found.inode);
    if (this.#config["input.path"] === null) return;
    // The next file with this inode is a new one, even if it has the same content (IO19).
    const sourceOffset = { filename: file.path, position: 0, ...(this.#hasTypes && { types: null }) };
    this.#reset = { sourcePartition: { inode: found.inode }, sourceOffset };
    this.#finished.delete(found.inode);
    this.#finished.add(found.inode);
    if (this.#finished.size > FINISHED_MAX) this.#finished.delete(this.#finished.values().next().value!);
  }

  async #scan(): Promise<void> {
    const wasUnwatched = this.#nextScanMs === 0 || performance.now() - this.#nextScanMs > UNWATCHED_MS;
    if (wasUnwatched || this.#mustSearch) await this.#findSuccessors();
    this.#mustSearch = false;
    const startedMs = performance.now();
    const all = await this.#find();
    await this.#reportMissing(all.length === 0);
    this.#reportUnfinished(all);
    const present = new Set(all.map(({ inode }) => inode));
    const sources = new Map<string, Source>();
    for (const [inode, source] of this.#sources) {
      if (present.has(inode)) continue;
      // A deleted file can be read to its end while it is open.
      source.isQuiet = true;
      const { file } = source;
      file.markDeleted();
      if (file.isOpen && (file.hasMore || file.hasOpenRecord)) sources.set(inode, source);
      else await file.close();
    }
    for (const found of all) {
      const ageMs = Math.max(0, Date.now() - found.modifiedMs);
      const known = this.#sources.get(found.inode)?.file;
      if (known === undefined && ageMs < this.#config["file.minimum.age.ms"]) continue;
      const file = known ?? (await this.#follow(found));
      if (file === null) continue;
      file.path = found.path;
      file.updateStatus(found.sizeBytes, found.changedMs);
      const source = { file, found, isQuiet: ageMs >= (this.#config["last.line.wait.ms"] ?? QUIET_MS_DEFAULT) };
      file.isFinished = source.isQuiet && !this.#isFollowed(source);
      sources.set(found.inode, source);
      // Also tracked here, so that `stop` closes it if this scan fails.
      this.#sources.set(found.inode, source);
      if (all.length - sources.size >= OPEN_MAX && (known === undefined || !file.hasMore)) await file.close();
    }
    this.#sources = sources;
    for (const inode of sources.keys()) this.#successors.delete(inode);
    const tookMs = performance.now() - startedMs;
    this.#nextScanMs =
      performance.now() + Math.max(this.#config["poll.interval.ms"], Math.min(tookMs * SCAN_SHARE, 10_000));
  }

  async #reportMissing(isMissing: boolean): Promise<void> {
    const { file } = this.#config;
    if (file === null || isMissing === this.#isMissing) return;
    const problem = isMissing ? await missingFileWarning(file) : null;
    if (problem !== null) this.#context!.log("warn", problem);
    this.#context!.reportConnection(problem);
    this.#isMissing = isMissing;
  }

  async #find(): Promise<FoundFile[]> {
    const { file, "input.path": directory } = this.#config;
    if (directory !== null)
      return await findFiles(directory, (name) => this.#accepts(name) && !isCompressed(name) && !isAppendLog(name));
    // All successors are read, so only the oldest counts as the newest known copy.
    const [oldest] = this.#successors.keys();
    const unknown = new Set<string>();
    const all = await findWithRotated(file!, async (found) => {
      const { inode } = found;
      if (this.#successors.has(inode)) return inode === oldest;
      if (this.#sources.has(inode)) return true;
      const stored = this.#unknown.has(inode) ? null : await this.#stored(inode);
      // A new copy can have the inode of a deleted one.
      if (stored !== null && (await hasContent(found, stored))) return true;
      unknown.add(inode);
      return false;
    });
    this.#mustSearch = this.#nextScanMs !== 0 && !unknown.isSubsetOf(this.#unknown);
    this.#unknown = unknown;
    // Unless the log was renamed, an unknown file after a known one is a copy, which is read only as a successor.
    const current = all.find((found) => !this.#isRotated(found));
    if (this.#last === null || current === undefined || !all.some(({ inode }) => unknown.has(inode))) return all;
    const isRenamed = !this.#sources.has(current.inode) && (await this.#stored(current.inode)) === null;
    return isRenamed ? all : all.filter(({ inode }) => !unknown.has(inode));
  }

  async #follow({ path, inode }: FoundFile): Promise<FollowedFile | null> {
    try {
      return await FollowedFile.follow(path, this.#successors.get(inode) ?? (await this.#stored(inode)), {
        splitter: (position, header) => this.#format.splitter(position, header),
        header: this.#format.headerSearch,
        recordBytesMax: this.#config["record.max.bytes"],
        onOverwritten: (now) => {
          this.#context!.log("info", `${now} has new content and is read from its beginning`);
          this.#mustSearch = this.#config.file !== null;
        },
      });
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code === "ENOENT") return null;
      throw error;
    }
  }

  async #stored(inode: string): Promise<FilePosition | null> {
    if (this.#finished.delete(inode)) return null;
    const [stored = null] = await this.#context!.offsets([{ inode }]);
    return stored && filePositionOf(stored);
  }

  #records({ file, found }: Source, batch: readonly FileRecord[]): SourceRecord[] {
    if (batch.length === 0) return [];
    const { path: filename, header } = file;
    if (header !== null && header.start > 0 && batch[0]!.start === header.end)
      this.#context!.log("info", `${filename}: skipped ${header.start} bytes above the header row`);
    const { topic, "input.path": directory, "timestamp.mode": timestampMode } = this.#config;
    const headers = directory === null ? [] : [{ key: "file.name", value: basename(filename) }];
    const timestampMs = timestampMode === "FILE_TIME" ? found.modifiedMs : null;
    const sourcePartition = { inode: found.inode };
    const records: SourceRecord[] = [];
    for (const [i, result] of this.#format.read(batch, file).entries()) {
      if (result instanceof Error)
        this.#reject(file, `${filename}, the record that ends at byte ${batch[i]!.end}: ${result.message}`);
      else if (result !== undefined) {
        const { key = NO_KEY, value } = result;
        records.push({
          topic,
          key,
          value,
          headers,
          timestampMs,
          sourcePartition,
          sourceOffset: file.positionAfter(batch[i]!, this.#hasTypes),
        });
      }
    }
    const offset = records.at(-1)?.sourceOffset;
    if (offset !== undefined && Number(offset["modifiedMs"]) >= Number(this.#last?.offset["modifiedMs"] ?? 0))
      this.#last = { offset, file };
    return records;
  }

  #reject(file: FollowedFile, message: string): void {
    if (this.#config["halt.on.error"])
      throw new Error(`${message}; correct the file, or skip such records with halt.on.error=false`);
    file.hasErrors = true;
    this.#context!.reportSkipped(message);
  }
}

export const fileSource = defineSource({
  name: "FileStreamSource",
  aliases: [
    "FileStreamSourceConnector",
    "org.apache.kafka.connect.file.FileStreamSourceConnector",
    ...SPOOL_DIR_CLASSES,
  ],
  version: "1.0",
  type: "source",
  doc: "Reads lines, NDJSON or CSV from a file or a directory, as they are written.",
  config: FILE_SOURCE_SETTINGS,
  validate: validateFileSource,
  task: (config) => new FileSourceTask(config),
});
