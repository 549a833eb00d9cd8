/**
 * An index in memory for the files that have no key index yet, above all the active one (L112). Lookups build and
 * extend it, so writes never pay for it, and neither do logs in which no key is looked up.
 */
import { eachKeyHash, ProtocolError } from "@vitrine/protocol";
import { DamagedRange, type ExtentReader, type FileExtent } from "../reading/extent-reader.ts";
import type { BatchRow, IndexRow } from "../reading/read-statements.ts";

export type BatchOffsets = Pick<IndexRow, "base_offset" | "last_offset">;

const MEMORY_BYTES_MAX = 64 * 1024 * 1024;
/** A log that was used more recently is not evicted, because rebuilding indexes in turn costs more than scanning. */
const EVICTION_IDLE_MS = 60_000;
const CHUNK_KEYS = 16_384;
/** The cost of reading a row, expressed as bytes of a batch. */
const ROW_COST_BYTES = 1024;
/** A batch's first and last offset, and the number of hashes up to its end. */
const BATCH_NUMBERS = 3;

/** Unsorted, because a native search of a whole file's hashes takes only about a millisecond. */
interface Chunk<Hashes = Int32Array | number[], Batches = Float64Array | number[]> {
  readonly hashes: Hashes;
  readonly batches: Batches;
}

/** The keys of one log's batches in one file, for the offsets from `from` to `upTo`. */
export class KeyRun {
  readonly path: string;
  readonly from: number;
  upTo: number;
  /** A batch could not be read, and only a scan reports that correctly. */
  isBroken = false;
  sizeBytes = 0;
  #open: Chunk<number[], number[]> = { hashes: [], batches: [] };
  readonly #full: Chunk[] = [];

  constructor(path: string, from: number) {
    this.path = path;
    this.from = this.upTo = from;
  }

  /** Adds batches until it reaches `upTo` or has read `bytesMax`. Returns the bytes read. */
  extend(reader: ExtentReader, upTo: number, bytesMax: number): number {
    let bytes = 0;
    if (this.upTo >= upTo) return bytes;
    try {
      for (const row of reader.batches(this.upTo, Infinity)) {
        // A search can end inside a batch, which still has to be added.
        if (row.base_offset >= upTo) break;
        this.#add(row);
        bytes += row.size_bytes + ROW_COST_BYTES;
        if (bytes >= bytesMax || this.upTo >= upTo) return bytes;
      }
      this.upTo = Math.max(this.upTo, upTo);
    } catch (error) {
      if (!(error instanceof DamagedRange || error instanceof ProtocolError)) throw error;
      this.isBroken = true;
    }
    return bytes;
  }

  /** The batches that overlap the range and have a key with this hash. */
  *find(hash: number, from: number, upTo: number, isNewestFirst: boolean): Generator<BatchOffsets> {
    const chunks = [...this.#full, this.#open];
    for (const chunk of isNewestFirst ? chunks.toReversed() : chunks) {
      if (chunk.batches.length === 0 || chunk.batches[0]! >= upTo || chunk.batches.at(-2)! < from) continue;
      const found = batchesIn(chunk, hash | 0).filter((batch) => batch.base_offset < upTo && batch.last_offset >= from);
      yield* isNewestFirst ? found.toReversed() : found;
    }
  }

  #add({ bytes, base_offset, last_offset }: BatchRow): void {
    const { hashes, batches } = this.#open;
    const before = hashes.length;
    eachKeyHash(bytes, (hash) => hashes.push(hash | 0) > 0);
    this.upTo = last_offset + 1;
    if (hashes.length === before) return;
    batches.push(base_offset, last_offset, hashes.length);
    this.sizeBytes += 4 * (hashes.length - before) + 8 * BATCH_NUMBERS;
    if (hashes.length < CHUNK_KEYS) return;
    this.#full.push({ hashes: Int32Array.from(hashes), batches: Float64Array.from(batches) });
    this.#open = { hashes: [], batches: [] };
  }
}

function batchesIn({ hashes, batches }: Chunk, hash: number): BatchOffsets[] {
  const found: BatchOffsets[] = [];
  let batchAt = 0;
  for (let at = hashes.indexOf(hash); at >= 0; at = hashes.indexOf(hash, batches[batchAt + 2])) {
    while (batches[batchAt + 2]! <= at) batchAt += BATCH_NUMBERS;
    found.push({ base_offset: batches[batchAt]!, last_offset: batches[batchAt + 1]! });
  }
  return found;
}

interface LogRuns {
  readonly contentVersion: number;
  runs: KeyRun[];
  usedMs: number;
}

export class RecentKeys {
  readonly #logs = new Map<string, LogRuns>();
  readonly #bytesMax: number;

  constructor(bytesMax = MEMORY_BYTES_MAX) {
    this.#bytesMax = bytesMax;
  }

  /** Null if the extent has to be scanned. */
  runOf(logKey: string, contentVersion: number, { path, fromOffset }: FileExtent): KeyRun | null {
    const nowMs = performance.now();
    const known = this.#logs.get(logKey);
    const log = known?.contentVersion === contentVersion ? known : { contentVersion, runs: [], usedMs: nowMs };
    log.usedMs = nowMs;
    this.#logs.set(logKey, log);
    // A compaction changes the version at each step, and lookups must advance meanwhile.
    if (known !== undefined && known !== log) return null;
    let run = log.runs.find((one) => one.path === path && one.from <= fromOffset && fromOffset <= one.upTo);
    if (run?.isBroken === true) return null;
    if (run === undefined) log.runs.push((run = new KeyRun(path, fromOffset)));
    return run;
  }

  /** Frees what it can, and returns whether runs may grow. */
  makeRoom(): boolean {
    const sizeOf = ({ runs }: LogRuns) => runs.reduce((sum, { sizeBytes }) => sum + sizeBytes, 0);
    let bytes = this.#logs.values().reduce((sum, log) => sum + sizeOf(log), 0);
    for (const [key, log] of this.#logs) {
      if (bytes < this.#bytesMax) break;
      if (performance.now() - log.usedMs < EVICTION_IDLE_MS) continue;
      bytes -= sizeOf(log);
      this.#logs.delete(key);
    }
    return bytes < this.#bytesMax;
  }

  /** Call when the file has got its own index, or was deleted. */
  forget(path: string): void {
    for (const [key, log] of this.#logs) {
      log.runs = log.runs.filter((run) => run.path !== path);
      if (log.runs.length === 0) this.#logs.delete(key);
    }
  }
}
