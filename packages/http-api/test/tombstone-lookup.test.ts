/** The waits and limits of a scan for keys on Apache Kafka, on a fake clock. */
import type { Identity } from "@vitrine/http-server";
import { KeyStates } from "@vitrine/kafka-client";
import { partitionOfKey } from "@vitrine/protocol";
import { ApiKey, type ListOffsetsRequest, type ListOffsetsResponse } from "@vitrine/protocol/types";
import { afterEach, expect, test, vi } from "vitest";
import { CleanupPolicy } from "../src/writing/placement/cleanup-policy.ts";
import { StreamPlacement } from "../src/writing/placement/stream-placement.ts";
import { planPlacement, type PlacementPlan } from "../src/writing/placement/placement-plan.ts";
import { serve } from "./harness.ts";
import { ATTACHED } from "../../kafka-client/test/fake-engine.ts";

const HOME = partitionOfKey(Buffer.from("ann"), 3);
const [LAGGING, OTHER] = [0, 1, 2].filter((partition) => partition !== HOME) as [number, number];
const OPTIONS = { timeoutMs: 60_000 };
const tombstone = (key: string) => ({
  record: { key: Buffer.from(key), value: null, timestampMs: 0, headers: [] },
  partition: null,
});
const ANN = tombstone("ann");

afterEach(() => void vi.useRealTimers());

let delayedRequests = 0;

/** Running all timers would go on to the deadlines of requests that have long completed. */
async function runUntilSettled(work: Promise<unknown>): Promise<void> {
  let isSettled = false;
  void Promise.allSettled([work]).then(() => (isSettled = true));
  const isBusy = () => !isSettled || delayedRequests > 0;
  await vi.advanceTimersByTimeAsync(0);
  while (isBusy()) await vi.advanceTimersToNextTimerAsync();
}

async function setUp(records: readonly { key: string; partition: number }[] = []) {
  const { engine, send } = await serve();
  await send("PUT", "/topics/t", { partitions: 3, config: { "cleanup.policy": "compact" } });
  for (const record of records) await send("POST", "/topics/t/records", { ...record, value: 1 });
  const broker = {
    /** By partition, where it is below the log end offset. */
    highWatermarks: new Map<number, number>(),
    delayMs: 0,
    lookups: 0,
  };
  const call = engine.call.bind(engine);
  engine.call = async <Body>(...[apiKey, body, options]: Parameters<typeof call>) => {
    const result = await call<Body>(apiKey, body, options);
    if (apiKey !== ApiKey.ListOffsets || !result.ok) return result;
    if ((body as ListOffsetsRequest).replicaId < 0)
      for (const row of (result.body as ListOffsetsResponse).topics[0]!.partitions)
        row.offset = Math.min(row.offset, broker.highWatermarks.get(row.partitionIndex) ?? Infinity);
    else if ((body as ListOffsetsRequest).topics[0]!.partitions.some(({ partitionIndex }) => partitionIndex === 0)) {
      broker.lookups++;
      delayedRequests++;
      if (broker.delayMs > 0) await new Promise((resolve) => setTimeout(resolve, broker.delayMs));
      delayedRequests--;
    }
    return result;
  };
  const identity = { permissions: { allows: () => true } } as unknown as Identity;
  const caller = {
    identity,
    services: { engine, cleanupPolicy: new CleanupPolicy(engine), keyStates: new KeyStates(engine) },
  };
  const topic = engine.topic("t")!;
  Object.assign(engine, ATTACHED);
  vi.useFakeTimers();
  return { broker, caller, topic, plan: (body = [ANN]) => planPlacement(caller, topic, body, OPTIONS) };
}

/** Also ends the delayed requests, because they hold a turn that all tests share. */
async function outcomeOf(planned: Promise<PlacementPlan | undefined>) {
  await runUntilSettled(planned);
  return outcomeIn((await planned)!);
}

function outcomeIn(plan: PlacementPlan): { partitions?: readonly number[] | undefined; failure?: string } {
  try {
    return { partitions: plan.placementOf(ANN)?.partitions };
  } catch (error) {
    return { failure: (error as Error).message };
  }
}

test("TB8 a key is found in a record that is replicated during the lookup", async () => {
  const { broker, plan } = await setUp(["bob", "ann"].map((key) => ({ key, partition: LAGGING })));
  broker.highWatermarks.set(LAGGING, 0);
  setTimeout(() => broker.highWatermarks.set(LAGGING, 1), 500);
  setTimeout(() => broker.highWatermarks.clear(), 1_800);
  expect(await outcomeOf(plan())).toEqual({ partitions: [LAGGING] });
});

test("TB7 TB8 a partition that stays unreplicated fails the tombstone", async () => {
  const { broker, plan } = await setUp([LAGGING, OTHER].map((partition) => ({ key: "ann", partition })));
  broker.highWatermarks.set(LAGGING, 0);
  setTimeout(() => broker.highWatermarks.clear(), 2_200);
  const failure = expect.stringContaining(`the newest records of partition ${LAGGING} are not replicated`) as string;
  expect(await outcomeOf(plan())).toEqual({ failure });
});

test("TB8 a lagging partition in which the key was found causes no failure", async () => {
  const { broker, plan } = await setUp(["ann", "bob"].map((key) => ({ key, partition: LAGGING })));
  broker.highWatermarks.set(LAGGING, 1);
  expect(await outcomeOf(plan())).toEqual({ partitions: [LAGGING] });
});

test.each([
  [1, 5_000],
  [1_001, 10_000],
  [4_000, 20_000],
])("TB6 a lookup of %d keys ends after %d ms", async (count, limitMs) => {
  const { broker, plan } = await setUp();
  const body = [ANN, ...Array.from({ length: count - 1 }, (_, n) => tombstone(`k${n}`))];
  broker.delayMs = limitMs - 100;
  expect((await outcomeOf(plan(body))).failure).toBeUndefined();
  broker.delayMs = limitMs + 100;
  expect((await outcomeOf(plan(body))).failure).toContain(`within ${limitMs} ms`);
});

test("TB6 eight lookups run at a time, and those that never get a turn fail and release it", async () => {
  const { broker, plan } = await setUp([{ key: "ann", partition: OTHER }]);
  broker.delayMs = 3_000;
  for (let round = 0; round < 2; round++) {
    broker.lookups = 0;
    const plans = Array.from({ length: 20 }, () => plan());
    await vi.advanceTimersByTimeAsync(2_900);
    expect(broker.lookups).toBe(8);
    await vi.runAllTimersAsync();
    const failed = (await Promise.all(plans)).filter((one) => outcomeIn(one).failure !== undefined);
    expect([broker.lookups, failed.length]).toEqual([16, 12]);
  }
});

test("TB6 a stream stops looking up keys after 30 s, until it has spent as long on other work", async () => {
  const { broker, caller, topic } = await setUp();
  const stream = new StreamPlacement();
  const failure = async () => (await outcomeOf(stream.plan(caller, topic, [ANN], OPTIONS))).failure;
  broker.delayMs = 4_000;
  for (let chunk = 0; chunk < 8; chunk++) expect(await failure()).toBeUndefined();
  expect([await failure(), broker.lookups]).toEqual([expect.stringContaining("used up its time"), 8]);
  vi.advanceTimersByTime(3_000);
  expect(await failure()).toBeUndefined();
});
