/**
 * Parses a reassignment request into the selected partitions and their target replicas. Impossible requests are
 * rejected with a reason.
 */
import { type ReassignablePartition, type ReassignBody, rejectAs, rejectRequest } from "@vitrine/api";
import { counted, partitionKey } from "@vitrine/core";
import type { Engine, TopicInfo } from "@vitrine/kafka-client/engine";
import { Admin, findTopic, findTopicWith, type Reassignment } from "@vitrine/kafka-client";
import { DiskRoom } from "./disk-room.ts";
import { type BrokerSizes, replicaSizes } from "./replica-sizes.ts";
import { planReplicas, type PlanBroker, type PlanPartition } from "./plan-replicas.ts";

export interface ClusterPartition extends PlanPartition {
  readonly leader: number;
  readonly elr: readonly number[];
  readonly minIsr: number;
  /** Its current replicas, with and without those that a reassignment is adding. */
  readonly holders: readonly number[];
  readonly original: readonly number[];
}

export interface ReadGoal {
  readonly brokers: readonly PlanBroker[];
  /** Every partition of the cluster; one that is being reassigned has its target replicas. */
  readonly partitions: readonly ClusterPartition[];
  /** Replicas by `partitionKey` of the partitions that change. */
  readonly after: ReadonlyMap<string, readonly number[]>;
  readonly sizes: ReadonlyMap<number, BrokerSizes>;
  /** The brokers that are not fenced, that have a full disk, and that the planner passed over for lack of space. */
  readonly live: ReadonlySet<number>;
  readonly full: ReadonlySet<number>;
  readonly avoided: ReadonlySet<number>;
  readonly isKafka: boolean;
}

/** Whether the body specifies replicas. `throttle` alone applies to the reassignments in progress. */
export function hasGoal({ partitions, empty, replication, spread, accept_replication }: ReassignBody): boolean {
  return (
    empty !== undefined ||
    replication !== undefined ||
    spread === true ||
    accept_replication === true ||
    partitions?.some(({ replicas }) => replicas !== undefined) === true
  );
}

export async function readGoal(
  engine: Engine,
  body: ReassignBody,
  inProgress: readonly Reassignment[],
): Promise<ReadGoal> {
  const explicit = body.partitions?.filter(({ replicas }) => replicas !== undefined) ?? [];
  const chosen = await chosenPartitions(engine, body);
  const targets = new Map(inProgress.map((move) => [partitionKey(move.topic, move.partition), move]));
  const partitions = [...engine.topics()].flatMap((topic) => partitionsOf(topic, targets));
  const brokers = engine.brokers().map(({ id, rack, fenced, inControlledShutdown, cordoned }): PlanBroker => ({
    id,
    rack,
    active: !fenced && !inControlledShutdown && !cordoned,
  }));
  const live = new Set(engine.brokers().flatMap(({ id, fenced }) => (fenced ? [] : [id])));
  const full = new Set(live.values().filter((id) => engine.broker(id)?.diskFault === "full"));
  const sizes = await replicaSizes(new Admin(engine), live, null);
  const isKafka = sizes.values().some(({ reserveBytes }) => reserveBytes === 0);
  const room = new DiskRoom(partitions, sizes);
  const after =
    explicit.length > 0
      ? explicitReplicas(body, partitions, brokers)
      : plannedReplicas(body, chosen, partitions, brokers, room);
  return { brokers, partitions, after, sizes, live, full, isKafka, avoided: room.avoided };
}

/** The keys of the partitions that the body selects; null for all. */
async function chosenPartitions(engine: Engine, { topics, partitions }: ReassignBody): Promise<Set<string> | null> {
  if (topics === undefined && partitions === undefined) return null;
  const chosen = new Set<string>();
  for (const name of topics ?? []) {
    const topic = await findTopic(engine, name);
    for (const { partition } of topic.partitions) chosen.add(partitionKey(name, partition));
  }
  for (const { topic: name, partition } of partitions ?? []) {
    await findTopicWith(engine, name, partition);
    chosen.add(partitionKey(name, partition));
  }
  return chosen;
}

function partitionsOf(topic: TopicInfo, targets: ReadonlyMap<string, Reassignment>): ClusterPartition[] {
  return topic.partitions.map(({ partition, replicas, isr, elr, leader, removing, intendedReplication }) => ({
    topic: topic.name,
    partition,
    // A move may have started since `targets` were listed.
    replicas: removing
      ? replicas.filter((id) => !removing.includes(id))
      : (targets.get(partitionKey(topic.name, partition))?.replicas ?? replicas),
    intendedReplication,
    holders: replicas,
    original: originalOf(replicas, targets.get(partitionKey(topic.name, partition))),
    minIsr: topic.minInsyncReplicas,
    elr,
    isr,
    leader,
  }));
}

