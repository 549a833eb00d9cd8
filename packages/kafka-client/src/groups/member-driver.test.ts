import { errorCode, type ErrorName } from "@vitrine/core";
import type { CallOptions, CallResult, Engine } from "@vitrine/engine";
import { writeAssignment } from "@vitrine/group-member";
import {
  ApiKey,
  newFindCoordinatorResponse,
  newHeartbeatResponse,
  newJoinGroupResponse,
  newOffsetCommitResponse,
  newSyncGroupResponse,
  type OffsetCommitRequest,
} from "@vitrine/protocol/types";
import { expect, test } from "vitest";
import { MemberDriver } from "./member-driver.ts";

/** A coordinator of one member: each join is a generation, and what a commit is answered is for the test to say. */
class Coordinator {
  readonly commits: number[] = [];
  onCommit: (generation: number) => Promise<ErrorName> = async () => "NONE";
  #generation = 0;

  readonly engine = {
    selfId: null,
    brokers: () => [{ id: 1, fenced: false, rack: null }],
    topic: () => ({ partitions: [{ partition: 0, replicas: [1] }] }),
    onMetadata: () => () => {},
    call: async (apiKey: number, body: unknown, _options: CallOptions): Promise<CallResult<unknown>> => ({
      ok: true,
      servedBy: 1,
      body: await this.#answer(apiKey, body),
    }),
  } as unknown as Engine;

  async #answer(apiKey: number, body: unknown): Promise<unknown> {
    switch (apiKey) {
      case ApiKey.FindCoordinator:
        return newFindCoordinatorResponse({ nodeId: 1 });
      case ApiKey.JoinGroup:
        this.#generation += 1;
        return newJoinGroupResponse({ generationId: this.#generation, memberId: "me", leader: "other" });
      case ApiKey.SyncGroup:
        return newSyncGroupResponse({ assignment: writeAssignment([{ topic: "orders", partition: 0 }]) });
      case ApiKey.OffsetCommit: {
        const { generationIdOrMemberEpoch: generation } = body as OffsetCommitRequest;
        this.commits.push(generation);
        const code = errorCode(await this.onCommit(generation));
        const partitions = [{ partitionIndex: 0, errorCode: code }];
        return newOffsetCommitResponse({ topics: [{ name: "orders", topicId: "" as never, partitions }] });
      }
      default:
        return newHeartbeatResponse();
    }
  }
}

test.each(["NOT_COORDINATOR", "ILLEGAL_GENERATION"] as const)(
  "a commit that meets a rebalance is not made in the generation after it, and costs the member nothing: %s",
  async (refusal) => {
    const coordinator = new Coordinator();
    const lost: string[] = [];
    let onAssigned = Promise.withResolvers<void>();
    const settings = {
      groupId: "billing",
      instanceId: null,
      topics: ["orders"],
      assignors: ["range"],
      sessionTimeoutMs: 45_000,
      heartbeatIntervalMs: 3_000,
      maxPollIntervalMs: 300_000,
    } as const;
    const driver: MemberDriver = new MemberDriver(coordinator.engine, settings, {
      assigned: () => onAssigned.resolve(),
      revoke: () => driver.revoked(),
      lost: (_partitions, reason) => void lost.push(reason),
      ended: () => {},
    });
    driver.start();
    await onAssigned.promise;
    coordinator.onCommit = async (generation) => {
      if (generation > 1) return "NONE";
      // Another has read the partition by the time that this is answered.
      onAssigned = Promise.withResolvers<void>();
      driver.subscribe(["orders", "bills"]);
      await onAssigned.promise;
      return refusal;
    };
    const offset = { topic: "orders", partition: 0, offset: 5, leaderEpoch: 0, metadata: "" };
    // A coordinator that loses its role returns NOT_COORDINATOR also for a commit that it has appended.
    const sideEffects = refusal === "NOT_COORDINATOR" ? "possible" : "none";
    expect(await driver.commit([offset])).toMatchObject({ ok: false, error: "ILLEGAL_GENERATION", sideEffects });
    expect(coordinator.commits).toEqual([1]);
    expect(lost).toEqual([]);
    expect(driver.member).toMatchObject({ state: "stable", generation: 2 });
    await driver.leave("the test is over");
  },
);
