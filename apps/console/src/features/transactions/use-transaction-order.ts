import { transactionColumns } from "@vitrine/api";
import type { Row } from "@vitrine/api";
import { type SortableColumn, useSortedRows } from "../../ui/table/use-sorted-rows.ts";
import type { SortedRows } from "../../ui/table/use-sorted-rows.ts";
import { blockedRecordCount } from "./blockers.ts";

const columns: readonly SortableColumn<Row>[] = [
  { id: "id", value: (row) => transactionColumns.get(row, "id"), text: true },
  // An earlier start means a greater age.
  {
    id: "open",
    value: (row) => Number.MAX_SAFE_INTEGER - (transactionColumns.get(row, "since") ?? Number.MAX_SAFE_INTEGER),
  },
  { id: "state", value: (row) => transactionColumns.get(row, "state"), text: true },
  { id: "held", value: (row) => blockedRecordCount(transactionColumns.fields(row)) },
  { id: "partitions", value: (row) => transactionColumns.get(row, "partitions_count") },
  { id: "coordinator", value: (row) => transactionColumns.get(row, "coordinator") },
];

const idOf = (row: Row) => transactionColumns.get(row, "id");

/** Ids of the transactions in the requested order, by default the oldest first. */
export function useTransactionOrder(rows: readonly Row[]): SortedRows {
  return useSortedRows(rows, columns, idOf, { id: "open", desc: true });
}
