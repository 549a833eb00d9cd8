/** Checks whether the cluster is fully healthy, and assigns brokers their roles in a scenario. */
import type { NodeId } from "@vitrine/core";
import type { Engine } from "@vitrine/engine";
import type { ProcessControl } from "@vitrine/operations";

/** Something happens to the victim; the others see it. */
export interface Cast {
  readonly victim: NodeId;
  readonly others: readonly NodeId[];
}

/** What is missing in the cluster, as a sentence; null: nothing. */
export function sickness(engine: Engine, control: ProcessControl): string | null {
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

/** The active controller is spared where it can be: its death would be another lesson. */
export function castOf(engine: Engine): Cast {
  const ids = engine.brokers().map(({ id }) => id);
  const victim = ids.find((id) => id !== engine.controllerId()) ?? ids[0] ?? -1;
  return { victim, others: ids.filter((id) => id !== victim).slice(0, 2) };
}
