/** Records for tests of the read paths. */
import type { LogRecord } from "@vitrine/kafka-client";
import { buildBatch } from "@vitrine/protocol";
import type { MemoryEngine } from "./memory-engine.ts";
import { TOPIC } from "./transactional-engine.ts";

type Data = string | Uint8Array | null;

export interface RecordSpec {
  readonly offset?: number;
  readonly timestampMs?: number;
  readonly leaderEpoch?: number;
  readonly key?: Data;
  readonly value?: Data;
  readonly headers?: Readonly<Record<string, Data>>;
}

const bytesOf = (data: Data) => (typeof data === "string" ? Buffer.from(data) : data);

export function logRecord({
  offset = 0,
  timestampMs = 9,
  leaderEpoch = 4,
  key = null,
  value = "1",
  headers = {},
}: RecordSpec = {}): LogRecord {
  const pairs = Object.entries(headers).map(([name, data]) => ({ key: name, value: bytesOf(data) }));
  return { offset, timestampMs, key: bytesOf(key), value: bytesOf(value), headers: pairs, leaderEpoch };
}

/** Appends one batch to `TOPIC`. A number stands for that many small records. */
export function append(engine: MemoryEngine, records: number | readonly RecordSpec[], partition = 0): void {
  const specs = typeof records === "number" ? repeated(records, {}) : records;
  engine.store(TOPIC, buildBatch(specs.map((spec) => logRecord(spec))), partition);
  engine.changed();
}

export function repeated<Item>(count: number, item: Item): Item[] {
  return Array.from({ length: count }, () => item);
}

/** Positions without epochs, for the partitions from 0. */
export const positionsAt = (...offsets: number[]) => new Map(offsets.map((offset, at) => [at, { offset, epoch: -1 }]));

export const offsetsOf = (items: { values(): Iterable<{ readonly offset: number }> }) =>
  Array.from(items.values(), ({ offset }) => offset);
