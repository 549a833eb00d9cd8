/** A coordinator's state for its partition: transactional ids, pending writes and work that waits for the driver. */
import { invariant, type ErrorName, type Offset } from "@vitrine/core";
import type { TransactionRecord } from "@vitrine/protocol/types";
import type { Answer, At, Token, TransactionEffect, TransactionEvent } from "./coordinator-types.ts";
import { listPartitions, NO_PARTITIONS, type PartitionSet } from "./partition-set.ts";
import { transactionRecord } from "./records.ts";
import type { TransactionCoordinatorSettings } from "./settings.ts";
import { completed, type TransactionMetadata } from "./transaction-metadata.ts";
import { isPrepared } from "./transaction-state.ts";

/** Ids kept for views that look late. */
const CHANGED_MAX = 100_000;
/** How often a completed transaction is written again while the partition takes no record. */
const COMPLETION_RETRY_MS = 500;

export interface Entry {
  readonly transactionalId: string;
  /** What requests see; null = not committed yet. */
  committed: TransactionMetadata | null;
  /** Appended and not committed: there is one change at a time. `to: null` = the id expires. */
  pending: { readonly to: TransactionMetadata | null } | null;
  /** Of a prepared transaction: the partitions without a marker, and by which delivery they get it. */
  unmarked: PartitionSet;
  deliveryId: number;
  /** A producer id is on its way for an abort that nobody asked for. */
  isFencing: boolean;
}

/** Called once: when the record is committed, or with the reason why that is not known (yet). */
export type Settle = (draft: Draft, error: ErrorName | null) => void;
/** Called once, with the new id or null: there is none at the moment. */
export type WithProducerId = (draft: Draft, producerId: number | null) => void;

interface Write {
  readonly endOffset: Offset;
  readonly deadlineMs: number;
  readonly entry: Entry;
  readonly to: TransactionMetadata | null;
  readonly reason: string;
  settle: Settle | null;
}

interface Wanted {
  readonly use: WithProducerId;
  /** The coordinator is no longer one. */
  readonly refuse: Settle;
}

/** Partitions that are to be added to a transaction, once its id changes no more. */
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
  /** Open transactions, to find those that are open for too long. */
  readonly ongoing = new Set<Entry>();
  /** Every partition has its marker, and the record that says so could not be written. */
  readonly uncompleted = new Set<Entry>();
  /** Ids that differ from what the views were told. */
  readonly changed = new Set<string>();
  /** Commands that wait for a producer id. Bounded by what connections may have in flight, and one for each open transaction. */
  readonly wanted = new Map<Token, Wanted>();
  /** By id, in order of arrival, none is empty. Bounded by what connections may have in flight. */
  readonly additions = new Map<Entry, readonly WaitingAddition[]>();
  /** Monotonic; null = there is no reason to look. */
  nextAbortCheckMs: number | null = null;
  nextExpiryCheckMs: number | null = null;
  nextCompletionMs: number | null = null;
  lastDeliveryId = 0;
  lastOwnToken: Token = 0;
  /** In order of their offsets, at most one for each id. */
  readonly writes: Write[] = [];

  constructor(settings: TransactionCoordinatorSettings, transactionVersion: () => number) {
    this.settings = settings;
    this.transactionVersion = transactionVersion;
  }

  /** Where nobody looks the set would grow with every id that ever was: whoever looks later lists them anew. */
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

/** An id that is not in the log; it is remembered when something is written of it. */
export function newEntry(transactionalId: string, committed: TransactionMetadata | null = null): Entry {
  return { transactionalId, committed, pending: null, unmarked: NO_PARTITIONS, deliveryId: 0, isFencing: false };
}

/** What the log says of an id, committed or not. */
export function latestOf(entry: Entry): TransactionMetadata | null {
  return entry.pending ? entry.pending.to : entry.committed;
}

/** The partitions of an open transaction; of a decided one those without a marker. */
export function partitionsOf({ committed, unmarked }: Entry): PartitionSet {
  if (!committed) return NO_PARTITIONS;
  return isPrepared(committed.state) ? unmarked : committed.partitions;
}

