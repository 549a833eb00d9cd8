/**
 * The `consumer` group protocol (KIP-848). The coordinator computes the assignment, and the member joins, receives and
 * acknowledges assignments, and leaves with one request, ConsumerGroupHeartbeat.
 *
 * States: finding -> joining -> stable <-> revoking. A fenced member returns to `joining`. At most one request is in
 * flight, so responses cannot arrive out of order.
 */
import { errorFromCode, errorInfo, type ErrorName, type TopicPartition } from "@vitrine/core";
import {
  type ConsumerGroupHeartbeatRequest,
  type ConsumerGroupHeartbeatResponse,
  newConsumerGroupHeartbeatRequest,
} from "@vitrine/protocol/types";
import type { RequestPurpose } from "../in-flight-requests.ts";
import type { MemberContext, MemberResponse } from "../member-types.ts";
import { type LeaveCause, type MemberProtocol, type Membership, REQUEST_TIMEOUT_MS, RETRY_MS } from "../membership.ts";
import { TargetAssignment } from "./target-assignment.ts";

const JOIN_EPOCH = 0;
const LEAVE_EPOCH = -1;
const STATIC_LEAVE_EPOCH = -2;
/** The coordinator may wait 5 s for its log to replicate (`offsets.commit.timeout.ms`) before it responds. */
const HEARTBEAT_TIMEOUT_MS = 6_000;
const UNSUPPORTED =
  "the cluster does not support the consumer group protocol (KIP-848), which needs Kafka 4.0 or later with " +
  'group.version 1; use the group protocol "classic"';

export class HeartbeatProtocol implements MemberProtocol {
  readonly #member: Membership;
  readonly #target: TargetAssignment;
  /** What the coordinator was last sent, compared by identity. Null if the next heartbeat must be a full one (GM52). */
  #sent: { topics: readonly string[]; owned: readonly TopicPartition[] | null } | null = null;
  /** Whether the coordinator may know this member. */
  #hasSentHeartbeat = false;
  #nextRequestMs = 0;

  constructor(member: Membership, memberId: string) {
    this.#member = member;
    this.#target = new TargetAssignment(member.owned);
    member.memberId = memberId;
  }

  get wakeAtMs(): number {
    return this.#member.inFlight.has("state") ? Infinity : this.#nextRequestMs;
  }

  start(): void {
    this.#sendNext();
  }

  onTick({ nowMs }: MemberContext): void {
    if (nowMs >= this.wakeAtMs) this.#sendNext();
  }

  onMetadata(context: MemberContext): void {
    const { state, settings } = this.#member;
    // The partitions are added when the response confirms that they are still assigned (GM55).
    if (state === "stable" && this.#target.toAdd(settings.topics, context).length > 0) this.#heartbeatEarly();
  }

  onSubscriptionChanged(): void {
    this.#heartbeatEarly();
  }

  onReleased(): void {
    this.#member.assign(this.#member.owned.all);
    this.#heartbeatEarly();
  }

  onResponse(response: MemberResponse, _purpose: RequestPurpose, context: MemberContext): void {
    if (response.kind === "consumerHeartbeat") return this.#onHeartbeat(response.body, context);
    if (response.kind !== "find") return;
    const error = this.#member.adoptCoordinator(response.body);
    if (error === "NONE") this.#sendNext();
    else if (errorInfo(error).retriable) this.#backOff(context);
    else this.#member.end(error, errorInfo(error).message);
  }

  onNoResponse(_purpose: RequestPurpose, isUnsupported: boolean, context: MemberContext): void {
    if (isUnsupported) return this.#member.end("UNSUPPORTED_VERSION", UNSUPPORTED);
    this.#member.coordinator = null;
    this.#backOff(context);
  }

  /** A heartbeat finds out what happened: it returns the new epoch, fences the member or reveals a coordinator move. */
  onCommitRejected(): void {
    this.#heartbeatEarly();
  }

  commitFence(partitions: readonly TopicPartition[]): number {
    return this.#member.owned.lastAddedBy(partitions);
  }

  leave(cause: LeaveCause): void {
    if (!this.#hasSentHeartbeat) return;
    const keepsAssignment = this.#member.settings.instanceId !== null && cause !== "permanent";
    const request = this.#request({ memberEpoch: keepsAssignment ? STATIC_LEAVE_EPOCH : LEAVE_EPOCH });
    this.#member.send(null, { kind: "consumerLeave", request }, REQUEST_TIMEOUT_MS);
  }

  /**
   * Skips the rest of the heartbeat interval, but not a backoff. If one is in flight, its response sends any changes.
   */
  #heartbeatEarly(): void {
    if (this.#sent !== null && !this.#member.inFlight.has("state")) this.#sendNext();
  }

  #sendNext(): void {
    const member = this.#member;
    if (member.coordinator === null) return member.findCoordinator("state");
    if (member.state === "finding") member.state = "joining";
    const { topics, maxPollIntervalMs, serverAssignor = null } = member.settings;
    const sent = this.#sent;
    const request = this.#request({
      memberEpoch: Math.max(JOIN_EPOCH, member.generation),
      ...(sent === null && { rebalanceTimeoutMs: maxPollIntervalMs, serverAssignor }),
      ...(sent?.topics !== topics && { subscribedTopicNames: topics }),
      ...(sent?.owned !== member.owned.all && { topicPartitions: this.#target.ownedByTopicId() }),
    });
    this.#sent = { topics, owned: member.owned.all };
    this.#hasSentHeartbeat = true;
    member.send("state", { kind: "consumerHeartbeat", request }, HEARTBEAT_TIMEOUT_MS);
  }

  #request(fields: Partial<ConsumerGroupHeartbeatRequest>): ConsumerGroupHeartbeatRequest {
    const { settings, memberId } = this.#member;
    const { groupId, instanceId } = settings;
    return newConsumerGroupHeartbeatRequest({ groupId, memberId, instanceId, ...fields });
  }

