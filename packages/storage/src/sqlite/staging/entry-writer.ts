/** Encodes write batches as entries (`entry-format.ts`), directly into the ring. */
import { unreachable } from "@vitrine/core";
import type { LogOp, ProducerEntry } from "@vitrine/storage/log";
import { copyInto } from "@vitrine/protocol/copy-into";
import { METADATA_LOG_KEY } from "../files/file-names.ts";
import {
  type Baseline,
  FLOAT_CODE,
  HEADER_BYTES,
  INDEXED_SEQUENCE_AT,
  NULL_CODE,
  NUMBER_BIAS,
  OP,
  SEQUENCE_AT,
} from "./entry-format.ts";

/** Operations that only add to a log. The others change sizes or file layouts, which their commit must report. */
export type StagedOp = Extract<LogOp, { type: "append" | "high-watermark" | "aborted" | "epochs" | "producers" }>;

const NUMBER_BYTES_MAX = 9;
const VARINT_MAX = 2 ** 52;
/** Covers an operation's code, its fixed numbers, and the code and length of its key. */
const OP_BYTES_MAX = 4 + 7 * NUMBER_BYTES_MAX;
const UTF8_BYTES_PER_CHAR_MAX = 3;

/** The metadata log is excluded so that metadata.db never depends on staging.db. */
export function isStagedOp(op: LogOp): op is StagedOp {
  switch (op.type) {
    case "append":
    case "high-watermark":
    case "aborted":
    case "epochs":
    case "producers":
      return op.key !== METADATA_LOG_KEY;
    default:
      return false;
  }
}

/** An upper bound on the size of an entry. */
export function entryBytesMax(ops: readonly StagedOp[], files: Baseline["files"] | null): number {
  let bytes = HEADER_BYTES + OP_BYTES_MAX;
  if (files) for (const { shard } of files) bytes += OP_BYTES_MAX + shard.length * UTF8_BYTES_PER_CHAR_MAX;
  for (const op of ops) {
    bytes += OP_BYTES_MAX + op.key.length * UTF8_BYTES_PER_CHAR_MAX;
    if (op.type === "append") bytes += op.batch.bytes.length;
    else if (op.type === "epochs") bytes += op.entries.length * 2 * NUMBER_BYTES_MAX;
    else if (op.type === "producers") {
      bytes += op.removed.length * NUMBER_BYTES_MAX;
      for (const { batches, markers } of op.changed)
        bytes += (7 + batches.length * 6 + markers.length * 5) * NUMBER_BYTES_MAX;
    }
  }
  return bytes;
}

export interface Entry {
  readonly sequence: number;
  readonly indexedSequence: number;
  /** Present if the baseline has changed since the previous entry. */
  readonly files: Baseline["files"] | null;
  readonly ops: readonly StagedOp[];
}

export class EntryWriter {
  readonly #bytes: Buffer;
  readonly #view: DataView;
  #at = 0;

  constructor(bytes: Buffer) {
    this.#bytes = bytes;
    this.#view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
  }

  /** Writes an entry and returns its length. There must be room for `entryBytesMax`. */
  write(start: number, { sequence, indexedSequence, files, ops }: Entry): number {
    this.#at = start + HEADER_BYTES;
    if (files) this.#baseline(files);
    let key: string | null = null;
    for (const op of ops) {
      if (op.key !== key) {
        ({ key } = op);
        this.#byte(OP.key);
        this.#text(key);
      }
      this.#op(op);
    }
    do this.#byte(OP.end);
    while ((this.#at - start) % 4 !== 0);
    const length = this.#at - start;
    this.#view.setUint32(start, length, true);
    this.#view.setFloat64(start + SEQUENCE_AT, sequence, true);
    this.#view.setFloat64(start + INDEXED_SEQUENCE_AT, indexedSequence, true);
    return length;
  }

  #baseline(files: Baseline["files"]): void {
    this.#byte(OP.baseline);
    this.#number(files.length);
    for (const { shard, fileNo, commits } of files) {
      this.#text(shard);
      this.#number(fileNo);
      this.#number(commits);
    }
  }

  #op(op: StagedOp): void {
    switch (op.type) {
      case "append": {
        const { meta, bytes } = op.batch;
        this.#byte(OP.append);
        this.#number(meta.baseOffset);
        this.#number(meta.lastOffset);
        this.#number(meta.leaderEpoch);
        this.#number(meta.maxTimestampMs);
        this.#number(meta.recordCount);
        this.#number(meta.crc);
        this.#number(bytes.length);
        copyInto(this.#bytes, bytes, this.#at);
        this.#at += bytes.length;
        return;
      }
      case "high-watermark":
        this.#byte(OP.highWatermark);
        this.#number(op.offset);
        return;
      case "aborted":
        this.#byte(OP.aborted);
        this.#number(op.transaction.producerId);
        this.#number(op.transaction.firstOffset);
        this.#number(op.transaction.lastOffset);
        this.#number(op.transaction.lastStableOffset);
        return;
      case "epochs":
        this.#byte(OP.epochs);
        this.#number(op.entries.length);
        for (const { epoch, startOffset } of op.entries) {
          this.#number(epoch);
          this.#number(startOffset);
        }
        return;
      case "producers":
        this.#byte(OP.producers);
        this.#number(op.removed.length);
        for (const producerId of op.removed) this.#number(producerId);
        this.#number(op.changed.length);
        for (const producer of op.changed) this.#producer(producer);
        return;
      default:
        unreachable(op);
    }
  }

  #producer(producer: ProducerEntry): void {
    this.#number(producer.producerId);
    this.#number(producer.producerEpoch);
    this.#number(producer.coordinatorEpoch);
    this.#number(producer.lastSeenMs);
    this.#number(producer.transactionFirstOffset);
    this.#number(producer.batches.length);
    for (const batch of producer.batches) {
      this.#number(batch.producerEpoch);
      this.#number(batch.baseSequence);
      this.#number(batch.lastSequence);
      this.#number(batch.baseOffset);
      this.#number(batch.lastOffset);
      this.#number(batch.timestampMs);
    }
    this.#number(producer.markers.length);
    for (const marker of producer.markers) {
      this.#number(marker.offset);
      this.#number(marker.producerEpoch);
      this.#number(marker.coordinatorEpoch);
      this.#number(marker.timestampMs);
      this.#number(marker.transactionFirstOffset);
    }
  }

  #byte(value: number): void {
    this.#bytes[this.#at++] = value;
  }

  #number(value: number | null): void {
    if (value === null) return this.#byte(NULL_CODE);
    if (!(value >= -1 && value < VARINT_MAX && Number.isInteger(value))) {
      this.#byte(FLOAT_CODE);
      this.#view.setFloat64(this.#at, value, true);
      this.#at += 8;
      return;
    }
    let rest = value + NUMBER_BIAS;
    // Division, because shifts work on 32 bits only. The low bits survive that truncation.
    for (; rest >= 0x80; rest = Math.floor(rest / 0x80)) this.#byte((rest & 0x7f) | 0x80);
    this.#byte(rest);
  }

  #text(text: string): void {
    const length = this.#bytes.write(text, this.#at + 2);
    this.#view.setUint16(this.#at, length, true);
    this.#at += 2 + length;
  }
}
