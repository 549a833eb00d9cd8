/**
 * Runs a `GroupMember` state machine, with either group protocol: sends its requests through the engine, keeps one
 * timer for its deadlines, wakes it on metadata changes, and reports assignment changes through hooks.
 */
import { randomInt } from "node:crypto";
import { errorFromCode, type ErrorName, type NodeId, type SideEffects, type TopicPartition } from "@vitrine/core";
import { runningDeadline, runningMs } from "@vitrine/core/running-time";
import type { Engine } from "@vitrine/kafka-client/engine";
import {
  GroupMember,
  type LeaveRequest,
  type MemberEffect,
  type MemberEvent,
  type MemberResponse,
  type MemberSettings,
  partitionId,
  readSubscription,
} from "@vitrine/kafka-client/group-member";
import { ApiKey, newOffsetCommitRequest } from "@vitrine/protocol/types";
import { Attempts } from "../requests/attempts.ts";
import { commitsAny, commitTopics, firstError, type OffsetToCommit, retriableErrorOf } from "./commit-offsets.ts";
import { coordinatorCall, isRetriableCoordinatorError } from "../requests/coordinator-call.ts";
import { explainAssignorMismatch } from "./assignor-mismatch.ts";
import { sleep } from "../backoff.ts";

export interface MemberHooks {
  /** The assignment is now `partitions`. Those in `added` start at their committed offsets. */
  assigned(partitions: readonly TopicPartition[], added: readonly TopicPartition[], userData?: Uint8Array): void;
  /** Finish with these partitions and call `revoked()`. After `leftMs` the member releases them anyway. */
  revoke(partitions: readonly TopicPartition[], leftMs: number): void;
  lost(partitions: readonly TopicPartition[], reason: string): void;
  ended(error: ErrorName | null, reason: string): void;
}

export type CommitResult =
  | { readonly ok: true }
  | {
      readonly ok: false;
      readonly error: ErrorName;
      readonly topic: string;
      readonly partition: number;
      readonly sideEffects: SideEffects;
    };

const API_KEYS = {
  find: ApiKey.FindCoordinator,
  join: ApiKey.JoinGroup,
  sync: ApiKey.SyncGroup,
  heartbeat: ApiKey.Heartbeat,
  leave: ApiKey.LeaveGroup,
  consumerHeartbeat: ApiKey.ConsumerGroupHeartbeat,
  consumerLeave: ApiKey.ConsumerGroupHeartbeat,
} as const;
const COMMIT_MS = 10_000;
const COMMIT_CALL_MS = 5_000;
const RETRY_MS = 100;

export class MemberDriver {
  readonly member: GroupMember;
  readonly settings: MemberSettings;
  readonly #engine: Engine;
  readonly #hooks: MemberHooks;
  readonly #stopMetadata: () => void;
  #timer: ReturnType<typeof setTimeout> | undefined;
  /** The leave request, which a process awaits before it exits. */
  #leaving: Promise<void> = Promise.resolve();
  #nextBroker = 0;
  /** While commits are in progress: the offset that was requested last for each of their partitions. */
  readonly #newestOffsets = new Map<string, OffsetToCommit>();
  /** Resolves when all commits so far have ended. */
  #lastCommit: Promise<unknown> = Promise.resolve();

  constructor(engine: Engine, settings: MemberSettings, hooks: MemberHooks) {
    this.#engine = engine;
    this.#hooks = hooks;
    this.settings = settings;
    this.member = new GroupMember(settings, { nextUint32: () => randomInt(2 ** 32) });
    this.#stopMetadata = engine.onMetadata(() => this.#step({ type: "metadata" }));
  }

  start(): void {
    this.#step({ type: "start" });
  }

  /** Restarts the `max.poll.interval.ms` timer. */
  poll(): void {
    this.#step({ type: "poll" });
  }

  subscribe(topics: readonly string[]): void {
    this.#step({ type: "subscribe", topics });
  }

  rejoin(reason: string): void {
    this.#step({ type: "rejoin", reason });
  }

  /** Confirms the pending revocation. */
  revoked(): void {
    this.#step({ type: "revoked" });
  }

  /**
   * Leaves the group, and resolves once the coordinator has responded or proved unreachable. With `isTemporary`, a
   * static member's partitions stay reserved for its instance id until its session expires.
   */
  leave(reason: string, { isTemporary = false } = {}): Promise<void> {
    this.#step({ type: "leave", reason, isTemporary });
    return this.#leaving;
  }