  #onHeartbeat(body: ConsumerGroupHeartbeatResponse, context: MemberContext): void {
    const error = errorFromCode(body.errorCode).name;
    if (error !== "NONE") return this.#onError(error, body.errorMessage, context);
    const member = this.#member;
    const { heartbeatIntervalMaxMs = Infinity } = member.settings;
    member.generation = body.memberEpoch;
    this.#nextRequestMs = context.nowMs + Math.min(body.heartbeatIntervalMs, heartbeatIntervalMaxMs);
    const isNewTarget = body.assignment !== null && this.#target.set(body.assignment.topicPartitions);
    if (member.state !== "revoking") this.#reconcile(context);
    const sent = this.#sent!;
    // A new target is acknowledged even if the owned partitions are unchanged: the coordinator may be waiting for one
    // that the member never took (GM56).
    if (isNewTarget && member.state === "stable") sent.owned = null;
    if (sent.topics !== member.settings.topics || sent.owned !== member.owned.all) this.#sendNext();
  }

  /** Takes one step towards the target assignment: revokes partitions if it must, and otherwise adds them. */
  #reconcile(context: MemberContext): void {
    const member = this.#member;
    const removed = this.#target.toRevoke();
    if (removed.length > 0) return member.revoke(removed, context.nowMs);
    const added = this.#target.toAdd(member.settings.topics, context);
    if (added.length > 0 || member.state === "joining") {
      this.#target.recordTopicIds(added, context);
      member.assign([...member.owned.all, ...added]);
    }
    if (this.#target.isIncomplete) member.effects.push({ type: "refreshMetadata" });
  }

  #onError(error: ErrorName, message: string | null, context: MemberContext): void {
    const member = this.#member;
    const hasJoined = member.state !== "joining";
    this.#backOff(context);
    // To a member that has joined, GROUP_ID_NOT_FOUND means that the group was deleted or converted after evicting it.
    if (
      error === "FENCED_MEMBER_EPOCH" ||
      error === "UNKNOWN_MEMBER_ID" ||
      (error === "GROUP_ID_NOT_FOUND" && hasJoined)
    ) {
      member.fence(error);
      this.#target.set([]);
      if (hasJoined) this.#sendNext();
    } else if (error === "NOT_COORDINATOR" || error === "COORDINATOR_NOT_AVAILABLE") member.coordinator = null;
    else if (error === "UNSUPPORTED_VERSION") member.end(error, UNSUPPORTED);
    else if (!errorInfo(error).retriable) member.end(error, message ?? errorInfo(error).message);
  }

  /** The coordinator may or may not have applied the last heartbeat, so the next one repeats everything. */
  #backOff({ nowMs }: MemberContext): void {
    this.#sent = null;
    this.#nextRequestMs = nowMs + RETRY_MS;
  }
}
