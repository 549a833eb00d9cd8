/** Requests about partition logs: their start, epochs and size, and Vitrine's extensions of ListOffsets. */
import {
  errorFromCode,
  type ErrorName,
  type NodeId,
  partitionKey,
  type TopicPartition,
  type ClientIdentity,
  type Membership,
} from "@vitrine/core";
import type { CallFailure, Engine, TopicInfo } from "@vitrine/kafka-client/engine";
import { ProtocolError, readRecords, splitBatches } from "@vitrine/protocol";
import {
  ACCEPT_LOSS_TAG,
  ApiKey,
  type DeleteRecordsRequest,
  type DeleteRecordsResponse,
  jsonTag,
  type KeySearchResult,
  keyBatchesOf,
  type KeyReadQuery,
  keyReadTags,
  keyResultOf,
  keyQueryTag,
  type ListOffsetsRequest,
  type LossDecision,
  newDeleteRecordsRequest,
  newDescribeLogDirsRequest,
  newListOffsetsRequest,
  newOffsetForLeaderEpochRequest,
  numberTag,
  FETCH_STARTS_TAG,
  GROUP_START_TAG,
  RETENTION_TAG,
  tagJson,
} from "@vitrine/protocol/types";
import { ADMIN_MS, type ChangeOptions, check } from "../requests/admin-call.ts";
import { Attempts } from "../requests/attempts.ts";
import { fail, failureOf } from "../failure.ts";
import { byTopic } from "../groups/fetch-offsets.ts";
import type { LogRecord } from "../read/log-record.ts";
import { EARLIEST, LATEST } from "../read/list-offsets.ts";
import type { ConfigChanges } from "./configs.ts";
import { leaderCall } from "../requests/leader-call.ts";

const EPOCHS_MS = 2_000;
const EXTENSION_MS = 5_000;
const BULK_DELETE_MS = 2_000;
const COMPACT_ONLY_MESSAGE =
  "the topic's cleanup.policy is only compact; write a tombstone for each key, or set it to compact,delete";

export type PartitionEnd = TopicPartition & { readonly offset: number };

export interface DeleteRecordsOptions extends Pick<ChangeOptions, "errorPrefix"> {
  /** Throws to end the retries. The request names the topic, so a retry would also apply to a recreated one. */
  readonly beforeAttempt?: () => void;
}

export async function deleteRecords(
  engine: Engine,
  { topic, partition }: TopicPartition,
  offset: number,
  { errorPrefix = `records of ${topic}-${partition} cannot be deleted`, beforeAttempt }: DeleteRecordsOptions,
): Promise<number> {
  const result = await callDeleteRecords(
    engine,
    topic,
    { partitionIndex: partition, offset },
    errorPrefix,
    beforeAttempt,
  );
  const code = result?.errorCode ?? -1;
  // The response has no message, and the error's own text names no policy.
  const message = errorFromCode(code).name === "POLICY_VIOLATION" ? COMPACT_ONLY_MESSAGE : null;
  check(code, message, errorPrefix, { topic, partition });
  return result?.lowWatermark ?? -1;
}

/** Sends one request to each leader. A partition that fails there gets its own request, with retries and errors. */
export async function deleteRecordsOfAll(engine: Engine, ends: readonly PartitionEnd[]): Promise<void> {
  const byLeader = Map.groupBy(
    ends,
    ({ topic, partition }) => engine.topic(topic)?.partitions[partition]?.leader ?? -1,
  );
  const deleteAt = async ([node, led]: [NodeId, PartitionEnd[]]) => {
    const topics = Array.from(
      Map.groupBy(led, ({ topic }) => topic),
      ([name, rows]) => ({
        name,
        partitions: rows.map(({ partition, offset }) => ({ partitionIndex: partition, offset })),
      }),
    );
    const request = newDeleteRecordsRequest({ topics, timeoutMs: BULK_DELETE_MS });
    const options = { to: { node }, timeoutMs: BULK_DELETE_MS };
    const result = node < 0 ? null : await engine.call(ApiKey.DeleteRecords, request, options);
    const done = new Set<string>();
    for (const { name, partitions } of result?.ok ? result.body.topics : [])
      for (const row of partitions) if (row.errorCode === 0) done.add(partitionKey(name, row.partitionIndex));
    const failed = led.filter(({ topic, partition }) => !done.has(partitionKey(topic, partition)));
    await Promise.all(failed.map((end) => deleteRecords(engine, end, end.offset, {})));
  };
  await Promise.all(Array.from(byLeader, deleteAt));
}

