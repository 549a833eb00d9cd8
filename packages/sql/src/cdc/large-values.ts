/** Finds the values behind placeholders, in whichever order the events of several partitions arrive (XD9). */
import { objectOf, ownValue } from "@vitrine/core";
import { type Order, precedes, type RowEvent } from "./change-event.ts";
import type { Fields, Plain } from "./field-values.ts";

/** A field that the row's last event did not send. */
export interface Unsent {
  /** The event that sent its value, or that moved the row to this key; null if there was none. */
  readonly from: Order | null;
  readonly isKnown: boolean;
  /** The LSN of the key change whose delete has yet to supply the value. */
  readonly awaits?: number;
}

export interface SourceRow {
  readonly order: Order;
  readonly fields: Fields;
  readonly isTyped: boolean;
  readonly unsent: Readonly<Record<string, Unsent>>;
}

type Cell = Unsent & { readonly value: Plain };

const UNKNOWN: Cell = { value: null, from: null, isKnown: false };

function cellOf(row: SourceRow | null, name: string): Cell {
  const value = row === null ? undefined : ownValue(row.fields, name);
  if (row === null || value === undefined) return UNKNOWN;
  return { ...(ownValue(row.unsent, name) ?? { from: row.order, isKnown: true }), value };
}

function withCells(row: SourceRow, names: readonly string[], cellFor: (name: string) => Cell): SourceRow {
  if (names.length === 0) return row;
  const cells = names.map((name) => [name, cellFor(name)] as const);
  return {
    ...row,
    fields: { ...row.fields, ...objectOf(cells.map(([name, { value }]) => [name, value])) },
    unsent: objectOf(cells.map(([name, { value: _value, ...unsent }]) => [name, unsent])),
  };
}

/** The row after an event that follows `previous`. */
export function rowAfter(previous: SourceRow | null, event: RowEvent): SourceRow {
  const { order, fields, isTyped, unsent, isMove } = event;
  return withCells({ order, fields, isTyped, unsent: {} }, unsent, (name) => {
    const cell = cellOf(previous, name);
    return isMove ? { ...cell, from: cell.from ?? order, awaits: order.lsn! } : cell;
  });
}

/** An event from another partition may arrive after a later one, and have the value that that one lacks. */
export function withLateValues(row: SourceRow, event: RowEvent): SourceRow {
  const late = rowAfter(null, event);
  return withCells(row, Object.keys(row.unsent), (name) => {
    const [own, other] = [cellOf(row, name), cellOf(late, name)];
    return other.from !== null && (own.from === null || precedes(own.from, event.order)) ? other : own;
  });
}

/**
 * Takes the values that have arrived from the row's earlier keys. `movedRow` returns the row that a key change deleted,
 * null if it found none, and undefined if its delete has not arrived.
 */
export function withMovedValues(
  row: SourceRow,
  movedRow: (lsn: number) => SourceRow | null | undefined,
  isCurrent: (order: Order) => boolean,
): SourceRow {
  const resolve = (name: string, cell: Cell, seen: readonly number[]): Cell => {
    const { awaits, ...own } = cell;
    if (awaits === undefined) return cell;
    // Repeated events can lead in a circle.
    const moved = seen.includes(awaits) ? null : movedRow(awaits);
    if (moved === undefined) return cell;
    const old = resolve(name, cellOf(moved, name), [...seen, awaits]);
    // Changes are sent again after a snapshot that contains them. Its row under the old key is then another row.
    const isReplay = own.isKnown && old.from?.snapshot !== undefined && isCurrent(own.from!);
    if (isReplay || (!old.isKnown && old.awaits === undefined)) return own;
    if (old.awaits !== undefined) return { ...own, awaits: old.awaits };
    // Under this key, the value dates from the key change at the earliest.
    return { ...old, from: own.isKnown ? row.order : own.from };
  };
  return withCells(row, Object.keys(row.unsent), (name) => resolve(name, cellOf(row, name), []));
}
