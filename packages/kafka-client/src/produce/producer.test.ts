/** Writes to a real broker. The model is the list of records that each partition must have. */
import { partitionOfKey } from "@vitrine/protocol";
import { afterAll, expect, test } from "vitest";
import { startBroker } from "../../../connect/test/one-broker.ts";
import { Admin } from "../admin/admin.ts";
import { fetchFromLeader } from "../read/fetch-leader.ts";
import { BufferBudget } from "./buffer-budget.ts";
import type { ProduceOutcome } from "./delivery.ts";
import type { NewRecord } from "./new-record.ts";
import { PendingCalls } from "./pending-calls.ts";
import { Producer } from "./producer.ts";
import { recordCheck } from "./record-check.ts";
import { producerIdOf, type WriteIdentity } from "./write-identity.ts";

const node = await startBroker();
afterAll(() => node.stop());
const { engine } = node;
const producer = new Producer(engine);
const create = (name: string, partitions: number, configs = {}) =>
  new Admin(engine).ensureTopic({ name, partitions, replicationFactor: 1, configs });
const recordOf = (value: string, fields: Partial<NewRecord> = {}): NewRecord => ({
  key: null,
  value: Buffer.from(value),
  headers: [],
  timestampMs: Date.now(),
  ...fields,
});

function send(name: string, partition: number, records: NewRecord[], identity?: WriteIdentity, by = producer) {
  return by.send({ topic: engine.topic(name)!, partition, acks: "all", timeoutMs: 30_000 }, records, identity);
}

/** The first offset, with a mark for a duplicate, or the failure. */
const resultOf = (outcome: ProduceOutcome) =>
  outcome.ok ? `${outcome.firstOffset}${outcome.duplicate ? " again" : ""}` : outcome.failure;

async function storedValues(name: string, partition: number): Promise<string[]> {
  const topic = engine.topic(name)!;
  const positions = new Map([[partition, { offset: 0, epoch: -1 }]]);
  const request = { topic, leader: topic.partitions[0]!.leader, positions, waitMs: 0, bytes: 1 << 20 };
  const outcome = await fetchFromLeader(engine, { ...request, isolation: "uncommitted" });
  return outcome.ok ? outcome.chunks[0]!.records.map(({ value }) => Buffer.from(value!).toString()) : [];
}

test("each record of a call gets its own partition and offset, or its own failure", async () => {
  await create("orders", 3);
  await create("prices", 2, { "cleanup.policy": "compact", "max.message.bytes": "500" });
  const valid = ["a", "b", "c", "d", "e", "f", "a"].flatMap((key, index) => [
    { topic: "orders", key, value: `order ${index}` },
    { topic: "prices", key, value: `price ${index}` },
    { topic: "orders", key, partition: index % 3, value: `placed ${index}` },
  ]);
  const invalid = [
    { topic: "orders", partition: 3, value: "no partition" },
    { topic: "prices", value: "no key" },
    { topic: "prices", key: "k", value: "x".repeat(500) },
  ];
  const { partitions, offsets, failures } = await producer.produceAll([...valid, ...invalid]);
  const logs = new Map<string, string[]>();
  const positions = valid.map(({ topic, key, value, ...given }) => {
    const partition = given.partition ?? partitionOfKey(Buffer.from(key), topic === "orders" ? 3 : 2);
    const log = logs.get(`${topic} ${partition}`) ?? [];
    logs.set(`${topic} ${partition}`, [...log, value]);
    return [partition, log.length];
  });
  expect(valid.map((_, index) => [partitions[index], offsets[index]])).toEqual(positions);
  expect(Object.fromEntries(failures)).toMatchObject({
    [valid.length]: { error: "UNKNOWN_TOPIC_OR_PARTITION", topic: "orders", partition: 3, partitions: 3 },
    [valid.length + 1]: { error: "INVALID_RECORD" },
    [valid.length + 2]: { error: "MESSAGE_TOO_LARGE", maxMessageBytes: 500 },
  });
  for (const [name, values] of logs)
    expect(await storedValues(name.split(" ")[0]!, Number(name.at(-1)))).toEqual(values);
});

test("a record is checked against its own topic's policy and size limit", async () => {
  const compacted = await create("compacted", 1, { "cleanup.policy": "delete,compact", "max.message.bytes": "5" });
  const key = Buffer.from("ab");
  const records = [recordOf("123", { key }), recordOf("1234", { key }), recordOf("1")];
  const errors = [compacted, await create("plain", 1)].map((topic) =>
    records.map((one) => recordCheck(topic)(one)?.error),
  );
  expect(errors).toEqual([
    [undefined, "MESSAGE_TOO_LARGE", "INVALID_RECORD"],
    [undefined, undefined, undefined],
  ]);
});

