/**
 * The group member behind a WebSocket subscription, which survives a disconnect for a grace period. It tracks its
 * partitions and the sent and acknowledged offsets, commits, and releases partitions when the subscriber has finished
 * with them or times out.
 */
import type { Position, TopicPartition } from "@vitrine/core";
import { kafkaProblem, type Problem, type SubGroupFrame } from "@vitrine/api";
import type { Engine } from "@vitrine/kafka-client/engine";
import { partitionId } from "@vitrine/kafka-client/group-member";
import { Consumer, type Failure, KafkaError, type OffsetToCommit, type TopicPosition } from "@vitrine/kafka-client";
import { toProblem } from "../errors/to-problem.ts";
import { DeliveredTopics } from "../groups/delivered-topics.ts";

/** The subscription that a membership serves. */
export interface GroupListener {
  /** The whole assignment, with the positions to continue at. */
  assigned(positions: readonly TopicPosition[], generation: number): void;
  /** An assigned partition continues at `at`, in another topic than that of the records sent up to `from`. */
  recreated(at: TopicPosition, from: Position): void;
  /** No further record of these partitions may be sent. */
  revoking(partitions: readonly TopicPartition[], generation: number, leftMs: number): void;
  revoked(partitions: readonly TopicPartition[], generation: number, reason: "rebalance" | "lost"): void;
  ended(problem: Problem): void;
}

/** Socket pings detect a dead subscriber, so the member is kept alive unconditionally. */
const KEEP_ALIVE_MS = 1_000;
/** Kafka's `auto.commit.interval.ms`. */
const COMMIT_MS = 5_000;
/** The part of a revocation's timeout that is reserved for the commit. */
const COMMIT_MARGIN_MS = 1_000;

export class GroupMembership {
  readonly frame: SubGroupFrame;
  readonly #engine: Engine;
  /** Its positions are those after the records that were sent. The subscription's tails do the fetching. */
  readonly #consumer: Consumer;
  readonly #onEnded: () => void;
  readonly #alive: ReturnType<typeof setInterval>;
  #listener: GroupListener | null = null;
  /** For each partition that is being served: its committed offset, or else the offset at which it started. */
  readonly #committed = new Map<string, number>();
  /** For each partition that was ever assigned: lower offsets were sent before it was lost and assigned again. */
  readonly #ackFloors = new Map<string, number>();
  /** Assigned partitions whose positions are being looked up. */
  readonly #starting = new Set<string>();
  readonly #deliveredTopics: DeliveredTopics;
  /** Partitions for which acks of an earlier topic may still arrive. */
  readonly #recreated = new Set<string>();
  /** Commits that first confirm their topic ids. They would fail if the member gave up its partitions meanwhile. */
  readonly #deferredCommits = new Set<Promise<unknown>>();
  #assignments = 0;
  #revoking: readonly TopicPartition[] = [];
  #finishRevocation = () => {};
  #revocationTimer: ReturnType<typeof setTimeout> | undefined;
  #graceTimer: ReturnType<typeof setTimeout> | undefined;
  #commitAtMs = 0;
  #problem: Problem | null = null;

