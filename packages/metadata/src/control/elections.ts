/** ElectLeaders, and the automatic return of leadership to preferred leaders. */
import { errorCode, type NodeId, type Rejection } from "@vitrine/core";
import type {
  ElectLeadersResponsePartitionResult,
  ElectLeadersResponseReplicaElectionResult,
} from "@vitrine/protocol/types";
import type { Command, ReplyOf } from "../controller-types.ts";
import { isActive } from "../image/image.ts";
import { type MetadataRecord, NO_LEADER } from "../image/records.ts";
import { type Control, type Draft, errorFields, reject, uncleanElectionOf } from "./draft.ts";
import { emitUncleanElection, proposeChange } from "./partition-updates.ts";

/** Maximum elections per automatic rebalance, which bounds the batch size and the disruption. */
const REBALANCE_MAX = 1_000;

/** Maximum elections after a config change, because they must fit in one metadata batch. */
const LEADERLESS_MAX = 10_000;

type Kind = "preferred" | "unclean";

export function electLeaders(
  control: Control,
  draft: Draft,
  { request }: Command<"electLeaders">,
): ReplyOf<"electLeaders"> {
  const kind: Kind | null = request.electionType === 0 ? "preferred" : request.electionType === 1 ? "unclean" : null;
  if (kind === null) return { throttleTimeMs: 0, errorCode: errorCode("INVALID_REQUEST"), replicaElectionResults: [] };
  const all = request.topicPartitions === null;
  const wanted =
    request.topicPartitions ??
    [...draft.image.topicsByName.values()].map(({ name, partitions }) => ({
      topic: name,
      partitions: [...partitions.keys()],
    }));
  const results: ElectLeadersResponseReplicaElectionResult[] = [];
  for (const { topic, partitions } of wanted) {
    const partitionResult: ElectLeadersResponsePartitionResult[] = [];
    for (const partitionId of partitions) {
      const rejection = electOne(control, draft, topic, partitionId, kind);
      // A request for all partitions omits those that need no election.
      if (all && rejection?.error === "ELECTION_NOT_NEEDED") continue;
      partitionResult.push({ partitionId, ...errorFields(rejection) });
    }
    if (!all || partitionResult.length > 0) results.push({ topic, partitionResult });
  }
  return { throttleTimeMs: 0, errorCode: 0, replicaElectionResults: results };
}

function electOne(
  control: Control,
  draft: Draft,
  topicName: string,
  partitionId: number,
  kind: Kind,
): Rejection | null {
  const topic = draft.image.topicsByName.get(topicName);
  const partition = topic?.partitions.get(partitionId);
  if (!topic || !partition)
    return reject("UNKNOWN_TOPIC_OR_PARTITION", `No such partition as ${topicName}-${partitionId}`);
  if (kind === "preferred" ? partition.leader === partition.replicas[0] : partition.leader !== NO_LEADER)
    return reject("ELECTION_NOT_NEEDED", "Leader election not needed for topic partition.");
  const [longest] = control.logEnds.ranked(draft.image, partition);
  const wanted = { election: kind, ...(longest !== undefined && { mayLead: (id: NodeId) => id === longest }) };
  const outcome = proposeChange(control, draft, { topic, partitionId, partition }, wanted);
  const leader = outcome?.record.leader ?? NO_LEADER;
  if (!outcome || leader < 0 || (kind === "preferred" && leader !== partition.replicas[0]))
    return kind === "preferred"
      ? reject("PREFERRED_LEADER_NOT_AVAILABLE", "The preferred leader was not available.")
      : reject("ELIGIBLE_LEADERS_NOT_AVAILABLE", "No replica of the partition is alive.");
  draft.add([outcome.record]);
  if (outcome.unclean) emitUncleanElection(draft, topic, partitionId, leader);
  return null;
}

/** Elects leaders for offline partitions after unclean election was enabled. Any beyond the limit need ElectLeaders. */
export function electLeaderless(control: Control, draft: Draft): void {
  let left = LEADERLESS_MAX;
  for (const topic of draft.image.topicsByName.values()) {
    if (![...topic.partitions.values()].some(({ leader }) => leader === NO_LEADER)) continue;
    if (!uncleanElectionOf(draft.image, topic.name, control.settings)) continue;
    for (const [partitionId, partition] of topic.partitions)
      if (partition.leader === NO_LEADER && left-- > 0) electOne(control, draft, topic.name, partitionId, "unclean");
  }
}

/** Runs preferred elections for brokers whose imbalance exceeds `leader.imbalance.per.broker.percentage`. */
export function rebalanceLeaders(control: Control, draft: Draft): void {
  // Clients are already looking for new leaders, and a second move would add to their pause.
  for (const broker of draft.image.brokers.values()) if (broker.inControlledShutdown && !broker.fenced) return;
  const unbalanced = unbalancedBrokers(draft, control.settings.leaderImbalancePerBrokerPercentage);
  if (unbalanced.size === 0) return;
  const records: MetadataRecord[] = [];
  for (const topic of draft.image.topicsById.values())
    for (const [partitionId, partition] of topic.partitions) {
      const preferred = partition.replicas[0];
      if (records.length === REBALANCE_MAX || preferred === undefined) break;
      if (!unbalanced.has(preferred) || partition.leader === preferred) continue;
      const outcome = proposeChange(control, draft, { topic, partitionId, partition }, { election: "preferred" });
      if (outcome && outcome.record.leader === preferred) records.push(outcome.record);
    }
  if (records.length === 0) return;
  draft.add(records);
  draft.emit({ type: "leaders-rebalanced", partitions: records.length });
}

function unbalancedBrokers(draft: Draft, percentage: number): Set<NodeId> {
  const own = new Map<NodeId, { preferred: number; elsewhere: number }>();
  for (const topic of draft.image.topicsById.values())
    for (const { replicas, leader } of topic.partitions.values()) {
      const [id] = replicas;
      if (id === undefined || !isActive(draft.image, id)) continue;
      const count = own.get(id) ?? { preferred: 0, elsewhere: 0 };
      count.preferred++;
      if (leader !== id) count.elsewhere++;
      own.set(id, count);
    }
  const unbalanced = new Set<NodeId>();
  for (const [id, { preferred, elsewhere }] of own) if (elsewhere * 100 > preferred * percentage) unbalanced.add(id);
  return unbalanced;
}
