import { Admin } from "@vitrine/kafka-client";
import { ApiKey } from "@vitrine/protocol/types";
import { expect, test } from "vitest";
import { Reassignments } from "./reassignments.ts";
import { ATTACHED, fakeEngine } from "../../../kafka-client/test/fake-engine.ts";

test("a plan waits for the metadata of a reassignment that the controller has just completed", async () => {
  let replicas = [1, 3, 2];
  const responses = new Map<number, unknown>([[ApiKey.ListPartitionReassignments, { errorCode: 0, topics: [] }]]);
  // The metadata stays one record behind the controller until someone waits for it.
  const engine = fakeEngine({
    call: (apiKey: number) => Promise.resolve({ ok: true, body: responses.get(apiKey) }),
    topics: () => [{ name: "orders", partitions: [{ partition: 0, leader: 1, isr: [1], elr: [], replicas }] }],
    brokers: () => [1, 2, 3].map((id) => ({ id, rack: null, fenced: false })),
    broker: () => undefined,
    async reloadMetadata() {
      await new Promise(setImmediate);
      replicas = [1, 3];
      return true;
    },
  });
  const reassignments = new Reassignments(new Admin(engine), new AbortController().signal);
  expect((await reassignments.plan({ empty: [2], fewer_replicas: true })).partitions).toEqual([]);
});

/** The cache still has the replicas of a move from broker 2 to broker 3, which the controller has completed. */
function attached(isReachable: boolean): Reassignments {
  let replicas = [1, 3, 2];
  const engine = fakeEngine({
    ...ATTACHED,
    call: (apiKey: number) =>
      Promise.resolve({ ok: true, body: apiKey === ApiKey.DescribeLogDirs ? undefined : { errorCode: 0, topics: [] } }),
    topics: () => [{ name: "orders", partitions: [{ partition: 0, leader: 1, isr: [1], elr: [], replicas }] }],
    brokers: () => [1, 2, 3].map((id) => ({ id, rack: null, fenced: false })),
    broker: () => undefined,
    async reloadMetadata() {
      await Promise.resolve();
      if (isReachable) replicas = [1, 3];
      return isReachable;
    },
  });
  return new Reassignments(new Admin(engine), new AbortController().signal);
}

test("a plan for an attached cluster uses reloaded metadata, and fails without it", async () => {
  const goal = { empty: [2], fewer_replicas: true };
  expect((await attached(true).plan(goal)).partitions).toEqual([]);
  await expect(attached(false).plan(goal)).rejects.toMatchObject({ failure: { error: "BROKER_NOT_AVAILABLE" } });
});

test("a plan says that an attached cluster does not remember a lowered factor", async () => {
  const { partitions, effect } = await attached(true).plan({ empty: [2, 3], fewer_replicas: true });
  expect(partitions[0]).not.toHaveProperty("intended_replication");
  expect(effect.text).toContain("factor of 1 partition is not remembered");
});

test("a plan has the intended replication of a topic whose factor it lowers", async () => {
  const body = { errorCode: 0, topics: [] };
  const engine = fakeEngine({
    call: () => Promise.resolve({ ok: true, body }),
    topics: () => [{ name: "orders", partitions: [{ partition: 0, leader: 1, isr: [1], elr: [], replicas: [1, 2] }] }],
    brokers: () => [1, 2].map((id) => ({ id, rack: null, fenced: false })),
    broker: () => undefined,
    reloadMetadata: () => Promise.resolve(true),
  });
  const reassignments = new Reassignments(new Admin(engine), new AbortController().signal);
  const { partitions } = await reassignments.plan({ empty: [2], fewer_replicas: true });
  expect(partitions.map((one) => one.intended_replication)).toEqual([2]);
});
