import { randomBelow, seededRandom } from "@vitrine/core";
import { partitionOfBytes } from "@vitrine/protocol";
import { expect, test } from "vitest";
import { Task } from "../../core/task.ts";
import type { InputRecord, OutputRecord, TaskHost } from "../../core/task-host.ts";
import { graphOf } from "../../core/topology-registry.ts";
import { serdes, StreamsBuilder, type TableJoined } from "../../index.ts";
import { MemoryStorage } from "../../stores/memory-storage.ts";

const TEXT = { key: serdes.string(), value: serdes.string() };
const LEFT_PARTITIONS = 2;
const RIGHT_PARTITIONS = 3;
const FOREIGN_KEYS = ["x", "y", "z"];
/** The last three have the rare orders that need SJ15 and the flush of the left table in SJ17. */
const SEEDS = [...Array.from({ length: 150 }).keys(), 389, 928, 985];

/** A left value is a foreign key, or "-" for none, and a version. */
const foreignKeyOf = (value: string) => (value.startsWith("-") ? null : value[0]!);
const pair = (left: string, right: string | null) => `${left}+${right}`;
const textOf = (bytes: OutputRecord["key"]) =>
  typeof bytes === "string" ? bytes : bytes && Buffer.from(bytes).toString();
const customPartitioner = (_topic: string, key: string, _value: null, count: number) => (key.charCodeAt(0) + 1) % count;

function planOf(method: "join" | "leftJoin", options: TableJoined<string, string, string>) {
  const builder = new StreamsBuilder();
  const [left, right] = [builder.table("left", TEXT), builder.table("right", TEXT)];
  const named = { name: "j", ...options };
  const joined =
    method === "join" ? left.join(right, foreignKeyOf, pair, named) : left.leftJoin(right, foreignKeyOf, pair, named);
  joined.toStream().to("out", TEXT);
  return graphOf(builder.build()).plan("app");
}

/** Runs one task per partition. Returns the result table and the relational join of the final inputs. */
function simulate(plan: ReturnType<typeof planOf>, isLeft: boolean, isCustom: boolean, seed: number) {
  const random = seededRandom(seed);
  const pick = <T>(items: readonly T[]) => items[randomBelow(random, items.length)]!;
  const countOf = (topic: string) => (/right|registration/.test(topic) ? RIGHT_PARTITIONS : LEFT_PARTITIONS);
  const tables = { left: new Map<string, string>(), right: new Map<string, string>(), out: new Map<string, string>() };
  const apply = (table: Map<string, string>, key: string, value: string | null) =>
    value === null ? table.delete(key) : table.set(key, value);
  /** Each producer's records for a partition stay in order, but any producer's can be delayed. */
  const inFlight = new Map<string, { topic: string; partition: number; records: OutputRecord[] }>();
  const produce = (producer: string, topic: string, partition: number, record: OutputRecord) => {
    const name = `${producer}/${topic}/${partition}`;
    if (!inFlight.has(name)) inFlight.set(name, { topic, partition, records: [] });
    inFlight.get(name)!.records.push(record);
  };
  const hostOf = (id: string): TaskHost => ({
    applicationId: "app",
    config: { maxTaskIdleMs: -1 },
    storage: new MemoryStorage(),
    cacheBudget: { maxBytes: seed % 2 === 0 ? 0 : 1 << 20, usedBytes: 0, cacheCount: 0 },
    nowMs: () => 0,
    send(topic, choice, record) {
      if (topic === "out") return void apply(tables.out, textOf(record.key)!, textOf(record.value));
      const count = countOf(topic);
      const partition = choice?.(count)?.[0] ?? (record.key === null ? null : partitionOfBytes(record.key, count));
      produce(id, topic, partition ?? randomBelow(random, count), record);
    },
    sendChangelog() {},
    lag: () => 0,
    globalStore: () => undefined,
    wake() {},
    onSkipped() {},
  });
  const tasks = plan.subtopologies.flatMap((subtopology) =>
    Array.from({ length: countOf(subtopology.sourceTopics[0]!) }, (_, partition) => {
      const id = `${subtopology.id}_${partition}`;
      const task = new Task(id, subtopology, hostOf(id));
      const inputs = subtopology.sourceTopics.map((topic) => ({ topic, partition }));
      task.start(inputs, null);
      return task;
    }),
  );
  let offset = 0;
  const deliver = (topic: string, partition: number, record: OutputRecord) => {
    for (const task of tasks) {
      const input: InputRecord = { ...record, offset: offset++ };
      task.inputs.find((queue) => queue.topic === topic && queue.partition === partition)?.add([input], offset);
      task.process(1);
    }
  };
  const deliverOne = () => {
    if (inFlight.size === 0) return;
    const [name, { topic, partition, records }] = pick([...inFlight]);
    if (records.length === 1) inFlight.delete(name);
    deliver(topic, partition, records.shift()!);
  };
  const write = (topic: "left" | "right", key: string, value: string | null) => {
    apply(tables[topic], key, value);
    const [bytes, count] = [Buffer.from(key), countOf(topic)];
    const partition = isCustom ? customPartitioner(topic, key, null, count) : partitionOfBytes(bytes, count);
    const timestampMs = randomBelow(random, 100);
    deliver(topic, partition, {
      key: bytes,
      value: value === null ? null : Buffer.from(value),
      timestampMs,
      headers: [],
    });
  };

  // Few keys and values, so that rows often change back while responses are in flight.
  for (let step = 0; step < 60; step++) {
    const action = randomBelow(random, 10);
    if (action < 3) write("left", pick(["a", "b", "d"]), pick([null, null, "-1", "x1", "x1", "x2", "y1", "z1"]));
    else if (action < 5) write("right", pick(FOREIGN_KEYS), pick([null, `r${step}`]));
    else if (action < 6) pick(tasks).flush();
    else deliverOne();
  }
  do {
    deliverOne();
    for (const task of tasks) task.flush();
  } while (inFlight.size > 0);

  const expected = new Map<string, string>();
  for (const [key, value] of tables.left) {
    const right = tables.right.get(foreignKeyOf(value) ?? "") ?? null;
    if (right !== null || isLeft) expected.set(key, pair(value, right));
  }
  return { actual: tables.out, expected };
}

test.each([
  ["join", "default"],
  ["join", "custom"],
  ["leftJoin", "default"],
  ["leftJoin", "custom"],
] as const)("%s with %s partitioners converges to the relational join (SJ13 to SJ17)", (method, partitioners) => {
  const isCustom = partitioners === "custom";
  const plan = planOf(method, isCustom ? { partitioner: customPartitioner, otherPartitioner: customPartitioner } : {});
  for (const seed of SEEDS) {
    const { actual, expected } = simulate(plan, method === "leftJoin", isCustom, seed);
    expect(actual, `seed ${seed}`).toEqual(expected);
  }
});

test("each internal topic is co-partitioned with the table that reads it", () => {
  expect(planOf("join", {}).copartitionGroups.map((topics) => topics.toSorted())).toEqual([
    ["app-j-subscription-registration-topic", "right"],
    ["app-j-subscription-response-topic", "left"],
  ]);
});

test("a partitioner must choose one partition", () => {
  const plan = planOf("join", { otherPartitioner: () => [0, 1] });
  expect(() => simulate(plan, false, false, 0)).toThrow(/otherPartitioner .* must return one partition; got \[0,1\]/);
});
