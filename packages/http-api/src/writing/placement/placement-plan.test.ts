/** The partitions that a plan chooses after a scan. `test/tombstone-lookup.test.ts` covers its waits and limits. */
import { crc32 } from "node:zlib";
import type { ProblemError } from "@vitrine/api";
import type { Identity } from "@vitrine/http-server";
import { KeyStates, type KafkaError, sleep } from "@vitrine/kafka-client";
import { ApiKey, buildBatch, partitionOfKey } from "@vitrine/protocol";
import { expect, test, vi } from "vitest";
import { noRecords } from "../../../test/memory-engine.ts";
import { TOPIC, TransactionalEngine } from "../../../test/transactional-engine.ts";
import { after, IDENTITY, pass, range, recordOf, useFakeClock } from "../../../test/write-fixtures.ts";
import { CleanupPolicy } from "./cleanup-policy.ts";
import { scanForKeys } from "./scan-for-keys.ts";
import { StreamPlacement } from "./stream-placement.ts";
import { needsPlan, type PlanOptions, planPlacement } from "./placement-plan.ts";
import { LocalEngine } from "@vitrine/kafka-client/engine";
import { ATTACHED } from "../../../../kafka-client/test/fake-engine.ts";

/** Keys that murmur2 places in partition 0 of 3, and CRC32 in partition 1. */
const [ANN, BOB] = range(200)
  .map(String)
  .filter((key) => partitionOfKey(Buffer.from(key), 3) === 0 && crc32(key) % 3 === 1) as [string, string];
const placed = (value: string | null, key: string | null = ANN, partition: number | null = null) => ({
  record: recordOf(value, key),
  partition,
});
const [TOMBSTONE, VALUE] = [placed(null), placed("1")];
const FOLLOW = { followsKeys: true };

/** `logs` has the keys in each partition. */
function setUp(logs: readonly (readonly (string | null)[])[], identity = IDENTITY) {
  useFakeClock();
  const engine = Object.assign(new TransactionalEngine(), ATTACHED);
  engine.create(TOPIC, logs.length, { "cleanup.policy": "compact" });
  for (const [partition, keys] of logs.entries()) for (const key of keys) engine.write(partition, [key]);
  const caller = {
    identity,
    services: { engine, cleanupPolicy: new CleanupPolicy(engine), keyStates: new KeyStates(engine) },
  };
  const plan = async (body: readonly (typeof VALUE)[], options: Partial<PlanOptions> = {}) => {
    const planned = planPlacement(caller, engine.topic(TOPIC)!, body, { timeoutMs: 1_000, ...options });
    await pass(3_000);
    const result = await planned;
    try {
      return { partitions: result.apply(body).map(({ partition }) => partition) };
    } catch (error) {
      const { status, detail } = (error as ProblemError).problem;
      return { status, detail };
    }
  };
  const find = (keys: readonly string[]) => after(1_000, scanForKeys(engine, engine.topic(TOPIC)!, keys, 1_000));
  return { engine, caller, plan, find };
}

const matching = (about: string | RegExp) => expect.stringMatching(about) as string;

test.each([
  [true, "compact", undefined, [TOMBSTONE]],
  [false, "compact", undefined, [TOMBSTONE, VALUE]],
  [false, "delete", undefined, [TOMBSTONE]],
  [true, "delete", true, [TOMBSTONE, VALUE]],
  [false, "compact", false, []],
])(
  "attached: %s, policy %s, follow_keys %s: which records need a plan (TB1)",
  (isAttached, policy, follows, needed) => {
    const { engine, caller } = setUp([]);
    if (!isAttached) Object.assign(engine, new LocalEngine());
    const records = [TOMBSTONE, VALUE, placed(null, null), placed(null, ANN, 0)];
    for (const count of [1, 2]) {
      engine.create(`t${count}`, count, { "cleanup.policy": policy });
      const needs = records.filter((one) => needsPlan(caller.services, engine.topic(`t${count}`)!, [one], follows));
      expect(needs).toEqual(count === 1 ? [] : needed);
    }
  },
);

