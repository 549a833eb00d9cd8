/**
 * Builds the requests of transactional producers and read_committed consumers, and extracts the relevant fields of the
 * responses.
 */
import type { ApiRequest } from "@vitrine/broker";
import { errorFromCode, type ErrorName } from "@vitrine/core";
import {
  ApiKey,
  buildBatch,
  newAddOffsetsToTxnRequest,
  newAddPartitionsToTxnRequest,
  newEndTxnRequest,
  newFetchRequest,
  newFetchRequestFetchPartition,
  newFetchRequestFetchTopic,
  newFindCoordinatorRequest,
  newInitProducerIdRequest,
  newProduceRequest,
  newTxnOffsetCommitRequest,
  readControlBatch,
  readRecords,
  splitBatches,
  type AddPartitionsToTxnResponse,
  type FetchResponse,
  type InitProducerIdResponse,
} from "@vitrine/protocol";
import type { ReadRecord } from "./client-requests.ts";

/** Whether a client uses the request versions from before or after KIP-890. */
export type Flow = "old" | "new";

export interface Identity {
  readonly transactionalId: string;
  readonly producerId: number;
  readonly producerEpoch: number;
}

const TIMEOUT_MS = 800;
const encoder = new TextEncoder();
const decoder = new TextDecoder();
const name = (code: number): ErrorName => errorFromCode(code).name;

function request(apiKey: number, apiVersion: number, body: unknown): ApiRequest {
  return { apiKey, apiVersion, clientId: "sim-transactor", body };
}

export function findTransactionCoordinator(transactionalId: string): ApiRequest {
  return request(
    ApiKey.FindCoordinator,
    4,
    newFindCoordinatorRequest({ keyType: 1, coordinatorKeys: [transactionalId] }),
  );
}

export function initProducer(transactionalId: string, transactionTimeoutMs: number): ApiRequest {
  return request(ApiKey.InitProducerId, 5, newInitProducerIdRequest({ transactionalId, transactionTimeoutMs }));
}

/** Reads an InitProducerId or EndTxn response. For AddOffsetsToTxn, only the error is set. */
export function producerOutcome(body: unknown) {
  const { errorCode, producerId, producerEpoch } = body as InitProducerIdResponse;
  return { error: name(errorCode), producerId, producerEpoch };
}

export function addPartition(identity: Identity, topic: string, partition: number): ApiRequest {
  const body = newAddPartitionsToTxnRequest({
    v3AndBelowTransactionalId: identity.transactionalId,
    v3AndBelowProducerId: identity.producerId,
    v3AndBelowProducerEpoch: identity.producerEpoch,
    v3AndBelowTopics: [{ name: topic, partitions: [partition] }],
  });
  return request(ApiKey.AddPartitionsToTxn, 3, body);
}

export function addOutcome(body: unknown): ErrorName {
  const [topic] = (body as AddPartitionsToTxnResponse).resultsByTopicV3AndBelow;
  return name(topic?.resultsByPartition[0]?.partitionErrorCode ?? -1);
}

export function produceInTransaction(
  identity: Identity,
  flow: Flow,
  to: { readonly topic: string; readonly partition: number },
  batch: { readonly values: readonly string[]; readonly sequence: number; readonly timestampMs: number },
): ApiRequest {
  const { transactionalId, producerId, producerEpoch } = identity;
  const records = buildBatch(
    batch.values.map((value) => ({ key: null, value: encoder.encode(value), timestampMs: batch.timestampMs })),
    { producerId, producerEpoch, baseSequence: batch.sequence, isTransactional: true },
  );
  const { topicId } = newFetchRequestFetchTopic();
  const topicData = [{ name: to.topic, topicId, partitionData: [{ index: to.partition, records }] }];
  const body = newProduceRequest({ transactionalId, acks: -1, timeoutMs: TIMEOUT_MS, topicData });
  return request(ApiKey.Produce, flow === "new" ? 12 : 11, body);
}

export function addOffsets(identity: Identity, groupId: string): ApiRequest {
  return request(ApiKey.AddOffsetsToTxn, 3, newAddOffsetsToTxnRequest({ ...identity, groupId }));
}

/** Commits an offset for partition 0, without a member id. */
export function commitInTransaction(
  identity: Identity,
  flow: Flow,
  to: { readonly groupId: string; readonly topic: string },
  committedOffset: number,
): ApiRequest {
  const partitions = [{ partitionIndex: 0, committedOffset, committedLeaderEpoch: -1, committedMetadata: "" }];
  const topics = [{ name: to.topic, partitions }];
  const body = newTxnOffsetCommitRequest({ ...identity, groupId: to.groupId, topics });
  return request(ApiKey.TxnOffsetCommit, flow === "new" ? 5 : 4, body);
}

export function endTransaction(identity: Identity, flow: Flow, committed: boolean): ApiRequest {
  return request(ApiKey.EndTxn, flow === "new" ? 5 : 4, newEndTxnRequest({ ...identity, committed }));
}

export function fetchCommitted(
  from: { readonly topic: string; readonly partition: number },
  fetchOffset: number,
): ApiRequest {
  const partition = newFetchRequestFetchPartition({ partition: from.partition, fetchOffset, partitionMaxBytes: 4_000 });
  const topic = newFetchRequestFetchTopic({ topic: from.topic, partitions: [partition] });
  const body = newFetchRequest({ maxWaitMs: 100, minBytes: 1, maxBytes: 100_000, isolationLevel: 1, topics: [topic] });
  return request(ApiKey.Fetch, 12, body);
}

export interface CommittedRead {
  readonly error: ErrorName;
  readonly records: readonly ReadRecord[];
  /** The next fetch offset. */
  readonly next: number;
  readonly lastStableOffset: number;
  readonly highWatermark: number;
}

/** Filters out aborted transactions as a consumer does, from each one's first offset to its marker. */
export function committedRead(body: unknown, fetchOffset: number): CommittedRead {
  const partition = (body as FetchResponse).responses[0]?.partitions[0];
  const error = name(partition?.errorCode ?? -1);
  const { lastStableOffset = -1, highWatermark = -1 } = partition ?? {};
  const records: ReadRecord[] = [];
  const aborted = [...(partition?.abortedTransactions ?? [])];
  const skipped = new Set<number>();
  let next = fetchOffset;
  if (error === "NONE" && partition?.records)
    for (const { meta, bytes } of splitBatches(partition.records).batches) {
      while (aborted[0] && aborted[0].firstOffset <= meta.lastOffset) skipped.add(aborted.shift()!.producerId);
      if (meta.isControl) {
        if (readControlBatch(bytes)[0]?.type === "ABORT") skipped.delete(meta.producerId);
      } else if (!skipped.has(meta.producerId))
        for (const { offset, value } of readRecords(bytes))
          if (offset >= fetchOffset) records.push({ offset, value: decoder.decode(value ?? new Uint8Array(0)) });
      next = meta.lastOffset + 1;
    }
  return { error, records, next, lastStableOffset, highWatermark };
}
