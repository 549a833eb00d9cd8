/**
 * AlterPartition: a leader proposes its new ISR (KIP-497, KIP-841, KIP-903). The order of the checks is part of the
 * protocol.
 */
import { errorCode, type ErrorName, type NodeId } from "@vitrine/core";
import { changedPartition } from "../image/apply.ts";
import type { Command, ReplyOf } from "../controller-types.ts";
import { type MetadataImage, type TopicImage, isActive } from "../image/image.ts";
import type { PartitionImage } from "../image/partition-map.ts";
import { NO_LEADER_CHANGE } from "../image/records.ts";
import {
  type AlterPartitionRequest,
  type AlterPartitionRequestPartitionData,
  type AlterPartitionResponsePartitionData,
  DISCARDS_TAG,
  INTERNAL_OPERATIONS,
  jsonTag,
  payloadOf,
} from "@vitrine/protocol/types";
import { recordDiscards } from "./discards.ts";
import { checkBrokerEpoch, type Control, type Draft, uncleanElectionOf } from "./draft.ts";
import { proposeChange } from "./partition-updates.ts";
import { applyReplicaReports } from "./replica-reports.ts";

export function alterPartition(
  control: Control,
  draft: Draft,
  { request }: Command<"alterPartition">,
): ReplyOf<"alterPartition"> {
  const stale = checkBrokerEpoch(draft.image, request.brokerId, request.brokerEpoch);
  if (stale) return { throttleTimeMs: 0, errorCode: errorCode(stale.error), topics: [] };
  applyReplicaReports(control, draft, request);
  const discards = payloadOf(request, INTERNAL_OPERATIONS.reportDiscards);
  if (discards !== null) recordDiscards(draft, request.brokerId, discards);
  return {
    // A 0.6.0 broker repeats its reports until it gets this confirmation.
    ...(discards !== null && { unknownTags: [jsonTag(DISCARDS_TAG, true)] }),
    throttleTimeMs: 0,
    errorCode: 0,
    topics: request.topics.map(({ topicId, partitions }) => ({
      topicId,
      partitions: partitions.map((proposal) => {
        const topic = draft.image.topicsById.get(topicId);
        if (!topic) return errorResult(proposal, "UNKNOWN_TOPIC_ID");
        return alterOne(control, draft, request, topic, proposal);
      }),
    })),
  };
}

function alterOne(
  control: Control,
  draft: Draft,
  request: AlterPartitionRequest,
  topic: TopicImage,
  proposal: AlterPartitionRequestPartitionData,
): AlterPartitionResponsePartitionData {
  const partitionId = proposal.partitionIndex;
  const partition = topic.partitions.get(partitionId);
  if (!partition) return errorResult(proposal, "UNKNOWN_TOPIC_OR_PARTITION");
  const error = checkProposal(draft.image, request.brokerId, partition, proposal);
  if (error) return errorResult(proposal, error);
  const ref = { topic, partitionId, partition };
  const outcome = proposeChange(control, draft, ref, {
    election: uncleanElectionOf(draft.image, topic.name, control.settings) ? "unclean" : "any",
    isr: proposedIsr(proposal).map((member) => member.brokerId),
    recoveryState: proposal.leaderRecoveryState === 1 ? "RECOVERING" : "RECOVERED",
  });
  if (!outcome) return accepted(proposal, partition);
  draft.add([outcome.record]);
  const { leader } = outcome.record;
  if (leader !== NO_LEADER_CHANGE && leader !== request.brokerId) return errorResult(proposal, "NEW_LEADER_ELECTED");
  return accepted(proposal, changedPartition(partition, outcome.record));
}

/** Returns the error for an invalid proposal, or null. */
function checkProposal(
  image: MetadataImage,
  sender: NodeId,
  partition: PartitionImage,
  proposal: AlterPartitionRequestPartitionData,
): ErrorName | null {
  // A leader with newer epochs got them from a newer controller, so this controller is stale (KAFKA-14154).
  if (proposal.leaderEpoch > partition.leaderEpoch || proposal.partitionEpoch > partition.partitionEpoch)
    return "NOT_CONTROLLER";
  if (proposal.leaderEpoch < partition.leaderEpoch) return "FENCED_LEADER_EPOCH";
  if (partition.leader !== sender) return "INVALID_REQUEST";
  if (proposal.partitionEpoch < partition.partitionEpoch) return "INVALID_UPDATE_VERSION";
  const isr = proposedIsr(proposal);
  const ids = isr.map((member) => member.brokerId);
  if (new Set(ids).size !== ids.length || !ids.every((id) => partition.replicas.includes(id))) return "INVALID_REQUEST";
  if (!ids.includes(sender)) return "INVALID_REQUEST";
  const recovering = proposal.leaderRecoveryState === 1;
  if (recovering && ids.length > 1) return "INVALID_REQUEST";
  if (recovering && partition.leaderRecoveryState === "RECOVERED") return "INVALID_REQUEST";
  return isr.every((member) => mayJoin(image, member)) ? null : "INELIGIBLE_REPLICA";
}

interface ProposedMember {
  readonly brokerId: NodeId;
  /** -1 skips the check. */
  readonly brokerEpoch: number;
}

/** Version 3 carries broker epochs; older versions carry only ids. */
function proposedIsr(proposal: AlterPartitionRequestPartitionData): readonly ProposedMember[] {
  if (proposal.newIsrWithEpochs.length > 0) return proposal.newIsrWithEpochs;
  return proposal.newIsr.map((brokerId) => ({ brokerId, brokerEpoch: -1 }));
}

/**
 * A broker must not join the ISR if it is fenced, is shutting down, or has restarted since its fetch (KAFKA-13916,
 * KIP-903).
 */
function mayJoin(image: MetadataImage, { brokerId, brokerEpoch }: ProposedMember): boolean {
  return isActive(image, brokerId) && (brokerEpoch === -1 || image.brokers.get(brokerId)?.epoch === brokerEpoch);
}

function accepted(
  { partitionIndex }: AlterPartitionRequestPartitionData,
  partition: PartitionImage,
): AlterPartitionResponsePartitionData {
  return {
    partitionIndex,
    errorCode: 0,
    leaderId: partition.leader,
    leaderEpoch: partition.leaderEpoch,
    isr: [...partition.isr],
    leaderRecoveryState: partition.leaderRecoveryState === "RECOVERING" ? 1 : 0,
    partitionEpoch: partition.partitionEpoch,
  };
}

function errorResult(
  { partitionIndex }: AlterPartitionRequestPartitionData,
  error: ErrorName,
): AlterPartitionResponsePartitionData {
  return {
    partitionIndex,
    errorCode: errorCode(error),
    leaderId: 0,
    leaderEpoch: 0,
    isr: [],
    leaderRecoveryState: 0,
    partitionEpoch: 0,
  };
}
