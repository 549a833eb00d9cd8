import type { ServedCluster } from "@vitrine/api";
import { CLUSTER_COLOUR, CLUSTER_NAME } from "@vitrine/core";
import type { Engine } from "@vitrine/kafka-client/engine";

/** `name` and `colour` are defaults, which the cluster's own settings override. */
export function servedCluster(
  engine: Engine,
  at: Pick<ServedCluster, "name" | "path"> & Partial<Pick<ServedCluster, "colour">>,
): ServedCluster {
  const brokers = engine.brokers();
  const active = brokers.filter(({ fenced }) => !fenced).length;
  const outage = engine.outage();
  const isDown = outage !== null || active === 0;
  return {
    name: engine.clusterSetting(CLUSTER_NAME) ?? at.name,
    colour: engine.clusterSetting(CLUSTER_COLOUR) ?? at.colour ?? null,
    path: at.path,
    cluster_id: engine.clusterId === "" ? null : engine.clusterId,
    attached: engine.kind === "attached",
    read_only: engine.isReadOnly,
    state: isDown ? "down" : "up",
    down_since_ms: outage?.sinceMs ?? null,
    reason: outage?.reason ?? (isDown ? "no broker is active" : null),
    brokers: brokers.length,
    brokers_active: outage === null ? active : 0,
  };
}