export async function acceptLoss(
  engine: Engine,
  { topic, partition }: TopicPartition,
  force: boolean,
): Promise<LossDecision> {
  const errorPrefix = `the loss in ${topic}-${partition} cannot be accepted`;
  // Apache Kafka ignores the tag, and with offset 0 it deletes nothing.
  const row = { partitionIndex: partition, offset: 0, unknownTags: [numberTag(ACCEPT_LOSS_TAG, force ? 1 : 0)] };
  const result = await callDeleteRecords(engine, topic, row, errorPrefix);
  const decision = result && (tagJson(result, ACCEPT_LOSS_TAG) as LossDecision | null);
  if (decision) return decision;
  const code = result?.errorCode ?? -1;
  // Only Apache Kafka rejects compacted and internal topics.
  if (!["POLICY_VIOLATION", "INVALID_TOPIC_EXCEPTION"].includes(errorFromCode(code).name))
    check(code, null, errorPrefix, { topic, partition });
  return fail(failureOf("UNSUPPORTED_VERSION", `${errorPrefix}: only Vitrine's brokers support this`));
}

async function callDeleteRecords(
  engine: Engine,
  topic: string,
  row: DeleteRecordsRequest["topics"][number]["partitions"][number],
  errorPrefix: string,
  beforeAttempt?: () => void,
) {
  const topics = [{ name: topic, partitions: [row] }];
  const resultOf = (response: DeleteRecordsResponse) => response.topics[0]?.partitions[0];
  const attempts = new Attempts();
  const request = {
    apiKey: ApiKey.DeleteRecords,
    body: newDeleteRecordsRequest({ topics, timeoutMs: ADMIN_MS }),
    errorOf: (response: DeleteRecordsResponse) => resultOf(response)?.errorCode ?? -1,
    retriable: ["NOT_LEADER_OR_FOLLOWER", "LEADER_NOT_AVAILABLE"],
    attempts,
    beforeAttempt,
  } as const;
  const response = await leaderCall(engine, { topic, partition: row.partitionIndex }, request);
  attempts.checkResponse(response, errorPrefix);
  return resultOf(response);
}

export interface EpochEnd {
  /** The newest epoch that is not above the requested one; -1 if there is none. */
  readonly leaderEpoch: number;
  readonly endOffset: number;
}

export async function epochEnds(
  engine: Engine,
  node: NodeId,
  topic: string,
  epochs: ReadonlyMap<number, number>,
): Promise<Map<number, EpochEnd>> {
  const partitions = Array.from(epochs, ([partition, leaderEpoch]) => ({
    partition,
    currentLeaderEpoch: -1,
    leaderEpoch,
  }));
  const request = newOffsetForLeaderEpochRequest({ topics: [{ topic, partitions }] });
  const result = await engine.call(ApiKey.OffsetForLeaderEpoch, request, { to: { node }, timeoutMs: EPOCHS_MS });
  const rows = result.ok ? (result.body.topics[0]?.partitions ?? []) : [];
  return new Map(rows.filter(({ errorCode }) => errorCode === 0).map((row) => [row.partition, row]));
}

export interface LogDir {
  readonly error: ErrorName;
  /** -1 if the broker does not report it. */
  readonly usableBytes: number;
  readonly totalBytes: number;
  /** A future replica is being copied from another directory of the same broker. */
  readonly replicas: readonly (TopicPartition & { readonly sizeBytes: number; readonly isFuture: boolean })[];
}

export async function describeLogDirs(
  engine: Engine,
  node: NodeId,
  only: readonly TopicPartition[] | null,
  timeoutMs: number,
): Promise<LogDir[] | null> {
  const topics = only && Object.entries(byTopic(only)).map(([topic, partitions]) => ({ topic, partitions }));
  const request = newDescribeLogDirsRequest({ topics });
  const result = await engine.call(ApiKey.DescribeLogDirs, request, { to: { node }, timeoutMs });
  if (!result.ok) return null;
  return result.body.results.map((dir) => ({
    error: errorFromCode(dir.errorCode).name,
    usableBytes: dir.usableBytes,
    totalBytes: dir.totalBytes,
    replicas: dir.topics.flatMap(({ name, partitions }) =>
      partitions.map((row) => ({
        topic: name,
        partition: row.partitionIndex,
        sizeBytes: row.partitionSize,
        isFuture: row.isFutureKey,
      })),
    ),
  }));
}

/** Sends ListOffsets with tagged fields to the leaders. Returns each partition's result, or why there is none. */
async function taggedListOffsets(
  engine: Engine,
  topic: TopicInfo,
  partitions: readonly Omit<ListOffsetsRequest["topics"][number]["partitions"][number], "currentLeaderEpoch">[],
  tags: Pick<ListOffsetsRequest, "unknownTags"> = {},
) {
  // A Vitrine broker reads its disk for these, and writes must not wait behind them on the connection.
  const longPoll = engine.connections === null;
  const byLeader = Map.groupBy(partitions, ({ partitionIndex }) => topic.partitions[partitionIndex]?.leader ?? -1);
  const results = Array.from(byLeader, async ([node, led]) => {
    const topics = [{ name: topic.name, partitions: led.map((row) => ({ ...row, currentLeaderEpoch: -1 })) }];
    const request = newListOffsetsRequest({ replicaId: -1, timeoutMs: EXTENSION_MS, topics, ...tags });
    const result =
      node === -1
        ? ({ ok: false, reason: "LEADER_NOT_AVAILABLE" } as const)
        : await engine.call(ApiKey.ListOffsets, request, { to: { node }, timeoutMs: EXTENSION_MS, longPoll });
    const rows = new Map(result.ok ? result.body.topics[0]?.partitions.map((row) => [row.partitionIndex, row]) : []);
    return led.map(({ partitionIndex: partition }) => {
      const row = rows.get(partition);
      const error = result.ok ? errorFromCode(row?.errorCode ?? -1).name : result.reason;
      return { partition, error, row: error === "NONE" ? row : undefined };
    });
  });
  return (await Promise.all(results)).flat();
}

