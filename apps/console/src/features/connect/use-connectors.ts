import { useQuery } from "@tanstack/react-query";
import { useRef } from "react";
import { readConnect, type ExpandedConnector } from "./connect-http.ts";
import { type ConnectorRow, connectorRow, type Sample } from "./connector-row.ts";

export const connectorsKey = ["connect", "connectors"] as const;

const intervalMs = 2_000;

/** All connectors by name, with their rates since the previous poll. */
export function useConnectors() {
  const before = useRef<Sample | null>(null);
  return useQuery({
    queryKey: connectorsKey,
    queryFn: async () => {
      const all = await readConnect<Record<string, ExpandedConnector>>(
        "/connectors?expand=info&expand=status&expand=progress",
      );
      const atMs = performance.now();
      const rows = Object.entries(all).map(([name, one]) => connectorRow(name, one, atMs, before.current));
      before.current = { atMs, written: new Map(rows.map(({ name, written }) => [name, written])) };
      return new Map<string, ConnectorRow>(
        rows.toSorted((a, b) => (a.name < b.name ? -1 : 1)).map((row) => [row.name, row]),
      );
    },
    refetchInterval: intervalMs,
    staleTime: 0,
    retry: false,
  });
}
