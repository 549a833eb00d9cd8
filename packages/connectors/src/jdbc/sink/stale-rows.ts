/**
 * Lists the rows that may have stale values, because a key change's create was written without its delete (IO46a).
 *
 * A row stays listed, also under a new key, until it is deleted or those columns are written. A snapshot of the table
 * therefore ends the problem. The list is in memory only: a sink task has no storage but its offsets.
 */
import type { SqlRow } from "../database.ts";
import { excerpt } from "./row-change.ts";
import { type RowStep, keyOf, keyText, moveId, nameList, rowId } from "./row-step.ts";
import type { Outcome } from "./row-writer.ts";
import type { TargetColumn } from "./table-shapes.ts";

interface StaleRow {
  /** For the message, such as `id="7"`. */
  readonly key: string;
  readonly columns: readonly TargetColumn[];
}

interface StaleTable {
  /** By `rowId`, oldest first. */
  readonly rows: Map<string, StaleRow>;
  /** The first row that did not fit. The sink cannot tell when such rows are repaired, so the table stays listed. */
  untracked: StaleRow | null;
}

const ROWS_MAX = 10_000;

/** By name, because a table's columns are read again after an error. */
const hasColumn = (columns: readonly TargetColumn[], { name }: TargetColumn) =>
  columns.some((one) => one.name === name);

export class StaleRows {
  /** By SQL name. */
  readonly #tables = new Map<string, StaleTable>();
  /** By `moveId`, the stale columns of rows that a key change has deleted and not yet created. */
  readonly #moving = new Map<string, readonly TargetColumn[]>();
  /** By `moveId`, the key changes without log positions that have had more deletes than creates, or fewer. */
  readonly #openMoves = new Map<string, { readonly excessDeletes: number; readonly isInTurn: boolean }>();

  get tableCount(): number {
    return this.#tables.size;
  }

  get problems(): string[] {
    return [...this.#tables].map(([name, table]) => problemOf(name, table));
  }

  /** Takes each committed step, in order. */
  track(step: RowStep, outcome: Outcome): void {
    const isInTurn = step.otherKey === null || step.lsn !== null || this.#countHalf(step, outcome);
    if (outcome === "missing") return;
    if (step.type === "truncate") this.#tables.delete(step.table.sqlName);
    else if (step.type === "delete") this.#trackDelete(step, outcome);
    else this.#trackWrite(step, outcome === "restored" && !isInTurn ? "unpaired" : outcome);
  }

  /**
   * Counts a half of a key change without a log position. Returns whether the halves between its keys have taken turns,
   * so that the saved row is certainly from a create's own delete.
   *
   * Such changes are told apart only by their keys. If the create of a change from 1 to 2 comes first, its delete later
   * saves a row that no create needs. The create of the next change from 1 to 2 may come first too, and take that row.
   */
  #countHalf(step: RowStep, outcome: Outcome): boolean {
    const id = moveId(step);
    const before = this.#openMoves.get(id);
    const excessDeletes = (before?.excessDeletes ?? 0) + (step.type === "delete" ? 1 : -1);
    const isInTurn = before === undefined && outcome === "saved";
    if (excessDeletes === 0) this.#openMoves.delete(id);
    else setBounded(this.#openMoves, id, { excessDeletes, isInTurn });
    return before?.isInTurn ?? false;
  }

  #trackDelete(step: RowStep, outcome: Outcome): void {
    const stale = this.#take(step, keyOf(step));
    if (step.otherKey === null || stale.length === 0) return;
    if (outcome === "renamed") {
      this.#add(step, step.otherKey, stale);
      return;
    }
    setBounded(this.#moving, moveId(step), stale);
  }

  #trackWrite(step: RowStep, outcome: Outcome): void {
    const { otherKey, kept, columns } = step;
    const stale = [...this.#take(step, keyOf(step))];
    if (otherKey !== null) {
      const inherited = this.#moving.get(moveId(step)) ?? [];
      stale.push(...kept.filter((column) => hasColumn(inherited, column)));
      this.#moving.delete(moveId(step));
    }
    if (outcome === "unpaired" || outcome === "displaced") stale.push(...kept);
    const unrepaired = stale.filter((column) => !hasColumn(columns, column));
    this.#add(step, keyOf(step), unrepaired);
    // The row that was taken from the old key may have been a later one, which is now missing there.
    if (outcome === "displaced") this.#add(step, otherKey!, kept);
  }

  /** Removes a row from the list, and returns its stale columns. */
  #take({ table }: RowStep, key: SqlRow): readonly TargetColumn[] {
    const listed = this.#tables.get(table.sqlName);
    if (listed === undefined) return [];
    const id = rowId(table, key);
    const columns = listed.rows.get(id)?.columns ?? [];
    listed.rows.delete(id);
    if (listed.rows.size === 0 && listed.untracked === null) this.#tables.delete(table.sqlName);
    return columns;
  }

  #add(step: RowStep, key: SqlRow, added: readonly TargetColumn[]): void {
    if (added.length === 0) return;
    const { table } = step;
    const columns = distinct([...this.#take(step, key), ...added]);
    const fields = key.map((value, at) => `${step.columns[at]!.name}=${excerpt(keyText(value))}`);
    const row = { key: fields.join(", "), columns };
    const listed = this.#tables.getOrInsertComputed(table.sqlName, () => ({
      rows: new Map<string, StaleRow>(),
      untracked: null,
    }));
    if (listed.rows.size < ROWS_MAX) listed.rows.set(rowId(table, key), row);
    else listed.untracked ??= row;
  }
}

/** The other half of a key change may go to another task, and so never remove its entry. */
function setBounded<Value>(map: Map<string, Value>, id: string, value: Value): void {
  map.set(id, value);
  if (map.size > ROWS_MAX) map.delete(map.keys().next().value!);
}

function distinct(columns: readonly TargetColumn[]): TargetColumn[] {
  return [...new Map(columns.map((column) => [column.name, column])).values()];
}

function problemOf(name: string, { rows, untracked }: StaleTable): string {
  const all = [...rows.values(), ...(untracked === null ? [] : [untracked])];
  const columns = distinct(all.flatMap((row) => row.columns));
  const count = untracked !== null ? `More than ${ROWS_MAX} rows` : rows.size === 1 ? "1 row" : `${rows.size} rows`;
  const restart = untracked === null ? "" : ", and restart this task";
  return (
    `${count} of the table ${name} may be missing or have stale values in ${nameList(columns)}, such as ` +
    `${all[0]!.key}: a key change's create could not be paired with its delete. Set REPLICA IDENTITY FULL on the ` +
    `source table, then send its rows again with an incremental snapshot${restart}`
  );
}
