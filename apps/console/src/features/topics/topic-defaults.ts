import type { ConfigList } from "@vitrine/api";
import { isUnavailable, nodeColumns } from "@vitrine/api";
import { useQuery } from "@tanstack/react-query";
import { onCluster } from "../../access/permission.ts";
import { useDenial } from "../../access/use-access.ts";
import { useRows } from "../../live/selectors.ts";
import { http } from "../../rest/http.ts";

/** Maps broker configs to the topic settings whose defaults they provide. */
const fromBroker: ReadonlyMap<string, string> = new Map([
  ["log.retention.ms", "retention.ms"],
  ["log.retention.bytes", "retention.bytes"],
  ["log.cleanup.policy", "cleanup.policy"],
  ["min.insync.replicas", "min.insync.replicas"],
  ["message.max.bytes", "max.message.bytes"],
  ["compression.type", "compression.type"],
  ["num.partitions", "partitions"],
  ["default.replication.factor", "replication"],
]);
const noDefaults: ReadonlyMap<string, string> = new Map();

/** The defaults for a new topic, from the config of an online broker; empty until it is loaded. */
export function useTopicDefaults(): ReadonlyMap<string, string> {
  const broker = useRows("cluster")
    .map((row) => nodeColumns.fields(row))
    .find(({ roles, state }) => roles.includes("broker") && !isUnavailable(state))?.id;
  const mayRead = useDenial(onCluster("DESCRIBE_CONFIGS")) === null;
  const config = useQuery({
    queryKey: ["topic-defaults", broker],
    queryFn: () => http.json<ConfigList>("GET", `/brokers/${broker}/config`),
    enabled: mayRead && broker !== undefined,
    select: ({ data }) => {
      const hours = data.find(({ name }) => name === "log.retention.hours")?.value ?? null;
      const defaults = new Map(hours === null ? [] : [["retention.ms", String(Number(hours) * 3_600_000)]]);
      for (const { name, value } of data) {
        const ofTopic = fromBroker.get(name);
        if (ofTopic !== undefined && value !== null) defaults.set(ofTopic, value);
      }
      return defaults;
    },
  });
  return config.data ?? noDefaults;
}
