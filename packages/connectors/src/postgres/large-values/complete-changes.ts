/** The replication stream, with the unchanged large values that PostgreSQL leaves out of updates (IO54b). */
import { setTimeout as sleep } from "node:timers/promises";
import type { Client } from "pg";
import { firstOf } from "../../pause.ts";
import { RetriableError } from "../../retriable-error.ts";
import { logEnd } from "../consistency/log-queries.ts";
import { lsnNumber } from "../database/lsn.ts";
import { type Progress, type Relation, type RowChange, UNCHANGED } from "../database/pgoutput.ts";
import type { ReplicationStream } from "../database/replication-stream.ts";
import { sizeOf } from "../incremental/chunk-window.ts";
import { type CaptureRules, qualifiedName } from "../records/capture-rules.ts";
import { type Cell, type TracedRow, traceRows } from "./row-history.ts";
import { type CurrentRow, type Reading, readRows } from "./row-reader.ts";

type Item = RowChange | Progress;

/** How far the stream is read ahead, to learn what has happened to a row since a change. */
const AHEAD_ITEMS_MAX = 100_000;
const AHEAD_CHARS_MAX = 32 * 1024 * 1024;
const AHEAD_WAIT_MS = 10_000;
const BATCH_CHARS_MAX = 16 * 1024 * 1024;
/** A commit is streamed before it is visible. With synchronous replication, that can take long. */
const VISIBILITY_WAIT_MS = 30_000;
const VISIBILITY_RETRY_MS = 10;
/** A row whose key changes again during each read is given up. Its later changes get their own reads. */
const READS_MAX = 5;
const NONE: readonly number[] = [];

const isChange = (item: Item) => item.op !== "progress";
const charsOf = (item: Item) => (isChange(item) ? sizeOf(item) : 0);

export class CompleteChanges {
  readonly #stream: Pick<ReplicationStream, "read">;
  readonly #client: Client;
  readonly #rules: CaptureRules;
  readonly #sentColumns = new WeakMap<Relation, readonly boolean[]>();
  readonly #aheadItemsMax: number;
  /** Completed, and next in order. */
  #ready: Item[] = [];
  #ahead: Item[] = [];

  constructor(
    stream: Pick<ReplicationStream, "read">,
    client: Client,
    rules: CaptureRules,
    aheadItemsMax = AHEAD_ITEMS_MAX,
  ) {
    this.#stream = stream;
    this.#client = client;
    this.#rules = rules;
    this.#aheadItemsMax = aheadItemsMax;
  }

