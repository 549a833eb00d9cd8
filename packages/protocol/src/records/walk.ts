import { ProtocolError } from "../protocol-error.ts";
import { Reader } from "../reader.ts";

/** Per-record validation rules. */
export interface RecordRules {
  /** `cleanup.policy` contains compact. */
  readonly needsKeys: boolean;
  /** Milliseconds since 1970, inclusive; -Infinity and Infinity: no bound. */
  readonly earliestMs: number;
  readonly latestMs: number;
}

export interface RecordProblem {
  readonly batchIndex: number;
  readonly message: string;
}

/** Values computed from a batch's records, independently of its header. */
export interface WalkedRecords {
  /** The max timestamp; -1 if no record has one. */
  readonly newestMs: number;
  /** Whether the offset deltas are 0, 1, 2, ... */
  readonly hasSequentialOffsets: boolean;
  /** The number of records that violate a rule. */
  readonly invalidCount: number;
  readonly hasInvalidTimestamp: boolean;
  /** The first `PROBLEMS_MAX` invalid records. */
  readonly problems: readonly RecordProblem[];
}

/** Further invalid records are only counted. */
const PROBLEMS_MAX = 1_000;
const NO_TIMESTAMP = -1;
/** An upper bound on the bytes that the fast path reads up to and including the key length. */
const FAST_PATH_HEAD_BYTES = 16;
/** Larger than any timestamp delta on the fast path, and still a V8 small integer. */
const DELTA_MAX = 2 ** 29;

/**
 * Validates a batch's decompressed records without allocating them. Throws ProtocolError (INVALID_RECORD) unless the
 * bytes are exactly `recordCount` records (format v2, KIP-98).
 */
export function walkRecords(
  bytes: Uint8Array,
  from: number,
  { recordCount, baseTimestampMs }: { readonly recordCount: number; readonly baseTimestampMs: number },
  rules: RecordRules,
): WalkedRecords {
  const walk = new Walk(bytes, from, baseTimestampMs, rules);
  while (walk.index < recordCount) {
    walk.scanFast(recordCount);
    if (walk.index < recordCount) walk.scanOne();
  }
  walk.finish(recordCount);
  return walk;
}

class Walk implements WalkedRecords {
  newestMs = NO_TIMESTAMP;
  hasSequentialOffsets = true;
  invalidCount = 0;
  hasInvalidTimestamp = false;
  readonly problems: RecordProblem[] = [];
  index = 0;
  readonly #reader: Reader;
  readonly #baseTimestampMs: number;
  readonly #rules: RecordRules;

  constructor(bytes: Uint8Array, from: number, baseTimestampMs: number, rules: RecordRules) {
    this.#reader = new Reader(bytes, from);
    this.#baseTimestampMs = baseTimestampMs;
    this.#rules = rules;
  }

  /**
   * The fast path, for valid records without headers whose varints are short. It stops before the first other record.
   * It runs for every produced record, so it uses only locals and makes no calls, which is three times as fast as
   * `scanOne`.
   */
  scanFast(recordCount: number): void {
    const bytes = this.#reader.source;
    const { length } = bytes;
    const lastStart = length - FAST_PATH_HEAD_BYTES;
    const base = this.#baseTimestampMs;
    const { earliestMs, latestMs, needsKeys } = this.#rules;
    const earliest = boundedDelta(earliestMs - base);
    const latest = boundedDelta(latestMs - base);
    let newest = -DELTA_MAX;
    let start = this.#reader.at;
    let { index } = this;
    for (; index < recordCount && start <= lastStart; index++) {
      let at = start;
      // Zig-zag varints: the value's low bit is the sign, and each byte's high bit means that another follows.
      let size = bytes[at++]!;
      if (size > 0x7f) {
        const high = bytes[at++]!;
        if (high > 0x7f) break;
        size += (high << 7) - 0x80;
      }
      if ((size & 1) !== 0) break;
      const end = at + (size >>> 1);
      // Skip the unused attributes byte.
      at++;
      let time = bytes[at++]!;
      if (time > 0x7f) {
        const high = bytes[at++]!;
        if (high > 0x7f) break;
        time += (high << 7) - 0x80;
      }
      time = (time >>> 1) ^ -(time & 1);
      let offset = bytes[at++]!;
      if (offset > 0x7f) {
        const high = bytes[at++]!;
        offset += (high << 7) - 0x80;
        // The offset delta needs a third byte in large batches.
        if (high > 0x7f) {
          const highest = bytes[at++]!;
          if (highest > 0x7f) break;
          offset += (highest << 14) - 0x4000;
        }
      }
      const key = bytes[at++]!;
      if ((key & 1) === 0) {
        if (key > 0x7f) break;
        at += key >>> 1;
      } else if (key !== 1 || needsKeys) break;
      // The value length and the header count must follow.
      if (at + 2 > end || end > length) break;
      let value = bytes[at++]!;
      if (value > 0x7f) {
        const high = bytes[at++]!;
        if (high > 0x7f) break;
        value += (high << 7) - 0x80;
      }
      if ((value & 1) === 0) at += value >>> 1;
      else if (value !== 1) break;
      if (at + 1 !== end || bytes[at] !== 0 || offset !== index << 1 || time < earliest || time > latest) break;
      if (time > newest) newest = time;
      start = end;
    }
    if (newest > -DELTA_MAX && base + newest > this.newestMs) this.newestMs = base + newest;
    this.#reader.at = start;
    this.index = index;
  }

