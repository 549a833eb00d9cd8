/**
 * The leader of a partition: it assigns offsets, tracks its followers, and decides which records are committed.
 *
 * Followers copy the log by fetching from the leader, and each fetch reports how much of it the follower has on disk.
 * The *in-sync replicas* (ISR) are those that keep up. The *high watermark* is the offset below which all of them have
 * every record. Consumers read only below it, and an acks=all write is acknowledged only once it is below it. Every
 * member of the ISR can therefore become the leader without losing anything that a client has seen.
 *
 *     leader      0 1 2 3 4 5     on disk below 6
 *     follower 2  0 1 2 3         on disk below 4     the high watermark is 4
 *     follower 3  0 1 2 3 4       on disk below 5
 *
 * If follower 2 stops, it holds back every write. After `replica.lag.time.max.ms`, the leader asks the controller to
 * remove it from the ISR. It must not do that on its own, because the controller would still consider follower 2
 * eligible to lead. So while a change is in flight there are two sets: the *committed* ISR, which the controller has
 * confirmed, and the *maximal* ISR, which has everyone who is in it before or after the change. The high watermark
 * waits for the maximal ISR, which is safe whichever way the controller decides.
 *
 * An instance lives for one leader epoch, and does no I/O: it is told the time, and pushes effects to its context.
 * Invariants: the high watermark never decreases and never passes the leader's own durable end, and at most one ISR
 * change is in flight (`isr.ts`).
 */
import { type BatchMetadata, type ErrorName, type NodeId, Offset, invariant } from "@vitrine/core";
import { isBatchError, patchBatch, readBatchMetadata } from "@vitrine/protocol/batch";
import { highWatermark } from "./high-watermark.ts";
import { type ProposalResult, IsrState } from "./isr.ts";
import { earliest } from "../deadline.ts";
import { checkFetch, readableEnd } from "../fetch/check-fetch.ts";
import type { PartitionContext } from "../partition-context.ts";
import { ReplicaProgress } from "./replica-progress.ts";
import type {
  AlterPartitionItem,
  AlterPartitionOutcome,
  AppendResult,
  FetchCheck,
  FollowerFetch,
  LeaderAppend,
  PartitionAssignment,
  ProduceStatus,
  TransactionMarkerSpec,
} from "../types.ts";

const reject = (error: ErrorName, message: string): AppendResult => ({ ok: false, error, message });

export class Leader {
  readonly role = "leader";
  readonly leaderEpoch: number;
  /**
   * The log end when this epoch began. Until the high watermark reaches it, the leader does not fully know what is
   * committed (P9).
   */
  readonly epochStartOffset: Offset;
  readonly isr: IsrState;
  readonly #context: PartitionContext;
  readonly #followers = new Map<NodeId, ReplicaProgress>();
  /** When to check for lagging replicas; null while all are caught up. */
  #nextIsrCheckMs: number | null = null;
  /** The log end when that check was scheduled. */
  #watchedEndOffset = 0;
  /**
   * The end of the backoff after a rejected proposal, without which every fetch would repeat it. Null if there is none.
   */
  #expandNotBeforeMs: number | null = null;
  /** A retry repeats these broker epochs, because a replica that has restarted since may have lost its log (P16). */
  #proposed: AlterPartitionItem["newIsrWithEpochs"] = [];
  /** The partition epoch in which no added replica can be elected (P4). Any ISR change ends it at once. */
  #soleReplicaEpoch: number | null = null;

  constructor(context: PartitionContext, assignment: PartitionAssignment, nowMs: number) {
    this.#context = context;
    this.leaderEpoch = assignment.leaderEpoch;
    this.epochStartOffset = context.log.logEndOffset;
    this.isr = new IsrState(assignment.isr, assignment.partitionEpoch, assignment.leaderRecoveryState);
    // Record the epoch even if it never gets a record, because followers need it to detect divergence (KAFKA-7415).
    context.log.assignEpochStart(assignment.leaderEpoch, this.epochStartOffset);
    this.#setReplicas(assignment, nowMs);
    this.#scheduleLagCheck(nowMs);
  }

  /** Applies metadata within the same leader epoch. Replicas, ISR, liveness or configs may have changed. */
  applyMetadata(assignment: PartitionAssignment, nowMs: number): void {
    this.#setReplicas(assignment, nowMs);
    const before = this.isr.committed;
    if (this.isr.applyMetadata(assignment.isr, assignment.partitionEpoch, assignment.leaderRecoveryState)) {
      this.#emitIsrChanged(before);
    }
    this.settle(nowMs);
  }