/** Collects the records, responses and effects of one decision. */
export class Draft {
  readonly shard: Shard;
  readonly at: At;
  readonly records: TransactionRecord[] = [];
  readonly answers: Answer[] = [];
  readonly events: TransactionEvent[] = [];
  readonly effects: TransactionEffect[] = [];

  constructor(shard: Shard, at: At) {
    this.shard = shard;
    this.at = at;
  }

  answer(token: Token, body: unknown): void {
    this.answers.push({ token, body });
  }

  /** Writes what becomes of an id, and settles when that is committed. Where nothing can be written nothing changes. */
  change(entry: Entry, to: TransactionMetadata | null, reason: string, settle: Settle | null): void {
    const { writeError, nextOffset, nowMs } = this.at;
    if (writeError !== null) return settle?.(this, writeError);
    invariant(!entry.pending, `transactional id ${entry.transactionalId} already has a pending change`);
    this.records.push(transactionRecord(entry.transactionalId, to, this.shard.transactionVersion()));
    entry.pending = { to };
    this.shard.entries.set(entry.transactionalId, entry);
    const endOffset = (nextOffset + this.records.length) as Offset;
    const deadlineMs = nowMs + this.shard.settings.commitTimeoutMs;
    this.shard.writes.push({ endOffset, deadlineMs, entry, to, reason, settle });
  }

  /** The high watermark has come so far: changes take effect, in their order. */
  commitUpTo(committedOffset: Offset): void {
    const { writes } = this.shard;
    let count = 0;
    while (count < writes.length && writes[count]!.endOffset <= committedOffset) count += 1;
    for (const { entry, to, reason, settle } of writes.splice(0, count)) {
      const from = entry.committed;
      entry.pending = null;
      this.#note(entry, from, to, reason);
      entry.committed = to;
      settle?.(this, null);
      this.entered(entry);
    }
  }

  /** Tells those that have waited long enough; their records may still be committed. */
  settleOverdue(): void {
    for (const write of this.shard.writes) {
      if (write.deadlineMs > this.at.nowMs) return;
      const { settle } = write;
      write.settle = null;
      settle?.(this, "REQUEST_TIMED_OUT");
    }
  }

  /** What follows from the state that an id is in, when it is committed or loaded. */
  entered(entry: Entry): void {
    const { shard } = this;
    const { committed } = entry;
    if (!committed) {
      shard.entries.delete(entry.transactionalId);
      return;
    }
    if (committed.state === "Ongoing") {
      shard.ongoing.add(entry);
      shard.nextAbortCheckMs ??= this.at.nowMs + shard.settings.abortTimedOutIntervalMs;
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
      coordinatorEpoch: this.at.leaderEpoch,
      commits: metadata.state === "PrepareCommit",
      transactionVersion: metadata.transactionVersion,
      partitions: [...listPartitions(metadata.partitions)],
    });
  }

  /** Every partition has its marker. Nobody waits for it but the next transaction, so it is written as soon as that is possible. */
  complete(entry: Entry): void {
    const { shard, at } = this;
    if (at.writeError !== null) {
      shard.uncompleted.add(entry);
      shard.nextCompletionMs = at.nowMs + COMPLETION_RETRY_MS;
      return;
    }
    shard.uncompleted.delete(entry);
    invariant(entry.committed, "cannot complete an unknown transaction");
    this.change(entry, completed(entry.committed, at.wallMs), "all markers were written", null);
  }

  /** Goes on when the driver has a new producer id. `refuse` is called instead where this coordinator stops before. */
  wantProducerId(token: Token, use: WithProducerId, refuse: Settle): void {
    this.shard.wanted.set(token, { use, refuse });
    this.effects.push({ type: "producerIdWanted", token });
  }

  #note(entry: Entry, from: TransactionMetadata | null, to: TransactionMetadata | null, reason: string): void {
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
