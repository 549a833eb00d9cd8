/** The state machine that turns change events into the rows of a table (XD4, XD6 to XD11). It does no I/O. */
import { type ChangeEvent, type Order, precedes, type RowEvent } from "./change-event.ts";
import { rowAfter, type SourceRow, withLateValues, withMovedValues } from "./large-values.ts";

export const FLAWS = ["unknown", "unfit", "absent", "dropped", "extra"] as const;
export type Flaw = (typeof FLAWS)[number];

/** The last event of a key. */
interface KeyEntry {
  readonly order: Order;
  /** Null if the key is deleted. */
  readonly row: SourceRow | null;
  /** The number of resets before it arrived. */
  readonly resets: number;
  readonly timestampMs: number;
  readonly storedMs: number;
  readonly flaws: readonly Flaw[];
  /** The columns with which the row was written. */
  readonly layout: string;
  /** Whether a row has ever moved from or to this key, and the last snapshot that had the key (XD11). */
  readonly hasMoved: boolean;
  readonly snapshot: string | null;
}

/** A key change, of whose two events either may arrive first. */
interface MoveEntry {
  /** The row under the old key, once the delete has arrived. */
  readonly moved?: SourceRow | null;
  /** The key of the row that needs its values. */
  readonly waiter?: string;
  readonly storedMs: number;
}

export interface Summary {
  readonly reset: Order | null;
  readonly resets: number;
  /** When the latest reset began, and when values last became uncertain (XD11). */
  readonly resetMs: number;
  readonly uncertainMs: number;
  /**
   * When the last event was sent that had a placeholder, and the last whose key had changed its partition. REBUILD is
   * rejected if both have happened since the last reset (XD19). It would read the partitions in another order than the
   * events arrived in, and could then miss the value behind a placeholder.
   */
  readonly placeholderMs: number;
  readonly splitMs: number;
  readonly rowCount: number;
  /** How often the table has got a row while it had none. */
  readonly fills: number;
  /** No row was sent before this time (XD17). A late event can lower it, and `loweredMs` adds up by how much. */
  readonly oldestMs: number;
  readonly loweredMs: number;
  readonly isSweepDue: boolean;
  readonly sweptMs: number;
  readonly layout: string;
  /** Per flaw, how many rows have had it, and how many of those no longer do. Both only grow. */
  readonly flawed: Readonly<Partial<Record<Flaw, readonly [had: number, ended: number]>>>;
}

export type Entry = KeyEntry | MoveEntry | Summary;

export interface Entries {
  get(name: string): Entry | null;
  put(name: string, entry: Entry | null): void;
  range(from: string | null, to: null): Iterable<[name: string, entry: Entry]>;
}

export interface Output<Values> {
  /** Identifies the table's columns. */
  readonly layout: string;
  readonly read: (row: SourceRow) => { readonly values: Values; readonly flaws: readonly Flaw[] };
  readonly write: (key: string, values: Values | null, timestampMs: number) => void;
}

const [SUMMARY, KEY_PREFIX, MOVE_PREFIX] = ["s", "k", "m"];
export const REMEMBERED_MS = 86_400_000;

export class TableState<Values> {
  readonly #entries: Entries;
  readonly #output: Output<Values>;
  #summary: Summary;
  /** Where the sweep continues. After a restart it starts again. */
  #sweptTo: string | null = null;

  constructor(entries: Entries, output: Output<Values>, nowMs: number) {
    const { layout } = output;
    this.#entries = entries;
    this.#output = output;
    const empty = { reset: null, resets: 0, resetMs: 0, uncertainMs: 0, isSweepDue: false, flawed: {} };
    const ages = { placeholderMs: 0, splitMs: 0, rowCount: 0, fills: 0, oldestMs: 0, loweredMs: 0 };
    const stored = { ...empty, ...ages, sweptMs: nowMs, layout: "", ...(entries.get(SUMMARY) as Summary | null) };
    this.#summary = stored.layout === layout || stored.layout === "" ? stored : { ...stored, isSweepDue: true };
  }

  get summary(): Summary {
    return this.#summary;
  }