  constructor(engine: Engine, frame: SubGroupFrame, onEnded: () => void) {
    this.frame = frame;
    this.#engine = engine;
    this.#onEnded = onEnded;
    this.#deliveredTopics = new DeliveredTopics(engine);
    this.#consumer = new Consumer(engine, {
      groupId: frame.group,
      instanceId: frame.member ?? null,
      offsetReset: frame.from ?? "earliest",
      isolation: frame.isolation ?? "committed",
      ...(frame.assignor !== undefined && { assignors: [frame.assignor] }),
      ...(frame.session_timeout_ms !== undefined && { sessionTimeoutMs: frame.session_timeout_ms }),
    });
    this.#alive = setInterval(() => this.#tick(), KEEP_ALIVE_MS);
    this.#alive.unref();
    this.#consumer.subscribe(frame.topics, {
      onAssigned: (added) => void this.#onAssigned(added),
      onRevoked: (partitions, leftMs) => new Promise((finish) => this.#onRevoked(partitions, leftMs, finish)),
      onLost: (partitions) => this.#release(partitions, "lost"),
      onEnded: (error, reason) =>
        this.#end(error === null ? left(frame.group, reason) : rejected(frame.group, error, reason)),
    });
  }

  get memberId(): string {
    return this.#consumer.groupMetadata().memberId;
  }

  /** The id of the topic that has the name now. */
  topicId(topic: string): string | undefined {
    return this.#engine.topic(topic)?.topicId;
  }

  get isParked(): boolean {
    return this.#listener === null && this.#problem === null;
  }

  /** Attaches a subscription, which receives the assignment at once, and ends the previous one. */
  bind(listener: GroupListener): void {
    this.#listener?.ended(takenOver(this.frame));
    clearTimeout(this.#graceTimer);
    this.#listener = listener;
    if (this.#problem !== null) listener.ended(this.#problem);
    else if (this.#consumer.groupState().isStable && this.#starting.size === 0) this.#reportAssignment();
  }

  /** Detaches the subscription. The member leaves unless another one binds within the grace period. */
  unbind(listener: GroupListener, graceMs: number): void {
    if (this.#listener !== listener) return;
    this.#listener = null;
    this.#release(this.#revoking, "rebalance");
    // A subscriber that reconnects does not know what it received without acknowledging it.
    if (this.frame.commit !== "delivered") this.#rewind();
    this.#graceTimer = setTimeout(() => void this.leave("its socket was closed"), graceMs);
    this.#graceTimer.unref();
  }

  async leave(reason: string): Promise<void> {
    if (this.#problem !== null) return;
    if (this.frame.commit === "delivered") await this.#commit(this.positions());
    if (this.#deferredCommits.size > 0) await Promise.allSettled(this.#deferredCommits);
    await this.#consumer.close(reason);
  }

  /** Records were sent up to this position. */
  sent(at: TopicPosition): void {
    const id = partitionId(at);
    if (!this.#isServed(at)) return;
    this.#consumer.seek(at, at.next);
    if (this.#deliveredTopics.advance(at) !== null) this.#recreated.add(id);
    // After a truncation or a recreation of the topic, higher offsets are invalid.
    if (at.next.offset < this.#committed.get(id)!) this.#committed.set(id, at.next.offset);
    if (at.next.offset < this.#ackFloors.get(id)!) this.#ackFloors.set(id, 0);
  }

  positions(): readonly TopicPosition[] {
    return this.#consumer.positions().filter((at) => this.#isServed(at));
  }

  /** The subscriber has processed everything before these positions, or with null everything that was sent. */
  async ack(next: readonly TopicPosition[] | null, commit: boolean): Promise<OffsetToCommit[] | Failure> {
    const acked = commit ? (next?.filter((at) => this.#acceptsAck(at)) ?? this.positions()) : [];
    const result = await this.#commit(acked.map((at) => this.#deliveredTopics.withTopicId(at)));
    // The offsets of a deleted topic were skipped, but a revocation must not wait for these records again.
    for (const at of acked)
      if (this.#isServed(at) && this.#deliveredTopics.isDeleted(at))
        this.#committed.set(partitionId(at), at.next.offset);
    if (this.#isProcessed(this.#revoking, next)) this.#release(this.#revoking, "rebalance");
    return result;
  }

  /** An ack can race with a `revoked` or `gap` frame, and then belongs to a lost partition or to an earlier topic. */
  #acceptsAck(at: TopicPosition): boolean {
    const id = partitionId(at);
    if (!this.#isServed(at) || at.next.offset < this.#ackFloors.get(id)!) return false;
    return !this.#recreated.has(id) || at.next.offset <= this.#consumer.position(at)!.offset;
  }

  get #generation(): number {
    return this.#consumer.groupMetadata().generation;
  }

  #isServed(at: TopicPartition): boolean {
    return this.#committed.has(partitionId(at)) && this.#consumer.position(at) !== null;
  }

  /** Whether all records sent from these partitions are committed, or acknowledged by `next`. */
  #isProcessed(partitions: readonly TopicPartition[], next: readonly TopicPosition[] | null = []): boolean {
    if (next === null) return true;
    const acked = new Map(next.map((at) => [partitionId(at), at.next.offset]));
    return partitions.every((at) => {
      const id = partitionId(at);
      return !this.#isServed(at) || (acked.get(id) ?? this.#committed.get(id)!) >= this.#consumer.position(at)!.offset;
    });
  }

  async #onAssigned(added: readonly TopicPartition[]): Promise<void> {
    const assignment = ++this.#assignments;
    const isCurrent = () => assignment === this.#assignments && this.#problem === null;
    this.#forget(added);
    for (const at of added) this.#starting.add(partitionId(at));
    try {
      // During a rebalance, the next assignment continues the lookup.
      while (!(await this.#consumer.loadPositions())) if (!isCurrent() || !this.#consumer.groupState().isStable) return;
    } catch (error) {
      // The member cannot find where to start, so it leaves the partitions to another one.
      if (isCurrent()) await this.#consumer.close(toProblem(error).detail);
      return;
    }
    if (!isCurrent()) return;
    for (const at of this.#consumer.positions()) {
      const id = partitionId(at);
      if (!this.#starting.has(id)) continue;
      this.#ackFloors.set(id, this.#ackFloors.has(id) ? at.next.offset : 0);
      this.#committed.set(id, at.next.offset);
    }
    this.#starting.clear();
    this.#reportAssignment();
  }

  #reportAssignment(): void {
    const revoking = new Set(this.#revoking.map(partitionId));
    const positions = this.positions().filter((at) => !revoking.has(partitionId(at)));
    const listener = this.#listener;
    if (listener === null) return;
    listener.assigned(positions, this.#generation);
    for (const at of positions) {
      const from = this.#deliveredTopics.advance(at);
      if (from === null) continue;
      this.#recreated.add(partitionId(at));
      listener.recreated(at, from);
    }
  }

  #onRevoked(partitions: readonly TopicPartition[], leftMs: number, finish: () => void): void {
    this.#revoking = partitions;
    this.#finishRevocation = finish;
    const waitMs = Math.max(0, leftMs - COMMIT_MARGIN_MS);
    this.#listener?.revoking(partitions, this.#generation, waitMs);
    const release = () => this.#release(this.#revoking, "rebalance");
    if (this.frame.commit === "delivered") void this.#commit(this.positions()).then(release);
    else if (this.#listener === null || this.#isProcessed(partitions)) release();
    else this.#revocationTimer = setTimeout(release, waitMs);
  }

  #release(partitions: readonly TopicPartition[], reason: "rebalance" | "lost"): void {
    if (partitions.length === 0) return;
    clearTimeout(this.#revocationTimer);
    this.#revoking = [];
    this.#forget(partitions);
    this.#listener?.revoked(partitions, this.#generation, reason);
    if (this.#deferredCommits.size === 0) this.#finishRevocation();
    else void Promise.allSettled(this.#deferredCommits).then(this.#finishRevocation);
  }

  #forget(partitions: readonly TopicPartition[]): void {
    for (const id of partitions.map(partitionId)) {
      this.#committed.delete(id);
      this.#starting.delete(id);
    }
  }

  /** Returns to the committed offsets. */
  #rewind(): void {
    for (const at of this.positions()) {
      const offset = this.#committed.get(partitionId(at))!;
      if (offset !== at.next.offset) this.#consumer.seek(at, { ...at.next, offset, epoch: -1 });
    }
  }

  #tick(): void {
    this.#consumer.keepAlive();
    const nowMs = performance.now();
    if (this.frame.commit !== "delivered" || nowMs < this.#commitAtMs) return;
    this.#commitAtMs = nowMs + COMMIT_MS;
    if (this.#revoking.length === 0) void this.#commit(this.positions().filter((at) => !this.#isProcessed([at])));
  }

  async #commit(positions: readonly TopicPosition[]): Promise<OffsetToCommit[] | Failure> {
    try {
      const committed = await (this.#engine.isAttached
        ? this.#confirmAndCommit(positions)
        : this.#consumer.commit(positions));
      for (const row of committed) if (this.#isServed(row)) this.#committed.set(partitionId(row), row.offset);
      return committed;
    } catch (error) {
      if (error instanceof KafkaError) return error.failure;
      throw error;
    }
  }

  #confirmAndCommit(positions: readonly TopicPosition[]): Promise<OffsetToCommit[]> {
    const commit = this.#deliveredTopics
      .confirm(positions, this.#consumer.coordinator)
      .then(() => this.#consumer.commit(positions));
    this.#deferredCommits.add(commit);
    return commit.finally(() => this.#deferredCommits.delete(commit));
  }

  #end(problem: Problem): void {
    this.#problem = problem;
    clearInterval(this.#alive);
    clearTimeout(this.#graceTimer);
    clearTimeout(this.#revocationTimer);
    this.#listener?.ended(problem);
    this.#listener = null;
    this.#onEnded();
  }
}

function left(group: string, reason: string): Problem {
  return kafkaProblem("UNKNOWN_MEMBER_ID", `the member of group ${group} left: ${reason}`, {
    group,
    hint: "subscribe again",
  });
}

function rejected(group: string, error: Parameters<typeof kafkaProblem>[0], reason: string): Problem {
  return kafkaProblem(error, `membership in group ${group} failed: ${reason}`, { group });
}

function takenOver({ group, member }: SubGroupFrame): Problem {
  const detail = `member ${member ?? ""} of group ${group} was taken over by another subscription with the same name`;
  return kafkaProblem("FENCED_INSTANCE_ID", detail, { group, hint: "give each subscription a unique member name" });
}
