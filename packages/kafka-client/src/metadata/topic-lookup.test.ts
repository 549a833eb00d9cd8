/** Topic lookups through a caller's engine, on a real broker with a visible and a hidden topic. */
import { ANONYMOUS, ZERO_UUID } from "@vitrine/core";
import { afterAll, expect, test } from "vitest";
import { FEW_COORDINATORS, startBroker } from "../../../connect/test/one-broker.ts";
import { Admin } from "../admin/admin.ts";
import { sharedCluster } from "../engine/cluster.ts";
import { GroupLock } from "../groups/group-lock.ts";
import { pauseOutlastsTombstones } from "../read/missed-tombstones.ts";
import { untilMetadata } from "./metadata-wait.ts";
import { isAnyRecreated, storableTopicId } from "./topic-ids.ts";
import { awaitPartitions, findTopic, hasPartitions, refreshTopic, unknownTopic } from "./topic-lookup.ts";

const node = await startBroker(FEW_COORDINATORS);
afterAll(() => node.stop());
const { engine } = node;
const admin = new Admin(engine);
const create = (name: string, partitions: number, configs = {}) =>
  admin.ensureTopic({ name, partitions, replicationFactor: 1, configs });
const [orders, secret] = [await create("orders", 2), await create("secret", 3)];

test("a caller's engine has only its visible topics, now, in the past and in suggestions", () => {
  const visibility = {
    canSee: (_type: string, name: string) => name !== "secret",
    seesCluster: false,
    seesClusterConfig: false,
  };
  const limited = sharedCluster(engine).engineFor({ principal: ANONYMOUS, visibility: () => visibility });
  const { history } = limited;
  const last = history!.last()!;
  for (const view of [limited, history!.atOffset(last.offset)!.engine, history!.atTime(Date.now())!.engine]) {
    expect([...view.topics()].map(({ name }) => name)).toEqual(["orders"]);
    expect(
      [orders, secret].flatMap(({ name, topicId }) => [view.topic(name)?.name, view.topicById(topicId)?.name]),
    ).toEqual(["orders", "orders", undefined, undefined]);
  }
  expect(history!.steps(last.offset + 1, 100).flatMap(({ topics }) => topics.map(({ after }) => after?.name))).toEqual([
    "orders",
  ]);
  const suggesting = (near: string | null) =>
    expect.objectContaining({ failure: expect.objectContaining({ reason: { kind: "unknown-topic", near } }) });
  expect(() => unknownTopic(engine, "secrets")).toThrow(suggesting("secret"));
  expect(() => unknownTopic(limited, "secrets")).toThrow(suggesting(null));
});

test("lookups follow a topic that grows and is created again", async () => {
  const before = await create("events", 2);
  expect(
    [
      [0, 1, null, undefined],
      [1, 2],
      [2, 0],
    ].map((wanted) => hasPartitions(before, wanted)),
  ).toEqual([true, false, false]);
  const hasGrown = untilMetadata(
    engine,
    () => engine.topic("events")!.partitions.length === 4,
    performance.now() + 60_000,
  );
  await admin.createPartitions("events", 4);
  expect([await hasGrown, await untilMetadata(engine, () => false, 0)]).toEqual([true, false]);
  expect((await awaitPartitions(engine, before, [0, 3])).partitions).toHaveLength(4);

  await admin.deleteTopic("events");
  const after = await create("events", 1);
  expect([await refreshTopic(engine, before), await findTopic(engine, "events")]).toEqual([after, after]);
  const { leader } = orders.partitions[0]!;
  expect(await isAnyRecreated(engine, leader, [orders, before])).toBe(true);
  expect(await isAnyRecreated(engine, leader, [orders, after])).toBe(false);
  expect(
    [after, { ...after, hasSubstituteId: true as const }, { ...after, topicId: ZERO_UUID }, undefined].map(
      storableTopicId,
    ),
  ).toEqual([after.topicId, null, null, null]);
});

test("a pause outlasts tombstones if it is longer than a minute and than a compacted topic keeps them", () => {
  const outlasts = (pauseMs: number, config: Record<string, string>) =>
    pauseOutlastsTombstones({ ...orders, config: new Map(Object.entries(config)) }, pauseMs);
  for (const [config, limitMs] of [
    [{ "cleanup.policy": "compact,delete", "delete.retention.ms": "90000" }, 90_000],
    [{ "cleanup.policy": "compact", "delete.retention.ms": "5" }, 60_000],
    [{}, 3_600_000],
  ] as const)
    expect([outlasts(limitMs, config), outlasts(limitMs + 1, config)]).toEqual([false, true]);
  expect(outlasts(Infinity, { "cleanup.policy": "delete" })).toBe(false);
});

test("a group's lock has one holder at a time", async () => {
  const [first, second, unrelated] = ["a", "a", "b"].map((group) => new GroupLock(engine, group));
  expect([await first!.tryAcquire(), await second!.tryAcquire(), await unrelated!.tryAcquire()]).toEqual([
    true,
    false,
    true,
  ]);
  await second!.release();
  expect(await first!.renew()).toBe(true);
  await first!.release();
  expect([await second!.tryAcquire(), await first!.renew()]).toEqual([true, false]);
});