test("a tombstone also goes to the existing partitions that its body writes the key to (TB2)", async () => {
  const { plan } = setUp([[], [null], [ANN]]);
  const body = [placed("1", null), placed("1", BOB), placed(null, ANN, 1), placed("1", ANN, 3), TOMBSTONE];
  expect(await plan(body)).toEqual({ partitions: [null, null, 1, 3, 1, 2] });
});

test("an unchecked partition fails the records that are looked up (TB7)", async () => {
  const { engine, plan } = setUp([[], [], [ANN]]);
  engine.setLeader(TOPIC, 1, -1);
  expect((await plan([TOMBSTONE])).detail).toMatch(/partition 1 .* 1000 ms/);
  expect(await plan([VALUE])).toEqual({ partitions: [null] });
});

test("a lookup is repeated when an unchecked partition gets a leader (TB7)", async () => {
  const { engine, plan } = setUp([[], [ANN], [ANN]]);
  engine.setLeader(TOPIC, 1, -1);
  setTimeout(() => engine.setLeader(TOPIC, 1, 1), 500);
  expect(await plan([TOMBSTONE])).toEqual({ partitions: [1, 2] });
});

test.each([
  [10, /partitions (\d+, ){9}\d+ /],
  [11, / 11 partitions /],
])("the error about a topic with %i partitions lists at most ten", async (count, listed) => {
  const { engine, plan } = setUp(range(count).map(() => []));
  for (const partition of range(count)) engine.setLeader(TOPIC, partition, -1);
  expect((await plan([TOMBSTONE])).detail).toMatch(listed);
});

test.each([
  [[placed("1", null), placed("1", ANN, 1)], {}, { partitions: [null, 1] }],
  [[VALUE], { hasSequence: true }, { partitions: [0] }],
  [[VALUE, TOMBSTONE], { hasSequence: true }, { status: 422, detail: matching("Producer-Seq") }],
])("a plan without a choice sends no request (%#)", async (body, options, result) => {
  const { engine, plan } = setUp([[], [], [ANN]]);
  expect([await plan(body, { ...FOLLOW, ...options }), engine.calls]).toEqual([result, []]);
});

test("a token that may read only some keys follows only those (TB5)", async () => {
  const grants = [{ operations: ["READ"], topics: [TOPIC], keyLimit: { keys: [ANN], prefixes: [] } }];
  const { plan } = setUp([[], [], [ANN, BOB]], { ...IDENTITY, recordLimit: { grants } } as unknown as Identity);
  expect(await plan([TOMBSTONE, placed(null, BOB)])).toEqual({ status: 403, detail: matching("READ") });
  expect(await plan([TOMBSTONE])).toEqual({ partitions: [2] });
  expect(await plan([VALUE, placed("1", BOB)], FOLLOW)).toEqual({ partitions: [2, 0] });
});

test("a caller without READ writes to the partition of its hash, and no denial is recorded (TB5)", async () => {
  const permissions = { allows: () => false, authorize: vi.fn(() => ({ isAllowed: false })) };
  const { plan } = setUp([[], [], [ANN]], { ...IDENTITY, permissions } as unknown as Identity);
  expect([await plan([VALUE], FOLLOW), permissions.authorize.mock.calls]).toEqual([{ partitions: [0] }, []]);
});

test("tombstones that fail for lack of READ are recorded as one denial (TB5)", async () => {
  const permissions = { allows: () => false, authorize: vi.fn(() => ({ isAllowed: false })) };
  const { plan } = setUp([[], [], [ANN]], { ...IDENTITY, permissions } as unknown as Identity);
  expect(await plan([TOMBSTONE, placed(null, BOB)])).toEqual({ status: 403, detail: matching("READ") });
  expect(permissions.authorize.mock.calls).toEqual([["READ", "TOPIC", TOPIC]]);
});

