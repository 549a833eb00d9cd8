import { clientColumns } from "@vitrine/api";
import { OWN_SOFTWARE } from "@vitrine/core";
import { useCallback, useMemo } from "react";
import { useRows } from "../../live/selectors.ts";
import { type SortableColumn, useSortedRows } from "../../ui/table/use-sorted-rows.ts";
import { applicationOf, applicationRows, type ClientRow } from "./applications.ts";

const get = (name: keyof ClientRow) => (row: ClientRow) => row[name] ?? null;

const columns: readonly SortableColumn<ClientRow>[] = [
  { id: "client", value: get("client_id"), text: true },
  { id: "principal", value: get("principal"), text: true },
  { id: "software", value: get("software"), text: true },
  { id: "remote", value: get("remote"), text: true },
  { id: "broker", value: get("broker") },
  { id: "connections", value: get("connections") },
  // The column shows how long it has been connected, so an earlier start is the larger value.
  { id: "since", value: (row) => -row.since },
  { id: "last", value: get("last_request") },
  { id: "requests", value: get("request_rate") },
  { id: "in", value: get("in_bytes") },
  { id: "out", value: get("out_bytes") },
  { id: "refusal", value: (row) => row.refusal !== null },
];

export interface ClientFilter {
  readonly text: string;
  readonly broker: number | null;
  readonly rejectedOnly: boolean;
  readonly application: string | undefined;
  readonly showsOwn: boolean;
}

const idOf = ({ id }: ClientRow) => id;

/** The applications, or the connections that match a filter, sorted. */
export function useClientOrder({ text, broker, rejectedOnly, application, showsOwn }: ClientFilter) {
  const rows = useRows("clients");
  const wanted = text.trim().toLowerCase();
  const isGrouped = wanted === "" && broker === null && !rejectedOnly && application === undefined;
  const matching = useMemo(() => {
    const clients = rows
      .map((row) => clientColumns.fields(row))
      .filter((client) => {
        if ((broker !== null && client.broker !== broker) || (rejectedOnly && client.refusal === null)) return false;
        if (application !== undefined && applicationOf(client) !== application) return false;
        if (wanted === "") return showsOwn || !OWN_SOFTWARE.has(client.software);
        return searched.some((name) => client[name]?.toLowerCase().includes(wanted));
      });
    return isGrouped ? applicationRows(clients) : clients;
  }, [rows, wanted, broker, rejectedOnly, application, showsOwn, isGrouped]);
  const { keys, sort } = useSortedRows(matching, columns, idOf, { id: "client", desc: false });
  const byId = useMemo(() => new Map(matching.map((client) => [client.id, client])), [matching]);
  return { keys, sort, isGrouped, useRow: useCallback((key: string) => byId.get(key), [byId]) };
}

const searched = ["client_id", "principal", "software", "software_version", "remote"] as const;
