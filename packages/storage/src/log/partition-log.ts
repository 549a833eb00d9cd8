/**
 * The interface between the state machines and the disk. Its two implementations, in-memory (simulator, tests) and
 * SQLite, share one contract suite.
 *
 * Appends, truncations and reads from memory are synchronous. Commits and disk reads complete as events (T3 to T10).
 * For a partition's log, highWatermark <= durableEndOffset <= logEndOffset (T8). In the metadata log a majority may be
 * ahead of this node's disk, so only highWatermark <= logEndOffset holds.
 */
import type { Brand, MemoryHolds, NodeId, Offset, PartitionIndex, Uuid } from "@vitrine/core";
import type { CleanError, CleanRequest, CleanStep } from "./compaction/cleaning-run.ts";
import type { EpochCache } from "./store/epoch-cache.ts";
import type { KeyMatches, KeySearch } from "./store/key-search.ts";
import type { ProducerState } from "./producers/producer-state.ts";
import type { Survey, SurveySpec } from "./compaction/virtual-segments.ts";
import type { AbortedTransaction, ArrivalMark, Batch, OffsetRange, StoredLeaderWrites } from "./types.ts";
import type { ProducerBudget } from "./producers/producer-budget.ts";

/** The sequence number of a write batch; 0 = none has been submitted yet. */
export type Ticket = Brand<number, "Ticket">;

/**
 * Names a log on this node: `<topicId>-<partition>`, or METADATA_LOG. Files and rows are keyed by it, never by topic
 * name.
 */
export type LogKey = Brand<string, "LogKey">;

/** The key of the metadata log, which raft owns; it lives in a file of its own and is committed before data. */
export const METADATA_LOG = "__cluster_metadata-0" as LogKey;

export interface LogDescriptor {
  readonly key: LogKey;
  readonly topicId: Uuid;
  readonly partition: PartitionIndex;
  /** Only for users who inspect the files; never used for lookups. */
  readonly topicName: string;
  /**
   * Partitions of one class share files, so that a partition with unlimited retention does not pin the data of others.
   * An example is `delete:604800000:-1`. It may change with the topic's config.
   */
  readonly retentionClass: string;
}

/**
 * The result of a synchronous read: whole batches, or an indication that the offset is below the tail and needs a cold
 * read.
 */
export type TailRead =
  | {
      readonly kind: "batches";
      readonly batches: readonly Batch[];
      /** Present if requested. */
      readonly aborted?: readonly AbortedTransaction[];
    }
  | { readonly kind: "cold" }
  | { readonly kind: "out-of-range"; readonly logStartOffset: Offset; readonly logEndOffset: Offset };

export interface ReadSpec {
  /**
   * The first batch returned is the one that contains this offset (or the next one after it, where offsets have holes).
   */
  readonly from: Offset;
  /** Exclusive: a batch is returned only if its lastOffset is below this. */
  readonly upTo: Offset;
  /** Soft bound: at least one batch is returned, however large, then as many as fit. */
  readonly maxBytes: number;
  /**
   * Also return the aborted transactions that have records in the result, ordered by first offset. `upTo` must then be
   * at most the last stable offset.
   */
  readonly includesAborted?: boolean;
  /**
   * The read is not shared with an earlier one, whose range may be shorter, so an empty result proves a gap. It needs
   * only the aborted transactions whose markers it returns, so damage in a later file does not fail it.
   */
  readonly isForRepair?: boolean;
  /** Like a read for a repair, it is not shared with an earlier one. */
  readonly isUnshared?: boolean;
  /**
   * For a caller that only forwards the bytes. Neighbouring batches outside transactions may then be returned as one
   * `Batch`. Its offsets, size and record count are those of all of them, and its other metadata is that of the first.
   */
  readonly joinsBatches?: boolean;
  /** If set, the batches are valid only until it is released; their memory may then be reused (L100). */
  readonly holds?: MemoryHolds | undefined;
}

