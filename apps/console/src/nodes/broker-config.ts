import type { ConfigList } from "@vitrine/api";
import { isUnavailable, nodeColumns } from "@vitrine/api";
import { useQuery } from "@tanstack/react-query";
import { onCluster } from "../access/permission.ts";
import { useDenial } from "../access/use-access.ts";
import { useRows } from "../live/selectors.ts";
import { http } from "../rest/http.ts";

const byName = ({ data }: ConfigList) => new Map(data.map(({ name, value }) => [name, value]));

export const brokerConfigQuery = (broker: number | undefined) => ({
  queryKey: ["broker-config", broker],
  queryFn: () => http.json<ConfigList>("GET", `/brokers/${broker}/config?limit=1000`),
});

/** The settings of an online broker; undefined until they are loaded, or without the permission. */
export function useBrokerConfig(): ReadonlyMap<string, string | null> | undefined {
  const broker = useRows("cluster")
    .map((row) => nodeColumns.fields(row))
    .find(({ roles, state }) => roles.includes("broker") && !isUnavailable(state))?.id;
  const mayRead = useDenial(onCluster("DESCRIBE_CONFIGS")) === null;
  return useQuery({ ...brokerConfigQuery(broker), enabled: mayRead && broker !== undefined, select: byName }).data;
}
