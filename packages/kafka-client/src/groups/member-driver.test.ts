import { once } from "node:events";
import { errorCode, type ErrorName, type Uuid } from "@vitrine/core";
import type { CallOptions, CallResult } from "@vitrine/kafka-client/engine";
import { writeAssignment } from "@vitrine/kafka-client/group-member";
import {
  ApiKey,
  type ConsumerGroupHeartbeatRequest,
  newConsumerGroupHeartbeatResponse,
  newFindCoordinatorResponse,
  newHeartbeatResponse,
  newJoinGroupResponse,
  newOffsetCommitResponse,
  newSyncGroupResponse,
  type OffsetCommitRequest,
} from "@vitrine/protocol/types";
import { expect, test } from "vitest";
import { MemberDriver } from "./member-driver.ts";
import { fakeEngine } from "../../test/fake-engine.ts";

const TOPIC_ID = "orders-id" as Uuid;
const SETTINGS = {
  groupId: "billing",
  instanceId: null,
  topics: ["orders"],
  assignors: ["range"],
  sessionTimeoutMs: 45_000,
  heartbeatIntervalMs: 3_000,
  maxPollIntervalMs: 300_000,
} as const;
const OFFSET = { topic: "orders", partition: 0, offset: 5, leaderEpoch: 0, metadata: "" };

/** The coordinator of a group with one member. Each join starts a generation, and the test decides each commit. */
class Coordinator {
  readonly commits: number[] = [];
  /** The offsets of the commits that succeeded, in order. */
  readonly stored: number[] = [];
  onCommit: (generation: number) => Promise<ErrorName> = async () => "NONE";
  /** Also the member epoch. */
  generation = 0;

  readonly engine = fakeEngine({
    selfId: null,
    brokers: () => [{ id: 1, fenced: false, rack: null }],
    topic: () => ({ topicId: TOPIC_ID, partitions: [{ partition: 0, replicas: [1] }] }),
    onMetadata: () => () => {},
    call: async (apiKey: number, body: unknown, _options: CallOptions): Promise<CallResult<unknown>> => ({
      ok: true,
      servedBy: 1,
      body: await this.#respond(apiKey, body),
    }),
  });

  async #respond(apiKey: number, body: unknown): Promise<unknown> {
    switch (apiKey) {
      case ApiKey.FindCoordinator:
        return newFindCoordinatorResponse({ nodeId: 1 });
      case ApiKey.JoinGroup:
        this.generation += 1;
        return newJoinGroupResponse({ generationId: this.generation, memberId: "me", leader: "other" });
      case ApiKey.SyncGroup:
        return newSyncGroupResponse({ assignment: writeAssignment([{ topic: "orders", partition: 0 }]) });
      case ApiKey.ConsumerGroupHeartbeat:
        if ((body as ConsumerGroupHeartbeatRequest).memberEpoch === 0) this.generation += 1;
        return newConsumerGroupHeartbeatResponse({
          memberEpoch: this.generation,
          heartbeatIntervalMs: 60_000,
          assignment: { topicPartitions: [{ topicId: TOPIC_ID, partitions: [0] }] },
        });
      case ApiKey.OffsetCommit: {
        const { generationIdOrMemberEpoch: generation, topics } = body as OffsetCommitRequest;
        this.commits.push(generation);
        const code = errorCode(await this.onCommit(generation));
        if (code === 0) this.stored.push(topics[0]!.partitions[0]!.committedOffset);
        const partitions = [{ partitionIndex: 0, errorCode: code }];
        return newOffsetCommitResponse({ topics: [{ name: "orders", topicId: "" as never, partitions }] });
      }
      default:
        return newHeartbeatResponse();
    }
  }
}

