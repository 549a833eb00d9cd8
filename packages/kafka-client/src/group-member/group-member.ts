/**
 * A member of a consumer group: a state machine that turns events into effects, without a clock or sockets. This class
 * enforces the poll interval and the revocation deadline, and passes everything else to the configured group protocol.
 */
import { type NodeId, type Random, randomUuid, type TopicPartition, unreachable } from "@vitrine/core";
import { ClassicProtocol } from "./classic/classic-protocol.ts";
import { HeartbeatProtocol } from "./consumer/heartbeat-protocol.ts";
import type { MemberContext, MemberEffect, MemberEvent, MemberSettings, MemberState } from "./member-types.ts";
import { type LeaveCause, type MemberProtocol, Membership } from "./membership.ts";

export class GroupMember {
  readonly #member: Membership;
  readonly #protocol: MemberProtocol;
  #pollDeadlineMs = 0;

  /** `random` generates the member id of the `consumer` protocol (KIP-1082). */
  constructor(settings: MemberSettings, random: Pick<Random, "nextUint32">) {
    this.#member = new Membership(settings);
    this.#protocol =
      settings.groupProtocol === "consumer"
        ? new HeartbeatProtocol(this.#member, randomUuid(random))
        : new ClassicProtocol(this.#member);
  }

  get state(): MemberState {
    return this.#member.state;
  }

  get memberId(): string {
    return this.#member.memberId;
  }

  /** The generation, or the member epoch, which can also change without a new assignment. -1 outside the group. */
  get generation(): number {
    return this.#member.generation;
  }

  /** The assignor that a classic group chose; null before the first join, and with the `consumer` protocol. */
  get protocol(): string | null {
    return this.#member.assignor;
  }

  get topics(): readonly string[] {
    return this.#member.settings.topics;
  }

  /** Includes the partitions that are being revoked. */
  get owned(): readonly TopicPartition[] {
    return this.#member.owned.all;
  }

  get coordinator(): NodeId | null {
    return this.#member.coordinator;
  }

  /** Whether the coordinator can accept a commit with the current `generation`. */
  get canCommit(): boolean {
    return this.generation >= 0 && (this.state === "stable" || this.state === "revoking");
  }

  /** A commit for these partitions may be retried only while this number stays the same (GM14). */
  commitFence(partitions: readonly TopicPartition[]): number {
    return this.#protocol.commitFence(partitions);
  }

  /** When the member needs the next `tick`; null if it needs none. */
  get wakeAtMs(): number | null {
    if (this.state === "idle" || this.state === "ended") return null;
    const revokeDeadlineMs = this.state === "revoking" ? this.#member.revokeDeadlineMs : Infinity;
    return Math.min(this.#pollDeadlineMs, revokeDeadlineMs, this.#protocol.wakeAtMs);
  }

  /** Handles an event. The caller must perform the returned effects in order. */
  step(event: MemberEvent, context: MemberContext): readonly MemberEffect[] {
    this.#member.effects = [];
    if (this.state !== "ended") this.#handle(event, context);
    return this.#member.effects;
  }

  #handle(event: MemberEvent, context: MemberContext): void {
    const member = this.#member;
    switch (event.type) {
      case "start":
        if (this.state !== "idle") return;
        member.state = "finding";
        this.#pollDeadlineMs = context.nowMs + member.settings.maxPollIntervalMs;
        return this.#protocol.start(context);
      case "poll":
        this.#pollDeadlineMs = context.nowMs + member.settings.maxPollIntervalMs;
        return;
      case "revoked":
        if (this.state === "revoking") this.#release(context);
        return;
      case "metadata":
        return this.#protocol.onMetadata(context);
      case "subscribe":
        member.settings = { ...member.settings, topics: event.topics };
        return this.#protocol.onSubscriptionChanged(context);
      case "rejoin":
        return this.#protocol.onRejoinRequested?.(event.reason, context);
      case "response":
      case "failed": {
        const purpose = member.inFlight.complete(event.call);
        if (purpose === null) return;
        if (event.type === "response") return this.#protocol.onResponse(event.response, purpose, context);
        return this.#protocol.onNoResponse(purpose, event.isUnsupported === true, context);
      }
      case "commitRejected":
        if (event.generation === this.generation) this.#protocol.onCommitRejected(event.error, context);
        return;
      case "leave":
        return this.#leave(event.isTemporary === true ? "temporary" : "permanent", event.reason);
      case "tick":
        return this.#onTick(context);
      default:
        unreachable(event);
    }
  }

  #onTick(context: MemberContext): void {
    if (context.nowMs >= this.#pollDeadlineMs) {
      const seconds = Math.round(this.#member.settings.maxPollIntervalMs / 1_000);
      return this.#leave("poll timeout", `the client did not poll for ${seconds} s (max_poll_interval_ms)`);
    }
    if (this.state === "revoking" && context.nowMs >= this.#member.revokeDeadlineMs) this.#release(context);
    this.#protocol.onTick(context);
  }

  #release(context: MemberContext): void {
    this.#member.owned.releaseRevoked();
    this.#protocol.onReleased(context);
  }

  #leave(cause: LeaveCause, reason: string): void {
    this.#protocol.leave(cause, reason);
    this.#member.end(null, reason);
  }
}
