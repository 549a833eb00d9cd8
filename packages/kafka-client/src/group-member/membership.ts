/** The state and the steps that both group protocols share, and the interface that each protocol implements. */
import { errorFromCode, errorInfo, type ErrorName, type NodeId, type TopicPartition } from "@vitrine/core";
import { type FindCoordinatorResponse, newFindCoordinatorRequest } from "@vitrine/protocol/types";
import { InFlightRequests, type RequestPurpose } from "./in-flight-requests.ts";
import type {
  MemberContext,
  MemberEffect,
  MemberRequest,
  MemberResponse,
  MemberSettings,
  MemberState,
} from "./member-types.ts";
import { OwnedPartitions } from "./owned-partitions.ts";

/** The backoff while the coordinator is unavailable or loading. */
export const RETRY_MS = 100;
export const REQUEST_TIMEOUT_MS = 10_000;
/** The share of the rebalance timeout that a revocation may take. The rest is left for rejoining or acknowledging. */
const REVOKE_SHARE = 0.5;
/** Limits how long an unresponsive application delays the other members. */
const REVOKE_MS_MAX = 30_000;

export type LeaveCause = "permanent" | "temporary" | "poll timeout";

/** The protocol-specific half of a `GroupMember`. Handlers change the `Membership` and emit effects through it. */
export interface MemberProtocol {
  /** The time of the next heartbeat or retry; Infinity if none is scheduled. */
  readonly wakeAtMs: number;
  start(context: MemberContext): void;
  onTick(context: MemberContext): void;
  onMetadata(context: MemberContext): void;
  onSubscriptionChanged(context: MemberContext): void;
  onRejoinRequested?(reason: string, context: MemberContext): void;
  /** The partitions that were being revoked have been released. */
  onReleased(context: MemberContext): void;
  onResponse(response: MemberResponse, purpose: RequestPurpose, context: MemberContext): void;
  onNoResponse(purpose: RequestPurpose, isUnsupported: boolean, context: MemberContext): void;
  /** A commit in the current generation or member epoch failed. */
  onCommitRejected(error: ErrorName, context: MemberContext): void;
  /** See `GroupMember.commitFence`. */
  commitFence(partitions: readonly TopicPartition[]): number;
  /** Notifies the coordinator, if the protocol requires it. */
  leave(cause: LeaveCause, reason: string): void;
}

export class Membership {
  settings: MemberSettings;
  state: MemberState = "idle";
  coordinator: NodeId | null = null;
  memberId = "";
  /** The generation or member epoch; -1 outside the group. */
  generation = -1;
  assignor: string | null = null;
  /** Only meaningful in the state `revoking`. */
  revokeDeadlineMs = 0;
  readonly owned = new OwnedPartitions();
  readonly inFlight = new InFlightRequests();
  /** The effects of the current step. */
  effects: MemberEffect[] = [];

  constructor(settings: MemberSettings) {
    this.settings = settings;
  }

  /** Sends a request to the coordinator, or to any broker while the coordinator is unknown. */
  send(purpose: RequestPurpose | null, message: MemberRequest, timeoutMs: number): void {
    const call = this.inFlight.add(purpose);
    const longPoll = message.kind === "join" || message.kind === "sync";
    this.effects.push({ type: "call", call, to: this.coordinator, timeoutMs, longPoll, message });
  }

  findCoordinator(purpose: RequestPurpose): void {
    this.coordinator = null;
    const request = newFindCoordinatorRequest({ coordinatorKeys: [this.settings.groupId] });
    this.send(purpose, { kind: "find", request }, REQUEST_TIMEOUT_MS);
  }

  /** Adopts the coordinator that the response names, and returns the response's error. */
  adoptCoordinator(body: FindCoordinatorResponse): ErrorName {
    const found = body.coordinators[0] ?? body;
    if (found.errorCode === 0) this.coordinator = found.nodeId;
    return errorFromCode(found.errorCode).name;
  }

  /** Puts an assignment into effect. Returns the owned partitions that it omits, which must be revoked. */
  assign(partitions: readonly TopicPartition[], userData: Uint8Array | null = null): readonly TopicPartition[] {
    this.state = "stable";
    const { added, removed } = this.owned.assign(partitions);
    this.effects.push({
      type: "assigned",
      partitions,
      added,
      generation: this.generation,
      ...(userData && { userData }),
    });
    return removed;
  }

  revoke(partitions: readonly TopicPartition[], nowMs: number): void {
    this.state = "revoking";
    this.owned.beginRevoking(partitions);
    this.revokeDeadlineMs = nowMs + Math.min(REVOKE_MS_MAX, this.settings.maxPollIntervalMs * REVOKE_SHARE);
    this.effects.push({ type: "revoke", partitions, deadlineMs: this.revokeDeadlineMs });
  }

  /** The coordinator has fenced the member, so its partitions are lost and it must join again. */
  fence(error: ErrorName): void {
    this.state = "joining";
    this.generation = -1;
    const partitions = this.owned.all;
    this.owned.clear();
    if (partitions.length > 0)
      this.effects.push({ type: "lost", partitions, reason: `${error}: ${errorInfo(error).message}` });
  }

  end(error: ErrorName | null, reason: string): void {
    this.state = "ended";
    this.owned.clear();
    this.effects.push({ type: "ended", error, reason });
  }
}
