/**
 * Topics on a real broker, and a model of their logs. No two partitions share a log start, an end or a length, and no
 * two records share a value or a timestamp, so code that takes the wrong one of several gets a wrong result.
 */
import { randomBelow, seededRandom } from "@vitrine/core";
import { Admin, Producer } from "@vitrine/kafka-client";
import type { Engine } from "@vitrine/kafka-client/engine";

export type Draws = ReturnType<typeof seededDraws>;

export function seededDraws(seed: number) {
  const random = seededRandom(seed);
  /** Both bounds are included. */
  const between = (min: number, max: number) => min + randomBelow(random, max - min + 1);
  const shuffle = <Item>(items: Iterable<Item>): Item[] => {
    const left = [...items];
    return Array.from({ length: left.length }, () => left.splice(between(0, left.length - 1), 1)[0]!);
  };
  return {
    between,
    shuffle,
    pick: <Item>(items: readonly Item[]): Item => items[between(0, items.length - 1)]!,
    /** At least one item unless there is none, in any order. */
    some: <Item>(items: readonly Item[]): Item[] => shuffle(items).slice(0, between(1, items.length)),
  };
}

export interface ModelRecord {
  readonly topic: string;
  readonly partition: number;
  readonly offset: number;
  readonly timestampMs: number;
  readonly key: string;
  readonly value: string;
  readonly header: string;
}

export interface ModelLog {
  readonly topic: string;
  readonly partition: number;
  readonly start: number;
  readonly end: number;
  /** From the log start on. Each has one header, named `trace`. */
  readonly records: readonly ModelRecord[];
}

const FIRST_TIMESTAMP_MS = Date.UTC(2021, 2, 4, 5, 6, 7);
const KEY_COUNT = 4;

/** Returns the logs in the order of `partitionCounts`, and by partition. */
export async function createUnevenLogs(
  engine: Engine,
  draws: Draws,
  partitionCounts: Readonly<Record<string, number>> = { orders: 3, payments: 2 },
): Promise<ModelLog[]> {
  const admin = new Admin(engine);
  const places = Object.entries(partitionCounts).flatMap(([topic, count]) =>
    Array.from({ length: count }, (_, partition) => ({ topic, partition })),
  );
  for (const [name, partitions] of Object.entries(partitionCounts))
    await admin.ensureTopic({ name, partitions, replicationFactor: 1, configs: { "retention.ms": "-1" } });
  const ranks = draws.shuffle(places.keys());
  const logs = places.map((place, at) => {
    const [start, end] = [3 + ranks[at]!, 11 + 3 * ranks[at]!];
    return { ...place, start, end, records: [] as ModelRecord[] };
  });
  const turns = draws.shuffle(logs.flatMap((log) => Array.from({ length: log.end }, () => log)));
  const written = turns.map(({ topic, partition, records }, turn) => {
    const key = `key-${partition}-${draws.between(1, KEY_COUNT)}`;
    const content = { key, value: `{"turn":${turn}}`, header: `trace-${turn}` };
    const timestampMs = FIRST_TIMESTAMP_MS + turn * 1_000;
    records.push({ topic, partition, offset: records.length, timestampMs, ...content });
    return { ...records.at(-1)!, headers: [{ key: "trace", value: Buffer.from(content.header) }] };
  });
  // Three calls give each log several batches.
  const producer = new Producer(engine);
  for (const size = Math.ceil(written.length / 3); written.length > 0;) {
    const [failure] = (await producer.produceAll(written.splice(0, size))).failures.values();
    if (failure !== undefined) throw new Error(failure.message);
  }
  await Promise.all(logs.map((log) => admin.deleteRecords(log, log.start)));
  return logs.map((log) => ({ ...log, records: log.records.slice(log.start) }));
}

/** The first offset at or after the time, or else the log's end. */
export function offsetAtTime({ records, end }: ModelLog, timestampMs: number): number {
  return records.find((record) => record.timestampMs >= timestampMs)?.offset ?? end;
}

export function withinLog({ start, end }: ModelLog, offset: number): number {
  return Math.min(Math.max(offset, start), end);
}

/** Commits an offset inside each log for a group without members. */
export async function commitInside(admin: Admin, draws: Draws, group: string, logs: readonly ModelLog[]) {
  const committed = new Map(logs.map((log) => [log, draws.between(log.start + 1, log.end - 2)]));
  const rows = Array.from(committed, ([{ topic, partition }, offset]) => ({ topic, partition, offset }));
  await admin.alterOffsets(
    group,
    rows.map((row) => ({ ...row, leaderEpoch: -1, metadata: "" })),
  );
  return committed;
}

/** The model's offsets as `Admin.fetchOffsets` orders and names them. */
export function offsetRows(logs: readonly ModelLog[], committed: ReadonlyMap<ModelLog, number>) {
  return logs
    .filter((log) => committed.has(log))
    .map((log) => ({ topic: log.topic, partition: log.partition, offset: committed.get(log)! }));
}
