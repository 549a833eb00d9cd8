/**
 * Rows of `transactions`: open transactions as reported by coordinators and leaders, polled once per second while the
 * view is open. If a coordinator is down, its transactions keep their last known state until its successor reports.
 */
import {
  HELD_PARTITIONS_SHOWN,
  type HeldPartition,
  type LiveTables,
  OPEN_TRANSACTION_STATES,
  partitionColumns,
  type Transaction,
  TRANSACTION_PARTITIONS_SHOWN,
  transactionColumns,
  type TransactionFields,
  TRANSACTIONS_SHOWN,
  type TransactionsViewInfo,
  type ViewSpec,
} from "@vitrine/api";
import { type ContainedErrors, partitionKey } from "@vitrine/core";
import type { Engine } from "@vitrine/kafka-client/engine";
import { describeTransactions, isOpen, withPositions } from "@vitrine/operations";
import { Admin } from "@vitrine/kafka-client";

/** Short, so that an unresponsive broker does not delay the others' rows. */
const REQUEST_TIMEOUT_MS = 1_000;
/** If there are too many transactions to show, those open for longer than this take priority. */
const LONG_MS = 10_000;

export interface TransactionRowsParts {
  readonly engine: Engine;
  readonly tables: LiveTables;
  readonly errors: ContainedErrors;
}

export class TransactionRows {
  readonly #parts: TransactionRowsParts;
  readonly #shown = new Map<string, TransactionFields>();
  #watchers = 0;
  #round: Promise<void> | null = null;

  constructor(parts: TransactionRowsParts) {
    this.#parts = parts;
  }

