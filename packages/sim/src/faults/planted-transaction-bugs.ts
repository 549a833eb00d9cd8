/**
 * Planted transaction bugs, injected into the log, inter-broker requests and the client requests that a broker
 * receives.
 */
import type { ApiRequest } from "@vitrine/broker";
import { errorCode } from "@vitrine/core";
import type { Batch, PartitionLog, ProducerCheck, ReadSpec } from "@vitrine/storage/log";
import {
  ApiKey,
  newFetchRequestFetchTopic,
  newOffsetCommitRequest,
  type AddPartitionsToTxnResponse,
  type AllocateProducerIdsResponse,
  type EndTxnRequest,
  type FetchRequest,
  type TxnOffsetCommitRequest,
  type WriteTxnMarkersRequest,
} from "@vitrine/protocol";

export const PLANTED_TRANSACTION_BUGS = [
  {
    bug: "stable-is-committed",
    is: "the last stable offset is the high watermark",
    profile: "transactions",
    seeds: 10,
  },
  { bug: "aborted-list-is-empty", is: "fetch responses omit aborted transactions", profile: "transactions", seeds: 10 },
  {
    bug: "isolation-is-forgotten",
    is: "a read_committed fetch is treated as read_uncommitted",
    profile: "transactions",
    seeds: 10,
  },
  {
    bug: "marker-inverted",
    is: "markers sent to another broker swap commit and abort",
    profile: "transactions",
    seeds: 10,
    firstSeed: 2,
  },
  {
    bug: "one-partition-gets-no-marker",
    is: "a transaction ends in all partitions but one",
    profile: "transactions",
    seeds: 10,
  },
  {
    bug: "abort-commits",
    is: "the coordinator treats every EndTxn as a commit",
    profile: "transactions",
    seeds: 10,
  },
  {
    bug: "decision-is-not-written",
    is: "one __transaction_state record in five is dropped",
    profile: "transactions",
    seeds: 20,
    firstSeed: 2,
  },
  {
    bug: "offsets-count-at-once",
    is: "a transaction's offsets are committed before the transaction",
    profile: "transactions",
    seeds: 20,
    firstSeed: 4,
  },
  {
    bug: "producer-ids-come-twice",
    is: "all brokers hand out the same producer ids",
    profile: "transactions",
    seeds: 40,
    firstSeed: 2,
  },
  {
    bug: "no-producer-fencing",
    is: "a fenced producer can still write",
    profile: "transactions",
    seeds: 40,
    firstSeed: 2,
  },
] as const;

type Bugs = ReadonlySet<string>;

/** The log overrides that implement these bugs. */
export function transactionOverrides(log: PartitionLog, bugs: Bugs): Partial<Record<keyof PartitionLog, unknown>> {
  const overrides: Partial<Record<keyof PartitionLog, unknown>> = {};
  if (bugs.has("stable-is-committed"))
    Object.defineProperty(overrides, "lastStableOffset", { get: () => log.highWatermark });
  if (bugs.has("aborted-list-is-empty"))
    overrides.readTail = (spec: ReadSpec) => {
      const read = log.readTail(spec);
      return read.kind === "batches" && read.aborted ? { ...read, aborted: [] } : read;
    };
  if (bugs.has("no-producer-fencing"))
    overrides.producers = new Proxy(log.producers, {
      get(producers, key) {
        if (key === "check") return (meta: Batch["meta"]) => unfenced(producers.check(meta));
        const value: unknown = Reflect.get(producers, key, producers);
        return typeof value === "function" ? value.bind(producers) : value;
      },
    });
  const isDropped = dropPredicate(log, bugs);
  if (isDropped)
    overrides.append = (batch: Batch) => {
      if (!isDropped(batch)) log.append(batch);
    };
  return overrides;
}

function unfenced(check: ProducerCheck): ProducerCheck {
  return check.kind === "error" && check.error === "INVALID_PRODUCER_EPOCH" ? { kind: "ok" } : check;
}

/** Returns a predicate for the batches that the log drops, or null. */
function dropPredicate({ descriptor }: PartitionLog, bugs: Bugs): ((batch: Batch) => boolean) | null {
  if (bugs.has("one-partition-gets-no-marker") && descriptor.partition === 1) return ({ meta }) => meta.isControl;
  if (!bugs.has("decision-is-not-written") || descriptor.topicName !== "__transaction_state") return null;
  let decisions = 0;
  return () => {
    decisions += 1;
    return decisions % 5 === 0;
  };
}

/** Injects bugs into a client's request. */
export function corruptTransactionRequest(request: ApiRequest, bugs: Bugs): ApiRequest {
  if (request.apiKey === ApiKey.Fetch && bugs.has("isolation-is-forgotten"))
    return { ...request, body: { ...(request.body as FetchRequest), isolationLevel: 0 } };
  if (request.apiKey === ApiKey.EndTxn && bugs.has("abort-commits"))
    return { ...request, body: { ...(request.body as EndTxnRequest), committed: true } };
  if (request.apiKey === ApiKey.TxnOffsetCommit && bugs.has("offsets-count-at-once")) {
    const { groupId, topics } = request.body as TxnOffsetCommitRequest;
    return { ...request, apiKey: ApiKey.OffsetCommit, apiVersion: 9, body: commitAtOnce(groupId, topics) };
  }
  return request;
}

function commitAtOnce(groupId: string, topics: TxnOffsetCommitRequest["topics"]) {
  const { topicId } = newFetchRequestFetchTopic();
  return newOffsetCommitRequest({ groupId, topics: topics.map((topic) => ({ ...topic, topicId })) });
}

/** Injects bugs into an inter-broker request. */
export function corruptPeerRequest(apiKey: number, body: unknown, bugs: Bugs): unknown {
  if (apiKey !== ApiKey.WriteTxnMarkers) return body;
  const { markers } = body as WriteTxnMarkersRequest;
  if (!bugs.has("marker-inverted")) return body;
  return {
    markers: markers.map((marker) => ({ ...marker, transactionResult: !marker.transactionResult })),
  } satisfies WriteTxnMarkersRequest;
}

/** Injects bugs into an inter-broker response. */
export function corruptPeerResponse(apiKey: number, body: unknown, bugs: Bugs): unknown {
  if (apiKey === ApiKey.AddPartitionsToTxn && bugs.has("no-producer-fencing"))
    return clearFencingErrors(body as AddPartitionsToTxnResponse);
  if (apiKey === ApiKey.AllocateProducerIds && bugs.has("producer-ids-come-twice"))
    return { ...(body as AllocateProducerIdsResponse), producerIdStart: 0 } satisfies AllocateProducerIdsResponse;
  return body;
}

const FENCED: readonly number[] = [errorCode("INVALID_PRODUCER_EPOCH"), errorCode("PRODUCER_FENCED")];

function clearFencingErrors(body: AddPartitionsToTxnResponse): AddPartitionsToTxnResponse {
  const resultsByTransaction = body.resultsByTransaction.map((result) => ({
    ...result,
    topicResults: result.topicResults.map((topic) => ({
      ...topic,
      resultsByPartition: topic.resultsByPartition.map((partition) =>
        FENCED.includes(partition.partitionErrorCode) ? { ...partition, partitionErrorCode: 0 } : partition,
      ),
    })),
  }));
  return { ...body, resultsByTransaction };
}
