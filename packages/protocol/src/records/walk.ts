import { ProtocolError } from "../protocol-error.ts";
import { Reader } from "../reader.ts";

/** Rules about single records. */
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

/** What the records of a batch say by themselves, whatever its header states. */
export interface WalkedRecords {
  /** Their greatest timestamp; -1 where none has one. */
  readonly newestMs: number;
  /** Whether their offsets count 0, 1, 2, ... from that of the batch. */
  readonly isNumbered: boolean;
  /** How many break a rule, and whether one of them by its time. */
  readonly wrong: number;
  readonly isTimeWrong: boolean;
  /** Those at fault, the first thousand. */
  readonly problems: readonly RecordProblem[];
}

/** Records at fault that are named one by one; the rest of a batch that is wrong from end to end is only counted. */
const PROBLEMS_MAX = 1_000;
const NO_TIMESTAMP = -1;
/** Of a plain record, from its length to that of its key. */
const PLAIN_HEAD_BYTES = 16;
/** Beyond every time that a plain record can have, counted from the batch's, and still a small integer. */
const DELTA_MAX = 2 ** 29;

/**
 * Walks over the records of a batch, unpacked, without making anything of them. Throws ProtocolError (INVALID_RECORD) unless the bytes are exactly
 * `recordCount` records (format v2, KIP-98).
 */
export function walkRecords(
  bytes: Uint8Array,
  from: number,
  { recordCount, baseTimestampMs }: { readonly recordCount: number; readonly baseTimestampMs: number },
  rules: RecordRules,
): WalkedRecords {
  const walk = new Walk(bytes, from, baseTimestampMs, rules);
  while (walk.index < recordCount) {
    walk.passPlain(recordCount);
    if (walk.index < recordCount) walk.passAny();
  }
  walk.finish(recordCount);
  return walk;
}

class Walk implements WalkedRecords {
  newestMs = NO_TIMESTAMP;
  isNumbered = true;
  wrong = 0;
  isTimeWrong = false;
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
   * Passes records as nearly all are: right, without headers, no number but the offset longer than two bytes. It stops before the first that is not. This runs for
   * every record that comes in, so everything is in local variables, and nothing is called: that is three times as fast as `passAny`.
   */
  passPlain(recordCount: number): void {
    const bytes = this.#reader.source;
    const { length } = bytes;
    const lastStart = length - PLAIN_HEAD_BYTES;
    const base = this.#baseTimestampMs;
    const { earliestMs, latestMs, needsKeys } = this.#rules;
    const earliest = boundedDelta(earliestMs - base);
    const latest = boundedDelta(latestMs - base);
    let newest = -DELTA_MAX;
    let start = this.#reader.at;
    let { index } = this;
    for (; index < recordCount && start <= lastStart; index++) {
      let at = start;
      // Each number is a zig-zag varint: its last bit says that it is negative, each byte's first that another follows.
      let size = bytes[at++]!;
      if (size > 0x7f) {
        const high = bytes[at++]!;
        if (high > 0x7f) break;
        size += (high << 7) - 0x80;
      }
      if ((size & 1) !== 0) break;
      const end = at + (size >>> 1);
      // One byte of attributes, of which nothing is in use.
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
        // The one number that grows with the batch.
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
      // The value's size and the number of headers are still to come.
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

  /** Passes one record, whatever it is like. */
  passAny(): void {
    const reader = this.#reader;
    try {
      const size = reader.varint();
      const end = reader.at + size;
      if (size < 0 || size > reader.remaining) throw new ProtocolError(`its length ${size} is invalid`);
      reader.take(1);
      const timestampMs = this.#baseTimestampMs + reader.varlong();
      if (!Number.isSafeInteger(timestampMs)) throw new ProtocolError("its timestamp exceeds 2^53");
      if (reader.varint() !== this.index) this.isNumbered = false;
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
      this.#judge(keySize >= 0, timestampMs);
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

  #judge(hasKey: boolean, timestampMs: number): void {
    const { needsKeys, earliestMs, latestMs } = this.#rules;
    if (timestampMs > this.newestMs) this.newestMs = timestampMs;
    if (needsKeys && !hasKey) this.#note("a compacted topic does not accept records without a key");
    else if (timestampMs !== NO_TIMESTAMP && (timestampMs < earliestMs || timestampMs > latestMs)) {
      this.isTimeWrong = true;
      this.#note(
        timestampMs > latestMs
          ? `timestamp ${timestampMs} is later than ${latestMs}, the latest that message.timestamp.after.max.ms allows`
          : `timestamp ${timestampMs} is earlier than ${earliestMs}, the earliest that message.timestamp.before.max.ms allows`,
      );
    }
  }

  #note(message: string): void {
    this.wrong += 1;
    if (this.problems.length < PROBLEMS_MAX) this.problems.push({ batchIndex: this.index, message });
  }
}

function boundedDelta(deltaMs: number): number {
  return Math.max(-DELTA_MAX, Math.min(DELTA_MAX, deltaMs)) | 0;
}

/** Kafka takes every negative size for null. */
function skip(reader: Reader, size: number): void {
  if (size > 0) reader.take(size);
}
