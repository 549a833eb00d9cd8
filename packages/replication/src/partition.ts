/**
 * One partition on one node. Metadata alone determines its role:
 *
 *   leader   : this node is the leader     (leader/leader.ts)
 *   follower : another node is the leader  (follower.ts)
 *   offline  : there is no leader, this node is no longer a replica, or the leader is its previous incarnation
 *
 * A new leader epoch replaces the role object and all state from the old epoch. Metadata with an older leader epoch or
 * an older partition epoch is ignored.
 */
import { type Discard, type ErrorName, type NodeId, Offset, type PartitionIndex, type Uuid } from "@vitrine/core";
import type { PartitionLog } from "@vitrine/storage/log";
import { checkFetch, readableEnd } from "./fetch/check-fetch.ts";
import { type PartitionKey, partitionKey } from "./fetch/planned-fetch.ts";
import type { PartitionEffect } from "./effects.ts";
import { Follower } from "./follower.ts";
import { Leader } from "./leader/leader.ts";
import { endOfEpoch, latestEpoch } from "./log-epochs.ts";
import { type ContextOptions, PartitionContext } from "./partition-context.ts";
import type {
  AlterPartitionOutcome,
  AppendResult,
  DivergingEpoch,
  FetchCheck,
  FetchedData,
  FetchOutcome,
  FollowerFetch,
  FollowerFetchPosition,
  LeaderAppend,
  Liveness,
  OffsetResult,
  PartitionAssignment,
  ProduceStatus,
  ReadCandidate,
  ReplicaView,
  TransactionMarkerSpec,
} from "./types.ts";

export interface Offline {
  readonly role: "offline";
}

export interface PartitionOptions extends ContextOptions<Partition> {
  readonly topicId: Uuid;
  readonly topicName: string;
  readonly index: PartitionIndex;
  readonly localId: NodeId;
}

export type ReplicationEffect = PartitionEffect & { readonly partition: Partition };

export interface MetadataView {
  readonly liveness: Liveness;
  /** min.insync.replicas of the topic. */
  readonly minIsr: number;
  /**
   * The epoch of this process's own registration, or -1 before it. While `liveness` shows a different epoch, the
   * metadata predates this incarnation (a starting node replays the metadata log from the beginning) and assigns no
   * role, because an old leadership or a former leader could undo later commits. Callers that never replay old metadata
   * can omit it to skip the check.
   */
  readonly localBrokerEpoch?: number;
  /**
   * The topic's `unclean.leader.election.enable`. If set, a replica that lacked committed records may have been
   * elected, possibly while this one was down. The leader's log then wins, even below the high watermark.
   */
  readonly uncleanLeaderElection?: boolean;
  readonly nowMs: number;
}

const NOT_LEADER = { kind: "error", error: "NOT_LEADER_OR_FOLLOWER" } as const;

export class Partition {
  readonly topicId: Uuid;
  readonly topicName: string;
  readonly index: PartitionIndex;
  /** Built once, because a concatenated string is hashed again for every lookup. */
  readonly key: PartitionKey;
  readonly localId: NodeId;
  readonly log: PartitionLog;
  /** Records that this replica has appended as leader, without duplicates and transaction markers. */
  appendedRecords = 0;
  /** The log is damaged, and another replica may have a good copy (DR6). The broker maintains this. */
  isRepairing: boolean;
  /** The offsets that the latest truncation removed, `to` exclusive. The broker maintains this, for display. */
  discarded: {
    readonly from: number;
    readonly to: number;
    readonly atMs: number;
    /** The parts that this replica had written itself. */
    readonly own: Discard[];
  } | null = null;
  readonly #context: PartitionContext;
  #mayBeUnclean = false;
  #assignment: PartitionAssignment | null = null;
  #current: Leader | Follower | Offline = { role: "offline" };
  /** An assignment received while replaying old metadata. It is applied once the metadata is current. */
  #deferred: PartitionAssignment | null = null;

  constructor(options: PartitionOptions) {
    this.topicId = options.topicId;
    this.topicName = options.topicName;
    this.index = options.index;
    this.key = partitionKey(options);
    this.localId = options.localId;
    this.log = options.log;
    this.isRepairing = options.log.damaged.length > 0;
    this.#context = new PartitionContext(this, options);
  }

  /** The partition's name in messages, such as `topic-3`. */
  get label(): string {
    return `${this.topicName}-${this.index}`;
  }

