import { errorCode, randomBelow, seededRandom } from "@vitrine/core";
import { KeyStates, Producer, sleep } from "@vitrine/kafka-client";
import { ApiKey, LATEST_KEYS_MAX, partitionOfKey } from "@vitrine/protocol";
import { expect, test, vi } from "vitest";
import { groupBroker } from "../../../test/group-broker.ts";
import { finish } from "../../../test/stopped-clock.ts";
import { range, recordOf } from "../../../test/write-fixtures.ts";
import { CleanupPolicy } from "../placement/cleanup-policy.ts";
import { ConditionalWriter, isConditionFailure } from "./conditional-writer.ts";
import type { Condition } from "./write-condition.ts";

async function setUp(outageMs = 0) {
  const { engine } = await groupBroker();
  const producer = new Producer(engine);
  const writer = new ConditionalWriter(engine, new CleanupPolicy(engine), producer);
  const [call, endMs] = [engine.call.bind(engine), performance.now() + outageMs];
  const spy = vi.spyOn(engine, "call");
  spy.mockImplementation(async (...request) =>
    performance.now() < endMs ? { ok: false, reason: "refused" } : call(...request),
  );
  const create = (key: string, isGone = false) =>
    writer.write({
      delivery: {
        topic: engine.topic("t")!,
        partition: 0,
        acks: "all",
        timeoutMs: 2_000,
        shouldWithdraw: () => isGone,
      },
      writes: [{ record: recordOf("1", key), condition: "no-value" }],
      isIdempotent: false,
      send: (...batch) => producer.send(...batch),
    });
  return { create, spy, call };
}

test("a batch is stored if each condition names the latest version of its own key, in any partition (GW5, GW6)", async () => {
  const { engine, create } = await groupBroker();
  const endOffsets = [2, 11, 23];
  await create("keys", endOffsets);
  const producer = new Producer(engine);
  const writer = new ConditionalWriter(engine, new CleanupPolicy(engine), producer);
  const topic = engine.topic("keys")!;
  const deliveryTo = (partition: number) => ({ topic, partition, acks: "all", timeoutMs: 2_000 }) as const;
  const random = seededRandom(1);
  let timestampMs = Date.now();

  /** Writes the key to these partitions, and returns each condition that has been true, the current one last. */
  async function writeHistory(key: string, partitions: readonly number[]): Promise<Condition[]> {
    const conditions: Condition[] = ["no-value"];
    for (const partition of partitions) {
      await finish(producer.send(deliveryTo(partition), [{ ...recordOf("old", key), timestampMs: ++timestampMs }]));
      conditions.push({ topicId: topic.topicId, partition, offset: endOffsets[partition]!++, leaderEpoch: 0 });
    }
    return conditions;
  }

  for (let round = 0; round < 15; round++) {
    const partition = randomBelow(random, 3);
    const candidates = range(40).map((index) => `${round}-${index}`);
    const keys = candidates.filter((key) => partitionOfKey(Buffer.from(key), 3) === partition).slice(0, 3);
    // In about half of the rounds, one key is changed after its version was read.
    const outdatedKey = keys[randomBelow(random, 6)];
    const writes = [];
    for (const key of keys) {
      const histories = [[], [partition], [randomBelow(random, 3), partition]];
      const conditions = await writeHistory(key, histories[randomBelow(random, 3)]!);
      if (key === outdatedKey) await writeHistory(key, [randomBelow(random, 3)]);
      writes.push({ record: { ...recordOf("new", key), timestampMs: Date.now() }, condition: conditions.at(-1)! });
    }
    const send = producer.send.bind(producer);
    const outcomes = await finish(writer.write({ delivery: deliveryTo(partition), writes, isIdempotent: false, send }));
    if (outdatedKey !== undefined) expect(outcomes.map(isConditionFailure)).toEqual([true]);
    else
      expect(outcomes).toMatchObject(keys.map(() => ({ ok: true, partition, firstOffset: endOffsets[partition]!++ })));
  }
});

test("concurrent callers share one check and one Produce request (GW5)", async () => {
  const { create, spy } = await setUp();
  const outcomes = await finish(Promise.all(range(50).map((key) => create(`k${key}`))));
  expect(outcomes.flat().filter(({ ok }) => ok)).toHaveLength(50);
  expect(spy.mock.calls.map(([api]) => api)).toEqual([ApiKey.ListOffsets, ApiKey.Produce]);
});

test.each([
  [500, true, { ok: true }],
  [1_500, false, { ok: true }],
  [1_500, true, { ok: false, failure: { reason: { kind: "withdrawn" } } }],
  [3_000, true, { ok: false, failure: { reason: { kind: "withdrawn" } } }],
  [3_000, false, { failure: { error: "LEADER_NOT_AVAILABLE", sideEffects: "none" } }],
])(
  "another partition is unavailable for %i ms, and the caller has gone: %s (GW5)",
  async (outageMs, isGone, outcome) => {
    const { create } = await setUp(outageMs);
    expect(await finish(create("k", isGone))).toMatchObject([outcome]);
  },
);

test("a key that is too long to check is rejected", async () => {
  const { create, spy } = await setUp();
  expect(await create("k".repeat(16 << 20))).toMatchObject([{ failure: { error: "MESSAGE_TOO_LARGE" } }]);
  expect(spy).not.toHaveBeenCalled();
});

test("a slow check on a healthy cluster withdraws nothing", async () => {
  const { create, spy, call } = await setUp();
  spy.mockImplementationOnce((...request) => sleep(1_200).then(() => call(...request)));
  expect(await finish(create("k", true))).toMatchObject([{ ok: true }]);
});

test("keys that exceed one check's size together are checked separately", async () => {
  const { create, spy } = await setUp();
  await finish(Promise.all(["a", "b"].map((letter) => create(letter.repeat(8 << 20)))));
  expect(spy.mock.calls.filter(([api]) => api === ApiKey.ListOffsets)).toHaveLength(2);
});

test.each(["ListOffsets", "Produce"] as const)(
  "a leader that loads its keys for a %s withdraws nothing",
  async (api) => {
    const { create, spy, call } = await setUp();
    const loadedMs = performance.now() + 1_500;
    const rows = range(8).map((index) => ({
      index,
      partitionIndex: index,
      errorCode: errorCode("OFFSET_NOT_AVAILABLE"),
    }));
    const body = { topics: [{ partitions: rows }], responses: [{ name: "t", partitionResponses: rows }] };
    spy.mockImplementation(async (...request) =>
      request[0] === ApiKey[api] && performance.now() < loadedMs ? ({ ok: true, body } as never) : call(...request),
    );
    expect(await finish(create("k", true))).toMatchObject([{ ok: true }]);
  },
);

test("a check is limited by its keys times the partitions, because a leader serves it in one turn", async () => {
  const { engine } = await groupBroker();
  const [states, topic, spy] = [new KeyStates(engine), engine.topic("t")!, vi.spyOn(engine, "call")];
  const keys = range(Math.floor(LATEST_KEYS_MAX / topic.partitions.length)).map(() => Buffer.from("k"));
  await finish(Promise.all([keys, keys.slice(0, 1)].map((some) => states.of(topic, some, null))));
  expect(spy).toHaveBeenCalledTimes(2);
});
