/** Decodes entries (`entry-format.ts`) into one write batch for the data files. Indexing and recovery both use it. */
import { invariant, Offset } from "@vitrine/core";
import type { LogKey, ProducerEntry } from "@vitrine/storage/log";
import { IS_HIGH_WATERMARK, type PostedWrites, type PostedOp, ROW, ROW_COLUMNS } from "../transfer/messages.ts";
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

/** Staged entries on their way to the data files. */
export interface StagedEntries {
  /** The sequence number of the last entry. */
  readonly sequence: number;
  /** Its ticket is 0, because tickets do not outlive the process. */
  readonly writeBatch: PostedWrites;
}

export class EntryReader {
  /** The newest baseline among the entries read. */
  baseline: Baseline | null = null;
  readonly #memory: SharedArrayBuffer;
  readonly #bytes: Buffer;
  readonly #isWanted: (key: LogKey, sequence: number) => boolean;
  readonly #keys = new Map<LogKey, number>();
  readonly #rows: number[] = [];
  readonly #ops: PostedOp[] = [];
  /** Only the last state of each producer is written; null if it was removed. */
  readonly #producers = new Map<LogKey, Map<number, ProducerEntry | null>>();
  #batchBytes = 0;
  #sequence = 0;
  #at = 0;

  /** `isWanted` selects the operations to keep, by log and entry. */
  constructor(memory: SharedArrayBuffer, isWanted: (key: LogKey, sequence: number) => boolean = () => true) {
    this.#memory = memory;
    this.#bytes = Buffer.from(memory);
    this.#isWanted = isWanted;
  }

