/** Sends one Fetch request to a leader and decodes the response. */
import { errorCode, errorFromCode, type ErrorName, type NodeId, partitionKey, type Position } from "@vitrine/core";
import type { CallFailure, CallOptions, Engine, TopicInfo } from "@vitrine/kafka-client/engine";
import { type Compression, ProtocolError } from "@vitrine/protocol";
import {
  ApiKey,
  DAMAGED_RANGE_TAG,
  newFetchRequest,
  newFetchRequestFetchPartition,
  tagNumbers,
} from "@vitrine/protocol/types";
import type { FetchResponsePartitionData } from "@vitrine/protocol/types";
import { decodeRecords, type ReadBatch } from "./decode.ts";
import { QUOTA_WAIT_MS_MAX } from "../quota-wait.ts";
import type { LogRecord } from "./log-record.ts";
import { type DamagedRange, DECODE_ERRORS } from "./read-failures.ts";

/** The fetch fails after this many consecutive responses that have only a throttle time. */
const THROTTLED_MAX = 3;
/** Added to the time that the leader may wait for records. */
const RESPONSE_TIMEOUT_MS = 5_000;

interface FetchOptions extends Pick<CallOptions, "onEcho"> {
  readonly leader: NodeId;
  readonly waitMs: number;
  /** The limit for the whole response. */
  readonly bytes: number;
  /** The limit for one partition. Default: `bytes`. */
  readonly partitionBytes?: number;
  readonly isolation: "committed" | "uncommitted";
  readonly signal?: AbortSignal;
  /** A broker handles a connection's requests in order, so a shared one makes the fetch wait for produce requests. */
  readonly dedicatedConnection?: boolean;
  /** Decoding of a partition stops at the batch that reaches it. */
  readonly recordsMax?: number;
  readonly readBatch?: ReadBatch | undefined;
  /** By partition, for one topic: the first batch is decoded from this offset on, even before the position. */
  readonly firstOffsets?: ReadonlyMap<number, number>;
  readonly rackId?: string;
}

/** The fetch position of each partition. */
interface FetchTopic {
  readonly topic: TopicInfo;
  readonly positions: ReadonlyMap<number, Position>;
}

export interface PartitionChunk {
  readonly partition: number;
  readonly error: ErrorName;
  /** With CORRUPT_MESSAGE from a Vitrine broker. */
  readonly damaged?: DamagedRange;
  /** The offset from which the leader's log differs from what the reader has seen (KIP-595). */
  readonly divergesAt: number | null;
  readonly records: readonly LogRecord[];
  /** The codec of the first compressed batch. */
  readonly compression: Compression;
  /** After everything that was decoded, including control batches and aborted records. */
  readonly next: Position;
  /** The high watermark, or the last stable offset. */
  readonly end: number;
  readonly highWatermark: number;
  readonly logStart: number;
}

export type Outcome<Result> =
  | ({ readonly ok: true } & Result)
  | { readonly ok: false; readonly reason: CallFailure | ErrorName };

interface TopicChunks {
  readonly chunks: readonly PartitionChunk[];
}

export async function fetchFromLeader(engine: Engine, plan: FetchOptions & FetchTopic): Promise<Outcome<TopicChunks>> {
  const outcome = await fetchTopicsFromLeader(engine, { ...plan, topics: [plan] });
  return outcome.ok ? { ok: true, chunks: outcome.topics[0]?.chunks ?? [] } : outcome;
}

/** The result has the topics in the order of the request. A topic may occur repeatedly, with different partitions. */
export async function fetchTopicsFromLeader(
  engine: Engine,
  plan: FetchOptions & { readonly topics: readonly FetchTopic[] },
): Promise<Outcome<{ readonly topics: readonly TopicChunks[] }>> {
  const outcome = await fetchRows(engine, plan);
  if (!outcome.ok) return outcome;
  const topics = plan.topics.map(({ topic, positions }) => {
    const chunks: PartitionChunk[] = [];
    for (const [partition, position] of positions) {
      const row = outcome.rows.get(partitionKey(topic.name, partition));
      if (row !== undefined) chunks.push(chunkOf(row, position, plan));
    }
    return { chunks };
  });
  return { ok: true, topics };
}

