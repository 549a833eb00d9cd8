/**
 * Adapts a hosted member to WebSocket subscriptions, and survives a disconnect for a grace period. The subscription's
 * tails do the fetching, and the consumer's positions are those after the records that were sent.
 */
import type { ErrorName, Position, TopicPartition } from "@vitrine/core";
import { kafkaProblem, type Problem, type SubGroupFrame } from "@vitrine/api";
import type { Engine } from "@vitrine/kafka-client/engine";
import { partitionId } from "@vitrine/kafka-client/group-member";
import { Admin, type OffsetToCommit, type TopicPosition } from "@vitrine/kafka-client";
import { toProblem } from "../../errors/to-problem.ts";
import { HostedMember, type ReleaseReason } from "../../groups/hosted-member.ts";

/** The subscription that a membership serves. */
export interface GroupListener {
  /** The whole assignment, with the positions to continue at. */
  assigned(positions: readonly TopicPosition[], generation: number): void;
  /** An assigned partition continues at `at`, in another topic than that of the records sent up to `from`. */
  recreated(at: TopicPosition, from: Position): void;
  /** No further record of these partitions may be sent. */
  revoking(partitions: readonly TopicPartition[], generation: number, leftMs: number): void;
  revoked(partitions: readonly TopicPartition[], generation: number, reason: ReleaseReason): void;
  ended(problem: Problem): void;
}

/** Socket pings detect a dead subscriber, so the member is kept alive unconditionally. */
const KEEP_ALIVE_MS = 1_000;
/** Kafka's `auto.commit.interval.ms`. */
const COMMIT_MS = 5_000;
/** The part of a revocation's timeout that is reserved for the commit. */
const COMMIT_MARGIN_MS = 1_000;

export class GroupMembership extends HostedMember {
  readonly frame: SubGroupFrame;
  readonly #forget: () => void;
  readonly #alive = setInterval(() => this.#tick(), KEEP_ALIVE_MS).unref();
  #listener: GroupListener | null = null;
  #assignments = 0;
  #pendingAcks = 0;
  /** The next subscription starts where the pending acks of the previous one end (HM7). */
  #awaitsAcks = false;
  #revocationTimer: ReturnType<typeof setTimeout> | undefined;
  #graceTimer: ReturnType<typeof setTimeout> | undefined;
  #commitAtMs = 0;
  #problem: Problem | null = null;

  constructor(engine: Engine, frame: SubGroupFrame, forget: () => void) {
    super(engine, frame);
    this.frame = frame;
    this.#forget = forget;
    this.join(frame.topics);
  }

  get memberId(): string {
    return this.consumer.groupMetadata().memberId;
  }

  get isParked(): boolean {
    return this.#listener === null && this.#problem === null;
  }