  /** As the stream's `read`. null: `signal` has interrupted a query, so the connection must be closed. */
  async read(max: number, signal: AbortSignal, waitMs: number): Promise<Item[] | null> {
    if (this.#ready.length === 0) {
      if (this.#ahead.length === 0) this.#ahead = await this.#stream.read(max, signal, waitMs);
      const isLacking = (item: Item) => isChange(item) && this.#lacking(item).length > 0;
      if (!this.#ahead.slice(0, max).some(isLacking)) return this.#ahead.splice(0, max);
      if (signal.aborted) return [];
      // The second half stays, so that every change has later ones to be followed through.
      const count = Math.max(max, Math.ceil(this.#ahead.length / 2));
      const completed = await firstOf([this.#complete(this.#ahead.slice(0, count), signal)], signal);
      if (completed === null) return null;
      this.#ready = completed;
      this.#ahead.splice(0, completed.length);
    }
    // Many changes may share one large value, of which each record gets a copy.
    let sizeChars = 0;
    const last = this.#ready.findIndex((item, at) => at + 1 === max || (sizeChars += charsOf(item)) > BATCH_CHARS_MAX);
    return this.#ready.splice(0, last === -1 ? max : last + 1);
  }

  readonly #isSent = (relation: Relation, at: number): boolean =>
    this.#sentColumns.getOrInsertComputed(relation, () => {
      const [rules, names] = [this.#rules, relation.columns.map(({ name }) => name)];
      const key = rules.customKey(relation, names);
      const isShown = (column: string) =>
        rules.isColumnIncluded(column) && !rules.masksOf(column).some(({ type }) => type === "replace");
      // With a full identity, the old row has every value.
      const isRead = rules.isCaptured(relation) && relation.identity !== "f";
      return names.map((name) => isRead && (key.includes(name) || isShown(`${qualifiedName(relation)}.${name}`)));
    })[at]!;

  readonly #lacking = ({ relation, after }: RowChange): readonly number[] =>
    after?.includes(UNCHANGED) === true
      ? after.flatMap((value, at) => (value === UNCHANGED && this.#isSent(relation, at) ? at : []))
      : NONE;

  /** Returns the first of the items, at least one. */
  async #complete(items: readonly Item[], signal: AbortSignal): Promise<Item[]> {
    for (let reads = 1; ; reads += 1) {
      const changes = this.#ahead.filter(isChange);
      let traced = traceRows(changes, this.#lacking);
      const cells = items.filter(isChange).flatMap((change) => [...(traced.get(change)?.values() ?? [])]);
      const wanted = [...new Set(cells.flatMap(({ holder }) => holder ?? []))];
      const reading = await this.#readVisible(wanted, changes, signal);
      // The last transaction may have further changes that have not arrived.
      const last = this.#ahead.at(-1)!;
      const openId = isChange(last) ? last.transaction.id : null;
      const isLatest = ({ id, last: { transaction } }: TracedRow) =>
        transaction.id !== openId && reading.rows.get(id)?.writerId === transaction.id;
      let hasAllChanges = false;
      if (!wanted.every((row) => !reading.rows.has(row.id) || isLatest(row))) {
        hasAllChanges = await this.#readAhead(signal);
        const seen = this.#ahead.filter(isChange).filter(({ transaction }) => reading.sees(transaction.id));
        traced = traceRows(seen, this.#lacking);
      }
      const isUnread = ({ holder }: Cell) => holder !== null && !reading.rows.has(holder.id);
      const end = items.findIndex((item) => isChange(item) && traced.get(item)?.values().some(isUnread) === true);
      if (end === 0 && reads < READS_MAX) continue;
      const isCertain = (row: TracedRow) => hasAllChanges || isLatest(row);
      return items
        .slice(0, end === -1 ? undefined : Math.max(end, 1))
        .map((item) => (isChange(item) ? withValues(item, traced.get(item), reading, isCertain) : item));
    }
  }

  async #readVisible(rows: readonly TracedRow[], changes: readonly RowChange[], signal: AbortSignal): Promise<Reading> {
    if (rows.length === 0) return { sees: () => true, rows: new Map() };
    const deadlineMs = performance.now() + VISIBILITY_WAIT_MS;
    for (let pauseMs = VISIBILITY_RETRY_MS; ; pauseMs *= 2) {
      const reading = await readRows(this.#client, rows, this.#isSent);
      const unseen = changes.find(({ transaction }) => !reading.sees(transaction.id))?.transaction.id;
      if (unseen === undefined) return reading;
      if (performance.now() >= deadlineMs)
        throw new RetriableError(
          `the transaction ${unseen} is not visible yet, so its unchanged large values cannot be read; check that ` +
            "synchronous_standby_names does not wait for this connector or a missing standby",
        );
      await sleep(Math.min(pauseMs, 1_000), undefined, { signal });
    }
  }

  /** Returns whether it has every change that is committed by now. */
  async #readAhead(signal: AbortSignal): Promise<boolean> {
    const deadlineMs = performance.now() + AHEAD_WAIT_MS;
    let sizeChars = this.#ahead.reduce((sum, item) => sum + charsOf(item), 0);
    if (this.#ahead.length >= this.#aheadItemsMax || sizeChars >= AHEAD_CHARS_MAX) return false;
    const endLsn = lsnNumber(await logEnd(this.#client));
    for (;;) {
      const last = this.#ahead.at(-1)!;
      if ((isChange(last) ? last.transaction.commitLsn : last.lsn) >= endLsn) return true;
      const [room, waitMs] = [this.#aheadItemsMax - this.#ahead.length, deadlineMs - performance.now()];
      if (room <= 0 || sizeChars >= AHEAD_CHARS_MAX || waitMs <= 0 || signal.aborted) return false;
      for (const item of await this.#stream.read(room, signal, waitMs)) {
        this.#ahead.push(item);
        sizeChars += charsOf(item);
      }
    }
  }
}

/** `isCertain`: the row under this key is known to be the traced one, without a further change. */
function withValues(
  change: RowChange,
  cells: ReadonlyMap<number, Cell> | undefined,
  { rows }: Reading,
  isCertain: (row: TracedRow) => boolean,
): RowChange {
  if (cells === undefined) return change;
  const [after, uncertain] = [[...change.after!], [] as number[]];
  for (const [at, { value, isExact, holder }] of cells) {
    const current = holder && rows.get(holder.id);
    const isSame = current && (isCertain(holder) || hasLoggedValues(current, holder.last));
    const found = isSame ? current.values.get(change.relation.columns[at]!.name) : value;
    if (found !== undefined) after[at] = found;
    if (found === undefined || !isExact || (holder !== null && !isCertain(holder))) uncertain.push(at);
  }
  return { ...change, after, uncertain };
}

/** A row that has not changed since must pass, because no later change would bring its large values. */
function hasLoggedValues({ values }: CurrentRow, { relation, after }: RowChange): boolean {
  return relation.columns.every(
    ({ name }, at) => after![at] === UNCHANGED || !values.has(name) || values.get(name) === after![at],
  );
}
