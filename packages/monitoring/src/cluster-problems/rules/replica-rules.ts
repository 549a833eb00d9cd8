/** Problems of replicas: offline, out of sync, damaged, or holding back compaction. */
import type { ReplicaDamage } from "@vitrine/api";
import { partitionKey } from "@vitrine/core";
import type { PartitionInfo } from "@vitrine/kafka-client/engine";
import { advice } from "./advice.ts";
import { broker, type BrokerFacts, faultsOf, hasExited, unfitKey } from "./broker-facts.ts";
import { amount, BRIEF_MS, type Finding, findingKey, SUSTAINED_MS, topicViewers } from "./finding.ts";
import { acceptLoss } from "./loss-rules.ts";

export function* replicaFindings(facts: BrokerFacts): Generator<Finding> {
  yield* availabilityFindings(facts);
  for (const [topic, replicas] of facts.damage) yield damageFinding(topic, replicas);
  for (const [id, holds] of Map.groupBy(facts.compactionHolds, (hold) => hold.id))
    yield compactionFinding(id, [...new Set(holds.map(({ topic }) => topic))]);
}

function* availabilityFindings({ nodes, degraded, adding, setAside }: BrokerFacts): Generator<Finding> {
  // Without a quorum, the metadata still names them as leaders.
  const gone = new Set(nodes.filter((node) => hasExited(node) || node.state === "fenced").map(({ id }) => id));
  const isOffline = ({ leader }: PartitionInfo) => leader < 0 || gone.has(leader);
  const outOfSync = new Map<number, Map<string, number>>();
  // A follower cannot catch up with a leader that it cannot reach, which is no fault of its own.
  const unreachable = nodes.filter(({ fitness }) => fitness?.faults.some(({ reason }) => reason === "unreachable"));
  const blockedBy = new Map<number, Set<string>>();
  for (const { name, partitions, minInsyncReplicas } of degraded) {
    const isSetAside = ({ partition }: PartitionInfo) => setAside.has(partitionKey(name, partition));
    // Their replicas have no leader to catch up with, and the loss has the next step.
    for (const { partition, leader, replicas, isr } of partitions.filter((at) => !isSetAside(at)))
      for (const id of replicas) {
        if (isr.includes(id) || adding.get(partitionKey(name, partition))?.includes(id)) continue;
        if (leader < 0 && !gone.has(id) && replicas.some((other) => gone.has(other))) continue;
        if (unreachable.some((node) => node.id === leader))
          blockedBy.set(id, (blockedBy.get(id) ?? new Set<string>()).add(unfitKey(leader)));
        const topics = outOfSync.get(id) ?? new Map<string, number>();
        outOfSync.set(id, topics.set(name, (topics.get(name) ?? 0) + 1));
      }
    const isBelow = (at: PartitionInfo) =>
      at.isr.length <
      Math.min(minInsyncReplicas, at.replicas.length - (adding.get(partitionKey(name, at.partition))?.length ?? 0));
    const loss = partitions.some(isSetAside) ? [findingKey("data-loss", { type: "topic", name })] : [];
    yield* topicFindings("partitions-offline", name, partitions.filter(isOffline), loss);
    yield* topicFindings(
      "below-min-isr",
      name,
      partitions.filter((at) => !isOffline(at) && isBelow(at)),
    );
  }
  for (const [id, topics] of outOfSync)
    yield {
      kind: "under-replicated",
      resource: broker(id),
      severity: "warning",
      title: `Replicas on broker ${id} are out of sync`,
      evidence: Array.from(topics, ([topic, count]) => ({
        text: `${topic} has ${amount(count, "under-replicated partition")}`,
        audience: topicViewers(topic),
      })),
      nextStep:
        "If the broker is running and does not catch up, check its disk, its network and replication throttles.",
      audience: (viewer) => viewer.seesCluster || topics.keys().some((topic) => viewer.canSee("topic", topic)),
      pendingMs: SUSTAINED_MS,
      causes: [...faultsOf(id), ...(blockedBy.get(id) ?? [])],
    };
}

function* topicFindings(
  kind: "partitions-offline" | "below-min-isr",
  name: string,
  partitions: readonly PartitionInfo[],
  directCauses: readonly string[] = [],
): Generator<Finding> {
  if (partitions.length === 0) return;
  const isOffline = kind === "partitions-offline";
  const missing = partitions.flatMap(({ replicas, isr }) => replicas.filter((id) => isOffline || !isr.includes(id)));
  const brokers = [...new Set(missing)].toSorted((a, b) => a - b);
  const count = amount(partitions.length, "partition");
  yield {
    kind,
    resource: { type: "topic", name },
    severity: "critical",
    title: `Topic ${name} has ${count} ${isOffline ? "offline" : "below min.insync.replicas"}`,
    evidence: [isOffline ? "Reads and writes fail without a leader" : "Writes with acks=all get NOT_ENOUGH_REPLICAS"],
    nextStep: `Restore the replicas on ${brokers.length === 1 ? "broker" : "brokers"} ${brokers.join(", ")}.`,
    audience: topicViewers(name),
    pendingMs: BRIEF_MS,
    causes: [
      ...directCauses,
      ...brokers.flatMap(faultsOf),
      ...brokers.map((id) => findingKey("under-replicated", broker(id))),
    ],
  };
}

/** It is not folded into the broker's failure, whose advice does not cover a broker that stays away. */
function compactionFinding(id: number, topics: readonly string[]): Finding {
  return {
    kind: "compaction-held",
    resource: broker(id),
    severity: "warning",
    title: `Broker ${id} holds back compaction`,
    evidence: topics.map((topic) => ({
      text: `${topic} keeps expired tombstones or transaction markers until the broker has applied them`,
      audience: topicViewers(topic),
    })),
    nextStep:
      `Start broker ${id}, or reassign its partitions if it will not return. If it is running, check that it is ` +
      "upgraded, that its log cleaner is enabled and that it has free disk space.",
    audience: (viewer) => viewer.seesCluster || topics.some((topic) => viewer.canSee("topic", topic)),
    pendingMs: SUSTAINED_MS,
  };
}

function damageFinding(name: string, replicas: readonly ReplicaDamage[]): Finding {
  const lost = replicas.find(({ state }) => state === "no-copy");
  return {
    kind: "replica-damaged",
    resource: { type: "topic", name },
    severity: lost ? "critical" : "warning",
    title: `Topic ${name} has damaged records${lost ? " without a good copy" : ""}`,
    evidence: replicas.map((at) => `${amount(at.offsets, "offset")} of ${name}-${at.partition} on broker ${at.broker}`),
    nextStep: lost
      ? advice`Start any stopped replica, restore the data file, or run ${acceptLoss(name, lost.partition)}.`
      : "Check the broker's disk. The records are being copied from another replica.",
    audience: topicViewers(name),
  };
}