  /** Reads the entries in a range of the memory. */
  read(start: number, end: number): this {
    for (let at = start; at < end; at += this.#bytes.readUInt32LE(at)) this.#entry(at);
    return this;
  }

  /** The result refers to the batches in the memory, which must not change until it is committed. */
  finish(): StagedEntries {
    const rows = Float64Array.from(this.#rows);
    const ops: PostedOp[] = [{ type: "rows", from: 0, until: rows.length / ROW_COLUMNS }, ...this.#ops];
    for (const [key, producers] of this.#producers) {
      const changed: ProducerEntry[] = [];
      const removed: number[] = [];
      for (const [producerId, producer] of producers) {
        if (producer) changed.push(producer);
        else removed.push(producerId);
      }
      ops.push({ type: "producers", key, changed, removed });
    }
    const keys = [...this.#keys.keys()];
    return {
      sequence: this.#sequence,
      writeBatch: { type: "writes", ticket: 0, bytes: this.#batchBytes, slabs: [this.#memory], keys, rows, ops },
    };
  }

  #entry(start: number): void {
    this.#sequence = this.#bytes.readDoubleLE(start + SEQUENCE_AT);
    this.#at = start + HEADER_BYTES;
    let key: LogKey | null = null;
    for (let code = this.#byte(); code !== OP.end; code = this.#byte()) {
      if (code === OP.baseline) {
        const files = this.#list(() => ({ shard: this.#text(), fileNo: this.#number(), commits: this.#number() }));
        this.baseline = { sequence: this.#bytes.readDoubleLE(start + INDEXED_SEQUENCE_AT), files };
      } else if (code === OP.key) {
        key = this.#text() as LogKey;
        if (!this.#isWanted(key, this.#sequence)) key = null;
      } else this.#op(code, key);
    }
  }

  /** With a null key, the operation is read and dropped. */
  #op(code: number, key: LogKey | null): void {
    switch (code) {
      case OP.append: {
        const row = this.#newRow(key);
        this.#rows[row + ROW.offset] = this.#number();
        this.#rows[row + ROW.lastOffset] = this.#number();
        this.#rows[row + ROW.leaderEpoch] = this.#number();
        this.#rows[row + ROW.maxTimestampMs] = this.#number();
        this.#rows[row + ROW.recordCount] = this.#number();
        this.#rows[row + ROW.crc] = this.#number();
        const length = this.#number();
        this.#rows[row + ROW.length] = length;
        this.#rows[row + ROW.at] = this.#at;
        this.#at += length;
        if (key === null) this.#rows.length = row;
        else this.#batchBytes += length;
        return;
      }
      case OP.highWatermark: {
        const offset = this.#number();
        if (key === null) return;
        const row = this.#newRow(key);
        this.#rows[row + ROW.offset] = offset;
        this.#rows[row + ROW.length] = IS_HIGH_WATERMARK;
        return;
      }
      case OP.aborted: {
        const transaction = {
          producerId: this.#number(),
          firstOffset: this.#offset(),
          lastOffset: this.#offset(),
          lastStableOffset: this.#offset(),
        };
        if (key !== null) this.#ops.push({ type: "aborted", key, transaction });
        return;
      }
      case OP.epochs: {
        const entries = this.#list(() => ({ epoch: this.#number(), startOffset: this.#offset() }));
        if (key !== null) this.#ops.push({ type: "epochs", key, entries });
        return;
      }
      case OP.producers: {
        const removed = this.#list(() => this.#number());
        const changed = this.#list(() => this.#producer());
        if (key === null) return;
        const producers = this.#producers.getOrInsertComputed(key, () => new Map<number, ProducerEntry | null>());
        for (const producerId of removed) producers.set(producerId, null);
        for (const producer of changed) producers.set(producer.producerId, producer);
        return;
      }
      default:
        invariant(false, `staged entry ${this.#sequence} has the unknown operation ${code}`);
    }
  }

  #newRow(key: LogKey | null): number {
    const row = this.#rows.length;
    for (let column = 0; column < ROW_COLUMNS; column++) this.#rows.push(0);
    if (key === null) return row;
    if (!this.#keys.has(key)) this.#keys.set(key, this.#keys.size);
    this.#rows[row + ROW.key] = this.#keys.get(key)!;
    return row;
  }

  #producer(): ProducerEntry {
    return {
      producerId: this.#number(),
      producerEpoch: this.#number(),
      coordinatorEpoch: this.#number(),
      lastSeenMs: this.#nullable(),
      transactionFirstOffset: this.#nullable() as Offset | null,
      batches: this.#list(() => ({
        producerEpoch: this.#number(),
        baseSequence: this.#number(),
        lastSequence: this.#number(),
        baseOffset: this.#offset(),
        lastOffset: this.#offset(),
        timestampMs: this.#number(),
      })),
      markers: this.#list(() => ({
        offset: this.#offset(),
        producerEpoch: this.#number(),
        coordinatorEpoch: this.#number(),
        timestampMs: this.#number(),
        transactionFirstOffset: this.#nullable() as Offset | null,
      })),
    };
  }

  #list<Item>(readItem: () => Item): Item[] {
    const items: Item[] = [];
    for (let count = this.#number(); count > 0; count--) items.push(readItem());
    return items;
  }

  #byte(): number {
    return this.#bytes[this.#at++]!;
  }

  #offset(): Offset {
    return Offset(this.#number());
  }

  #nullable(): number | null {
    if (this.#bytes[this.#at] !== NULL_CODE) return this.#number();
    this.#at++;
    return null;
  }

  #number(): number {
    let byte = this.#byte();
    if (byte === FLOAT_CODE) {
      this.#at += 8;
      return this.#bytes.readDoubleLE(this.#at - 8);
    }
    let code = byte & 0x7f;
    for (let weight = 0x80; byte >= 0x80; weight *= 0x80) {
      byte = this.#byte();
      code += (byte & 0x7f) * weight;
    }
    return code - NUMBER_BIAS;
  }

  #text(): string {
    const start = this.#at + 2;
    this.#at = start + this.#bytes.readUInt16LE(this.#at);
    return this.#bytes.toString("utf8", start, this.#at);
  }
}
