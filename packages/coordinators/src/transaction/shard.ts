/** A coordinator's state for its partition: transactional ids, pending writes and work that waits for the driver. */
import { invariant, type ErrorName, type Offset } from "@vitrine/core";
import type { TransactionRecord } from "@vitrine/protocol/types";
import type {
  CommandResponse,
  DecisionContext,
  Token,
  TransactionEffect,
  TransactionEvent,
} from "./coordinator-types.ts";
import { listPartitions, NO_PARTITIONS, type PartitionSet } from "./partition-set.ts";
import { transactionRecord } from "./records.ts";
import type { TransactionCoordinatorSettings } from "./settings.ts";
import { completed, type TransactionMetadata } from "./transaction-metadata.ts";
import { isPrepared } from "./transaction-state.ts";

/** Maximum size of `changed`. */
const CHANGED_MAX = 100_000;
/** The retry interval for completion records while the partition is not writable. */
const COMPLETION_RETRY_MS = 500;

export interface Entry {
  readonly transactionalId: string;
  /** The state that requests see; null until the id's first record is committed. */
  committed: TransactionMetadata | null;
  /** The change that is appended but not committed, if any. `to` is null if the id is expiring. */
  pending: { readonly to: TransactionMetadata | null } | null;
  /** The partitions of a prepared transaction that have no marker yet. */
  unmarked: PartitionSet;
  deliveryId: number;
  /** Whether the abort of a timed-out transaction is waiting for a new producer id. */
  isFencing: boolean;
}

/** Called once: with null when the record is committed, or with an error. After an error it may still be committed. */
export type Settle = (draft: Draft, error: ErrorName | null) => void;
/** Called once, with the new id, or with null if none is available. */
export type WithProducerId = (draft: Draft, producerId: number | null) => void;

interface Write {
  readonly endOffset: Offset;
  readonly deadlineMs: number;
  readonly entry: Entry;
  readonly to: TransactionMetadata | null;
  readonly reason: string;
  settle: Settle | null;
}

interface ProducerIdRequest {
  readonly use: WithProducerId;
  /** Called instead if the coordinator stops first. */
  readonly reject: Settle;
}

/** A request to add partitions that waits until its transactional id is no longer busy. */
export interface WaitingAddition {
  readonly producerId: number;
  readonly producerEpoch: number;
  readonly transactionVersion: number;
  readonly partitions: PartitionSet;
  readonly deadlineMs: number;
  readonly reply: (draft: Draft, error: ErrorName) => void;
}

export class Shard {
  readonly settings: TransactionCoordinatorSettings;
  readonly transactionVersion: () => number;
  readonly entries = new Map<string, Entry>();
  /** The open transactions, for the timeout check. */
  readonly ongoing = new Set<Entry>();
  /** Transactions that have all their markers, but whose completion record could not be written. */
  readonly uncompleted = new Set<Entry>();
  /** The ids that changed since the last `takeChanged`. */
  readonly changed = new Set<string>();
  /** The operations that wait for a producer id. Bounded by the requests in flight, plus one per open transaction. */
  readonly producerIdRequests = new Map<Token, ProducerIdRequest>();
  /**
   * The waiting requests of each id, in arrival order. No list is empty, and the requests in flight bound their size.
   */
  readonly additions = new Map<Entry, readonly WaitingAddition[]>();
  /** Monotonic deadlines; null if not scheduled. */
  nextAbortCheckMs: number | null = null;
  nextExpiryCheckMs: number | null = null;
  nextCompletionMs: number | null = null;
  lastDeliveryId = 0;
  lastOwnToken: Token = 0;
  /** The uncommitted writes in offset order, at most one per id. */
  readonly writes: Write[] = [];

  constructor(settings: TransactionCoordinatorSettings, transactionVersion: () => number) {
    this.settings = settings;
    this.transactionVersion = transactionVersion;
  }

  /** Marks an id as changed. The set is cleared at its limit, because the driver need not call `takeChanged`. */
  touch(transactionalId: string): void {
    if (this.changed.size >= CHANGED_MAX) this.changed.clear();
    this.changed.add(transactionalId);
  }

  nextDeadlineMs(): number | null {
    const write = this.writes.find(({ settle }) => settle !== null);
    const deadlines = [this.nextAbortCheckMs, this.nextExpiryCheckMs, this.nextCompletionMs, write?.deadlineMs ?? null];
    for (const waiting of this.additions.values()) for (const { deadlineMs } of waiting) deadlines.push(deadlineMs);
    return deadlines.reduce((a, b) => (a === null || (b !== null && b < a) ? b : a), null);
  }
}

/** A new entry is added to the shard only when its first record is written or replayed. */
export function newEntry(transactionalId: string, committed: TransactionMetadata | null = null): Entry {
  return { transactionalId, committed, pending: null, unmarked: NO_PARTITIONS, deliveryId: 0, isFencing: false };
}

/** The id's newest metadata, whether committed or not. */
export function latestOf(entry: Entry): TransactionMetadata | null {
  return entry.pending ? entry.pending.to : entry.committed;
}

/** The partitions of an ongoing transaction, or those of a prepared one that have no marker yet. */
export function partitionsOf({ committed, unmarked }: Entry): PartitionSet {
  if (!committed) return NO_PARTITIONS;
  return isPrepared(committed.state) ? unmarked : committed.partitions;
}

