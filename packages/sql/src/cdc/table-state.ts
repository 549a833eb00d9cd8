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
  /** The number of its table's resets before it arrived, and that of the truncates' copies in its partition. */
  readonly resets: number;
  readonly copies?: number;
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

/** The resets of one source table (XD8). */
interface Resets {
  readonly reset: Order | null;
  readonly resets: number;
  /** When the latest began. */
  readonly resetMs: number;
  /** By partition, the number of truncates that have a copy in each (XD24). */
  readonly copies?: Readonly<Record<number, number>>;
  /** When the latest of those was sent, and when `reset` began. Without copies, that is `resetMs`. */
  readonly copySentMs?: number;
  readonly beganMs?: number;
  /** An event of another table has replaced one of its rows since (XD25). */
  readonly isOverwritten?: boolean;
}

/** If the events name their tables, each has its own resets, and `resetMs` is the earliest of theirs. */
export interface Summary extends Resets {
  readonly tableCount?: number;
  /** How often a table has become overwritten, and how often that has ended. */
  readonly overwritten?: readonly [had: number, ended: number];
  /** When values last became uncertain (XD11). */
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

export type Entry = KeyEntry | MoveEntry | Resets | Summary;

export interface Entries {
  get(name: string): Entry | null;
  put(name: string, entry: Entry | null): void;
  range(from: string | null, to: null): Iterable<[name: string, entry: Entry]>;
}

export interface Output<Values> {
  /** Identifies the table's columns. */
  readonly layout: string;
  /** A row without values is not written. */
  readonly read: (row: SourceRow) => { readonly values: Values | null; readonly flaws: readonly Flaw[] };
  readonly write: (key: string, values: Values | null, timestampMs: number) => void;
}

const [SUMMARY, KEY_PREFIX, MOVE_PREFIX, TABLE_PREFIX] = ["s", "k", "m", "t"];
const NO_RESETS: Resets = { reset: null, resets: 0, resetMs: 0 };
export const REMEMBERED_MS = 86_400_000;

export class TableState<Values> {
  readonly #entries: Entries;
  readonly #output: Output<Values>;
  #summary: Summary;
  /** Where the sweep continues. After a restart it starts again. */
  #sweptTo: string | null = null;
  /** When the oldest row was sent that this sweep has left, or that has arrived since it began. */
  #sweptOldestMs = Infinity;
  /** Whether a sweep was interrupted, and so may have been waiting for the end of a snapshot. */
  readonly resumesSweep: boolean;

  constructor(entries: Entries, output: Output<Values>, nowMs: number) {
    const { layout } = output;
    this.#entries = entries;
    this.#output = output;
    const empty = { ...NO_RESETS, uncertainMs: 0, isSweepDue: false, flawed: {} };
    const ages = { placeholderMs: 0, splitMs: 0, rowCount: 0, fills: 0, oldestMs: 0, loweredMs: 0 };
    const stored = { ...empty, ...ages, sweptMs: nowMs, layout: "", ...(entries.get(SUMMARY) as Summary | null) };
    this.resumesSweep = stored.isSweepDue;
    this.#summary = stored.layout === layout || stored.layout === "" ? stored : { ...stored, isSweepDue: true };
  }

  get summary(): Summary {
    return this.#summary;
  }