/** The undecoded response of each partition, by `partitionKey`. */
export async function fetchRows(
  engine: Engine,
  plan: FetchOptions & { readonly topics: readonly FetchTopic[] },
): Promise<Outcome<{ readonly rows: ReadonlyMap<string, FetchResponsePartitionData> }>> {
  const request = newFetchRequest({
    maxWaitMs: plan.waitMs,
    minBytes: plan.waitMs > 0 ? 1 : 0,
    maxBytes: plan.bytes,
    rackId: plan.rackId ?? "",
    isolationLevel: plan.isolation === "committed" ? 1 : 0,
    topics: plan.topics.map(({ topic, positions }) => ({
      topic: topic.name,
      topicId: topic.topicId,
      partitions: [...positions].map(([partition, position]) =>
        newFetchRequestFetchPartition({
          partition,
          currentLeaderEpoch: topic.partitions[partition]?.leaderEpoch ?? -1,
          fetchOffset: position.offset,
          lastFetchedEpoch: position.epoch,
          partitionMaxBytes: plan.partitionBytes ?? plan.bytes,
        }),
      ),
    })),
  });
  const call = () =>
    engine.call(ApiKey.Fetch, request, {
      to: { node: plan.leader },
      timeoutMs: plan.waitMs + RESPONSE_TIMEOUT_MS,
      longPoll: plan.waitMs > 0 || plan.dedicatedConnection === true,
      onEcho: plan.onEcho,
      ...(plan.signal === undefined ? {} : { signal: plan.signal }),
    });
  let result = await call();
  // The engine waits for the throttle time before it sends the next request.
  for (let n = 1; result.ok && result.body.throttleTimeMs > 0 && result.body.responses.length === 0; n++) {
    if (n === THROTTLED_MAX || result.body.throttleTimeMs > QUOTA_WAIT_MS_MAX)
      return { ok: false, reason: "THROTTLING_QUOTA_EXCEEDED" };
    result = await call();
  }
  if (!result.ok) return result;
  if (result.body.errorCode !== 0) return { ok: false, reason: errorFromCode(result.body.errorCode).name };
  const names = new Map(plan.topics.map(({ topic }) => [topic.topicId, topic.name]));
  const rows = new Map<string, FetchResponsePartitionData>();
  for (const { topic, topicId, partitions } of result.body.responses)
    for (const row of partitions) rows.set(partitionKey(topic || (names.get(topicId) ?? ""), row.partitionIndex), row);
  return { ok: true, rows };
}

/** The broker has verified the checksum, so a batch that cannot be decoded is the same on every replica. */
function chunkOf(response: FetchResponsePartitionData, from: Position, options: FetchOptions): PartitionChunk {
  try {
    return decodedChunk(response, from, options);
  } catch (failure) {
    if (!(failure instanceof ProtocolError)) throw failure;
    // The batch is not damaged, even if the decoder reports CORRUPT_MESSAGE.
    const error = DECODE_ERRORS.has(failure.errorName) ? failure.errorName : "INVALID_RECORD";
    return decodedChunk({ ...response, errorCode: errorCode(error), records: null }, from, options);
  }
}

function decodedChunk(
  response: FetchResponsePartitionData,
  from: Position,
  { isolation, recordsMax, readBatch, firstOffsets }: FetchOptions,
): PartitionChunk {
  const error = errorFromCode(response.errorCode).name;
  const diverges =
    response.divergingEpoch.endOffset >= 0 ? Math.min(response.divergingEpoch.endOffset, from.offset) : null;
  const bytes = error === "NONE" && diverges === null ? response.records : null;
  const aborted = isolation === "committed" ? (response.abortedTransactions ?? []) : [];
  // A position below the log start offset is served only after a clear, which removed the records in between.
  const isCleared = error === "NONE" && diverges === null && from.offset < response.logStartOffset;
  const next = isCleared ? { ...from, offset: response.logStartOffset, epoch: -1 } : from;
  // A batch may still have records below the log start offset.
  const retained = Math.max(firstOffsets?.get(response.partitionIndex) ?? Infinity, response.logStartOffset);
  const decoded =
    bytes === null || bytes.length === 0
      ? { records: [], next, compression: "none" as const }
      : decodeRecords(bytes, from, aborted, recordsMax, readBatch, Math.min(retained, from.offset));
  const stable = response.lastStableOffset < 0 ? response.highWatermark : response.lastStableOffset;
  const damaged = error === "CORRUPT_MESSAGE" ? tagNumbers(response, DAMAGED_RANGE_TAG) : null;
  return {
    partition: response.partitionIndex,
    error,
    ...(damaged?.length === 2 && { damaged: { from: damaged[0]!, upTo: damaged[1]! } }),
    divergesAt: diverges,
    ...decoded,
    end: isolation === "committed" ? stable : response.highWatermark,
    highWatermark: response.highWatermark,
    logStart: Math.max(0, response.logStartOffset),
  };
}