/** Collects the records, responses and effects of one decision. */
export class Draft {
  readonly shard: Shard;
  readonly context: DecisionContext;
  readonly records: TransactionRecord[] = [];
  readonly responses: CommandResponse[] = [];
  readonly events: TransactionEvent[] = [];
  readonly effects: TransactionEffect[] = [];

  constructor(shard: Shard, context: DecisionContext) {
    this.shard = shard;
    this.context = context;
  }

  respond(token: Token, body: unknown): void {
    this.responses.push({ token, body });
  }

  /**
   * Writes an id's new metadata, and calls `settle` once it is committed. Changes nothing if the partition is not
   * writable.
   */
  change(entry: Entry, to: TransactionMetadata | null, reason: string, settle: Settle | null): void {
    const { writeError, nextOffset, nowMs } = this.context;
    if (writeError !== null) return settle?.(this, writeError);
    invariant(!entry.pending, `transactional id ${entry.transactionalId} already has a pending change`);
    this.records.push(transactionRecord(entry.transactionalId, to, this.shard.transactionVersion()));
    entry.pending = { to };
    this.shard.entries.set(entry.transactionalId, entry);
    const endOffset = (nextOffset + this.records.length) as Offset;
    const deadlineMs = nowMs + this.shard.settings.commitTimeoutMs;
    this.shard.writes.push({ endOffset, deadlineMs, entry, to, reason, settle });
  }

  /** Applies the changes below the high watermark, in log order. */
  commitUpTo(committedOffset: Offset): void {
    const { writes } = this.shard;
    let count = 0;
    while (count < writes.length && writes[count]!.endOffset <= committedOffset) count += 1;
    for (const { entry, to, reason, settle } of writes.splice(0, count)) {
      const from = entry.committed;
      entry.pending = null;
      this.#emitChange(entry, from, to, reason);
      entry.committed = to;
      settle?.(this, null);
      this.onStateEntered(entry);
    }
  }

  /** Fails the writes whose deadline has passed. Their records may still be committed. */
  settleOverdue(): void {
    for (const write of this.shard.writes) {
      if (write.deadlineMs > this.context.nowMs) return;
      const { settle } = write;
      write.settle = null;
      settle?.(this, "REQUEST_TIMED_OUT");
    }
  }

  /** Starts the work that an id's state requires, once that state is committed or loaded. */
  onStateEntered(entry: Entry): void {
    const { shard } = this;
    const { committed } = entry;
    if (!committed) {
      shard.entries.delete(entry.transactionalId);
      return;
    }
    if (committed.state === "Ongoing") {
      shard.ongoing.add(entry);
      shard.nextAbortCheckMs ??= this.context.nowMs + shard.settings.abortTimedOutIntervalMs;
    } else shard.ongoing.delete(entry);
    if (isPrepared(committed.state)) this.#deliverMarkers(entry, committed);
  }

  #deliverMarkers(entry: Entry, metadata: TransactionMetadata): void {
    entry.unmarked = metadata.partitions;
    if (entry.unmarked.size === 0) return this.complete(entry);
    entry.deliveryId = ++this.shard.lastDeliveryId;
    this.effects.push({
      type: "writeMarkers",
      deliveryId: entry.deliveryId,
      transactionalId: entry.transactionalId,
      producerId: metadata.producerId,
      producerEpoch: metadata.producerEpoch,
      coordinatorEpoch: this.context.leaderEpoch,
      commits: metadata.state === "PrepareCommit",
      transactionVersion: metadata.transactionVersion,
      partitions: [...listPartitions(metadata.partitions)],
    });
  }

  /** Writes the completion record after the last marker. It is retried until the partition is writable. */
  complete(entry: Entry): void {
    const { shard, context } = this;
    if (context.writeError !== null) {
      shard.uncompleted.add(entry);
      shard.nextCompletionMs = context.nowMs + COMPLETION_RETRY_MS;
      return;
    }
    shard.uncompleted.delete(entry);
    invariant(entry.committed, "cannot complete an unknown transaction");
    this.change(entry, completed(entry.committed, context.wallMs), "all markers were written", null);
  }

  /**
   * Requests a producer id from the driver and passes it to `use`. Calls `reject` instead if the coordinator stops
   * first.
   */
  requestProducerId(token: Token, use: WithProducerId, reject: Settle): void {
    this.shard.producerIdRequests.set(token, { use, reject });
    this.effects.push({ type: "producerIdWanted", token });
  }

  #emitChange(entry: Entry, from: TransactionMetadata | null, to: TransactionMetadata | null, reason: string): void {
    const { transactionalId } = entry;
    this.shard.touch(transactionalId);
    if (!to) {
      this.events.push({ type: "transactionalIdExpired", transactionalId });
      return;
    }
    if (from?.state === to.state && from.producerEpoch === to.producerEpoch) return;
    const { producerId, producerEpoch, partitions } = to;
    this.events.push({
      type: "transactionStateChanged",
      transactionalId,
      from: from?.state ?? null,
      to: to.state,
      producerId,
      producerEpoch,
      partitionCount: [...listPartitions(partitions)].length,
      reason,
    });
  }
}