  /**
   * Appends a producer's batch in memory. Success means only that it has offsets; `produceStatus` says when it is
   * committed. A retried batch that the log already has is not appended again, and gets its original offsets.
   */
  append(request: LeaderAppend): AppendResult {
    const { log } = this.#context;
    // Rejecting it now tells the producer that nothing was stored. Once appended, the batch could only time out.
    if (request.acks === -1 && this.isr.committed.length < this.minIsr) return this.#notEnoughReplicas();
    const checked = log.producers.check(request.meta);
    if (checked.kind === "duplicate") {
      const { baseOffset, lastOffset, timestampMs: maxTimestampMs } = checked;
      return this.#accepted({ baseOffset, lastOffset, maxTimestampMs, duplicate: true });
    }
    if (checked.kind === "error") {
      const { producerId, producerEpoch, baseSequence } = request.meta;
      const problem =
        checked.error === "INVALID_TXN_STATE"
          ? `sent a non-transactional batch to ${this.#context.label} while it has a transaction open there`
          : `sent sequence ${baseSequence} to ${this.#context.label} out of order`;
      return reject(checked.error, `producer ${producerId} (epoch ${producerEpoch}) ${problem}`);
    }
    this.#context.writes.beforeAppend(this.leaderEpoch, request.acks === -1 ? "all" : "leader", request.nowMs);
    return this.#write(request.bytes, request.meta, request.nowMs);
  }

  /** Appends the record that commits or aborts a transaction in this partition. */
  appendMarker(marker: TransactionMarkerSpec): AppendResult {
    const { log, label } = this.#context;
    if (this.isr.committed.length < this.minIsr) return this.#notEnoughReplicas();
    const checked = log.producers.checkMarker(marker);
    if (checked !== "ok") {
      const { producerId, producerEpoch, coordinatorEpoch } = marker;
      const producer = `producer ${producerId} (epoch ${producerEpoch}, coordinator epoch ${coordinatorEpoch})`;
      return reject(checked, `a transaction marker of ${producer} is older than that producer's state in ${label}`);
    }
    const bytes = this.#context.markerBatch(marker);
    const meta = readBatchMetadata(bytes);
    invariant(!isBatchError(meta), "a transaction marker must be a valid batch");
    this.#context.writes.beforeAppend(this.leaderEpoch, "all", marker.nowMs);
    return this.#write(bytes, meta, marker.nowMs);
  }