export interface RetentionPreview {
  readonly partition: number;
  readonly logStart: number;
  readonly newLogStart: number;
  /** Null if the leader cannot count them. */
  readonly deletedBytes: number | null;
}

export async function previewRetention(
  engine: Engine,
  topic: TopicInfo,
  changes: ConfigChanges,
): Promise<RetentionPreview[]> {
  const partitions = topic.partitions.map(({ partition }) => ({ partitionIndex: partition, timestamp: EARLIEST }));
  const tags = { unknownTags: [jsonTag(RETENTION_TAG, changes)] };
  return (await taggedListOffsets(engine, topic, partitions, tags)).flatMap(({ partition, row }) => {
    const preview = row && (tagJson(row, RETENTION_TAG) as { log_start: number; bytes: number } | null);
    if (!preview) return [];
    const deletedBytes = preview.bytes < 0 ? null : preview.bytes;
    return [{ partition, logStart: preview.log_start, newLogStart: row.offset, deletedBytes }];
  });
}

export interface FetchStartsQuery {
  /** The owner of each partition. */
  readonly clients: ReadonlyMap<number, ClientIdentity>;
  readonly withinMs: number;
  /** Of the owners' group, on the clock of the partitions' leader; empty if they are unknown. */
  readonly memberships: readonly Membership[];
}

export async function fetchStarts(engine: Engine, topic: TopicInfo, query: FetchStartsQuery) {
  const { clients, withinMs, memberships } = query;
  const partitions = Array.from(clients, ([partitionIndex, { clientId, host }]) => ({
    partitionIndex,
    timestamp: LATEST,
    unknownTags: [jsonTag(FETCH_STARTS_TAG, { clientId, host, withinMs })],
  }));
  const tags = { unknownTags: [jsonTag(GROUP_START_TAG, memberships)] };
  return (await taggedListOffsets(engine, topic, partitions, tags)).flatMap(({ partition, row }) => {
    if (!row) return [];
    const offsets = tagJson(row, FETCH_STARTS_TAG) as number[] | null;
    return [{ partition, offsets, groupStart: tagJson(row, GROUP_START_TAG) as number | null }];
  });
}

export type KeyQuery = Parameters<typeof keyQueryTag>[0] & { readonly partition: number };

export interface KeyLocation {
  readonly partition: number;
  readonly error: ErrorName | CallFailure;
  /** Null after an error, and from a broker without a key index. */
  readonly ranges: KeySearchResult | null;
}

export async function locateKey(
  engine: Engine,
  topic: TopicInfo,
  queries: readonly KeyQuery[],
): Promise<KeyLocation[]> {
  const partitions = queries.map(({ partition, ...query }) => ({
    partitionIndex: partition,
    timestamp: LATEST,
    unknownTags: [keyQueryTag(query)],
  }));
  const results = await taggedListOffsets(engine, topic, partitions);
  return results.map(({ partition, error, row }) => ({ partition, error, ranges: row ? keyResultOf(row) : null }));
}

export type KeyRead = Omit<KeyReadQuery, "topicId">;

export async function readKeys(
  engine: Engine,
  topic: TopicInfo,
  reads: ReadonlyMap<number, KeyRead>,
): Promise<Map<number, LogRecord[][]>> {
  const partitions = Array.from(reads, ([partitionIndex, read]) => ({
    partitionIndex,
    timestamp: LATEST,
    unknownTags: keyReadTags({ ...read, topicId: topic.topicId }),
  }));
  const results = await taggedListOffsets(engine, topic, partitions);
  return new Map(
    results.map(({ partition, row }) => [partition, decodeRanges(keyBatchesOf(row ?? {}), reads.get(partition)!)]),
  );
}

function decodeRanges(batches: readonly Uint8Array[], { ranges }: KeyRead): LogRecord[][] {
  const decoded: LogRecord[][] = [];
  try {
    for (const [at, bytes] of batches.entries()) {
      const { from, upTo } = ranges[at]!;
      const records: LogRecord[] = [];
      for (const batch of splitBatches(bytes).batches)
        for (const record of readRecords(batch.bytes))
          if (record.offset >= from && record.offset < upTo) records.push(record);
      decoded.push(records);
    }
  } catch (error) {
    // The caller's fetch of that range reports it.
    if (!(error instanceof ProtocolError)) throw error;
  }
  return decoded;
}
