/**
 * Splits batched requests for older brokers that accept only one item per request, and merges the responses, so that
 * callers handle a single format. Pure.
 */
import { ZERO_UUID } from "@vitrine/core";
import {
  ApiKey,
  type DeleteTopicsRequest,
  type FindCoordinatorRequest,
  type FindCoordinatorResponse,
  newFindCoordinatorRequest,
  newFindCoordinatorResponse,
  newOffsetFetchRequest,
  newOffsetFetchResponse,
  type OffsetFetchRequest,
  type OffsetFetchResponse,
} from "@vitrine/protocol/types";

interface EarlierForm {
  readonly bodies: readonly object[];
  /** Takes one response per body, in the same order. */
  merge(responses: readonly unknown[]): object;
}

/** Returns null if this version accepts the request unchanged. */
export function earlierForm(apiKey: number, apiVersion: number, body: unknown): EarlierForm | null {
  // Before Kafka 2.8 the request has only `topicNames`.
  if (apiKey === ApiKey.DeleteTopics && apiVersion < 6)
    return { bodies: [{ ...(body as DeleteTopicsRequest), topics: [] }], merge: ([response]) => response as object };
  // Before Kafka 2.5 a producer cannot state its current epoch (KIP-360).
  if (apiKey === ApiKey.InitProducerId && apiVersion < 3)
    return { bodies: [{ ...(body as object), producerId: -1, producerEpoch: -1 }], merge: ([only]) => only as object };
  // Batched FindCoordinator and OffsetFetch requests need Kafka 3.0 (KIP-699, KIP-709).
  if (apiKey === ApiKey.FindCoordinator && apiVersion < 4) return findCoordinator(body as FindCoordinatorRequest);
  return apiKey === ApiKey.OffsetFetch && apiVersion < 8 ? offsetFetch(body as OffsetFetchRequest) : null;
}

function findCoordinator({ keyType, coordinatorKeys }: FindCoordinatorRequest): EarlierForm {
  return {
    bodies: coordinatorKeys.map((key) => newFindCoordinatorRequest({ key, keyType })),
    merge: (responses) =>
      newFindCoordinatorResponse({
        coordinators: (responses as readonly FindCoordinatorResponse[]).map((response, at) => {
          const { nodeId, host, port, errorCode, errorMessage } = response;
          return { key: coordinatorKeys[at]!, nodeId, host, port, errorCode, errorMessage };
        }),
      }),
  };
}

function offsetFetch({ groups, requireStable }: OffsetFetchRequest): EarlierForm {
  return {
    bodies: groups.map(({ groupId, topics }) => newOffsetFetchRequest({ groupId, topics, requireStable })),
    merge: (responses) =>
      newOffsetFetchResponse({
        groups: (responses as readonly OffsetFetchResponse[]).map(({ topics, errorCode }, at) => ({
          groupId: groups[at]!.groupId,
          topics: topics.map((topic) => ({ ...topic, topicId: ZERO_UUID })),
          errorCode,
        })),
      }),
  };
}
