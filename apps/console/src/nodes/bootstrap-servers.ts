import { isUnavailable, nodeColumns } from "@vitrine/api";
import { useStore } from "zustand";
import { liveStore } from "../live/store.ts";

const SERVERS_MAX = 3; // enough for any client to find the others
/** Outside a command, the list is read as the cluster's brokers, so it fits the largest `vitrine up`. */
export const LISTED_SERVERS_MAX = 32;

/** A `bootstrap.servers` value for this cluster: up to `serversMax` brokers, preferring those that are online. */
export function useBootstrapServers(serversMax = SERVERS_MAX): string {
  return useStore(liveStore, ({ views }) => {
    const rows = [...(views.get("cluster")?.rows.values() ?? [])].map(({ row }) => nodeColumns.fields(row));
    const brokers = rows
      .filter((node) => node.roles.includes("broker") && node.kafka_port > 0)
      .toSorted((a, b) => Number(isUnavailable(a.state)) - Number(isUnavailable(b.state)) || a.id - b.id);
    return brokers
      .slice(0, serversMax)
      .toSorted((a, b) => a.id - b.id)
      .map((node) => `${node.host}:${node.kafka_port}`)
      .join(",");
  });
}