/** One partition's log on this node. */
export interface PartitionLog {
  readonly descriptor: LogDescriptor;
  readonly logStartOffset: Offset;
  /** Exclusive: the offset of the next record. */
  readonly logEndOffset: Offset;
  /**
   * Everything in [logStartOffset, durableEndOffset) is on this node's disk. Moved by `committed` events only, matched
   * by ticket (T7).
   */
  readonly durableEndOffset: Offset;
  /** The durable end offset, except that it stays below the log start until a restart at a later offset is on disk. */
  readonly diskEndOffset: Offset;
  readonly highWatermark: Offset;
  /**
   * The limit for `read_committed`: every transaction below it has a committed marker. It never exceeds the high
   * watermark, and the two must be read together (KAFKA-9807).
   */
  readonly lastStableOffset: Offset;
  /** Stored bytes in [logStartOffset, logEndOffset). */
  readonly sizeBytes: number;
  readonly epochs: EpochCache;
  readonly producers: ProducerState;
  /**
   * The largest record timestamp, or a negative value if no record has one. It serves ListOffsets(max timestamp)
   * without a read.
   */
  readonly maxTimestampMs: number;
  /**
   * The exclusive offset up to which the log is compacted, like Kafka's cleaner-offset-checkpoint; 0 = not compacted.
   * It is durable, and a truncation moves it back.
   */
  readonly cleanedTo: Offset;
  /** Tombstones and transaction markers may be missing below this offset, and none is missing above it (L121). */
  readonly purgedTo: Offset;
  /** In offset order. They are durable, and a truncation removes those beyond the new end (L136). */
  readonly arrivals: readonly ArrivalMark[];
  /** Durable, and changed only by `setLeaderWrites` (L138). */
  readonly leaderWrites: StoredLeaderWrites;
  /** The number of compactions that changed this log. After a change, rereading a range may give a different result. */
  readonly cleanings: number;
  /**
   * Increases with every repair and truncation of the end. A result computed before one must not be installed after it.
   */
  readonly rewrites: number;
  /** The ranges that the disk is known to have lost, in offset order and within the log (L110). */
  readonly damaged: readonly OffsetRange[];

  /**
   * Appends a batch whose offsets and leader epoch are already patched. Throws InvariantViolation unless
   * `meta.baseOffset >= logEndOffset` (compaction leaves gaps) and the leader epoch does not decrease. The bytes are
   * copied once, or adopted if they are already in the store's memory; the caller must not modify them afterwards. The
   * epoch cache and producer state are updated in the same write batch.
   */
  append(batch: Batch): void;
  /**
   * Removes every batch that contains `offset` or a later one. Never truncates below the high watermark unless
   * `unclean` is set (L5).
   */
  truncateTo(offset: Offset, options?: { unclean?: boolean }): void;
  /**
   * Removes everything and restarts the log at `offset`. Used when a follower's position is outside its leader's log,
   * and after installing a snapshot.
   */
  truncateFullyAndStartAt(offset: Offset): void;
  /** Persisted with the next write batch, or by the periodic checkpoint. Only truncation can lower it. */
  setHighWatermark(offset: Offset): void;
  /**
   * For DeleteRecords and retention. It takes effect immediately and exactly; disk space is freed later by unlinking
   * files. Never above the high watermark.
   */
  setLogStartOffset(offset: Offset): void;
  /** Records (epoch, startOffset) on becoming leader, even without writes (KAFKA-7415). */
  assignEpochStart(leaderEpoch: number, startOffset: Offset): void;

  /** Reads from memory without copying. */
  readTail(spec: ReadSpec): TailRead;
  /**
   * Starts a CRC-checked read on a reader thread. The result is a `read` event with the same id, within a second on a
   * normal disk. If the log is removed in the meantime, the result is an error.
   */
  readCold(id: number, spec: ReadSpec): void;
  /**
   * Searches [from, upTo) for the first batch whose max timestamp is at or after the given one. The result is a `found`
   * event with the same id.
   */
  findTimestamp(id: number, timestampMs: number, upTo: Offset, from?: Offset): void;
  /**
   * Finds the batch from which the log still holds at least `bytes`. As with Kafka's `retention.bytes`, only the excess
   * may be deleted. The result is a `kept` event with the same id.
   */
  findSizeRetentionOffset(id: number, bytes: number): void;
  /**
   * Finds the first batch at or after `sinceMs` (wall clock), which `retention.ms` keeps together with all later
   * batches. A batch's time is that of its newest record, or its append time if no record has one. The result is a
   * `kept` event, with the end of the stored data if all of it is older.
   */
  findTimeRetentionOffset(id: number, sinceMs: number): void;
  /**
   * Finds the offsets below the durable end that may contain a key. The result is a `key-found` event, which states how
   * far the search went. Concurrent compaction does not change offsets.
   */
  findKey(id: number, search: KeySearch): void;

