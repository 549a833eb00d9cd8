/**
 * The transaction coordinator for one partition of `__transaction_state`: a decide/apply state machine without I/O.
 *
 * Lifecycle: `replay` every committed record of the partition, then `start`. After that, each command, high watermark
 * update or tick returns records to append, responses to send and effects to run. Call `stop` when leadership moves.
 * State is never rolled back: after a failed append, the coordinator is discarded and a new one replays the log.
 *
 * A change takes effect when its record is committed, and a transactional id has at most one pending change. After any
 * crash, the next coordinator therefore finds each transaction either open or decided, and completes the decided ones.
 */
import type { ErrorName, Offset } from "@vitrine/core";
import type { TransactionRecord } from "@vitrine/protocol/types";
import { abortTimedOut } from "./abort-timed-out.ts";
import { addOffsets, addPartitions, refuseOverdueAdditions, resumeAdditions } from "./commands/add-partitions.ts";
import { describeTransactions, listTransactions } from "./commands/describe-transactions.ts";
import { endTxn } from "./commands/end-txn.ts";
import { initProducerId } from "./commands/init-producer-id.ts";
import { markersWritten } from "./commands/markers-written.ts";
import type { At, Command, CommandType, Decision, Token } from "./coordinator-types.ts";
import { expireIds } from "./expire-ids.ts";
import { metadataOf, transactionRecord } from "./records.ts";
import type { TransactionCoordinatorSettings } from "./settings.ts";
import { Draft, latestOf, newEntry, Shard } from "./shard.ts";
import { coordinatedTransaction, type CoordinatedTransaction } from "./transaction-view.ts";

export interface TransactionCoordinatorOptions {
  readonly settings: TransactionCoordinatorSettings;
  /**
   * The finalized level of the feature `transaction.version` at this moment: how records are written, and how the coordinator aborts what it
   * aborts by itself. What a client asks for goes by the version of its request.
   */
  readonly transactionVersion: () => number;
}

type Handlers = { [T in CommandType]: (draft: Draft, command: Command<T>) => void };

const HANDLERS: Handlers = {
  initProducerId: (draft, command) => initProducerId(draft, command),
  addPartitions,
  addOffsets,
  endTxn: (draft, command) => endTxn(draft, command),
  describeTransactions,
  listTransactions,
  markersWritten,
};

export class TransactionCoordinator {
  readonly #shard: Shard;

  constructor({ settings, transactionVersion }: TransactionCoordinatorOptions) {
    this.#shard = new Shard(settings, transactionVersion);
  }

  /** A committed record of the partition, in order. */
  replay({ key: { transactionalId }, value }: TransactionRecord): void {
    const { entries } = this.#shard;
    if (value === null) {
      entries.delete(transactionalId);
      return;
    }
    const metadata = metadataOf(value);
    if (metadata) entries.set(transactionalId, newEntry(transactionalId, metadata));
  }

  /** The partition is replayed. Transactions that are decided get their markers, under the new coordinator epoch. */
  start(at: At): Decision {
    return this.#decide(at, (draft) => {
      const { entries, settings } = this.#shard;
      for (const entry of entries.values()) {
        this.#shard.touch(entry.transactionalId);
        draft.entered(entry);
      }
      this.#shard.nextExpiryCheckMs = at.nowMs + settings.removeExpiredIntervalMs;
    });
  }

  decide<T extends CommandType>(command: { readonly type: T } & Command<T>, at: At): Decision {
    return this.#decide(at, (draft) => HANDLERS[command.type](draft, command));
  }

  /** What a `producerIdWanted` brought; null = the controller gave none, and the client is told to ask again. */
  provideProducerId(token: Token, producerId: number | null, at: At): Decision {
    return this.#decide(at, (draft) => {
      const wanted = this.#shard.wanted.get(token);
      this.#shard.wanted.delete(token);
      wanted?.use(draft, producerId);
    });
  }

  /** The partition's high watermark: what was appended below it is committed. */
  advance(highWatermark: Offset, at: At): Decision {
    return this.#decide(at, (draft) => {
      draft.commitUpTo(highWatermark);
      resumeAdditions(draft);
      this.#completeMore(draft);
    });
  }

  tick(at: At): Decision {
    return this.#decide(at, (draft) => {
      const { nextAbortCheckMs, nextExpiryCheckMs } = this.#shard;
      draft.settleOverdue();
      refuseOverdueAdditions(draft);
      this.#completeMore(draft);
      if (nextAbortCheckMs !== null && nextAbortCheckMs <= at.nowMs) abortTimedOut(draft);
      if (nextExpiryCheckMs !== null && nextExpiryCheckMs <= at.nowMs) expireIds(draft);
    });
  }

  /** When `tick` is due, monotonic milliseconds; null = not at all, as things stand. */
  nextDeadlineMs(): number | null {
    return this.#shard.nextDeadlineMs();
  }

  /** The partition is led elsewhere: everything parked is answered with the error, nothing is decided any more. */
  stop(error: ErrorName, at: At): Decision {
    return this.#decide({ ...at, writeError: error }, (draft) => {
      const shard = this.#shard;
      for (const { settle } of shard.writes.splice(0)) settle?.(draft, error);
      for (const { refuse } of shard.wanted.values()) refuse(draft, error);
      shard.wanted.clear();
      for (const waiting of shard.additions.values()) for (const { reply } of waiting) reply(draft, error);
      shard.additions.clear();
      for (const transactionalId of shard.entries.keys()) shard.touch(transactionalId);
      shard.entries.clear();
      shard.ongoing.clear();
      shard.uncompleted.clear();
      shard.nextAbortCheckMs = shard.nextExpiryCheckMs = shard.nextCompletionMs = null;
    });
  }

  /** How many records it would take to say anew all that the log says. */
  get liveRecordCount(): number {
    return this.#shard.entries.size;
  }

  /** Those records: a coordinator that replays them knows what this one knows. */
  *records(): Iterable<TransactionRecord> {
    for (const entry of this.#shard.entries.values()) {
      const latest = latestOf(entry);
      if (latest) yield transactionRecord(entry.transactionalId, latest, this.#shard.transactionVersion());
    }
  }

  /** Transactional ids that changed since the last call; also those that are gone. */
  takeChanged(): ReadonlySet<string> {
    const changed = new Set(this.#shard.changed);
    this.#shard.changed.clear();
    return changed;
  }

  *ids(): Iterable<string> {
    for (const { transactionalId, committed } of this.#shard.entries.values()) if (committed) yield transactionalId;
  }

  /** null: there is no such transactional id. */
  describe(transactionalId: string): CoordinatedTransaction | null {
    const entry = this.#shard.entries.get(transactionalId);
    return entry ? coordinatedTransaction(entry) : null;
  }

  #decide(at: At, body: (draft: Draft) => void): Decision {
    const draft = new Draft(this.#shard, at);
    body(draft);
    const { records, answers, events, effects } = draft;
    return { records, answers, events, effects };
  }

  /** Completions that could not be written; `complete` sets the next deadline where they still cannot. */
  #completeMore(draft: Draft): void {
    if (this.#shard.uncompleted.size === 0) return;
    this.#shard.nextCompletionMs = null;
    for (const entry of this.#shard.uncompleted) draft.complete(entry);
  }
}