/** The move may have completed since it was listed. */
function originalOf(replicas: readonly number[], move: Reassignment | undefined): readonly number[] {
  const isMoving = move?.removing.every((id) => replicas.includes(id));
  return isMoving ? replicas.filter((id) => !move?.adding.includes(id)) : replicas;
}

function explicitReplicas(
  { partitions: requested = [], topics, empty, replication, spread }: ReassignBody,
  partitions: readonly ClusterPartition[],
  brokers: readonly PlanBroker[],
): Map<string, readonly number[]> {
  const isMixed = requested.some(({ replicas }) => replicas === undefined);
  if (isMixed || topics !== undefined || empty !== undefined || replication !== undefined || spread === true)
    rejectAs(
      "INVALID_REQUEST",
      "partitions with explicit replicas cannot be combined with topics, empty, replication, spread, or " +
        "partitions without replicas",
    );
  const present = new Map(partitions.map((one) => [partitionKey(one.topic, one.partition), one]));
  const after = new Map<string, readonly number[]>();
  for (const one of requested) {
    const key = partitionKey(one.topic, one.partition);
    const { replicas: now } = present.get(key)!;
    checkReplicas(one, { now, brokers, isRepeated: after.has(key) });
    after.set(key, one.replicas!);
  }
  for (const { topic, partition, replicas, intended_replication: intended } of requested) {
    const key = partitionKey(topic, partition);
    if (intended === undefined && replicas!.join() === present.get(key)!.replicas.join()) after.delete(key);
  }
  return after;
}

function checkReplicas(
  { topic, partition, replicas = [], before }: ReassignablePartition,
  { now, brokers, isRepeated }: { now: readonly number[]; brokers: readonly PlanBroker[]; isRepeated: boolean },
): void {
  const name = `${topic}-${partition}`;
  const reject = (detail: string) => rejectAs("INVALID_REPLICA_ASSIGNMENT", detail, { topic, partition });
  if (isRepeated) reject(`${name} is listed twice`);
  if (replicas.length === 0) reject(`${name} needs at least one broker`);
  const ids = brokers.map(({ id }) => id);
  for (const [index, id] of replicas.entries()) {
    if (replicas.indexOf(id) !== index) reject(`${name} cannot be on broker ${id} twice`);
    if (!ids.includes(id))
      reject(`${name} cannot be assigned to unknown broker ${id}; the brokers are ${ids.join(", ")}`);
  }
  if (before !== undefined && before.join() !== now.join())
    rejectRequest(
      "plan-outdated",
      `${name} is now on brokers ${now.join(", ")}, but the plan expects ${before.join(", ")}; nothing was moved`,
      { hint: "generate a new plan", extra: { topic, partition, replicas: now } },
    );
}

function plannedReplicas(
  body: ReassignBody,
  chosen: ReadonlySet<string> | null,
  partitions: readonly ClusterPartition[],
  brokers: readonly PlanBroker[],
  room: DiskRoom,
): Map<string, readonly number[]> {
  const { empty = [], replication = null, fewer_replicas: fewerReplicas = false, spread = false } = body;
  const unknown = empty.find((id) => !brokers.some((broker) => broker.id === id));
  if (unknown !== undefined)
    rejectAs(
      "BROKER_ID_NOT_REGISTERED",
      `broker ${unknown} does not exist; the brokers are ${brokers.map(({ id }) => id).join(", ")}`,
    );
  const isChosen = (one: ClusterPartition) => chosen === null || chosen.has(partitionKey(one.topic, one.partition));
  const requested = partitions.filter(isChosen);
  const isDeliberate = replication !== null || body.accept_replication === true;
  const plan = planReplicas({
    brokers,
    partitions: requested,
    room,
    others: partitions.filter((one) => !isChosen(one)),
    goal: { empty: new Set(empty), replication, fewerReplicas, spread, restores: spread && !isDeliberate },
  });
  if (!plan.ok) {
    const { partition, wanted, available } = plan;
    const left =
      available.length === 0
        ? "no broker is available"
        : `only ${available.length === 1 ? "broker" : "brokers"} ${available.join(", ")} can host it`;
    rejectAs(
      "INVALID_REPLICATION_FACTOR",
      `${partition.topic}-${partition.partition} needs ${counted(wanted, "replica")}, but ${left}`,
      {
        topic: partition.topic,
        partition: partition.partition,
        available,
        ...(available.length === 0
          ? {}
          : {
              hint: 'set "fewer_replicas": true to reduce the replication factor to the number of available brokers',
            }),
      },
    );
  }
  return new Map(
    requested.flatMap((one, index) => {
      const replicas = plan.replicas[index]!;
      const isSame = replicas === one.replicas && !(isDeliberate && (one.intendedReplication ?? 0) > replicas.length);
      return isSame ? [] : [[partitionKey(one.topic, one.partition), replicas] as const];
    }),
  );
}
