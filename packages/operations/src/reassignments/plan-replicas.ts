/**
 * Plans replica placement with as few moves as possible, as a pure function. Existing replicas stay where they are
 * allowed to. New replicas go to racks without one first, then to the least loaded brokers. `spread-replicas.ts`
 * balances the brokers.
 */
import { type NodeId, sameItems } from "@vitrine/core";
import { minBy, BrokerLoad } from "./broker-load.ts";
import type { PlacedPartition } from "./broker-load.ts";
import type { DiskRoom } from "./disk-room.ts";
import { spreadPreferred, spreadReplicas } from "./spread-replicas.ts";

export interface PlanBroker {
  readonly id: NodeId;
  readonly rack: string | null;
  /** False while it is fenced, cordoned or shutting down; it then gets no new replica. */
  readonly active: boolean;
}

export interface PlanPartition extends PlacedPartition {
  readonly isr: readonly NodeId[];
  readonly intendedReplication?: number | undefined;
}

export interface ReplicaGoal {
  /** Brokers to remove from these partitions. */
  readonly empty: ReadonlySet<NodeId>;
  /** Null keeps each partition's replication factor. */
  readonly replication: number | null;
  /** If too few brokers remain, reduces the replication factor instead of failing. */
  readonly fewerReplicas: boolean;
  /** Balances replicas and preferred leaders across the brokers. */
  readonly spread: boolean;
  /** Raises replication factors to the intended ones, as far as the brokers allow. */
  readonly restores?: boolean;
}

export interface PlanInput {
  /** Every broker that is registered. */
  readonly brokers: readonly PlanBroker[];
  readonly partitions: readonly PlanPartition[];
  /** Partitions that do not change, but count towards the brokers' load. */
  readonly others: readonly PlacedPartition[];
  readonly goal: ReplicaGoal;
  /** A broker without room gets a replica only if no other broker can. */
  readonly room?: DiskRoom;
}

export type ReplicaPlan =
  /** One list per partition, in input order; the same array if nothing changes. */
  | { readonly ok: true; readonly replicas: readonly (readonly NodeId[])[] }
  | {
      readonly ok: false;
      readonly partition: PlanPartition;
      readonly wanted: number;
      /** Brokers that could hold it. */
      readonly available: readonly NodeId[];
    };

export function planReplicas({ brokers, partitions, others, goal, room }: PlanInput): ReplicaPlan {
  const racks = new Map(brokers.map((broker) => [broker.id, broker.rack]));
  const targets = brokers.filter((broker) => broker.active && !goal.empty.has(broker.id)).map((broker) => broker.id);
  const load = new BrokerLoad([...partitions, ...others]);
  const planned: (readonly NodeId[])[] = [];
  for (const partition of partitions) {
    const staying = partition.replicas.filter((id) => racks.has(id) && !goal.empty.has(id));
    const available = [...new Set([...staying, ...targets])];
    const restored = goal.restores ? Math.min(partition.intendedReplication ?? 0, available.length) : 0;
    const requested = goal.replication ?? Math.max(partition.replicas.length, restored);
    const wanted = goal.fewerReplicas ? Math.min(requested, available.length) : requested;
    if (wanted > available.length || wanted === 0)
      return { ok: false, partition, wanted: requested, available: available.toSorted((a, b) => a - b) };
    const context = { load, racks, partition, room };
    const retained = withFewer(context, staying, wanted);
    const required = goal.replication ?? partition.replicas.length;
    const added = replicasToAdd(context, retained, targets, wanted - retained.length, required);
    const replicas = replaceInOrder(partition.replicas, retained, added);
    const isFirstGone = replicas[0] !== partition.replicas[0];
    const settled = isFirstGone ? leastPreferredFirst(load, replicas) : replicas;
    const after = sameItems(settled, partition.replicas) ? partition.replicas : settled;
    if (after !== partition.replicas) load.replace(partition.topic, partition.replicas, after);
    planned.push(after);
  }
  if (!goal.spread) return { ok: true, replicas: planned };
  const spread = spreadReplicas({ partitions, planned, targets, racks, load, room });
  const ordered = spreadPreferred(spread, new Set(targets));
  return {
    ok: true,
    replicas: ordered.map((one, i) => (sameItems(one, partitions[i]!.replicas) ? partitions[i]!.replicas : one)),
  };
}

interface PartitionContext {
  readonly room: DiskRoom | undefined;
  readonly load: BrokerLoad;
  readonly racks: ReadonlyMap<NodeId, string | null>;
  readonly partition: PlanPartition;
}

/** Removes out-of-sync replicas first, then those on full disks or in a shared rack, and the preferred leader last. */
function withFewer(
  { load, racks, partition, room }: PartitionContext,
  staying: readonly NodeId[],
  wanted: number,
): NodeId[] {
  const retained = [...staying];
  while (retained.length > wanted) {
    const sharesRack = (id: NodeId) => retained.some((other) => other !== id && racks.get(other) === racks.get(id));
    const removed = minBy(retained, (id) => [
      partition.isr.includes(id) ? 1 : 0,
      (room?.leftBytes(id) ?? 0) < 0 ? 0 : 1,
      sharesRack(id) ? 0 : 1,
      id === partition.replicas[0] ? 1 : 0,
      -load.replicasOn(id),
    ]);
    retained.splice(retained.indexOf(removed!), 1);
  }
  return retained;
}

function replicasToAdd(
  { load, racks, partition, room }: PartitionContext,
  retained: readonly NodeId[],
  targets: readonly NodeId[],
  count: number,
  required: number,
): NodeId[] {
  const added: NodeId[] = [];
  while (added.length < count) {
    const present = [...retained, ...added];
    const usedRacks = new Set(present.map((id) => racks.get(id)));
    const candidates = targets.filter((id) => !present.includes(id));
    const next = minBy(candidates, (id) => [
      room?.fits(partition, id) === false ? 1 : 0,
      usedRacks.has(racks.get(id)) ? 1 : 0,
      load.replicasOfTopicOn(partition.topic, id),
      load.replicasOn(id),
      id,
    ]);
    if (next === undefined || (present.length >= required && room?.fits(partition, next) === false)) break;
    added.push(next);
    room?.take(partition, next);
  }
  return added;
}

/** A new replica takes the position of the one it replaces, so the others keep their order. */
function replaceInOrder(before: readonly NodeId[], retained: readonly NodeId[], added: readonly NodeId[]): NodeId[] {
  const rest = [...added];
  const replicas = before.flatMap((id) => (retained.includes(id) ? [id] : rest.splice(0, 1)));
  return [...replicas, ...rest];
}

function leastPreferredFirst(load: BrokerLoad, replicas: readonly NodeId[]): readonly NodeId[] {
  const first = minBy(replicas, (id) => [load.preferredOn(id)])!;
  return [first, ...replicas.filter((id) => id !== first)];
}
