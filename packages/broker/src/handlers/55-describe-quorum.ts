/**
 * DescribeQuorum, versions 0 to 2: voters and observers with their log end offsets, as the quorum leader sees them. Any
 * broker forwards a client's request to the leader. A non-leader responds to another node's request with
 * NOT_LEADER_OR_FOLLOWER. v2 adds directory ids and voter endpoints.
 */
import { errorCode, ZERO_UUID } from "@vitrine/core";
import {
  newDescribeQuorumResponse,
  newDescribeQuorumResponsePartitionData,
  newDescribeQuorumResponseReplicaState,
  type DescribeQuorumRequest,
} from "@vitrine/protocol/types";
import { METADATA_TOPIC } from "../quorum/metadata-topic.ts";
import type { Handler } from "../requests/request.ts";

const FORWARD_TIMEOUT_MS = 30_000;

export const describeQuorum: Handler = (parts, request, from, reply) => {
  const { runtime, quorum } = parts;
  const body = request.body as DescribeQuorumRequest;
  const view = quorum.raft.view();
  const rejection = unknownTopicResponse(body);
  if (rejection) {
    reply(rejection);
    return;
  }
  if (from.listener === "client" && view.role !== "leader") {
    const origin = { clientId: request.clientId, apiVersion: request.apiVersion };
    parts.channel.forward(
      request.apiKey,
      body,
      FORWARD_TIMEOUT_MS,
      (result) => {
        if (result.ok) reply(result.body as object);
        else reply(newDescribeQuorumResponse({ errorCode: errorCode("NOT_CONTROLLER") }));
      },
      { principal: from.principal, origin },
    );
    return;
  }
  const states = quorum.raft.replicaStates(runtime.nowMs);
  const wallOf = (monotonicMs: number) =>
    monotonicMs < 0 ? -1 : Math.round(runtime.clock.wallMs() - (runtime.nowMs - monotonicMs));
  // Directory ids and endpoints exist since v2.
  const isNewer = request.apiVersion < 0 || request.apiVersion >= 2;
  const stateOf = (isVoter: boolean) =>
    states
      .filter((state) => state.isVoter === isVoter)
      .map((state) =>
        newDescribeQuorumResponseReplicaState({
          replicaId: state.nodeId,
          replicaDirectoryId: isNewer && state.nodeId === runtime.config.nodeId ? runtime.store.directoryId : ZERO_UUID,
          logEndOffset: state.logEndOffset,
          lastFetchTimestamp: wallOf(state.lastFetchMs),
          lastCaughtUpTimestamp: wallOf(state.lastCaughtUpMs),
        }),
      );
  const leads = view.role === "leader";
  const partition = newDescribeQuorumResponsePartitionData({
    partitionIndex: 0,
    errorCode: errorCode(leads ? "NONE" : "NOT_LEADER_OR_FOLLOWER"),
    leaderId: view.leaderId,
    leaderEpoch: view.epoch,
    highWatermark: leads ? view.highWatermark : -1,
    currentVoters: stateOf(true),
    observers: stateOf(false),
  });
  const nodes = (isNewer ? runtime.config.voters : []).map(({ nodeId, host, port }) => ({
    nodeId,
    listeners: [{ name: "PEER", host, port }],
  }));
  reply(newDescribeQuorumResponse({ topics: [{ topicName: METADATA_TOPIC, partitions: [partition] }], nodes }));
};

/** Returns an error response if the request names anything but partition 0 of the metadata topic, otherwise null. */
function unknownTopicResponse(body: DescribeQuorumRequest): object | null {
  if (body.topics.length === 0) return null; // in-process requests name no topic
  if (body.topics.length > 1) return newDescribeQuorumResponse({ errorCode: errorCode("INVALID_REQUEST") });
  const isKnown = body.topics.every(
    ({ topicName, partitions }) =>
      topicName === METADATA_TOPIC && partitions.length === 1 && partitions[0]?.partitionIndex === 0,
  );
  if (isKnown) return null;
  return newDescribeQuorumResponse({
    topics: body.topics.map(({ topicName, partitions }) => ({
      topicName,
      partitions: partitions.map(({ partitionIndex }) =>
        newDescribeQuorumResponsePartitionData({ partitionIndex, errorCode: errorCode("UNKNOWN_TOPIC_OR_PARTITION") }),
      ),
    })),
  });
}