  /** Registers a viewer, and returns a function that removes it. */
  watch(view: ViewSpec): () => void {
    if (view.kind !== "transactions") return () => {};
    this.#watchers++;
    this.second();
    return () => {
      this.#watchers--;
      if (this.#watchers > 0) return;
      for (const id of this.#shown.keys()) this.#parts.tables.remove("transactions", id);
      this.#shown.clear();
      this.#parts.tables.removeInfo("transactions");
    };
  }

  /** Starts a poll, unless one is in progress or there are no viewers. */
  second(): void {
    if (this.#watchers === 0 || this.#round !== null) return;
    this.#round = this.#poll()
      .catch((error: unknown) => this.#parts.errors.take("view", "the transactions view", error))
      .finally(() => {
        this.#round = null;
      });
  }

  /** Resolves when the current poll has finished. */
  async gathered(): Promise<void> {
    await this.#round;
  }

  async #poll(): Promise<void> {
    const { engine } = this.#parts;
    const admin = new Admin(engine);
    const lost = Array.from(this.#shown.values()).filter(({ coordinator }) => coordinator < 0);
    // Looked up before listing, so that a transaction missing from its coordinator's list is known to have ended.
    const successors = await admin.findTransactionCoordinators(lost.map(({ id }) => id));
    const queried = engine.brokers().flatMap(({ id, fenced }) => (fenced ? [] : [id]));
    const listed = await admin.listTransactions({ states: OPEN_TRANSACTION_STATES }, REQUEST_TIMEOUT_MS);
    const chosen = await this.#choose(listed.transactions);
    const described = (await describeTransactions(admin, chosen)).filter(isOpen);
    const rows = (await withPositions(admin, described, REQUEST_TIMEOUT_MS)).map((row) =>
      fieldsOf(row, this.#shown.get(row.transactional_id)),
    );
    if (this.#watchers === 0) return;
    const reported = new Set(listed.transactions.map(({ transactionalId }) => transactionalId));
    const responded = new Set(queried.filter((id) => !listed.unavailable.includes(id)));
    for (const row of this.#shown.values()) {
      if (reported.has(row.id)) continue;
      // If any broker did not respond, the transaction may have moved to it.
      const coordinator = successors.get(row.id) ?? (listed.unavailable.length === 0 ? row.coordinator : -1);
      if (!responded.has(coordinator)) rows.push({ ...row, coordinator: -1 });
    }
    this.#show(rows);
    this.#parts.tables.setInfo("transactions", {
      omitted: listed.transactions.length - chosen.length,
      unavailable: listed.unavailable,
      ...heldPartitions(this.#parts.tables, rows),
    } satisfies TransactionsViewInfo);
  }

  async #choose<Row extends { readonly transactionalId: string }>(listed: readonly Row[]): Promise<readonly Row[]> {
    if (listed.length <= TRANSACTIONS_SHOWN) return listed;
    const filters = { states: OPEN_TRANSACTION_STATES, openMs: LONG_MS };
    const { transactions } = await new Admin(this.#parts.engine).listTransactions(filters, REQUEST_TIMEOUT_MS);
    const long = new Set(transactions.map(({ transactionalId }) => transactionalId));
    const rank = ({ transactionalId: id }: Row) => (long.has(id) ? 0 : 2) + (this.#shown.has(id) ? 0 : 1);
    return listed.toSorted((a, b) => rank(a) - rank(b)).slice(0, TRANSACTIONS_SHOWN);
  }

  #show(rows: readonly TransactionFields[]): void {
    const { tables } = this.#parts;
    const retained = new Set(rows.map(({ id }) => id));
    for (const id of this.#shown.keys()) {
      if (retained.has(id)) continue;
      this.#shown.delete(id);
      tables.remove("transactions", id);
    }
    for (const row of rows) {
      this.#shown.set(row.id, row);
      tables.set("transactions", row.id, transactionColumns.row(row));
    }
  }
}

/** Missing values are carried over from the previous row of the same transaction. */
function fieldsOf(transaction: Transaction, before: TransactionFields | undefined): TransactionFields {
  const { transactional_id: id, state, coordinator, since_ms: since, positions = [] } = transaction;
  if (transaction.timeout_ms === null && before !== undefined) return { ...before, state, coordinator };
  const shown = positions.slice(0, TRANSACTION_PARTITIONS_SHOWN);
  const partitions = shown.map(({ topic, partition }) => partitionKey(topic, partition));
  const isSame = before !== undefined && before.since === since && before.producer_epoch === transaction.producer_epoch;
  const last = (name: string, offsets: readonly number[] | undefined) =>
    isSame ? (offsets?.[before.partitions.indexOf(name)] ?? -1) : -1;
  return {
    id,
    state,
    since,
    timeout_ms: transaction.timeout_ms,
    producer_id: transaction.producer_id,
    producer_epoch: transaction.producer_epoch,
    coordinator,
    partitions,
    first_offsets: shown.map(({ first_offset: first }, at) => first ?? last(partitions[at]!, before?.first_offsets)),
    held_back: shown.map(({ held_back: held }, at) => held ?? last(partitions[at]!, before?.held_back)),
    partitions_count: positions.length,
  };
}

/**
 * Prefers the leaders' reports, which also reveal hanging transactions. For partitions without a report, such as those
 * led by other brokers, it uses the first offsets of the open transactions.
 */
function heldPartitions(
  tables: LiveTables,
  transactions: readonly TransactionFields[],
): Pick<TransactionsViewInfo, "held" | "held_omitted"> {
  const held: HeldPartition[] = [];
  const reported = new Set<string>();
  for (const row of tables.rows("partitions")) {
    if (partitionColumns.get(row, "positions_epoch") < 0) continue;
    const [topic, p] = [partitionColumns.get(row, "topic"), partitionColumns.get(row, "p")];
    const [lso, hw] = [partitionColumns.get(row, "lso"), partitionColumns.get(row, "hw")];
    reported.add(partitionKey(topic, p));
    if (lso < hw) held.push({ topic, p, lso, hw });
  }
  for (const [name, { lso, hw }] of begunIn(transactions)) {
    if (reported.has(name)) continue;
    const slash = name.lastIndexOf("/");
    held.push({ topic: name.slice(0, slash), p: Number(name.slice(slash + 1)), lso, hw });
  }
  held.sort((a, b) => b.hw - b.lso - (a.hw - a.lso));
  return { held: held.slice(0, HELD_PARTITIONS_SHOWN), held_omitted: Math.max(0, held.length - HELD_PARTITIONS_SHOWN) };
}

/** For each partition with open transactions, their lowest first offset and the high watermark. */
function begunIn(
  transactions: readonly TransactionFields[],
): ReadonlyMap<string, { readonly lso: number; readonly hw: number }> {
  const begun = new Map<string, { lso: number; hw: number }>();
  for (const { partitions, first_offsets: offsets, held_back: waiting } of transactions)
    for (const [at, name] of partitions.entries()) {
      const [first, count] = [offsets[at]!, waiting[at]!];
      if (first < 0 || count <= 0) continue;
      const known = begun.get(name);
      begun.set(name, { lso: Math.min(first, known?.lso ?? first), hw: Math.max(first + count, known?.hw ?? 0) });
    }
  return begun;
}
