import { clientColumns } from "@vitrine/api";
import type { ClientFields, Row } from "@vitrine/api";
import { useMemo } from "react";
import { useRows } from "../../live/selectors.ts";
import { type SortableColumn, useSortedRows } from "../../ui/table/use-sorted-rows.ts";
import type { SortedRows } from "../../ui/table/use-sorted-rows.ts";

const get = (name: keyof ClientFields) => (row: Row) => clientColumns.get(row, name);

const columns: readonly SortableColumn<Row>[] = [
  { id: "client", value: get("client_id"), text: true },
  { id: "principal", value: get("principal"), text: true },
  { id: "software", value: get("software"), text: true },
  { id: "remote", value: get("remote"), text: true },
  { id: "broker", value: get("broker") },
  { id: "since", value: get("since") },
  { id: "last", value: get("last_request") },
  { id: "requests", value: get("request_rate") },
  { id: "in", value: get("in_bytes") },
  { id: "out", value: get("out_bytes") },
  { id: "refusal", value: (row) => clientColumns.get(row, "refusal") !== null },
];

export interface ClientFilter {
  readonly text: string;
  readonly broker: number | null;
  readonly rejectedOnly: boolean;
}

const idOf = get("id") as (row: Row) => string;

/** The connections that match the filter, sorted. */
export function useClientOrder({ text, broker, rejectedOnly }: ClientFilter): SortedRows & { total: number } {
  const rows = useRows("clients");
  const matching = useMemo(() => {
    const wanted = text.trim().toLowerCase();
    return rows.filter((row) => {
      if (broker !== null && clientColumns.get(row, "broker") !== broker) return false;
      if (rejectedOnly && clientColumns.get(row, "refusal") === null) return false;
      return (
        wanted === "" || searched.some((name) => (clientColumns.get(row, name) ?? "").toLowerCase().includes(wanted))
      );
    });
  }, [rows, text, broker, rejectedOnly]);
  return { ...useSortedRows(matching, columns, idOf, { id: "client", desc: false }), total: rows.length };
}

const searched = ["client_id", "principal", "software", "software_version", "remote"] as const;
