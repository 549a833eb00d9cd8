import { useMemo } from "react";
import { useBrokerConfig } from "../../nodes/broker-config.ts";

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

/** The defaults for a new topic, from the config of an online broker; empty until it is loaded. */
export function useTopicDefaults(): ReadonlyMap<string, string> {
  const config = useBrokerConfig();
  return useMemo(() => {
    const hours = config?.get("log.retention.hours") ?? null;
    const defaults = new Map(hours === null ? [] : [["retention.ms", String(Number(hours) * 3_600_000)]]);
    for (const [name, ofTopic] of fromBroker) {
      const value = config?.get(name) ?? null;
      if (value !== null) defaults.set(ofTopic, value);
    }
    return defaults;
  }, [config]);
}
