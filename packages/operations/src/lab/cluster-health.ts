/** Checks whether the cluster is fully healthy, and assigns brokers their roles in a scenario. */
import type { NodeId } from "@vitrine/core";
import type { Engine } from "@vitrine/kafka-client/engine";
import type { ProcessControl } from "@vitrine/operations";

/** The scenario injects its fault into `victim`. The others stay healthy. */
export interface BrokerRoles {
  readonly victim: NodeId;
  readonly others: readonly NodeId[];
}

/** Describes the first health problem; null if the cluster is fully healthy. */
export function healthProblem(engine: Engine, control: ProcessControl): string | null {
  const row = control.rows().find(({ state }) => state !== "running");
  if (row !== undefined) return `${row.kind} ${row.id} is ${row.state === "exited" ? "down" : row.state}`;
  const fenced = engine.brokers().find((broker) => broker.fenced);
  if (fenced !== undefined) return `broker ${fenced.id} is not active`;
  if (!engine.hasQuorum()) return "the controller quorum is lost";
  for (const { name, partitions } of engine.topics())
    for (const { partition, leader, replicas, isr } of partitions) {
      if (leader < 0) return `${name}-${partition} has no leader`;
      if (isr.length < replicas.length)
        return `${name}-${partition} has ${isr.length} of ${replicas.length} replicas in sync`;
    }
  return null;
}

/** Avoids the active controller if possible, because a controller failover would distort the scenario. */
export function chooseRoles(engine: Engine): BrokerRoles {
  const ids = engine.brokers().map(({ id }) => id);
  const victim = ids.find((id) => id !== engine.controllerId()) ?? ids[0] ?? -1;
  return { victim, others: ids.filter((id) => id !== victim).slice(0, 2) };
}