  get state(): Leader | Follower | Offline {
    return this.#current;
  }

  get isLeader(): boolean {
    return this.#current.role === "leader";
  }

  /** -1 before any metadata. */
  get leaderEpoch(): number {
    return this.#assignment?.leaderEpoch ?? -1;
  }

  get leaderId(): NodeId {
    return this.#assignment?.leader ?? -1;
  }

  get replicas(): readonly NodeId[] {
    return this.#assignment?.replicas ?? [];
  }

  /** The committed ISR on the leader, and the ISR from metadata on other replicas. */
  get isr(): readonly NodeId[] {
    return this.#current.role === "leader" ? this.#current.isr.committed : (this.#assignment?.isr ?? []);
  }

  /** Applies the current metadata: role, ISR, replica liveness and the topic's min.insync.replicas. Idempotent. */
  applyMetadata(assignment: PartitionAssignment, view: MetadataView): void {
    this.#context.liveness = view.liveness;
    this.#context.minIsr = view.minIsr;
    this.#mayBeUnclean = view.uncleanLeaderElection === true;
    this.#deferred = this.#isReplayingMetadata(view) ? assignment : null;
    if (this.#deferred) return;
    const known = this.#assignment;
    const isCurrent =
      !known ||
      assignment.leaderEpoch > known.leaderEpoch ||
      (assignment.leaderEpoch === known.leaderEpoch && assignment.partitionEpoch >= known.partitionEpoch);
    if (isCurrent) this.#assignment = assignment;
    if (!known || assignment.leaderEpoch > known.leaderEpoch) this.#changeRole(assignment, view.nowMs);
    else if (this.#current.role === "leader") this.#current.applyMetadata(this.#assignment ?? assignment, view.nowMs);
  }

  /** Brokers were fenced or unfenced, began a shutdown or registered again, or min.insync.replicas changed. */
  updateView(view: MetadataView): void {
    this.#context.liveness = view.liveness;
    this.#context.minIsr = view.minIsr;
    if (this.#deferred && !this.#isReplayingMetadata(view)) this.applyMetadata(this.#deferred, view);
    else if (this.#current.role === "leader") this.#current.settle(view.nowMs);
  }

  /**
   * The replica was removed or its topic deleted, so the partition produces no more effects. The broker removes the
   * log.
   */
  close(): void {
    this.#deferred = null;
    this.#current = { role: "offline" };
    this.#context.push({ type: "roleChanged", role: "offline", leader: -1, leaderEpoch: this.leaderEpoch });
  }

  /** Appends one batch as leader. The bytes are patched in place; see AppendResult. */
  append(request: LeaderAppend): AppendResult {
    const current = this.#current;
    const expected = request.expectedLeaderEpoch ?? this.leaderEpoch;
    if (current.role !== "leader" || expected !== current.leaderEpoch) {
      const message = `this broker does not lead partition ${this.label}${current.role === "leader" ? ` in epoch ${expected}` : ""}`;
      return { ok: false, error: "NOT_LEADER_OR_FOLLOWER", message };
    }
    const result = current.append(request);
    if (result.ok && !result.duplicate) this.appendedRecords += request.meta.recordCount;
    return result;
  }

  /**
   * As leader, appends the marker that a transaction coordinator requests. It is rejected and completed like an
   * acks=all write, with the high watermark at `requiredOffset`.
   */
  appendMarker(marker: TransactionMarkerSpec): AppendResult {
    const current = this.#current;
    if (current.role === "leader") return current.appendMarker(marker);
    const message = `this broker does not lead partition ${this.label}`;
    return { ok: false, error: "NOT_LEADER_OR_FOLLOWER", message };
  }

  /** The status of an acks=all write of this leader epoch. */
  produceStatus({ requiredOffset, leaderEpoch }: { requiredOffset: Offset; leaderEpoch: number }): ProduceStatus {
    const current = this.#current;
    if (current.role !== "leader" || current.leaderEpoch !== leaderEpoch) return NOT_LEADER;
    return current.produceStatus(requiredOffset);
  }

  /** Handles a follower's fetch. On `ok`, read from its fetch offset up to `readableEnd`, the log end offset. */
  onFollowerFetch(fetch: FollowerFetch, nowMs: number): FetchCheck {
    const error = this.checkLeaderEpoch(fetch.currentLeaderEpoch);
    if (error) return { kind: "error", error };
    return this.#current.role === "leader" ? this.#current.onFollowerFetch(fetch, nowMs) : NOT_LEADER;
  }

  /**
   * Handles a consumer's fetch. On `ok`, read up to readableEnd: the high watermark, or the last stable offset with
   * `readsCommitted`. With `fromFollower`, a follower may serve it up to its own values of these (KIP-392).
   */
  onConsumerFetch(fetch: {
    fetchOffset: Offset;
    lastFetchedEpoch: number;
    currentLeaderEpoch: number;
    fromFollower?: boolean;
    readsCommitted?: boolean;
  }): FetchCheck {
    const error = this.#checkEpoch(fetch.currentLeaderEpoch);
    if (error) return { kind: "error", error };
    if (this.#current.role === "leader") return this.#current.onConsumerFetch(fetch);
    if (this.#current.role !== "follower" || fetch.fromFollower !== true) return NOT_LEADER;
    return checkFetch(this.log, fetch, readableEnd(this.log, fetch.readsCommitted));
  }

  /** The in-sync followers that have this offset, as far as the leader knows (KAFKA-14372). Empty on a non-leader. */
  readCandidates(fetchOffset: number, nowMs: number): readonly ReadCandidate[] {
    const current = this.#current;
    if (current.role !== "leader") return [];
    return current.isr.committed.flatMap((replicaId) => {
      const progress = current.progressOf(replicaId);
      if (!progress?.hasFetched || progress.fetchOffset < fetchOffset || progress.logStartOffset > fetchOffset)
        return [];
      return [
        { replicaId, logEndOffset: progress.fetchOffset, behindMs: progress.behindMs(this.log.logEndOffset, nowMs) },
      ];
    });
  }

  /**
   * Returns FENCED_LEADER_EPOCH if the requester's epoch is older and UNKNOWN_LEADER_EPOCH if it is newer (KIP-320); -1
   * is not checked. Then checks that this node is the leader.
   */
  checkLeaderEpoch(currentLeaderEpoch: number): ErrorName | null {
    return this.#checkEpoch(currentLeaderEpoch) ?? (this.isLeader ? null : "NOT_LEADER_OR_FOLLOWER");
  }

  /**
   * ListOffsets(latest): the high watermark for clients, the last stable offset for `read_committed` clients, and the
   * log end for replicas. Unknown until this epoch's start is committed (P9).
   */
  latestOffset({
    asReplica,
    currentLeaderEpoch,
    readsCommitted,
  }: {
    asReplica: boolean;
    currentLeaderEpoch: number;
    readsCommitted?: boolean;
  }): OffsetResult {
    const error = this.checkLeaderEpoch(currentLeaderEpoch);
    if (error) return { ok: false, error };
    if (asReplica) return { ok: true, offset: this.log.logEndOffset };
    if (this.#current.role === "leader" && !this.#current.hasCommittedEpochStart)
      return { ok: false, error: "OFFSET_NOT_AVAILABLE" };
    return { ok: true, offset: readableEnd(this.log, readsCommitted) };
  }

  /** OffsetForLeaderEpoch: the largest epoch at or below the requested one, and its end offset. */
  endOffsetForEpoch(epoch: number): DivergingEpoch {
    return endOfEpoch(this.log, epoch);
  }

  /**
   * DeleteRecords at the leader; -1 means the high watermark. Replicas follow with their next fetch (`lowWatermark`).
   */
  deleteRecordsBefore(offset: number): OffsetResult {
    if (!this.isLeader) return { ok: false, error: "NOT_LEADER_OR_FOLLOWER" };
    const target = offset === -1 ? this.log.highWatermark : offset;
    if (target < 0 || target > this.log.highWatermark) return { ok: false, error: "OFFSET_OUT_OF_RANGE" };
    if (target > this.log.logStartOffset) {
      this.log.setLogStartOffset(Offset(target));
      this.#context.push({ type: "logStart", logStartOffset: this.log.logStartOffset });
    }
    return { ok: true, offset: this.lowWatermark() };
  }

  /** Smallest log start of the live replicas. */
  lowWatermark(): Offset {
    return this.#current.role === "leader" ? this.#current.lowWatermark() : this.log.logStartOffset;
  }

  /** As follower, the next fetch position; null if there is nothing to fetch. */
  nextFetch(): FollowerFetchPosition | null {
    return this.#current.role === "follower" ? this.#current.nextFetch() : null;
  }

  /** As follower, the position to report to the leader. */
  fetchPosition(): FollowerFetchPosition | null {
    return this.#current.role === "follower" ? this.#current.position() : null;
  }

  /** `verifyCrc` is called once for each complete batch. */
  onFetchResponse(
    data: FetchedData,
    forFetch: FollowerFetchPosition,
    verifyCrc: (batch: Uint8Array) => boolean,
  ): FetchOutcome {
    if (this.#current.role !== "follower") return { kind: "stale" };
    return this.#current.onFetchResponse(data, forFetch, verifyCrc);
  }

  /** Call after each `committed` event of the store. It is cheap if the commit did not include this partition. */
  onCommitted(nowMs: number): void {
    if (this.#current.role === "leader") this.#current.onCommitted(nowMs);
    else if (this.#current.role === "follower") this.#current.onCommitted();
  }

  /** Handles the controller's response to an `alterPartition` effect. */
  onAlterPartition(requestId: number, outcome: AlterPartitionOutcome, nowMs: number): void {
    if (this.#current.role === "leader") this.#current.onAlterPartition(requestId, outcome, nowMs);
  }

  tick(nowMs: number): void {
    if (this.#current.role === "leader") this.#current.tick(nowMs);
  }

  /** When to call `tick`; null = never. */
  get nextDeadlineMs(): number | null {
    return this.#current.role === "leader" ? this.#current.nextDeadlineMs : null;
  }

  /** Every replica as the leader sees it. Empty on a non-leader. */
  replicaViews(nowMs: number): readonly ReplicaView[] {
    const current = this.#current;
    if (current.role !== "leader") return [];
    return this.replicas.map((replicaId) => {
      const inIsr = current.isr.committed.includes(replicaId);
      if (replicaId === this.localId) {
        const { logEndOffset, durableEndOffset } = this.log;
        return { replicaId, inIsr, logEndOffset, durableEndOffset, behindMs: 0 };
      }
      const progress = current.progressOf(replicaId);
      if (!progress?.hasFetched)
        return { replicaId, inIsr, logEndOffset: null, durableEndOffset: null, behindMs: null };
      const { fetchOffset, durableEndOffset } = progress;
      const behindMs = progress.behindMs(this.log.logEndOffset, nowMs);
      return {
        replicaId,
        inIsr,
        logEndOffset: fetchOffset,
        durableEndOffset,
        behindMs: Number.isFinite(behindMs) ? behindMs : null,
      };
    });
  }

  #checkEpoch(currentLeaderEpoch: number): ErrorName | null {
    if (currentLeaderEpoch >= 0 && currentLeaderEpoch < this.leaderEpoch) return "FENCED_LEADER_EPOCH";
    return currentLeaderEpoch > this.leaderEpoch ? "UNKNOWN_LEADER_EPOCH" : null;
  }

  #isReplayingMetadata({ liveness, localBrokerEpoch }: MetadataView): boolean {
    // Once an assignment has been applied, the metadata counts as current, even if this process registers again.
    if (localBrokerEpoch === undefined || this.#assignment) return false;
    return localBrokerEpoch < 0 || liveness.get(this.localId)?.epoch !== localBrokerEpoch;
  }

  #changeRole(assignment: PartitionAssignment, nowMs: number): void {
    this.#current = this.#roleFor(assignment, nowMs);
    const { role } = this.#current;
    this.#context.push({ type: "roleChanged", role, leader: assignment.leader, leaderEpoch: assignment.leaderEpoch });
    if (this.#current.role === "leader") this.#current.settle(nowMs);
  }

  #roleFor(assignment: PartitionAssignment, nowMs: number): Leader | Follower | Offline {
    // If the log already has this epoch, this broker led it before a restart. Leading it again could assign the same
    // epoch and offset to different records (KAFKA-10527).
    const wasLed = assignment.leaderEpoch <= latestEpoch(this.log);
    if (assignment.leader === this.localId && wasLed) return { role: "offline" };
    if (assignment.leader === this.localId) return new Leader(this.#context, assignment, nowMs);
    if (assignment.leader < 0 || !assignment.replicas.includes(this.localId)) return { role: "offline" };
    const unclean = assignment.leaderRecoveryState === 1 || this.#mayBeUnclean;
    return new Follower(this.#context, assignment.leader, assignment.leaderEpoch, unclean);
  }
}
