import {
  createSortedRowModel,
  rowSortingFeature,
  sortFn_alphanumeric,
  sortFn_basic,
  tableFeatures,
  useTable,
} from "@tanstack/react-table";
import type { ColumnDef } from "@tanstack/react-table";
import { useMemo, useRef } from "react";
import { sameItems } from "@vitrine/core";
import type { Sorting } from "../../url/search.ts";
import { parseSorting, stringifySorting } from "../../url/search.ts";
import { useViewState } from "../../url/use-search.ts";

export interface SortableColumn<T> {
  readonly id: string;
  /** Null (unknown) sorts lowest. */
  readonly value: (row: T) => string | number | boolean | null;
  /** Sorts in natural order, comparing embedded numbers by value. */
  readonly text?: boolean;
}

interface Keyed<T> {
  readonly key: string;
  readonly row: T;
}

const features = tableFeatures({
  rowSortingFeature,
  sortedRowModel: createSortedRowModel(),
  sortFns: { alphanumeric: sortFn_alphanumeric, basic: sortFn_basic },
});

/** The order of a table, and the columns whose headers change it. */
export interface Sort {
  readonly sorting: Sorting;
  readonly columnIds: readonly string[];
  readonly onChange: (sorting: Sorting | null) => void;
}

export interface SortedRows {
  /** The same array while the order is the same. */
  readonly keys: readonly string[];
  readonly sort: Sort;
}

/** Sorts rows by the URL's `sort` parameter, or else by `initial`. `columns` and `keyOf` must keep their identity. */
export function useSortedRows<T>(
  rows: readonly T[],
  columns: readonly SortableColumn<T>[],
  keyOf: (row: T) => string,
  initial: Sorting,
): SortedRows {
  const [search, change] = useViewState();
  const columnIds = columns.map(({ id }) => id);
  const sorting = parseSorting(search["sort"], columnIds) ?? initial;
  const data = useMemo(() => rows.map((row): Keyed<T> => ({ key: keyOf(row), row })), [rows, keyOf]);
  const defs = useMemo(
    () =>
      columns.map(({ id, value, text }): ColumnDef<typeof features, Keyed<T>> => ({
        id,
        accessorFn: ({ row }) => value(row) ?? -1,
        sortFn: text === true ? "alphanumeric" : "basic",
      })),
    [columns],
  );
  const state = useMemo(() => ({ sorting: [{ id: sorting.id, desc: sorting.desc }] }), [sorting.id, sorting.desc]);
  const table = useTable({ features, columns: defs, data, state, getRowId: ({ key }: Keyed<T>) => key });
  const keys = useStableList(table.getRowModel().rows.map(({ id }) => id));
  return { keys, sort: { sorting, columnIds, onChange: (next) => change({ sort: stringifySorting(next) }) } };
}

/** Returns the previous array while its items are equal, to avoid re-rendering rows. */
export function useStableList(list: readonly string[]): readonly string[] {
  const held = useRef(list);
  if (!sameItems(held.current, list)) held.current = list;
  return held.current;
}