  /**
   * Computes the segments that Kafka would have rolled for the durable part of a range. The result is a `surveyed`
   * event.
   */
  survey(id: number, spec: SurveySpec): void;
  /**
   * Computes the next step of a compaction on another thread, without changing the log. The result is a `cleaned` or
   * `clean-failed` event.
   */
  clean(id: number, request: CleanRequest): void;
  /**
   * Atomically replaces the batches whose last offset is in [from, upTo), in write batch order. The range must be below
   * the high watermark and the durable end. A remaining batch keeps its first and last offset. Batches below the log
   * start are omitted.
   */
  replace(from: Offset, upTo: Offset, batches: readonly Batch[]): void;
  /**
   * Like `replace`, with another replica's batches and the aborted transactions whose markers are among them. The
   * range may be unreadable and above the high watermark. It no longer counts as damaged (L111).
   */
  repair(range: OffsetRange, batches: readonly Batch[], aborted: readonly AbortedTransaction[]): void;
  /** Records how far the log is compacted. `changed`: the compaction removed something. */
  setCleanedTo(offset: Offset, changed: boolean): void;
  /** Raises `purgedTo`, at most to the log end. */
  markPurged(upTo: number): void;
  setArrivals(marks: readonly ArrivalMark[]): void;
  /** Committed atomically with the appends and truncations of the same turn. */
  setLeaderWrites(writes: StoredLeaderWrites): void;
}

/** Raft's own durable state; saved in the same write batch as the appends of its turn. */
export interface QuorumStateRecord {
  readonly leaderEpoch: number;
  readonly leaderId: NodeId;
  readonly votedId: NodeId;
  readonly votedDirectoryId: Uuid;
}

/** A snapshot of the metadata image: all records below endOffset, as record batches. */
export interface SnapshotFile {
  /** Exclusive. */
  readonly endOffset: Offset;
  /** Epoch of the last record below endOffset. */
  readonly epoch: number;
  readonly bytes: Uint8Array;
}

/** When the disk worked on a commit, in monotonic milliseconds of the receiving thread. */
export interface CommitSpan {
  readonly beganMs: number;
  readonly endedMs: number;
}

export type LogEvent =
  /**
   * All write batches up to and including this ticket are on disk. Delivered in ticket order, after the logs have
   * advanced their durable end offsets.
   */
  | {
      readonly type: "committed";
      readonly ticket: Ticket;
      /** The logs that had writes in this commit, each listed once. */
      readonly logs: readonly LogKey[];
      /** Present if the disk measures its commits. */
      readonly span?: CommitSpan;
    }
  /** Fail-stop (T10): nothing after this ticket will ever be committed. */
  | { readonly type: "failed"; readonly reason: string }
  | {
      readonly type: "read";
      readonly id: number;
      readonly batches: readonly Batch[];
      /** Present if requested. */
      readonly aborted?: readonly AbortedTransaction[];
    }
  | {
      readonly type: "read-failed";
      readonly id: number;
      readonly error: "CORRUPT_MESSAGE" | "OFFSET_OUT_OF_RANGE" | "KAFKA_STORAGE_ERROR";
      /** The damage that this read met. */
      readonly range?: OffsetRange;
      readonly reason: string;
    }
  /**
   * The batches whose last offset is in the range cannot be read (L110). If a query found this, the event precedes the
   * query's failure.
   */
  | { readonly type: "damaged"; readonly key: LogKey; readonly range: OffsetRange; readonly reason: string }
  | { readonly type: "found"; readonly id: number; readonly batch: Batch | null }
  /** The first offset that retention must preserve; null if nothing can be deleted. */
  | { readonly type: "kept"; readonly id: number; readonly offset: Offset | null }
  | { readonly type: "key-found"; readonly id: number; readonly matches: KeyMatches }
  | { readonly type: "surveyed"; readonly id: number; readonly survey: Survey }
  | { readonly type: "cleaned"; readonly id: number; readonly step: CleanStep }
  | {
      readonly type: "clean-failed";
      readonly id: number;
      readonly error: CleanError;
      readonly reason: string;
    };