  apply(event: ChangeEvent, nowMs: number): void {
    const { order } = event;
    if (this.#summary.layout === "") this.#update({ layout: this.#output.layout });
    if (event.op !== "tombstone") this.#noteTable(order);
    const before = this.#resetsOf(order);
    if (event.op === "truncate" && event.isCopy) {
      const copies = { ...before.copies, [order.partition]: (before.copies?.[order.partition] ?? 0) + 1 };
      const copySentMs = Math.max(before.copySentMs ?? 0, order.sentMs);
      return this.#reset(event, { copies, copySentMs, beganMs: before.beganMs ?? before.resetMs });
    }
    if (!followsReset(order, before.reset)) return;
    if (event.op === "truncate" || (order.snapshot !== undefined && order.snapshot !== before.reset?.snapshot))
      this.#reset(event, {
        reset: order,
        resets: before.resets + 1,
        ...(before.copies && { beganMs: event.timestampMs }),
      });
    else if (nowMs - this.#summary.sweptMs > REMEMBERED_MS) this.#update({ isSweepDue: true, sweptMs: nowMs });
    if (event.op === "truncate") return;

    const { resets, copies: { [order.partition]: copies } = {} } = this.#resetsOf(order);
    const { key, isMove } = event;
    const entry = this.#entryOf(key);
    const row = entry?.row ?? null;
    const isLate = entry !== null && !precedes(entry.order, order);
    if (event.op === "tombstone" && (row === null || isLate)) return;
    if (event.op === "row" && event.unsent.length > 0) this.#noteUntilReset("placeholderMs", order);
    if (entry !== null && entry.order.partition !== order.partition && !this.#isRemoved(entry))
      this.#noteUntilReset("splitMs", order);
    // A tombstone names no table. It follows the delete that does.
    if (row !== null && event.op !== "tombstone" && row.order.table !== order.table && !this.#isRemoved(entry!))
      this.#noteOverwritten(row.order);
    if (event.op === "delete" && isMove) this.#handOver(order.lsn!, isLate ? null : row, nowMs);
    if (!isLate) {
      const timestampMs = Math.max(event.timestampMs, entry?.timestampMs ?? 0);
      const next = event.op === "row" ? rowAfter(row, event) : null;
      const hasMoved = entry?.hasMoved === true || isMove;
      const snapshot = order.snapshot ?? entry?.snapshot ?? null;
      if (event.op === "row" && this.#mayTakeOtherRow(event, entry)) this.#noteUntilReset("uncertainMs", order);
      const counts = { resets, ...(copies !== undefined && { copies }) };
      this.#store(key, { order, row: next, ...counts, timestampMs, hasMoved, snapshot }, nowMs);
    } else if (entry.hasMoved || isMove) this.#noteUntilReset("uncertainMs", order);
    else if (event.op === "row" && row !== null && Object.keys(row.unsent).length > 0)
      this.#store(key, { ...entry, row: withLateValues(row, event) }, nowMs);
  }

  /** Removes what a reset or time has ended, and writes rows with new columns. It visits at most `entriesMax`. */
  sweep(entriesMax: number, nowMs: number): void {
    let count = 0;
    if (this.#sweptTo === null) this.#sweptOldestMs = Infinity;
    for (const [name, stored] of this.#entries.range(this.#sweptTo, null)) {
      if (count++ === entriesMax) return void (this.#sweptTo = name);
      if (name === SUMMARY || name.startsWith(TABLE_PREFIX)) continue;
      const entry = stored as KeyEntry;
      const key = name.slice(KEY_PREFIX.length);
      if (name.startsWith(MOVE_PREFIX) || entry.row === null) {
        if (nowMs - entry.storedMs > REMEMBERED_MS) this.#entries.put(name, null);
      } else if (this.#isRemoved(entry)) {
        const timestampMs = Math.max(entry.timestampMs, this.#resetsOf(entry.order).resetMs);
        this.#store(key, { ...entry, row: null, timestampMs }, nowMs);
      } else if (entry.layout !== this.#output.layout) this.#store(key, entry, nowMs);
      else this.#sweptOldestMs = Math.min(this.#sweptOldestMs, entry.order.sentMs);
    }
    if (this.#sweptOldestMs < Infinity && this.#sweptOldestMs > this.#summary.oldestMs)
      this.#setOldest(this.#sweptOldestMs);
    this.#sweptTo = null;
    this.#update({ isSweepDue: false, sweptMs: nowMs, layout: this.#output.layout });
  }

  #resetsOf({ table }: Order): Resets {
    return table === undefined
      ? this.#summary
      : ((this.#entries.get(TABLE_PREFIX + table) as Resets | null) ?? NO_RESETS);
  }

  #noteTable(order: Order): void {
    if (this.#resetsOf(order) !== NO_RESETS) return;
    this.#entries.put(TABLE_PREFIX + order.table!, { ...NO_RESETS });
    this.#update({ tableCount: (this.#summary.tableCount ?? 0) + 1 });
  }

  #reset({ order, timestampMs }: ChangeEvent, change: Partial<Resets>): void {
    const before = this.#resetsOf(order);
    const resetMs = Math.max(before.resetMs, timestampMs);
    this.#sweptTo = null;
    if (order.table === undefined) this.#update({ ...change, resetMs, isSweepDue: true });
    else {
      // The other copies of a truncate do not make up for what has happened since its first.
      const isOverwritten = before.isOverwritten === true && resetMs === before.resetMs;
      this.#entries.put(TABLE_PREFIX + order.table, { ...before, ...change, resetMs, isOverwritten });
      if (before.isOverwritten === true && !isOverwritten) this.#countOverwritten(0, 1);
      let earliestMs = resetMs;
      for (const [, other] of this.#entries.range(TABLE_PREFIX, null))
        earliestMs = Math.min(earliestMs, (other as Resets).resetMs);
      this.#update({ resetMs: Math.max(this.#summary.resetMs, earliestMs), isSweepDue: true });
    }
    this.#setOldest(order.sentMs);
  }

  /** Whether a reset that arrived after the entry has ended its row. */
  #isRemoved({ order, resets, copies = 0 }: KeyEntry): boolean {
    const own = this.#resetsOf(order);
    if (copies < (own.copies?.[order.partition] ?? 0)) return true;
    return resets < own.resets && isBeforeReset(order, own.reset!);
  }

  #noteOverwritten(order: Order): void {
    const resets = this.#resetsOf(order);
    if (resets.isOverwritten === true) return;
    this.#entries.put(TABLE_PREFIX + order.table!, { ...resets, isOverwritten: true });
    this.#countOverwritten(1, 0);
  }

  #countOverwritten(began: number, ended: number): void {
    const before = this.#summary.overwritten ?? [0, 0];
    this.#update({ overwritten: [before[0] + began, before[1] + ended] });
  }

  /**
   * Records something that holds until a later reset. It has the event's time and not the clock's, so that a rebuild
   * that reads the event again does not undo a snapshot that was taken since.
   */
  #noteUntilReset(name: "uncertainMs" | "placeholderMs" | "splitMs", order: Order): void {
    const { sentMs } = order;
    // The copy of a truncate is still to come in this event's partition.
    if (sentMs < (this.#resetsOf(order).copySentMs ?? 0)) return;
    const atMs = Math.max(sentMs, this.#summary.resetMs + 1);
    if (atMs > this.#summary[name]) this.#update({ [name]: atMs });
  }

  #setOldest(oldestMs: number): void {
    this.#update({ oldestMs, loweredMs: this.#summary.loweredMs + Math.max(0, this.#summary.oldestMs - oldestMs) });
  }

  #countRow(had: boolean, row: SourceRow | null): void {
    const { rowCount, fills, oldestMs } = this.#summary;
    if (had !== (row !== null))
      this.#update({ rowCount: rowCount + (had ? -1 : 1), fills: fills + (rowCount === 0 ? 1 : 0) });
    if (row === null) return;
    this.#sweptOldestMs = Math.min(this.#sweptOldestMs, row.order.sentMs);
    // A row from before the reset is about to be swept.
    const sentMs = Math.max(row.order.sentMs, this.#resetsOf(row.order).reset?.sentMs ?? 0);
    if (rowCount === 0 || sentMs < oldestMs) this.#setOldest(sentMs);
  }

  /**
   * Changes are sent again after a snapshot that contains them. If they delete B and then move A to B, the snapshot's
   * value for B is gone, and its row A, if it has one, was inserted after the move.
   */
  #mayTakeOtherRow({ isMove, unsent, timestampMs, order }: RowEvent, entry: KeyEntry | null): boolean {
    if (!isMove || unsent.length === 0 || entry === null) return false;
    const { reset, resetMs, beganMs = resetMs } = this.#resetsOf(order);
    if (timestampMs >= beganMs) return false;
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
    const isCurrent = (order: Order) => isSameSnapshot(order, this.#resetsOf(order).reset);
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
    if (row === null ? previous?.row : values !== null) this.#output.write(key, values, next.timestampMs);
  }

  #update(change: Partial<Summary>): void {
    this.#summary = { ...this.#summary, ...change };
    this.#entries.put(SUMMARY, this.#summary);
  }
}

/** A snapshot's position says nothing about the changes that follow it: their transactions may have begun earlier. */
const isInFirstMsOf = (order: Order, reset: Order) =>
  reset.snapshot !== undefined && order.snapshot === undefined && order.sentMs === reset.sentMs;

/** For an event that arrives after the reset. */
function followsReset(order: Order, reset: Order | null): boolean {
  return reset === null || isSameSnapshot(order, reset) || isInFirstMsOf(order, reset) || precedes(reset, order);
}

/** For an event that arrived before the reset. */
function isBeforeReset(order: Order, reset: Order): boolean {
  if (isSameSnapshot(order, reset)) return false;
  return order.partition === reset.partition || (!isInFirstMsOf(order, reset) && precedes(order, reset));
}

function isSameSnapshot(order: Order, other: Order | null): boolean {
  return order.snapshot !== undefined && order.snapshot === other?.snapshot;
}
