/**
 * Finds the large values that updates left unchanged, which PostgreSQL does not log (IO54b). The table has only the
 * current value, so each row is followed through the later changes: an update may give it another key or value, and
 * another row may take its key. No I/O.
 */
import { type Relation, type RowChange, type Tuple, UNCHANGED } from "../database/pgoutput.ts";

/** One value of a row's column. All changes during which the row had it share the cell. */
export interface Cell {
  /** undefined: it is not known. */
  value: string | null | undefined;
  /** false: the row had this value later. */
  isExact: boolean;
  /** The row that still has this unknown value; null: none. */
  holder: TracedRow | null;
  readonly typeOid: number;
}

export interface TracedRow {
  /** Identifies the table and the row's current key. */
  id: string;
  last: RowChange;
  /** By column name. */
  readonly cells: Map<string, Cell>;
}

/** The positions of the columns whose values a change lacks, and its records need. */
export type Lacking = (change: RowChange) => readonly number[];

export function rowId({ oid, columns }: Relation, tuple: Tuple): string {
  return JSON.stringify([oid, columns.flatMap(({ name, isIdentity }, at) => (isIdentity ? [name, tuple[at]] : []))]);
}

/** For each change that lacks values, their cells by column position. `changes` are in the order of the log. */
export function traceRows(changes: readonly RowChange[], lacking: Lacking): Map<RowChange, Map<number, Cell>> {
  const wanted = new Map<number, Set<string>>();
  for (const change of changes)
    for (const at of lacking(change))
      wanted.getOrInsertComputed(change.relation.oid, () => new Set()).add(change.relation.columns[at]!.name);
  const tables = new Map<number, Map<string, TracedRow>>();
  const traced = new Map<RowChange, Map<number, Cell>>();
  for (const change of changes) {
    const { op, relation, before, after } = change;
    const names = wanted.get(relation.oid);
    if (names === undefined) continue;
    const rows = tables.getOrInsertComputed(relation.oid, () => new Map());
    const remove = (id: string) => {
      for (const cell of rows.get(id)?.cells.values() ?? []) cell.holder = null;
      rows.delete(id);
    };
    if (op === "t") for (const id of rows.keys()) remove(id);
    if (op === "d") remove(rowId(relation, before!));
    if (after === null) continue;
    const id = rowId(relation, after);
    const earlier = op === "u" ? rows.get(before === null ? id : rowId(relation, before)) : undefined;
    if (earlier !== undefined) rows.delete(earlier.id);
    remove(id);
    const row = Object.assign(earlier ?? { cells: new Map<string, Cell>() }, { id, last: change });
    rows.set(id, row);
    for (const [at, { name, typeOid }] of relation.columns.entries())
      if (names.has(name)) row.cells.set(name, nextCell(row, row.cells.get(name), after[at], typeOid));
    const cells = lacking(change).map((at) => [at, row.cells.get(relation.columns[at]!.name)!] as const);
    if (cells.length > 0) traced.set(change, new Map(cells));
  }
  return traced;
}

function nextCell(row: TracedRow, old: Cell | undefined, logged: Tuple[number], typeOid: number): Cell {
  const isSameType = old?.typeOid === typeOid;
  if (logged === UNCHANGED && isSameType) return old;
  if (old !== undefined) old.holder = null;
  if (logged === UNCHANGED) return { value: undefined, isExact: true, holder: row, typeOid };
  if (isSameType && old.value === undefined) Object.assign(old, { value: logged, isExact: false });
  return { value: logged, isExact: true, holder: null, typeOid };
}
