/**
 * Plans replica placement with as few moves as possible, as a pure function. Existing replicas stay where they are
 * allowed to. New replicas go to racks without one first, then to the least loaded brokers. `spread-replicas.ts`
 * balances the brokers.
 */
import type { NodeId } from "@vitrine/core";
import { leastOf, ReplicaBoard } from "./replica-board.ts";
import type { PlacedPartition } from "./replica-board.ts";
import { spreadPreferred, spreadReplicas } from "./spread-replicas.ts";

export interface PlanBroker {
  readonly id: NodeId;
  readonly rack: string | null;
  /** Serves: a broker that is fenced or shuts down gets no new replica. */
  readonly active: boolean;
}

export interface PlanPartition extends PlacedPartition {
  readonly isr: readonly NodeId[];
}

export interface ReplicaGoal {
  /** Brokers that hold nothing of these partitions afterwards. */
  readonly empty: ReadonlySet<NodeId>;
  /** null: as many as each partition has. */
  readonly replication: number | null;
  /** Where too few brokers are left, a partition has fewer replicas rather than being refused. */
  readonly fewerReplicas: boolean;
  /** Every broker carries as much as the others, and leads as much. */
  readonly spread: boolean;
}

export interface PlanQuestion {
  /** Every broker that is registered. */
  readonly brokers: readonly PlanBroker[];
  readonly partitions: readonly PlanPartition[];
  /** Partitions that stay as they are; they count where brokers are compared. */
  readonly others: readonly PlacedPartition[];
  readonly goal: ReplicaGoal;
}

export type ReplicaPlan =
  /** One list per partition, in the order of the question; the same array where nothing changes. */
  | { readonly ok: true; readonly replicas: readonly (readonly NodeId[])[] }
  | {
      readonly ok: false;
      readonly partition: PlanPartition;
      readonly wanted: number;
      /** Brokers that could hold it. */
      readonly available: readonly NodeId[];
    };

export function planReplicas({ brokers, partitions, others, goal }: PlanQuestion): ReplicaPlan {
  const racks = new Map(brokers.map((broker) => [broker.id, broker.rack]));
  const targets = brokers.filter((broker) => broker.active && !goal.empty.has(broker.id)).map((broker) => broker.id);
  const board = new ReplicaBoard([...partitions, ...others]);
  const planned: (readonly NodeId[])[] = [];
  for (const partition of partitions) {
    const staying = partition.replicas.filter((id) => racks.has(id) && !goal.empty.has(id));
    const available = [...new Set([...staying, ...targets])];
    const asked = goal.replication ?? partition.replicas.length;
    const wanted = goal.fewerReplicas ? Math.min(asked, available.length) : asked;
    if (wanted > available.length || wanted === 0)
      return { ok: false, partition, wanted: asked, available: available.toSorted((a, b) => a - b) };
    const place = { board, racks, partition };
    const kept = withFewer(place, staying, wanted);
    const added = newcomers(place, kept, targets, wanted - kept.length);
    const replicas = inPlace(partition.replicas, kept, added);
    const isFirstGone = replicas[0] !== partition.replicas[0];
    const settled = isFirstGone ? leastPreferredFirst(board, replicas) : replicas;
    const after = isSame(settled, partition.replicas) ? partition.replicas : settled;
    if (after !== partition.replicas) board.replace(partition.topic, partition.replicas, after);
    planned.push(after);
  }
  if (!goal.spread) return { ok: true, replicas: planned };
  const spread = spreadReplicas({ partitions, planned, targets, racks, board });
  const ordered = spreadPreferred(spread, new Set(targets));
  return {
    ok: true,
    replicas: ordered.map((one, i) => (isSame(one, partitions[i]!.replicas) ? partitions[i]!.replicas : one)),
  };
}

interface Place {
  readonly board: ReplicaBoard;
  readonly racks: ReadonlyMap<NodeId, string | null>;
  readonly partition: PlanPartition;
}

/** Takes replicas away until there are `wanted`: first those out of sync, then those that share a rack, last the preferred leader. */
function withFewer({ board, racks, partition }: Place, staying: readonly NodeId[], wanted: number): NodeId[] {
  const kept = [...staying];
  while (kept.length > wanted) {
    const sharesRack = (id: NodeId) => kept.some((other) => other !== id && racks.get(other) === racks.get(id));
    const victim = leastOf(kept, (id) => [
      partition.isr.includes(id) ? 1 : 0,
      sharesRack(id) ? 0 : 1,
      id === partition.replicas[0] ? 1 : 0,
      -board.replicasOn(id),
    ]);
    kept.splice(kept.indexOf(victim!), 1);
  }
  return kept;
}

function newcomers(
  { board, racks, partition: { topic } }: Place,
  kept: readonly NodeId[],
  targets: readonly NodeId[],
  count: number,
): NodeId[] {
  const added: NodeId[] = [];
  while (added.length < count) {
    const present = [...kept, ...added];
    const usedRacks = new Set(present.map((id) => racks.get(id)));
    const candidates = targets.filter((id) => !present.includes(id));
    const next = leastOf(candidates, (id) => [
      usedRacks.has(racks.get(id)) ? 1 : 0,
      board.replicasOfTopicOn(topic, id),
      board.replicasOn(id),
      id,
    ]);
    if (next === undefined) break;
    added.push(next);
  }
  return added;
}

/** Who is new stands where the one stood whom he replaces, so the order of the others stays. */
function inPlace(before: readonly NodeId[], kept: readonly NodeId[], added: readonly NodeId[]): NodeId[] {
  const rest = [...added];
  const replicas = before.flatMap((id) => (kept.includes(id) ? [id] : rest.splice(0, 1)));
  return [...replicas, ...rest];
}

function leastPreferredFirst(board: ReplicaBoard, replicas: readonly NodeId[]): readonly NodeId[] {
  const first = leastOf(replicas, (id) => [board.preferredOn(id)])!;
  return [first, ...replicas.filter((id) => id !== first)];
}

function isSame(a: readonly NodeId[], b: readonly NodeId[]): boolean {
  return a.length === b.length && a.every((id, index) => id === b[index]);
}