  /** Attaches a subscription, which receives the assignment at once, and ends the previous one. */
  bind(listener: GroupListener): void {
    this.#listener?.ended(takenOver(this.frame));
    // Its connection may have died unnoticed, with records on their way.
    if (this.#listener !== null) this.unbind(this.#listener, 0);
    clearTimeout(this.#graceTimer);
    this.#listener = listener;
    if (this.#problem !== null) listener.ended(this.#problem);
    else this.#reportIfAssigned();
  }

  /** Detaches the subscription. The member leaves unless another one binds within the grace period. */
  unbind(listener: GroupListener, graceMs: number): void {
    if (this.#listener !== listener) return;
    this.#listener = null;
    void this.release();
    // A subscriber that reconnects does not know what it received without acknowledging it.
    if (!this.commitsDelivered) this.#rewind();
    this.#graceTimer = setTimeout(() => void this.leave("its socket was closed"), graceMs).unref();
  }

  override async leave(reason: string): Promise<void> {
    await super.leave(reason);
    if (this.frame.temporary === true) await this.#deleteGroupIfEmpty();
  }

  /**
   * Every member of a temporary group tries this after it has left. The coordinator rejects the request while another
   * member remains, so only the last one succeeds, even if they are hosted by different processes.
   */
  async #deleteGroupIfEmpty(): Promise<void> {
    const name = this.frame.group;
    // If the coordinator cannot be reached, the group stays in the list of groups until its offsets expire.
    const isDeleted = await new Admin(this.engine).deleteGroup(name).catch(() => false);
    if (isDeleted)
      this.engine.noteAction("delete-groups", [{ of: "group", name, field: "group", before: "empty", after: null }]);
  }

  /** Records were sent up to this position. */
  sent(at: TopicPosition): void {
    if (!this.#isServed(at)) return;
    this.consumer.seek(at, at.next);
    this.partitions.advance(at);
  }

  /** The subscriber has processed everything before these positions, or with null everything that was sent. */
  async ack(next: readonly TopicPosition[] | null, commit: boolean): Promise<OffsetToCommit[]> {
    const { partitions } = this;
    const acked = commit ? (next?.filter((at) => this.#acceptsAck(at)) ?? this.positions()) : [];
    // A position without a topic id gets that of the client's last position.
    const withIds = acked.map((at) => ({ ...at, next: { ...partitions.get(at).last, ...at.next } }));
    this.#pendingAcks++;
    return this.commitPositions(withIds).finally(() => {
      // The offsets of a deleted topic were skipped, but a revocation must not wait for these records again.
      for (const at of acked) if (partitions.isDeleted(at)) partitions.update(at, { committed: at.next.offset });
      if (next === null || this.#isProcessed(this.revoking, next)) void this.release();
      if (--this.#pendingAcks > 0 || !this.#awaitsAcks) return;
      this.#rewind();
      this.#reportIfAssigned();
    });
  }

  /** An ack can race with a `revoked` or `gap` frame, and then belongs to a lost partition or to an earlier topic. */
  #acceptsAck(at: TopicPosition): boolean {
    const { floor, wasRecreated } = this.partitions.get(at);
    if (!this.#isServed(at) || at.next.offset < floor) return false;
    return !wasRecreated || at.next.offset <= this.consumer.position(at)!.offset;
  }

  #isServed(at: TopicPartition): boolean {
    return this.partitions.get(at).phase === "announced" && this.consumer.position(at) !== null;
  }

  /** Whether all records sent from these partitions are committed, or acknowledged by `next`. */
  #isProcessed(partitions: readonly TopicPartition[], next: readonly TopicPosition[] = []): boolean {
    const acked = new Map(next.map((at) => [partitionId(at), at.next.offset]));
    const processed = (at: TopicPartition) => acked.get(partitionId(at)) ?? this.partitions.get(at).committed;
    return partitions.every((at) => !this.#isServed(at) || processed(at) >= this.consumer.position(at)!.offset);
  }

  async onAssigned(): Promise<void> {
    const assignment = ++this.#assignments;
    const isCurrent = () => assignment === this.#assignments && this.#problem === null;
    try {
      // During a rebalance, the next assignment continues the lookup.
      while (!(await this.consumer.loadPositions())) if (!isCurrent() || !this.isStable) return;
    } catch (error) {
      // The member cannot find where to start, so it leaves the partitions to another one.
      if (isCurrent()) await this.consumer.close(toProblem(error).detail);
      return;
    }
    if (!isCurrent()) return;
    for (const at of this.unannounced) {
      this.partitions.announce(at, at.position?.offset);
      this.partitions.update(at, { isDelivered: true });
    }
    this.#reportAssignment();
  }

  #reportIfAssigned(): void {
    if (this.isStable && this.unannounced.length === 0) this.#reportAssignment();
  }

  #reportAssignment(): void {
    const revoking = new Set(this.revoking.map(partitionId));
    const positions = this.positions().filter((at) => !revoking.has(partitionId(at)));
    const listener = this.#listener;
    if (listener === null || this.#awaitsAcks) return;
    listener.assigned(positions, this.generation);
    for (const at of positions) {
      const from = this.partitions.advance(at);
      if (from !== null) listener.recreated(at, from);
    }
  }

  onRevoking(leftMs: number): void {
    const waitMs = Math.max(0, leftMs - COMMIT_MARGIN_MS);
    this.#listener?.revoking(this.revoking, this.generation, waitMs);
    const release = () => void this.release();
    if (this.commitsDelivered) void this.commitDelivered().then(release);
    else if (this.#listener === null || this.#isProcessed(this.revoking)) release();
    else this.#revocationTimer = setTimeout(release, waitMs);
  }

  onReleased(partitions: readonly TopicPartition[], reason: ReleaseReason): void {
    clearTimeout(this.#revocationTimer);
    this.#listener?.revoked(partitions, this.generation, reason);
  }

  /** Returns to the committed offsets. */
  #rewind(): void {
    this.#awaitsAcks = this.#pendingAcks > 0;
    for (const at of this.positions()) {
      const offset = this.partitions.get(at).committed;
      if (offset !== at.next.offset) this.consumer.seek(at, { ...at.next, offset, epoch: -1 });
    }
  }

  #tick(): void {
    this.keepAlive();
    const nowMs = performance.now();
    if (!this.commitsDelivered || nowMs < this.#commitAtMs) return;
    this.#commitAtMs = nowMs + COMMIT_MS;
    if (this.revoking.length === 0)
      void this.commitDelivered(this.positions().filter((at) => !this.#isProcessed([at])));
  }

  onEnded(error: ErrorName | null, reason: string): void {
    this.#problem = endProblem(this.frame, error, reason);
    for (const timer of [this.#alive, this.#graceTimer, this.#revocationTimer]) clearTimeout(timer);
    this.#listener?.ended(this.#problem);
    this.#listener = null;
    this.#forget();
  }
}

function endProblem({ group }: SubGroupFrame, error: ErrorName | null, reason: string): Problem {
  if (error !== null) return kafkaProblem(error, `membership in group ${group} failed: ${reason}`, { group });
  const detail = `the member of group ${group} left: ${reason}`;
  return kafkaProblem("UNKNOWN_MEMBER_ID", detail, { group, hint: "subscribe again" });
}

function takenOver({ group, member }: SubGroupFrame): Problem {
  const detail = `member ${member ?? ""} of group ${group} was taken over by another subscription with the same name`;
  return kafkaProblem("FENCED_INSTANCE_ID", detail, { group, hint: "give each subscription a unique member name" });
}
