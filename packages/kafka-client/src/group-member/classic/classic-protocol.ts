/**
 * The classic group protocol (KIP-62, 345, 394 and 429): the member joins, computes the assignment if it is the leader,
 * syncs and sends heartbeats.
 *
 * States: finding -> joining -> syncing -> stable -> revoking -> joining ... Eager members revoke all partitions before
 * they rejoin. Cooperative members revoke only what the new assignment removes, and then rejoin.
 */
import { errorFromCode, errorInfo, type ErrorName, type TopicPartition, unreachable } from "@vitrine/core";
import type { JoinGroupResponse, SyncGroupResponse } from "@vitrine/protocol/types";
import { readAssignment, readAssignmentUserData } from "../consumer-protocol.ts";
import type { RequestPurpose } from "../in-flight-requests.ts";
import type { MemberContext, MemberResponse } from "../member-types.ts";
import { type LeaveCause, type MemberProtocol, type Membership, REQUEST_TIMEOUT_MS, RETRY_MS } from "../membership.ts";
import { assignAsLeader, assignWithCustom, type LeaderPlan } from "./leader.ts";
import { afterFind, afterHeartbeat, afterJoin, afterSync, type Recovery } from "./recovery.ts";
import { heartbeatRequest, joinRequest, leaveRequest, syncRequest } from "./requests.ts";

/** Added to the rebalance timeout, for which the coordinator may delay a JoinGroup response. */
const JOIN_SLACK_MS = 5_000;

export class ClassicProtocol implements MemberProtocol {
  readonly #member: Membership;
  /** Set while the member is the leader, which triggers a rebalance when topics change. */
  #plan: LeaderPlan | null = null;
  /** The subscription in the last JoinGroup request. */
  #joinedTopics: readonly string[] = [];
  #joinReason = "first join";
  /** Why the application has requested a rejoin since the last JoinGroup request. */
  #rejoinReason: string | null = null;
  #nextHeartbeatMs = 0;
  #retryAtMs = Infinity;

  constructor(member: Membership) {
    this.#member = member;
  }

  get wakeAtMs(): number {
    return Math.min(this.#retryAtMs, this.#heartbeatDueMs);
  }

  get #sendsHeartbeats(): boolean {
    const { state } = this.#member;
    return state === "stable" || state === "revoking" || state === "syncing";
  }