export interface StoreHealth {
  readonly state: "online" | "offline";
  /** Bytes free on the disk that holds the data directory. */
  readonly freeBytes: number;
  readonly totalBytes: number;
  /** While true, produce requests are rejected with KAFKA_STORAGE_ERROR. The store applies hysteresis. */
  readonly nearlyFull: boolean;
  /** Bytes that are queued or submitted, but not yet committed (T12). */
  readonly uncommittedBytes: number;
  /** At or above this the listener stops reading produce sockets. */
  readonly uncommittedBytesMax: number;
  readonly durability: "fsync" | "os" | "memory";
}

export interface SubmitOptions {
  /**
   * High watermarks are normally written together with other writes. This flag writes them on their own, which a broker
   * does once per second.
   */
  readonly checkpoint?: boolean;
  /** The wall-clock append time of its batches. Without it, batches whose records have no timestamp never expire. */
  readonly wallMs?: number;
}

/** What a node may have lost: the end of any log, or part of the metadata log or its vote. */
export type LossKind = "records" | "metadata";

/** All logs of one node, and their shared path to the disk. */
export interface LogStore {
  readonly directoryId: Uuid;
  readonly logs: ReadonlyMap<LogKey, PartitionLog>;
  /** As loaded at open, then as last saved. */
  readonly quorumState: QuorumStateRecord | null;
  /**
   * False if the disk has lost acknowledged data, or may have because it crashed with unsynced commits. The broker then
   * registers without its previous epoch.
   */
  readonly cleanShutdown: boolean;
  /** Determined at startup: this node may have lost its vote, or metadata records that it acknowledged. */
  readonly lostMetadata: boolean;
  /** The incarnation ids of the last processes that opened this directory, without this one. */
  readonly earlierIncarnations: readonly Uuid[];
  readonly health: StoreHealth;

  /**
   * Every start reports a loss again until this is called: for `records` (`cleanShutdown`) once the broker has
   * registered, and for `metadata` (`lostMetadata`) once the recovered log and vote are durable.
   */
  acknowledgeLoss(kind: LossKind): void;
  /** The name of a file that was set aside at start-up and may hold records that this log lacks; null if none does. */
  setAsideFileOf(descriptor: LogDescriptor): string | null;
  /** The replica is in the ISR again, so nothing from such a file may be added to this log any more. */
  releaseSetAside(key: LogKey): void;
  /** Creates the log, empty, or returns the existing one. */
  create(descriptor: LogDescriptor): PartitionLog;
  /** Removes the log of a deleted topic or stray replica. Disk space is freed later. */
  remove(key: LogKey): void;
  /**
   * Whether to build a key index for the log (`vitrine.key.index.enable`). Default true. It never changes a search
   * result.
   */
  indexKeys(key: LogKey, isWanted: boolean): void;
  saveQuorumState(state: QuorumStateRecord): void;
  saveSnapshot(snapshot: SnapshotFile): void;
  /** The newest snapshot, held in memory or read back at open; null if none. */
  latestSnapshot(): SnapshotFile | null;
  /** The size of the buffers that the cached batches keep alive or will reuse. It visits every batch. */
  recentBatchesBytes(): number;
  /** The limit on remembered producer ids, which each write batch enforces, and their counts. */
  readonly producerBudget: Pick<ProducerBudget, "idsMax" | "ids" | "forgotten">;
  /** The ticket of the next write batch. */
  readonly nextTicket: Ticket;
  /** Last ticket that was committed. */
  readonly committedTicket: Ticket;
  /** Whether high watermarks have changed that no write batch has included yet. */
  readonly checkpointPending: boolean;
  /**
   * Step 3 of the turn: submits all operations queued since the last call as one write batch. Returns its ticket, or
   * the previous ticket if nothing was queued.
   */
  submitWrites(options?: SubmitOptions): Ticket;
  /**
   * Sets the event listener, once, before the first write. It is called outside any turn, and the broker queues the
   * events in its inbox.
   */
  onEvent(listener: (event: LogEvent) => void): void;
  /** Waits for pending write batches, writes the clean-shutdown marker with the broker epoch, and closes the files. */
  close(brokerEpoch: number): Promise<void>;
}