test.each(["NOT_COORDINATOR", "ILLEGAL_GENERATION"] as const)(
  "GM14 a commit is not retried in the next generation, and its error does not affect the member: %s",
  async (error) => {
    const coordinator = new Coordinator();
    const lost: string[] = [];
    let onAssigned = Promise.withResolvers<void>();
    const driver: MemberDriver = new MemberDriver(coordinator.engine, SETTINGS, {
      assigned: () => onAssigned.resolve(),
      revoke: () => driver.revoked(),
      lost: (_partitions, reason) => void lost.push(reason),
      ended: () => {},
    });
    driver.start();
    await onAssigned.promise;
    coordinator.onCommit = async (generation) => {
      if (generation > 1) return "NONE";
      // Another member may have read the partition before this response arrives.
      onAssigned = Promise.withResolvers<void>();
      driver.subscribe(["orders", "bills"]);
      await onAssigned.promise;
      return error;
    };
    // A coordinator that loses its role returns NOT_COORDINATOR also for a commit that it has appended.
    const sideEffects = error === "NOT_COORDINATOR" ? "possible" : "none";
    expect(await driver.commit([OFFSET])).toMatchObject({ ok: false, error: "ILLEGAL_GENERATION", sideEffects });
    expect(coordinator.commits).toEqual([1]);
    expect(lost).toEqual([]);
    expect(driver.member).toMatchObject({ state: "stable", generation: 2 });
    await driver.leave("the test is over");
  },
);

test.each<[ErrorName[], stored: number[], outcomes: string]>([
  [["NOT_COORDINATOR", "NONE", "NONE"], [6, 7, 7], "5 true, 6 true, 7 true"],
  [["NOT_COORDINATOR", "NONE", "OFFSET_METADATA_TOO_LARGE"], [6, 6], "5 true, 6 true, 7 false"],
])("CO19 the retry of a commit does not undo a later one: %j", async (errors, stored, outcomes) => {
  const coordinator = new Coordinator();
  const { promise: isAssigned, resolve } = Promise.withResolvers<void>();
  const hooks = { assigned: () => resolve(), revoke: () => {}, lost: () => {}, ended: () => {} };
  const driver = new MemberDriver(coordinator.engine, SETTINGS, hooks);
  driver.start();
  await isAssigned;
  const responses = [...errors];
  coordinator.onCommit = async () => responses.shift() ?? "NONE";
  const ended: string[] = [];
  await Promise.all(
    [5, 6, 7].map(async (offset) => ended.push(`${offset} ${(await driver.commit([{ ...OFFSET, offset }])).ok}`)),
  );
  expect([coordinator.stored, ended.join(", ")]).toEqual([stored, outcomes]);
  await driver.leave("the test is over");
});

test("GM62 a commit with a stale member epoch is retried with the new epoch", async () => {
  const coordinator = new Coordinator();
  const assigned = Promise.withResolvers<void>();
  const hooks = { assigned: () => assigned.resolve(), revoke() {}, lost() {}, ended() {} };
  const driver = new MemberDriver(coordinator.engine, { ...SETTINGS, groupProtocol: "consumer" }, hooks);
  driver.start();
  await assigned.promise;
  coordinator.generation = 2;
  coordinator.onCommit = async (epoch) => (epoch === 2 ? "NONE" : "STALE_MEMBER_EPOCH");
  expect(await driver.commit([OFFSET])).toEqual({ ok: true });
  expect(coordinator.commits).toEqual([1, 2]);
  await driver.leave("the test is over");
});

test("GM18 a join is abandoned when its coordinator is fenced, but not while it is only slow", async () => {
  const { engine: healthy } = new Coordinator();
  const listeners = new Set<() => void>();
  const joining = Promise.withResolvers<AbortSignal>();
  const assigned = Promise.withResolvers<void>();
  let isFenced = false;
  const engine = fakeEngine({
    ...healthy,
    broker: () => ({ fenced: isFenced }),
    onMetadata: (listener: () => void) => (listeners.add(listener), () => listeners.delete(listener)),
    async call(apiKey: number, body: unknown, options: CallOptions) {
      if (apiKey !== ApiKey.JoinGroup || isFenced) return healthy.call(apiKey, body, options);
      joining.resolve(options.signal!);
      await once(options.signal!, "abort");
      return { ok: false, reason: "timeout" };
    },
  });
  const hooks = { assigned: () => assigned.resolve(), revoke() {}, lost() {}, ended() {} };
  const driver = new MemberDriver(engine, SETTINGS, hooks);
  driver.start();
  const signal = await joining.promise;
  for (const listener of listeners) listener();
  expect(signal.aborted).toBe(false);
  isFenced = true;
  for (const listener of listeners) listener();
  await assigned.promise;
  await driver.leave("the test is over");
  expect(listeners.size).toBe(0);
});
