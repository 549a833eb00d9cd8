import { useCallback, useMemo } from "react";
import { DataTable, type DataTableProps } from "./data-table.tsx";

/** A table of rows that are already loaded, in the map's order. `rows` must be memoized. */
export function MapTable<T>({
  rows,
  ...table
}: Omit<DataTableProps<T>, "keys" | "useRow"> & { rows: ReadonlyMap<string, T> }) {
  const keys = useMemo(() => [...rows.keys()], [rows]);
  const useRow = useCallback((key: string) => rows.get(key), [rows]);
  return <DataTable {...table} keys={keys} useRow={useRow} />;
}