  apply(event: ChangeEvent, nowMs: number): void {
    const { order } = event;
    if (this.#summary.layout === "") this.#update({ layout: this.#output.layout });
    if (!this.#followsReset(order)) return;
    const { reset, resets, resetMs, sweptMs } = this.#summary;
    if (event.op === "truncate" || (order.snapshot !== undefined && order.snapshot !== reset?.snapshot)) {
      this.#sweptTo = null;
      const beganMs = Math.max(resetMs, event.timestampMs);
      this.#update({ reset: order, resets: resets + 1, resetMs: beganMs, isSweepDue: true });
      this.#setOldest(order.sentMs);
    } else if (nowMs - sweptMs > REMEMBERED_MS) this.#update({ isSweepDue: true, sweptMs: nowMs });
    if (event.op === "truncate") return;

    const { key, isMove } = event;
    const entry = this.#entryOf(key);
    const row = entry?.row ?? null;
    const isLate = entry !== null && !precedes(entry.order, order);
    if (event.op === "tombstone" && (row === null || isLate)) return;
    if (event.op === "row" && event.unsent.length > 0) this.#noteUntilReset("placeholderMs", order);
    if (entry?.resets === this.#summary.resets && entry.order.partition !== order.partition)
      this.#noteUntilReset("splitMs", order);
    if (event.op === "delete" && isMove) this.#handOver(order.lsn!, isLate ? null : row, nowMs);
    if (!isLate) {
      const timestampMs = Math.max(event.timestampMs, entry?.timestampMs ?? 0);
      const next = event.op === "row" ? rowAfter(row, event) : null;
      const hasMoved = entry?.hasMoved === true || isMove;
      const snapshot = order.snapshot ?? entry?.snapshot ?? null;
      if (event.op === "row" && this.#mayTakeOtherRow(event, entry)) this.#noteUntilReset("uncertainMs", order);
      this.#store(key, { order, row: next, resets: this.#summary.resets, timestampMs, hasMoved, snapshot }, nowMs);
    } else if (entry.hasMoved || isMove) this.#noteUntilReset("uncertainMs", order);
    else if (event.op === "row" && row !== null && Object.keys(row.unsent).length > 0)
      this.#store(key, { ...entry, row: withLateValues(row, event) }, nowMs);
  }

  /** Removes what a reset or time has ended, and writes rows with new columns. It visits at most `entriesMax`. */
  sweep(entriesMax: number, nowMs: number): void {
    let count = 0;
    for (const [name, stored] of this.#entries.range(this.#sweptTo, null)) {
      if (count++ === entriesMax) return void (this.#sweptTo = name);
      if (name === SUMMARY) continue;
      const entry = stored as KeyEntry;
      const key = name.slice(KEY_PREFIX.length);
      if (name.startsWith(MOVE_PREFIX) || entry.row === null) {
        if (nowMs - entry.storedMs > REMEMBERED_MS) this.#entries.put(name, null);
      } else if (entry.resets < this.#summary.resets && this.#isBeforeReset(entry.order))
        this.#store(
          key,
          { ...entry, row: null, timestampMs: Math.max(entry.timestampMs, this.#summary.resetMs) },
          nowMs,
        );
      else if (entry.layout !== this.#output.layout) this.#store(key, entry, nowMs);
    }
    this.#sweptTo = null;
    this.#update({ isSweepDue: false, sweptMs: nowMs, layout: this.#output.layout });
  }

  /**
   * Records something that holds until a later reset. It has the event's time and not the clock's, so that a rebuild
   * that reads the event again does not undo a snapshot that was taken since.
   */
  #noteUntilReset(name: "uncertainMs" | "placeholderMs" | "splitMs", { sentMs }: Order): void {
    const atMs = Math.max(sentMs, this.#summary.resetMs + 1);
    if (atMs > this.#summary[name]) this.#update({ [name]: atMs });
  }

  #setOldest(oldestMs: number): void {
    this.#update({ oldestMs, loweredMs: this.#summary.loweredMs + Math.max(0, this.#summary.oldestMs - oldestMs) });
  }

  #countRow(had: boolean, row: SourceRow | null): void {
    const { rowCount, fills, oldestMs, reset } = this.#summary;
    if (had !== (row !== null))
      this.#update({ rowCount: rowCount + (had ? -1 : 1), fills: fills + (rowCount === 0 ? 1 : 0) });
    if (row === null) return;
    // A row from before the reset is about to be swept.
    const sentMs = Math.max(row.order.sentMs, reset?.sentMs ?? 0);
    if (rowCount === 0 || sentMs < oldestMs) this.#setOldest(sentMs);
  }

  /** For an event that arrives after the reset. */
  #followsReset(order: Order): boolean {
    const { reset } = this.#summary;
    return reset === null || isSameSnapshot(order, reset) || precedes(reset, order);
  }

  /** For an event that arrived before the reset. */
  #isBeforeReset(order: Order): boolean {
    const { reset } = this.#summary;
    return reset !== null && !isSameSnapshot(order, reset) && precedes(order, reset);
  }

  /**
   * Changes are sent again after a snapshot that contains them. If they delete B and then move A to B, the snapshot's
   * value for B is gone, and its row A, if it has one, was inserted after the move.
   */
  #mayTakeOtherRow({ isMove, unsent, timestampMs }: RowEvent, entry: KeyEntry | null): boolean {
    const { reset, resetMs } = this.#summary;
    if (!isMove || unsent.length === 0 || timestampMs >= resetMs || entry === null) return false;
    return entry.snapshot === reset?.snapshot && entry.order.snapshot === undefined;
  }

  #entryOf(key: string): KeyEntry | null {
    return this.#entries.get(KEY_PREFIX + key) as KeyEntry | null;
  }

  #moveAt(lsn: number): MoveEntry | null {
    return this.#entries.get(MOVE_PREFIX + lsn) as MoveEntry | null;
  }

  #handOver(lsn: number, row: SourceRow | null, nowMs: number): void {
    const { moved, waiter } = this.#moveAt(lsn) ?? {};
    // If the connector repeats the delete, the old key may have another row by now.
    if (moved !== undefined) return;
    this.#entries.put(MOVE_PREFIX + lsn, { moved: row, storedMs: nowMs });
    const waiting = waiter === undefined ? null : this.#entryOf(waiter);
    if (waiting?.row) this.#store(waiter!, waiting, nowMs);
  }

  #store(key: string, next: Omit<KeyEntry, "storedMs" | "flaws" | "layout">, nowMs: number): void {
    const previous = this.#entryOf(key);
    const movedRow = (lsn: number) => this.#moveAt(lsn)?.moved;
    const isCurrent = (order: Order) => isSameSnapshot(order, this.#summary.reset);
    const row = next.row && withMovedValues(next.row, movedRow, isCurrent);
    for (const { awaits } of Object.values(row?.unsent ?? {}))
      if (awaits !== undefined) this.#entries.put(MOVE_PREFIX + awaits, { waiter: key, storedMs: nowMs });
    const { values = null, flaws = [] } = row === null ? {} : this.#output.read(row);
    this.#entries.put(KEY_PREFIX + key, { ...next, row, flaws, storedMs: nowMs, layout: this.#output.layout });
    for (const flaw of FLAWS) {
      const [had, has] = [previous?.flaws.includes(flaw) ?? false, flaws.includes(flaw)];
      if (had === has) continue;
      const [all, ended] = this.#summary.flawed[flaw] ?? [0, 0];
      this.#update({ flawed: { ...this.#summary.flawed, [flaw]: has ? [all + 1, ended] : [all, ended + 1] } });
    }
    this.#countRow(Boolean(previous?.row), row);
    if (row !== null || previous?.row) this.#output.write(key, values, next.timestampMs);
  }

  #update(change: Partial<Summary>): void {
    this.#summary = { ...this.#summary, ...change };
    this.#entries.put(SUMMARY, this.#summary);
  }
}

function isSameSnapshot(order: Order, other: Order | null): boolean {
  return order.snapshot !== undefined && order.snapshot === other?.snapshot;
}