test("an idempotency key accepts only the same records again, in every field", async () => {
  await create("keyed", 2);
  const identityOf = (name: string) => ({ kind: "key", name, producerId: producerIdOf("key", name) }) as const;
  const header = { key: "h", value: Buffer.from("1") };
  const records = (change = {}) => [recordOf("first"), recordOf("second", { headers: [header], ...change })];
  expect(resultOf(await send("keyed", 1, records(), identityOf("other")))).toBe("0");
  expect(resultOf(await send("keyed", 1, records(), identityOf("k")))).toBe("2");
  expect(resultOf(await send("keyed", 0, records(), identityOf("k")))).toBe("0");
  // The time of a retry does not count, unless the caller has set it.
  expect(resultOf(await send("keyed", 1, records({ timestampMs: Date.now() + 5 }), identityOf("k")))).toBe("2 again");
  for (const change of [
    { value: Buffer.from("changed") },
    { key: Buffer.from("") },
    { headers: [{ ...header, key: "i" }] },
    { headers: [{ ...header, value: null }] },
    { hasOwnTimestamp: true },
  ])
    expect(resultOf(await send("keyed", 1, records(change), identityOf("k")))).toMatchObject({
      partition: 1,
      reason: { kind: "identity-reused", name: "k" },
    });
  expect(await storedValues("keyed", 1)).toEqual(["first", "second", "first", "second"]);
});

test("a caller's sequences are checked for each producer, epoch and partition, also by another process", async () => {
  await create("sequenced", 2);
  const other = new Producer(engine);
  const missing = (expectedProducerSeq: number) => ({ error: "OUT_OF_ORDER_SEQUENCE_NUMBER", expectedProducerSeq });
  const steps = [
    ["ann", 1, 3, 2, 1, missing(0)],
    ["ann", 1, 3, 0, 2, "0"],
    ["bob", 1, 5, 0, 4, "2"],
    ["ann", 0, 3, 2, 1, missing(0)],
    ["ann", 1, 3, 4, 1, missing(2)],
    ["ann", 1, 3, 2, 3, "6"],
    ["ann", 1, 3, 2, 3, "6 again"],
    ["bob", 1, 5, 5, 1, missing(4)],
    ["ann", 1, 4, 5, 1, missing(0)],
    ["ann", 1, 4, 0, 1, "9"],
    ["ann", 1, 3, 5, 1, { error: "INVALID_PRODUCER_EPOCH", producerEpoch: 4 }],
  ] as const;
  for (const [index, [name, partition, epoch, sequence, length, expected]] of steps.entries()) {
    const identity = { kind: "producer", name, producerId: producerIdOf(name), epoch, sequence } as const;
    const records = Array.from({ length }, () => recordOf(name));
    const result = resultOf(await send("sequenced", partition, records, identity, index % 2 ? other : producer));
    expect({ result }, `step ${index}`).toMatchObject({ result: expected });
  }
});

test("a failed condition reports the version of its own key", async () => {
  const { topicId } = await create("versions", 2);
  const write = (key: string, offset: number | null) => {
    const expected = offset === null ? null : { offset, leaderEpoch: 0 };
    const condition = { expected, partitionCount: 2, text: String(offset) };
    return send("versions", 1, [recordOf(key, { key: Buffer.from(key), condition })]).then(resultOf);
  };
  expect([await write("a", null), await write("b", null), await write("a", 0)]).toEqual(["0", "1", "2"]);
  expect([await write("a", 0), await write("b", null), await write("c", 1)]).toMatchObject([
    { reason: { kind: "mismatch", current: { topicId, partition: 1, offset: 2, leaderEpoch: 0 } } },
    { reason: { kind: "mismatch", current: { offset: 1 } } },
    { reason: { kind: "mismatch", current: null } },
  ]);
});

test("a flush waits for all earlier calls and no later one, and a full budget for enough released bytes", async () => {
  const [calls, budget] = [new PendingCalls(), new BufferBudget(10)];
  const ended: string[] = [];
  const [first, second] = [calls.begin(), calls.begin()];
  void calls.flush().then(() => ended.push("first flush"));
  const third = calls.begin();
  void calls.flush().then(() => ended.push("second flush"));
  calls.begin();
  budget.acquire(14);
  void budget.room().then(() => ended.push("room"));
  const after = async (step: () => void) => {
    step();
    await new Promise(setImmediate);
    return ended.splice(0);
  };
  expect([await after(third), await after(first), await after(second)]).toEqual([
    [],
    [],
    ["first flush", "second flush"],
  ]);
  expect([await after(() => budget.release(4)), await after(() => budget.release(1))]).toEqual([[], ["room"]]);
  expect([calls.count, calls.flushCount, budget.usedBytes]).toEqual([1, 0, 9]);
});
