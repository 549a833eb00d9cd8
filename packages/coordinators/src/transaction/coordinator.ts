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
import { addOffsets, addPartitions, expireAdditions, resumeAdditions } from "./commands/add-partitions.ts";
import { describeTransactions, listTransactions } from "./commands/describe-transactions.ts";
import { endTxn } from "./commands/end-txn.ts";
import { initProducerId } from "./commands/init-producer-id.ts";
import { markersWritten } from "./commands/markers-written.ts";
import type { DecisionContext, Command, CommandType, Decision, Token } from "./coordinator-types.ts";
import { expireIds } from "./expire-ids.ts";
import { metadataOf, transactionRecord } from "./records.ts";
import type { TransactionCoordinatorSettings } from "./settings.ts";
import { Draft, latestOf, newEntry, Shard } from "./shard.ts";
import { coordinatedTransaction, type CoordinatedTransaction } from "./transaction-view.ts";

export interface TransactionCoordinatorOptions {
  readonly settings: TransactionCoordinatorSettings;
  /**
   * The current finalized level of `transaction.version`. It selects the record version, and the protocol of aborts
   * that the coordinator initiates. Client requests follow their own API version.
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

  /** Applies a record during loading. Records must be passed in log order. */
  replay({ key: { transactionalId }, value }: TransactionRecord): void {
    const { entries } = this.#shard;
    if (value === null) {
      entries.delete(transactionalId);
      return;
    }
    const metadata = metadataOf(value);
    if (metadata) entries.set(transactionalId, newEntry(transactionalId, metadata));
  }

  /** Call it after loading. Prepared transactions get their markers again, with the new coordinator epoch. */
  start(context: DecisionContext): Decision {
    return this.#decide(context, (draft) => {
      const { entries, settings } = this.#shard;
      for (const entry of entries.values()) {
        this.#shard.touch(entry.transactionalId);
        draft.onStateEntered(entry);
      }
      this.#shard.nextExpiryCheckMs = context.nowMs + settings.removeExpiredIntervalMs;
    });
  }

  decide<T extends CommandType>(command: { readonly type: T } & Command<T>, context: DecisionContext): Decision {
    return this.#decide(context, (draft) => HANDLERS[command.type](draft, command));
  }

  /** Delivers the result of `producerIdWanted`. With null, the client gets a retriable error. */
  provideProducerId(token: Token, producerId: number | null, context: DecisionContext): Decision {
    return this.#decide(context, (draft) => {
      const request = this.#shard.producerIdRequests.get(token);
      this.#shard.producerIdRequests.delete(token);
      request?.use(draft, producerId);
    });
  }

  /** Applies the changes below the high watermark, which are committed. */
  advance(highWatermark: Offset, context: DecisionContext): Decision {
    return this.#decide(context, (draft) => {
      draft.commitUpTo(highWatermark);
      resumeAdditions(draft);
      this.#retryCompletions(draft);
    });
  }

  tick(context: DecisionContext): Decision {
    return this.#decide(context, (draft) => {
      const { nextAbortCheckMs, nextExpiryCheckMs } = this.#shard;
      draft.settleOverdue();
      expireAdditions(draft);
      this.#retryCompletions(draft);
      if (nextAbortCheckMs !== null && nextAbortCheckMs <= context.nowMs) abortTimedOut(draft);
      if (nextExpiryCheckMs !== null && nextExpiryCheckMs <= context.nowMs) expireIds(draft);
    });
  }

  /** The monotonic time at which `tick` is due; null if no timer is set. */
  nextDeadlineMs(): number | null {
    return this.#shard.nextDeadlineMs();
  }

  /** Fails all pending requests with the error. The coordinator must not receive commands afterwards. */
  stop(error: ErrorName, context: DecisionContext): Decision {
    return this.#decide({ ...context, writeError: error }, (draft) => {
      const shard = this.#shard;
      for (const { settle } of shard.writes.splice(0)) settle?.(draft, error);
      for (const { reject } of shard.producerIdRequests.values()) reject(draft, error);
      shard.producerIdRequests.clear();
      for (const waiting of shard.additions.values()) for (const { reply } of waiting) reply(draft, error);
      shard.additions.clear();
      for (const transactionalId of shard.entries.keys()) shard.touch(transactionalId);
      shard.entries.clear();
      shard.ongoing.clear();
      shard.uncompleted.clear();
      shard.nextAbortCheckMs = shard.nextExpiryCheckMs = shard.nextCompletionMs = null;
    });
  }

  /** The number of records that a rewrite of the log would need. */
  get liveRecordCount(): number {
    return this.#shard.entries.size;
  }

  /** The records that recreate the current state when they are replayed. */
  *records(): Iterable<TransactionRecord> {
    for (const entry of this.#shard.entries.values()) {
      const latest = latestOf(entry);
      if (latest) yield transactionRecord(entry.transactionalId, latest, this.#shard.transactionVersion());
    }
  }

  /** The transactional ids that were changed or removed since the last call. */
  takeChanged(): ReadonlySet<string> {
    const changed = new Set(this.#shard.changed);
    this.#shard.changed.clear();
    return changed;
  }

  *ids(): Iterable<string> {
    for (const { transactionalId, committed } of this.#shard.entries.values()) if (committed) yield transactionalId;
  }

  /** Returns null for an unknown transactional id. */
  describe(transactionalId: string): CoordinatedTransaction | null {
    const entry = this.#shard.entries.get(transactionalId);
    return entry ? coordinatedTransaction(entry) : null;
  }

  #decide(context: DecisionContext, body: (draft: Draft) => void): Decision {
    const draft = new Draft(this.#shard, context);
    body(draft);
    const { records, responses, events, effects } = draft;
    return { records, responses, events, effects };
  }

  /** Retries the completion records that could not be written. `complete` schedules another retry if necessary. */
  #retryCompletions(draft: Draft): void {
    if (this.#shard.uncompleted.size === 0) return;
    this.#shard.nextCompletionMs = null;
    for (const entry of this.#shard.uncompleted) draft.complete(entry);
  }
}