  /**
   * Commits as the member. Retries stop once another member may have owned a partition, because a late commit could
   * overwrite that member's progress (GM14).
   *
   * Commits may overlap, and then retry independently. While a coordinator moves, a commit of offset 23 can wait at the
   * old one while a later commit of 37 succeeds at the new one. Retrying 23 as it was would move the group back, and
   * its next member would process those records again. Every attempt therefore sends the newest requested offsets, and
   * the results are returned in the order of the calls (CO19).
   */
  async commit(offsets: readonly OffsetToCommit[]): Promise<CommitResult> {
    if (offsets.length === 0) return { ok: true };
    const replaced = offsets.map((row) => this.#newestOffsets.get(partitionId(row)));
    for (const row of offsets) this.#newestOffsets.set(partitionId(row), row);
    const earlier = this.#lastCommit;
    const commit = this.#commitWithRetries(offsets).then(async (result) => {
      // What the coordinator has rejected must not make the earlier commits fail too.
      if (!result.ok) this.#withdraw(offsets, replaced);
      await earlier;
      if (this.#lastCommit === ended) this.#newestOffsets.clear();
      return result;
    });
    const ended: Promise<unknown> = commit.catch(() => earlier);
    this.#lastCommit = ended;
    return commit;
  }

  #withdraw(offsets: readonly OffsetToCommit[], replaced: readonly (OffsetToCommit | undefined)[]): void {
    for (const [at, row] of offsets.entries()) {
      const [id, before] = [partitionId(row), replaced[at]];
      if (this.#newestOffsets.get(id) !== row) continue;
      if (before === undefined) this.#newestOffsets.delete(id);
      else this.#newestOffsets.set(id, before);
    }
  }

  async #commitWithRetries(offsets: readonly OffsetToCommit[]): Promise<CommitResult> {
    const deadline = runningDeadline(COMMIT_MS);
    const fence = this.member.commitFence(offsets);
    const attempts = new Attempts();
    for (;;) {
      const newest = offsets.map((row) => this.#newestOffsets.get(partitionId(row)) ?? row);
      const failed = await this.#commitOnce(newest, fence, attempts);
      if (failed === null) return { ok: true };
      const isRetriable = isRetriableCoordinatorError(failed.error) || failed.error === "STALE_MEMBER_EPOCH";
      if (!isRetriable || this.member.state === "ended" || runningMs() >= deadline)
        return { ok: false, sideEffects: attempts.mayBeApplied ? "possible" : "none", ...failed };
      await sleep(RETRY_MS, undefined, this.#engine);
    }
  }

  async #commitOnce(offsets: readonly OffsetToCommit[], fence: number, attempts: Attempts) {
    const { topic, partition } = offsets[0]!;
    const { member, settings } = this;
    const { generation } = member;
    if (member.commitFence(offsets) !== fence) return { error: "ILLEGAL_GENERATION" as const, topic, partition };
    if (member.coordinator === null) return { error: "COORDINATOR_NOT_AVAILABLE" as const, topic, partition };
    if (!member.canCommit) return { error: "REBALANCE_IN_PROGRESS" as const, topic, partition };
    // The coordinator accepts a commit with the current generation or epoch for any partition.
    const owned = new Set(member.owned.map(partitionId));
    const lost = offsets.find((at) => !owned.has(partitionId(at)));
    if (lost) return { error: "ILLEGAL_GENERATION" as const, topic: lost.topic, partition: lost.partition };
    const body = newOffsetCommitRequest({
      groupId: settings.groupId,
      generationIdOrMemberEpoch: generation,
      memberId: member.memberId,
      groupInstanceId: settings.instanceId,
      topics: commitTopics(offsets),
    });
    const options = { to: { node: member.coordinator }, timeoutMs: COMMIT_CALL_MS };
    const result = await this.#engine.call(ApiKey.OffsetCommit, body, options);
    if (!result.ok) {
      attempts.record(result.reason);
      return { error: "COORDINATOR_NOT_AVAILABLE" as const, topic, partition };
    }
    const failed = firstError(result.body);
    if (failed === null) return null;
    const retriable = retriableErrorOf(result.body);
    const error = retriable === 0 ? failed.error : errorFromCode(retriable).name;
    attempts.record(error);
    this.#step({ type: "commitRejected", error, generation });
    return {
      error,
      topic: failed.topic === "" ? topic : failed.topic,
      partition: failed.partition,
      ...(commitsAny(result.body) && { sideEffects: "applied" as const }),
    };
  }

