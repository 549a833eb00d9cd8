/** Converts between the `alterPartition` effects of many partitions and one Kafka AlterPartition message. */
import { errorFromCode, type NodeId } from "@vitrine/core";
import {
  type AlterPartitionRequest,
  type AlterPartitionResponse,
  newAlterPartitionRequest,
  newAlterPartitionRequestBrokerState,
  newAlterPartitionRequestPartitionData,
  newAlterPartitionRequestTopicData,
} from "@vitrine/protocol/types";
import type { AlterPartitionItem, AlterPartitionOutcome } from "../types.ts";

/** One request for all items of a turn. */
export function toAlterPartitionRequest(
  broker: { readonly brokerId: NodeId; readonly brokerEpoch: number },
  items: readonly AlterPartitionItem[],
): AlterPartitionRequest {
  const topics = Map.groupBy(items, (item) => item.topicId);
  return newAlterPartitionRequest({
    ...broker,
    topics: [...topics].map(([topicId, topicItems]) =>
      newAlterPartitionRequestTopicData({
        topicId,
        partitions: topicItems.map((item) =>
          newAlterPartitionRequestPartitionData({
            partitionIndex: item.partitionIndex,
            leaderEpoch: item.leaderEpoch,
            newIsrWithEpochs: item.newIsrWithEpochs.map((state) => newAlterPartitionRequestBrokerState(state)),
            leaderRecoveryState: item.leaderRecoveryState,
            partitionEpoch: item.partitionEpoch,
          }),
        ),
      }),
    ),
  });
}

/** Returns a lookup of each partition's outcome. It is "no-response" if `response` is null or omits the partition. */
export function alterPartitionOutcomes(
  response: AlterPartitionResponse | null,
): (item: Pick<AlterPartitionItem, "topicId" | "partitionIndex">) => AlterPartitionOutcome {
  if (!response) return () => NO_RESPONSE;
  if (response.errorCode !== 0) return () => ({ ok: false, error: errorFromCode(response.errorCode).name });
  const topics = new Map(
    response.topics.map(({ topicId, partitions }) => [
      topicId,
      new Map(partitions.map((data) => [data.partitionIndex, data])),
    ]),
  );
  return ({ topicId, partitionIndex }) => {
    const data = topics.get(topicId)?.get(partitionIndex);
    if (!data) return NO_RESPONSE;
    if (data.errorCode !== 0) return { ok: false, error: errorFromCode(data.errorCode).name };
    const { leaderId, leaderEpoch, isr, partitionEpoch, leaderRecoveryState } = data;
    return { ok: true, leaderId, leaderEpoch, isr, partitionEpoch, leaderRecoveryState };
  };
}

const NO_RESPONSE: AlterPartitionOutcome = { ok: false, error: "no-response" };
