import { isUnavailable, nodeColumns } from "@vitrine/api";
import { useStore } from "zustand";
import { liveStore } from "../live/store.ts";

const serversMax = 3; // enough for any client to find the others

/** A `bootstrap.servers` value for this cluster: up to three online brokers. */
export function useBootstrapServers(): string {
  return useStore(liveStore, ({ views }) => {
    const rows = [...(views.get("cluster")?.rows.values() ?? [])].map(({ row }) => nodeColumns.fields(row));
    const brokers = rows
      .filter((node) => node.roles.includes("broker") && !isUnavailable(node.state) && node.kafka_port > 0)
      .toSorted((a, b) => a.id - b.id);
    return brokers
      .slice(0, serversMax)
      .map((node) => `${node.host}:${node.kafka_port}`)
      .join(",");
  });
}