  #step(event: MemberEvent): void {
    if (this.member.state === "ended") return;
    const nowMs = performance.now();
    const partitionsOf = (topic: string) => this.#engine.topic(topic)?.partitions.length ?? 0;
    const topicIdOf = (topic: string) => this.#engine.topic(topic)?.topicId;
    const racksOf = (topic: string) => this.#racksOf(topic);
    const effects = this.member.step(event, { nowMs, partitionsOf, topicIdOf, racksOf });
    for (const effect of effects) this.#perform(effect, nowMs);
    this.#schedule();
  }

  /** The racks of each partition's replicas. Brokers without a rack are omitted. */
  #racksOf(topic: string): readonly (readonly string[])[] {
    const racks = new Map(this.#engine.brokers().map(({ id, rack }) => [id, rack]));
    const partitions = this.#engine.topic(topic)?.partitions ?? [];
    return partitions.map(({ replicas }) => replicas.flatMap((id) => racks.get(id) ?? []));
  }

  #perform(effect: MemberEffect, nowMs: number): void {
    switch (effect.type) {
      case "call":
        void this.#call(effect);
        return;
      case "assigned":
        this.#hooks.assigned(effect.partitions, effect.added, effect.userData);
        return;
      case "revoke":
        this.#hooks.revoke(effect.partitions, Math.max(0, effect.deadlineMs - nowMs));
        return;
      case "lost":
        this.#hooks.lost(effect.partitions, effect.reason);
        return;
      case "refreshMetadata":
        this.#engine.refreshMetadata(this.member.topics, "first");
        return;
      case "ended":
        this.#stopMetadata();
        if (effect.error === "INCONSISTENT_GROUP_PROTOCOL" && this.settings.customAssignor === undefined)
          void this.#explain(effect.error, effect.reason);
        else this.#hooks.ended(effect.error, effect.reason);
    }
  }

  /** Ends with a reason that names the group's protocol. Never rejects. */
  async #explain(error: ErrorName, reason: string): Promise<void> {
    const { groupId, assignors } = this.settings;
    const cause = await explainAssignorMismatch(this.#engine, groupId, assignors).catch(() => reason);
    this.#hooks.ended(error, cause);
  }

  async #call({ call, to, timeoutMs, longPoll, message }: MemberEffect & { type: "call" }): Promise<void> {
    if (message.kind === "leave" || message.kind === "consumerLeave") {
      this.#leaving = this.#leave(message);
      return;
    }
    const target = to === null ? this.#anyBroker() : { node: to };
    if (target === null) {
      await sleep(RETRY_MS, undefined, this.#engine);
      return this.#step({ type: "failed", call });
    }
    const fencing = longPoll ? this.#watchFencing(target.node) : null;
    const options = { to: target, timeoutMs, longPoll, ...(fencing && { signal: fencing.signal }) };
    const result = await this.#engine.call(API_KEYS[message.kind], message.request, options);
    fencing?.stop();
    if (!result.ok) return this.#step({ type: "failed", call, isUnsupported: result.reason === "unserved" });
    const response = { kind: message.kind, body: result.body } as MemberResponse;
    await this.#engine.loadTopics(this.#topicsNeededFor(response));
    this.#step({ type: "response", call, response });
  }

  /** The signal fires when the metadata shows the broker as fenced (GM18). */
  #watchFencing(node: NodeId) {
    const abort = new AbortController();
    const stop = this.#engine.onMetadata(() => {
      if (this.#engine.broker(node)?.fenced !== false) abort.abort();
    });
    return { signal: abort.signal, stop };
  }

  /** The topics that the member looks up to handle a response. A classic leader assigns those of all members. */
  #topicsNeededFor({ kind, body }: MemberResponse): readonly string[] {
    if (kind === "join") return body.members.flatMap(({ metadata }) => readSubscription(metadata)?.topics ?? []);
    return kind === "consumerHeartbeat" ? this.member.topics : [];
  }

  /** Retries across coordinator moves (GM12). Never rejects. */
  async #leave({ kind, request }: LeaveRequest): Promise<void> {
    const errorOf = (response: { readonly errorCode: number }) => response.errorCode;
    try {
      await coordinatorCall(this.#engine, this.settings.groupId, { apiKey: API_KEYS[kind], body: request, errorOf });
    } catch {
      // The group has no coordinator at present. The member's session will expire instead.
    }
  }

  /** Rotates through the brokers, so that an unresponsive one cannot block coordinator discovery. */
  #anyBroker(): { readonly node: NodeId } | null {
    const live = this.#engine.brokers().filter((broker) => !broker.fenced);
    if (live.length === 0) return null;
    const own = live.find((broker) => broker.id === this.#engine.selfId);
    return { node: (own ?? live[this.#nextBroker++ % live.length]!).id };
  }

  #schedule(): void {
    clearTimeout(this.#timer);
    const { wakeAtMs } = this.member;
    if (wakeAtMs === null) return;
    this.#timer = setTimeout(() => this.#step({ type: "tick" }), Math.max(1, wakeAtMs - performance.now()));
    this.#timer.unref();
  }
}
