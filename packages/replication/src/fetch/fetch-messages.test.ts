import { Offset, Uuid } from "@vitrine/core";
import {
  newFetchResponse,
  newFetchResponseFetchableTopicResponse,
  newFetchResponsePartitionData,
} from "@vitrine/protocol/types";
import { expect, test } from "vitest";
import { alterPartitionOutcomes, toAlterPartitionRequest } from "../leader/alter-partition-messages.ts";
import { fetcherId, toSessionRequest, toFetchRequest, toPlannedResponse } from "./fetch-messages.ts";
import { partitionKey } from "./planned-fetch.ts";

const TOPIC = Uuid("AAAAAAAAAAAAAAAAAAAAAQ");
const DIRECTORY = Uuid("AAAAAAAAAAAAAAAAAAAAAg");
const position = {
  fetchOffset: Offset(12),
  lastFetchedEpoch: 4,
  durableEndOffset: Offset(9),
  currentLeaderEpoch: 5,
  logStartOffset: Offset(2),
};

test("F1 a fetch carries both follower positions, with the durable end offset in a private tag", () => {
  const planned = {
    leader: 1,
    requestId: 1,
    maxWaitMs: 500,
    minBytes: 1,
    maxBytes: 1000,
    sessionId: 7,
    sessionEpoch: 3,
    partitions: [{ topicId: TOPIC, topicName: "t", partitionIndex: 6, maxBytes: 100, ...position }],
    forgotten: [{ topicId: TOPIC, topicName: "t", partitionIndex: 8 }],
  };
  const request = toFetchRequest(planned, { replicaId: 3, brokerEpoch: 44, directoryId: DIRECTORY });
  expect([fetcherId(request), request.replicaState.replicaEpoch]).toEqual([3, 44]);
  expect(toSessionRequest(request)).toEqual({
    sessionId: 7,
    sessionEpoch: 3,
    brokerEpoch: 44,
    isFollower: true,
    partitions: [{ topicId: TOPIC, topicName: "", partitionIndex: 6, maxBytes: 100, ...position }],
    forgotten: [{ topicId: TOPIC, topicName: "", partitionIndex: 8 }],
  });
});

test("F2 a response is split by partition", () => {
  const records = new Uint8Array([1]);
  const data = newFetchResponsePartitionData({
    partitionIndex: 6,
    errorCode: 1,
    highWatermark: 8,
    logStartOffset: 2,
    records,
  });
  const response = newFetchResponse({
    sessionId: 7,
    responses: [newFetchResponseFetchableTopicResponse({ topicId: TOPIC, partitions: [data] })],
  });
  const [reply] = toPlannedResponse(response).partitions;
  expect(reply).toEqual({
    key: partitionKey({ topicId: TOPIC, index: 6 }),
    error: "OFFSET_OUT_OF_RANGE",
    highWatermark: 8,
    logStartOffset: 2,
    divergingEpoch: { epoch: -1, endOffset: -1 },
    records,
  });
});

test("P15 one AlterPartition request carries many partitions, and an omitted partition has no response", () => {
  const item = (partitionIndex: number) => ({
    topicId: TOPIC,
    partitionIndex,
    leaderEpoch: 2,
    partitionEpoch: 9,
    newIsrWithEpochs: [{ brokerId: 1, brokerEpoch: 44 }],
    leaderRecoveryState: 0,
  });
  const request = toAlterPartitionRequest({ brokerId: 1, brokerEpoch: 44 }, [item(0), item(1)]);
  expect(request.topics.map(({ partitions }) => partitions.map((partition) => partition.partitionIndex))).toEqual([
    [0, 1],
  ]);
  expect(alterPartitionOutcomes(null)({ topicId: TOPIC, partitionIndex: 0 })).toEqual({
    ok: false,
    error: "no-response",
  });
  const empty = { throttleTimeMs: 0, errorCode: 0, topics: [] };
  expect(alterPartitionOutcomes(empty)({ topicId: TOPIC, partitionIndex: 0 })).toEqual({
    ok: false,
    error: "no-response",
  });
  expect(alterPartitionOutcomes({ ...empty, errorCode: 41 })({ topicId: TOPIC, partitionIndex: 0 })).toEqual({
    ok: false,
    error: "NOT_CONTROLLER",
  });
});