test("a lookup sees the caller's earlier writes (TB3)", async () => {
  const { engine, plan } = setUp([[], [], []]);
  const earlierWrites = async () => engine.write(1, [ANN], true);
  expect(await plan([VALUE, TOMBSTONE], { ...FOLLOW, earlierWrites })).toEqual({ partitions: [1, 1] });
});

test("a stream's wait for its own writes does not count as time for lookups (TB6)", async () => {
  const { engine, caller } = setUp([[], [], [ANN]]);
  const [stream, options] = [
    new StreamPlacement(),
    { timeoutMs: 1_000, earlierWrites: async () => void vi.advanceTimersByTime(60_000) },
  ];
  for (let chunk = 0; chunk < 2; chunk++) {
    const planned = stream.plan(caller, engine.topic(TOPIC)!, [TOMBSTONE], options);
    await pass(1);
    await pass(100);
    expect((await planned)?.placementOf(TOMBSTONE)?.partitions).toEqual([2]);
  }
});

test("a lookup reads a long log only until it has found every key", async () => {
  const { engine, find } = setUp([[ANN], [BOB]]);
  const batch = buildBatch(range(500).map(() => recordOf("1", BOB)));
  for (let count = 0; count < 20; count++) engine.store(TOPIC, batch);
  const partitionsByKey = new Map([
    [ANN, new Set([0])],
    [BOB, new Set([0, 1])],
  ]);
  expect(await find([ANN, BOB])).toEqual({ partitionsByKey, unchecked: [], unreplicated: [] });
  const fetchCount = engine.count(ApiKey.Fetch);
  expect(await find([BOB])).toMatchObject({ unchecked: [] });
  expect(engine.count(ApiKey.Fetch) - fetchCount).toBeLessThan(fetchCount);
});

test.each<[string, (engine: TransactionalEngine) => unknown]>([
  ["has an unreadable batch", (engine) => engine.store(TOPIC, noRecords())],
  ["denies the fetch", (engine) => engine.denied.add("")],
  ["has no end offset", (engine) => engine.learning.set(`${TOPIC}-0`, 0)],
])("a partition that %s is unchecked (TB7)", async (_, damage) => {
  const { engine, find } = setUp([[BOB]]);
  damage(engine);
  expect(await find([ANN])).toMatchObject({ unchecked: [0], unreplicated: [] });
  // The lookup must return its turn, which all tests share.
  await pass(5_000);
});

test("the broker's default cleanup policy is read again after 10 s", async () => {
  const { engine, caller } = setUp([]);
  engine.create("plain");
  const counts = [];
  for (const ms of [5_000, 9_999, 1]) {
    await pass(ms);
    expect(await caller.services.cleanupPolicy.isCompacted(engine.topic("plain")!)).toBe(false);
    counts.push(engine.count(ApiKey.DescribeConfigs));
  }
  expect(counts).toEqual([1, 1, 2]);
});

test.each([
  [1_000, true, true, "withdrawn"],
  [500, true, true, "planned"],
  [1_000, false, true, "planned"],
  [1_000, true, false, "planned"],
])("a lookup of %i ms, new leader: %s, caller gone: %s, is %s (TB6)", async (waitMs, isElected, isGone, outcome) => {
  const { engine, caller } = setUp([[], [ANN]]);
  const earlierWrites = () => sleep(waitMs).then(() => isElected && engine.setLeader(TOPIC, 0, 1));
  const options = { timeoutMs: 1_000, shouldWithdraw: () => isGone, earlierWrites };
  const planned = planPlacement(caller, { ...engine.topic(TOPIC)! }, [TOMBSTONE], options).then(
    () => "planned",
    (error: KafkaError) => error.failure.reason?.kind,
  );
  expect(await after(3_000, planned)).toBe(outcome);
});