  get #heartbeatDueMs(): number {
    const { inFlight, coordinator } = this.#member;
    const isWaiting = inFlight.has("heartbeat") || (coordinator === null && inFlight.has("rediscovery"));
    return this.#sendsHeartbeats && !isWaiting ? this.#nextHeartbeatMs : Infinity;
  }

  start(): void {
    this.#member.findCoordinator("state");
  }

  onTick(context: MemberContext): void {
    if (context.nowMs >= this.#retryAtMs) {
      this.#retryAtMs = Infinity;
      if (this.#member.coordinator !== null) return this.#join();
      this.#member.state = "finding";
      this.#member.findCoordinator("state");
    }
    if (context.nowMs >= this.#heartbeatDueMs) this.#heartbeat(context);
  }

  onMetadata(context: MemberContext): void {
    if (this.#plan?.isStale(context.partitionsOf) === true) this.#rebalance("topic metadata changed", context);
  }

  onSubscriptionChanged(context: MemberContext): void {
    this.#rebalance("the subscription changed", context);
  }

  onRejoinRequested(reason: string, context: MemberContext): void {
    this.#rejoinReason = reason;
    this.#rebalance(reason, context);
  }

  onReleased(): void {
    this.#join();
  }

  onResponse(response: MemberResponse, purpose: RequestPurpose, context: MemberContext): void {
    if (response.kind === "find") {
      const error = this.#member.adoptCoordinator(response.body);
      if (purpose === "state") this.#recover(error, error === "NONE" ? "join" : afterFind(error), context);
      return;
    }
    const error = errorFromCode(response.body.errorCode).name;
    if (response.kind === "join") return this.#onJoined(error, response.body, context);
    if (response.kind === "sync") return this.#onSynced(error, response.body, context);
    this.#scheduleHeartbeat(context);
    if (this.#sendsHeartbeats) this.#recover(error, afterHeartbeat(error), context);
  }

  onNoResponse(purpose: RequestPurpose, _isUnsupported: boolean, context: MemberContext): void {
    if (purpose === "state") this.#retryLater("finding", context);
    if (purpose !== "heartbeat") return;
    this.#scheduleHeartbeat(context);
    this.#rediscover(context);
  }

  onCommitRejected(error: ErrorName, context: MemberContext): void {
    if (this.#sendsHeartbeats) this.#recover(error, afterHeartbeat(error), context);
  }

  commitFence(): number {
    return this.#member.generation;
  }

  leave(cause: LeaveCause, reason: string): void {
    const { settings, memberId } = this.#member;
    const isSent = settings.instanceId === null ? memberId !== "" : cause !== "temporary";
    if (isSent) this.#member.send(null, leaveRequest(settings, memberId, reason), REQUEST_TIMEOUT_MS);
  }

  #join(): void {
    const member = this.#member;
    const { settings, memberId, generation } = member;
    member.state = "joining";
    member.inFlight.abandon("heartbeat");
    this.#retryAtMs = Infinity;
    this.#plan = null;
    this.#rejoinReason = null;
    this.#joinedTopics = settings.topics;
    const subscription = { topics: settings.topics, owned: member.owned.all, generation };
    const request = joinRequest(settings, { memberId, subscription, reason: this.#joinReason });
    member.send("state", request, settings.maxPollIntervalMs + JOIN_SLACK_MS);
  }

  #onJoined(error: ErrorName, joined: JoinGroupResponse, context: MemberContext): void {
    const member = this.#member;
    if (error === "NONE" || error === "MEMBER_ID_REQUIRED") member.memberId = joined.memberId;
    if (error !== "NONE") return this.#recover(error, afterJoin(error), context);
    const { customAssignor } = member.settings;
    // Other members may have owned the partitions in a generation that this one missed (GM17).
    if (customAssignor && joined.generationId > member.generation + 1) member.fence("ILLEGAL_GENERATION");
    member.generation = joined.generationId;
    member.assignor = joined.protocolName;
    member.state = "syncing";
    if (joined.leader === joined.memberId)
      this.#plan = customAssignor ? assignWithCustom(joined, customAssignor) : assignAsLeader(joined, context);
    this.#scheduleHeartbeat(context);
    const request = syncRequest(member.settings, joined, this.#plan?.assignments ?? []);
    member.send("state", request, member.settings.sessionTimeoutMs);
  }

  #onSynced(error: ErrorName, synced: SyncGroupResponse, context: MemberContext): void {
    if (error !== "NONE") return this.#recover(error, afterSync(error), context);
    const userData = this.#member.settings.customAssignor && readAssignmentUserData(synced.assignment);
    const removed = this.#member.assign(readAssignment(synced.assignment) ?? [], userData);
    if (removed.length > 0) this.#revoke(removed, "revoking partitions", context);
    // Changes during the join were ignored, and their events will not be repeated.
    else if (this.#member.settings.topics !== this.#joinedTopics) this.onSubscriptionChanged(context);
    else if (this.#rejoinReason !== null) this.#rebalance(this.#rejoinReason, context);
    else this.onMetadata(context);
  }

  /** Has no effect during a rebalance. */
  #rebalance(reason: string, context: MemberContext): void {
    const { state, settings, owned } = this.#member;
    if (state !== "stable") return;
    const isCooperative =
      settings.customAssignor !== undefined || settings.assignors.every((name) => name === "cooperative-sticky");
    if (!isCooperative && owned.all.length > 0) return this.#revoke(owned.all, reason, context);
    this.#joinReason = reason;
    this.#join();
  }

  #revoke(partitions: readonly TopicPartition[], reason: string, context: MemberContext): void {
    this.#joinReason = reason;
    this.#member.revoke(partitions, context.nowMs);
  }

  #heartbeat(context: MemberContext): void {
    const { settings, memberId, generation, coordinator } = this.#member;
    if (coordinator === null) return this.#rediscover(context);
    this.#scheduleHeartbeat(context);
    this.#member.send("heartbeat", heartbeatRequest(settings, memberId, generation), settings.heartbeatIntervalMs * 2);
  }

  #scheduleHeartbeat(context: MemberContext): void {
    this.#nextHeartbeatMs = context.nowMs + this.#member.settings.heartbeatIntervalMs;
  }

  #recover(error: ErrorName, recovery: Recovery, context: MemberContext): void {
    switch (recovery) {
      case "ignore":
        return;
      case "join":
        return this.#join();
      case "reset and join":
        if (error === "UNKNOWN_MEMBER_ID") this.#member.memberId = "";
        this.#member.fence(error);
        this.#joinReason = "rejoining";
        return this.#join();
      case "join later":
        return this.#retryLater("joining", context);
      case "find later":
        return this.#retryLater("finding", context);
      case "rebalance":
        return this.#rebalance("the group is rebalancing", context);
      case "rediscover":
        return this.#rediscover(context);
      case "end":
        return this.#member.end(error, errorInfo(error).message);
      default:
        unreachable(recovery);
    }
  }

  /** Finds the coordinator in the background. The membership remains valid until its session expires. */
  #rediscover(context: MemberContext): void {
    const { inFlight } = this.#member;
    if (inFlight.has("state") || inFlight.has("rediscovery")) return;
    this.#nextHeartbeatMs = context.nowMs + RETRY_MS;
    this.#member.findCoordinator("rediscovery");
  }

  #retryLater(state: "finding" | "joining", context: MemberContext): void {
    if (state === "finding") this.#member.coordinator = null;
    this.#member.state = state;
    this.#retryAtMs = context.nowMs + RETRY_MS;
  }
}
