/**
 * Writes a heartbeat record periodically. It is replicated like any other record, so it shows in other clusters that
 * replication works, and its latency.
 */
import { defineSource } from "@vitrine/connect/plugin";
import { pause } from "../pause.ts";
import { BYTES_CONVERTER, MIRROR_SETTINGS } from "./clusters.ts";
import { writeHeartbeat } from "./mirror-records.ts";
import { HEARTBEATS } from "./topic-names.ts";

const BYTES = { type: "bytes" } as const;

export const mirrorHeartbeat = defineSource({
  name: "MirrorHeartbeatConnector",
  aliases: ["org.apache.kafka.connect.mirror.MirrorHeartbeatConnector"],
  version: "1.0",
  type: "source",
  doc: "Writes heartbeats for monitoring replication between clusters.",
  config: {
    ...MIRROR_SETTINGS,
    "emit.heartbeats.enabled": {
      type: "boolean",
      doc: "With false the connector runs no task.",
      default: true,
      importance: "low",
    },
    "emit.heartbeats.interval.seconds": {
      type: "long",
      doc: "Time between two heartbeats.",
      default: 1,
      min: 1,
      max: 86_400,
    },
  },
  converter: BYTES_CONVERTER,
  plan: (config) => (config["emit.heartbeats.enabled"] ? [{}] : []),
  task(config) {
    const { "source.cluster.alias": source, "target.cluster.alias": target } = config;
    return {
      async poll(signal) {
        await pause(config["emit.heartbeats.interval.seconds"] * 1000, signal);
        if (signal.aborted) return [];
        const timestampMs = Date.now();
        const { key, value } = writeHeartbeat(source, target, timestampMs);
        return [
          {
            topic: HEARTBEATS,
            partition: 0,
            key: { schema: BYTES, value: key },
            value: { schema: BYTES, value },
            timestampMs,
            sourcePartition: { sourceClusterAlias: source, targetClusterAlias: target },
            sourceOffset: { offset: 0 },
          },
        ];
      },
    };
  },
});