  #notEnoughReplicas(): AppendResult {
    return reject(
      "NOT_ENOUGH_REPLICAS",
      `${this.#context.label} has ISR [${this.isr.committed.join(", ")}], min.insync.replicas is ` +
        `${this.minIsr}: acks=all writes are rejected`,
    );
  }

  #write(bytes: Uint8Array, asSent: BatchMetadata, nowMs: number): AppendResult {
    const { log } = this.#context;
    for (const progress of this.#followers.values()) progress.beforeLeaderAppend(log.logEndOffset, nowMs);
    const baseOffset = log.logEndOffset;
    const lastOffset = Offset(baseOffset + (asSent.lastOffset - asSent.baseOffset));
    patchBatch(bytes, baseOffset, this.leaderEpoch);
    const meta: BatchMetadata = { ...asSent, baseOffset, lastOffset, leaderEpoch: this.leaderEpoch };
    log.append({ meta, bytes });
    this.#scheduleLagCheck(nowMs);
    return this.#accepted({ baseOffset, lastOffset, maxTimestampMs: meta.maxTimestampMs, duplicate: false });
  }

  #accepted({
    baseOffset,
    lastOffset,
    maxTimestampMs,
    duplicate,
  }: Pick<AppendResult & { ok: true }, "baseOffset" | "lastOffset" | "maxTimestampMs" | "duplicate">): AppendResult {
    const { leaderEpoch } = this;
    const requiredOffset = Offset(lastOffset + 1);
    return { ok: true, baseOffset, lastOffset, maxTimestampMs, duplicate, requiredOffset, leaderEpoch };
  }

  /**
   * An uncommitted write keeps waiting however small the ISR is, because replicas may return in time and an early error
   * makes the client write a duplicate. A small ISR is an error only for a write that was committed before the ISR
   * shrank (`Partition.checkEnoughReplicasReachOffset`).
   */
  produceStatus(requiredOffset: Offset): ProduceStatus {
    if (this.#context.log.highWatermark < requiredOffset) return { kind: "waiting" };
    if (this.isr.maximal.length < this.minIsr) return { kind: "error", error: "NOT_ENOUGH_REPLICAS_AFTER_APPEND" };
    return { kind: "done" };
  }

  /**
   * Validates a follower's fetch, and only then records its progress (KAFKA-13141).
   *
   * A former leader may return with records at offsets 4 and 5 that nobody copied, while this leader has others there.
   * Its fetch from offset 6 looks like an acknowledgement of this leader's 4 and 5, and would commit records that it
   * does not have. `checkFetch` compares the epoch of its last record, and tells it to truncate instead.
   */
  onFollowerFetch(fetch: FollowerFetch, nowMs: number): FetchCheck {
    const { log } = this.#context;
    const progress = this.#followers.get(fetch.replicaId);
    if (!progress) return { kind: "error", error: "NOT_LEADER_OR_FOLLOWER" };
    // A delayed fetch from before the follower's restart says nothing about the log that it has now.
    const known = this.#context.liveness.get(fetch.replicaId)?.epoch ?? -1;
    if (fetch.brokerEpoch >= 0 && fetch.brokerEpoch < Math.max(progress.brokerEpoch, known)) {
      return { kind: "error", error: "NOT_LEADER_OR_FOLLOWER" };
    }
    const checked = checkFetch(log, fetch, log.logEndOffset);
    if (checked.kind !== "ok") return checked;
    progress.record({
      brokerEpoch: fetch.brokerEpoch,
      fetchOffset: fetch.fetchOffset,
      durableEndOffset: fetch.durableEndOffset ?? fetch.fetchOffset,
      logStartOffset: fetch.logStartOffset,
      leaderEndOffset: log.logEndOffset,
      nowMs,
    });
    this.#maybeExpand(nowMs);
    this.#advanceHighWatermark(nowMs);
    this.#scheduleLagCheck(nowMs);
    return checked;
  }

  /** Validates a consumer's fetch, which may read only committed records. */
  onConsumerFetch(fetch: { fetchOffset: Offset; lastFetchedEpoch: number; readsCommitted?: boolean }): FetchCheck {
    const { log } = this.#context;
    return checkFetch(log, fetch, readableEnd(log, fetch.readsCommitted));
  }

  /**
   * False until everything that earlier leaders may have acknowledged is under the high watermark. A follower learns
   * the high watermark one fetch late, so a new leader's may be lower than the one that clients have already seen.
   */
  get hasCommittedEpochStart(): boolean {
    return this.#context.log.highWatermark >= this.epochStartOffset;
  }

  /** The smallest log start of the live replicas. DeleteRecords completes once it reaches the requested offset. */
  lowWatermark(): Offset {
    let low: number = this.#context.log.logStartOffset;
    for (const [id, progress] of this.#followers) {
      const alive = this.#context.liveness.get(id);
      if (alive && !alive.fenced) low = Math.min(low, progress.logStartOffset);
    }
    return Offset(low);
  }

  progressOf(replicaId: NodeId): ReplicaProgress | undefined {
    return this.#followers.get(replicaId);
  }

  /** The leader's own disk has committed more of the log. */
  onCommitted(nowMs: number): void {
    this.#advanceHighWatermark(nowMs);
  }

  /** Handles whichever of the three deadlines have passed: a retry, the end of a backoff, and the check for lag. */
  tick(nowMs: number): void {
    const { pending } = this.isr;
    if (pending && pending.retryAtMs !== null && nowMs >= pending.retryAtMs) {
      pending.retryAtMs = null;
      pending.attempts++;
      this.#send(pending.requestId);
    }
    if (this.#expandNotBeforeMs !== null && nowMs >= this.#expandNotBeforeMs) {
      // Clear the deadline even if nothing can be proposed now. Otherwise it would fire in a busy loop.
      this.#expandNotBeforeMs = null;
      this.#maybeRecover();
      this.#maybeExpand(nowMs);
    }
    if (this.#nextIsrCheckMs === null || nowMs < this.#nextIsrCheckMs) return;
    this.#nextIsrCheckMs = null;
    this.#maybeShrink(nowMs);
    this.settle(nowMs);
  }

  get nextDeadlineMs(): number | null {
    return earliest(this.#nextIsrCheckMs, earliest(this.isr.pending?.retryAtMs ?? null, this.#expandNotBeforeMs));
  }

  /** Handles the controller's response to a proposed ISR. */
  onAlterPartition(requestId: number, outcome: AlterPartitionOutcome, nowMs: number): ProposalResult {
    const before = this.isr.committed;
    const retryMs = this.#context.settings.alterPartitionRetryMs;
    const result = this.isr.onResponse(requestId, outcome, this.leaderEpoch, nowMs, retryMs);
    if (result === "committed" || result === "rolled-back") {
      this.#emitIsrChanged(before);
      // A shrink may unblock the high watermark. Without this check, acks=all writes would hang (KAFKA-13091).
      this.#advanceHighWatermark(nowMs);
      if (result === "committed") this.#maybeExpand(nowMs);
      else {
        this.#expandNotBeforeMs = nowMs + retryMs * 4;
        this.#context.wake(this.#expandNotBeforeMs);
      }
    }
    const retryAtMs = this.isr.pending?.retryAtMs ?? null;
    if (retryAtMs !== null) this.#context.wake(retryAtMs);
    return result;
  }

  /** `min.insync.replicas`, capped at the number of replicas. */
  get minIsr(): number {
    if (this.#soleReplicaEpoch === this.isr.partitionEpoch) return 1;
    return Math.min(this.#context.minIsr, this.#followers.size + 1);
  }

  /** Call after any event that may change the ISR or advance the high watermark. */
  settle(nowMs: number): void {
    this.#maybeRecover();
    this.#maybeExpand(nowMs);
    this.#advanceHighWatermark(nowMs);
    this.#scheduleLagCheck(nowMs);
  }

  /** Schedules the lag check if a replica is behind. An idle partition whose replicas are caught up needs no timer. */
  #scheduleLagCheck(nowMs: number): void {
    if (this.#nextIsrCheckMs !== null || !this.#isAnyBehind()) return;
    this.#nextIsrCheckMs = nowMs + this.#context.settings.replicaLagTimeMaxMs / 2;
    this.#watchedEndOffset = this.#context.log.logEndOffset;
    this.#context.wake(this.#nextIsrCheckMs);
  }

  /** Considers only ISR members and other replicas that can hold back the high watermark (P18). */
  #isAnyBehind(): boolean {
    const { logEndOffset } = this.#context.log;
    for (const progress of this.#followers.values()) {
      if (progress.hasFetched && progress.durableEndOffset >= logEndOffset) continue;
      if (this.isr.committed.includes(progress.replicaId) || (progress.hasFetched && this.#isEligible(progress)))
        return true;
    }
    return false;
  }

  #setReplicas(assignment: PartitionAssignment, nowMs: number): void {
    this.#soleReplicaEpoch = assignment.awaitsSecondReplica ? assignment.partitionEpoch : null;
    for (const id of this.#followers.keys()) if (!assignment.replicas.includes(id)) this.#followers.delete(id);
    for (const id of assignment.replicas) {
      if (id === this.#context.localId || this.#followers.has(id)) continue;
      // ISR members get the full lag time for their first fetch. Other replicas must catch up first.
      const since = assignment.isr.includes(id) ? nowMs : Number.NEGATIVE_INFINITY;
      this.#followers.set(id, new ReplicaProgress(id, since));
    }
  }

  #advanceHighWatermark(nowMs: number): void {
    const { log } = this.#context;
    const ends: number[] = [];
    for (const progress of this.#followers.values()) {
      if (this.#countsForHighWatermark(progress, nowMs)) ends.push(progress.durableEndOffset);
    }
    const next = highWatermark({
      highWatermark: log.highWatermark,
      logEndOffset: log.logEndOffset,
      ownDurableEndOffset: log.durableEndOffset,
      isrSize: this.isr.committed.length,
      minIsr: this.minIsr,
      followerDurableEndOffsets: ends,
    });
    if (next === log.highWatermark) return;
    log.setHighWatermark(Offset(next));
    this.#context.highWatermarkMoved();
  }

  /**
   * The high watermark waits for the maximal ISR, and also for caught-up replicas that are eligible to join. Under
   * constant load they might otherwise never reach it.
   */
  #countsForHighWatermark(progress: ReplicaProgress, nowMs: number): boolean {
    return this.isr.maximal.includes(progress.replicaId) || this.#isCandidate(progress, nowMs);
  }

  /** Whether a replica is eligible for the ISR, and would not be removed from it again for lagging. */
  #isCandidate(progress: ReplicaProgress, nowMs: number): boolean {
    if (!progress.hasFetched || !this.#isEligible(progress)) return false;
    const leaderEndOffset = this.#context.log.logEndOffset;
    return progress.isCaughtUp({ leaderEndOffset, nowMs, lagMaxMs: this.#context.settings.replicaLagTimeMaxMs });
  }

  /** The broker must not be fenced or shutting down (KIP-841), and must fetch with its registered epoch (KIP-903). */
  #isEligible(progress: ReplicaProgress): boolean {
    const broker = this.#context.liveness.get(progress.replicaId);
    if (!broker || broker.fenced || broker.shuttingDown) return false;
    if (broker.stalled && this.isr.committed.length >= this.minIsr) return false;
    return progress.brokerEpoch === -1 || progress.brokerEpoch === broker.epoch;
  }

  /**
   * A member of the ISR can be elected, so it must have every committed record. The high watermark is not enough for
   * that while it is below the start of this epoch, because the previous leader may have committed up to there.
   */
  #canJoin(progress: ReplicaProgress, nowMs: number): boolean {
    const needed = Math.max(this.#context.log.highWatermark, this.epochStartOffset);
    // The offset alone proves nothing: a stalled replica is at the high watermark because it has held it back.
    return progress.durableEndOffset >= needed && this.#isCandidate(progress, nowMs);
  }

  #maybeExpand(nowMs: number): void {
    if (this.isr.pending || this.isr.recoveryState === 1) return;
    if (this.#expandNotBeforeMs !== null && nowMs < this.#expandNotBeforeMs) return;
    this.#expandNotBeforeMs = null;
    const joining: NodeId[] = [];
    for (const progress of this.#followers.values()) {
      if (!this.isr.committed.includes(progress.replicaId) && this.#canJoin(progress, nowMs))
        joining.push(progress.replicaId);
    }
    if (joining.length > 0) this.#propose([...this.isr.committed, ...joining], "expand");
  }

  /** Proposes to remove the followers that have not caught up within `replica.lag.time.max.ms`. */
  #maybeShrink(nowMs: number): void {
    if (this.isr.pending) return;
    // While the leader's own disk is stalled, a smaller ISR commits nothing more and only loses possible successors.
    if (this.#context.log.durableEndOffset < this.#watchedEndOffset) return;
    const leaderEndOffset = this.#context.log.logEndOffset;
    const lagMaxMs = this.#context.settings.replicaLagTimeMaxMs;
    const staying = this.isr.committed.filter((id) => {
      const progress = this.#followers.get(id);
      return id === this.#context.localId || progress?.isCaughtUp({ leaderEndOffset, nowMs, lagMaxMs });
    });
    if (staying.length < this.isr.committed.length) this.#propose(staying, "shrink");
  }

  /** After an unclean election, reports recovery to the controller. The ISR cannot expand until that is committed. */
  #maybeRecover(): void {
    if (this.isr.recoveryState === 1 && !this.isr.pending) this.#propose(this.isr.committed, "recover");
  }

  #propose(isr: readonly NodeId[], change: "expand" | "shrink" | "recover"): void {
    invariant(isr.includes(this.#context.localId), `leader of ${this.#context.label} proposes an ISR without itself`);
    const requestId = this.#context.nextRequestId();
    this.isr.propose(requestId, isr, change);
    this.#proposed = isr.map((brokerId) => ({ brokerId, brokerEpoch: this.#brokerEpochOf(brokerId) }));
    this.#send(requestId);
    this.#emitIsrChanged(this.isr.committed);
  }

  #send(requestId: number): void {
    const item: AlterPartitionItem = {
      topicId: this.#context.topicId,
      partitionIndex: this.#context.index,
      leaderEpoch: this.leaderEpoch,
      partitionEpoch: this.isr.partitionEpoch,
      newIsrWithEpochs: this.#proposed,
      leaderRecoveryState: 0,
    };
    this.#context.push({ type: "alterPartition", requestId, item });
  }

  #brokerEpochOf(id: NodeId): number {
    const fetched = this.#followers.get(id)?.brokerEpoch ?? -1;
    return fetched >= 0 ? fetched : (this.#context.liveness.get(id)?.epoch ?? -1);
  }

  #emitIsrChanged(before: readonly NodeId[]): void {
    const isr = this.isr.committed;
    this.#context.push({
      type: "isrChanged",
      isr,
      maximalIsr: this.isr.maximal,
      added: isr.filter((id) => !before.includes(id)),
      removed: before.filter((id) => !isr.includes(id)),
    });
  }
}