  /** The slow path, which validates one record of any shape. */
  scanOne(): void {
    const reader = this.#reader;
    try {
      const size = reader.varint();
      const end = reader.at + size;
      if (size < 0 || size > reader.remaining) throw new ProtocolError(`its length ${size} is invalid`);
      reader.take(1);
      const timestampMs = this.#baseTimestampMs + reader.varlong();
      if (!Number.isSafeInteger(timestampMs)) throw new ProtocolError("its timestamp exceeds 2^53");
      if (reader.varint() !== this.index) this.hasSequentialOffsets = false;
      const keySize = reader.varint();
      skip(reader, keySize);
      skip(reader, reader.varint());
      let headers = reader.varint();
      if (headers < 0 || headers > reader.remaining) throw new ProtocolError(`its header count ${headers} is invalid`);
      for (; headers > 0; headers--) {
        const nameSize = reader.varint();
        if (nameSize < 0) throw new ProtocolError("a header has no name");
        skip(reader, nameSize);
        skip(reader, reader.varint());
      }
      if (reader.at !== end)
        throw new ProtocolError(`its length field specifies ${size} bytes, but it has ${size + reader.at - end}`);
      this.#checkRules(keySize >= 0, timestampMs);
    } catch (error) {
      if (error instanceof ProtocolError)
        throw new ProtocolError(`record ${this.index} of the batch is malformed: ${error.message}`, "INVALID_RECORD");
      throw error;
    }
    this.index += 1;
  }

  finish(recordCount: number): void {
    const { remaining } = this.#reader;
    if (remaining > 0)
      throw new ProtocolError(
        `the batch header specifies ${recordCount} records, but ${remaining} more bytes follow them`,
        "INVALID_RECORD",
      );
  }

  #checkRules(hasKey: boolean, timestampMs: number): void {
    const { needsKeys, earliestMs, latestMs } = this.#rules;
    if (timestampMs > this.newestMs) this.newestMs = timestampMs;
    if (needsKeys && !hasKey) this.#addProblem("a compacted topic does not accept records without a key");
    else if (timestampMs !== NO_TIMESTAMP && (timestampMs < earliestMs || timestampMs > latestMs)) {
      this.hasInvalidTimestamp = true;
      this.#addProblem(
        timestampMs > latestMs
          ? `timestamp ${timestampMs} is later than ${latestMs}, the latest that message.timestamp.after.max.ms allows`
          : `timestamp ${timestampMs} is earlier than ${earliestMs}, the earliest that message.timestamp.before.max.ms allows`,
      );
    }
  }

  #addProblem(message: string): void {
    this.invalidCount += 1;
    if (this.problems.length < PROBLEMS_MAX) this.problems.push({ batchIndex: this.index, message });
  }
}

function boundedDelta(deltaMs: number): number {
  return Math.max(-DELTA_MAX, Math.min(DELTA_MAX, deltaMs)) | 0;
}

/** As in Kafka, any negative length means null. */
function skip(reader: Reader, size: number): void {
  if (size > 0) reader.take(size);
}
