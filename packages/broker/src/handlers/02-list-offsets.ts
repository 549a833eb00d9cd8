/**
 * ListOffsets, versions 1 to 11: looks up an offset by timestamp or by one of the special values.
 *
 * - -1 (latest): the high watermark, or the last stable offset with isolation level 1. Returns OFFSET_NOT_AVAILABLE
 *   (LEADER_NOT_AVAILABLE before v5) until the high watermark covers everything that earlier leaders may have
 *   acknowledged (KIP-207).
 * - -2 (earliest) and -4 (earliest local): the log start offset. -5 (latest tiered) and -6 (earliest pending upload):
 *   -1, because there is no tiered storage.
 * - t >= 0: the first record with timestamp >= t, below the same limit, or -1 if there is none. -3: the record with the
 *   largest timestamp. The request is parked while the disk is searched. While the high watermark lags after an
 *   election, a match below it is returned; only an empty result fails as for -1.
 * - A special value that the request version does not define returns UNSUPPORTED_VERSION.
 * - A partition that the request lists twice returns INVALID_REQUEST in each place (B114).
 * - A partition with the private tag of `key-ranges.ts` is searched for the offset ranges of a key instead.
 * - With `CONDITIONS_TAG`, it returns the latest records of keys (CW7).
 * - With `FETCH_STARTS_TAG`, it also returns where a client's connections began to fetch the partition.
 *   `GROUP_START_TAG` adds where that client's group began.
 * - Only the leader responds, even to requests from replicas, which no longer send this request.
 */
import { errorCode, type ErrorName, Offset } from "@vitrine/core";
import type { Batch } from "@vitrine/storage/log";
import { findRecordByTime, ProtocolError, type TimedOffset } from "@vitrine/protocol";
import {
  CONDITIONS_TAG,
  INTERNAL_OPERATIONS,
  keyQueryOf,
  keyReadOf,
  type KeyReadQuery,
  latestQueryOf,
  type ListOffsetsRequest,
  type ListOffsetsRequestListOffsetsPartition,
  type ListOffsetsResponseListOffsetsPartitionResponse,
  newListOffsetsResponse,
  newListOffsetsResponseListOffsetsPartitionResponse,
  payloadOf,
  tagData,
} from "@vitrine/protocol/types";
import type { Partition } from "@vitrine/replication";
import type { BrokerParts, Handler } from "../requests/request.ts";
import { previewRetention } from "../log/retention-preview.ts";
import { isMetered, quotaClient } from "../quotas/request-meter.ts";
import type { SearchRange } from "../runtime/runtime.ts";
import { serveLatestQuery } from "../conditions/latest-query.ts";
import { FetchStarts } from "./fetch-starts.ts";
import { KeySearches } from "./key-ranges.ts";
import { readErrorFor } from "../repair/read-error.ts";

const READ_COMMITTED = 1;
const LATEST = -1;
const EARLIEST = -2;
const MAX_TIMESTAMP = -3;
const EARLIEST_LOCAL = -4;
const LATEST_TIERED = -5;
const EARLIEST_PENDING_UPLOAD = -6;

/** The first request version that supports each special timestamp. */
const KNOWN_SINCE: ReadonlyMap<number, number> = new Map([
  [LATEST, 1],
  [EARLIEST, 1],
  [MAX_TIMESTAMP, 7],
  [EARLIEST_LOCAL, 8],
  [LATEST_TIERED, 9],
  [EARLIEST_PENDING_UPLOAD, 11],
]);

export const listOffsets: Handler = (parts, request, from, reply) => {
  const body = request.body as ListOffsetsRequest;
  const changes = payloadOf(body, INTERNAL_OPERATIONS.previewRetention);
  const keySearches = new KeySearches(parts.runtime);
  const fetchStarts = new FetchStarts(parts, body);
  // Only fetches count towards a byte rate.
  const hasQuota = () => isMetered(request, from) && parts.quotas.maxFetchBytes(quotaClient(request, from)) < Infinity;
  const repeated = repeatedPartitions(body);
  let waiting = 1;
  const done = () => {
    waiting -= 1;
    if (waiting === 0) reply(newListOffsetsResponse({ topics }));
  };
  const topics = body.topics.map((topic) => {
    const found = parts.image().topicsByName.get(topic.name);
    // OFFSET_NOT_AVAILABLE exists since v5, and the leader epoch field since v4.
    const isOld = request.apiVersion >= 0 && request.apiVersion < 5;
    const includesEpoch = request.apiVersion < 0 || request.apiVersion >= 4;
    const changed = changes && found ? parts.partitions.topicConfigWith(topic.name, changes) : null;
    const partitions = topic.partitions.map((requested) => {
      const response = newListOffsetsResponseListOffsetsPartitionResponse({ partitionIndex: requested.partitionIndex });
      if (repeated.has(`${topic.name} ${requested.partitionIndex}`)) {
        response.errorCode = errorCode("INVALID_REQUEST");
        return response;
      }
      if (!isKnown(requested.timestamp, request.apiVersion)) {
        response.errorCode = errorCode("UNSUPPORTED_VERSION");
        return response;
      }
      const partition = found && parts.partitions.current(found.id, requested.partitionIndex);
      if (!partition) {
        const exists = found?.partitions.has(requested.partitionIndex) ?? false;
        response.errorCode = errorCode(exists ? "NOT_LEADER_OR_FOLLOWER" : "UNKNOWN_TOPIC_OR_PARTITION");
        return response;
      }
      waiting += 1;
      if (changed && partition.isLeader) {
        previewRetention(parts.runtime, parts.shares.retention, partition, changed, response, done);
        return response;
      }
      const starts = fetchStarts.tagsFor(found, requested, partition);
      if (starts) response.unknownTags = starts;
      const keyRead = keyReadOf(requested);
      const reader = {
        asReplica: body.replicaId >= 0,
        readsCommitted: body.isolationLevel === READ_COMMITTED,
        keySearches,
        keyRead: keyRead?.topicId === found.id && !hasQuota() ? keyRead : null,
      };
      find(parts, partition, requested, reader, response, () => {
        if (!includesEpoch) response.leaderEpoch = -1;
        if (isOld && response.errorCode === errorCode("OFFSET_NOT_AVAILABLE"))
          response.errorCode = errorCode("LEADER_NOT_AVAILABLE");
        done();
      });
      return response;
    });
    return { name: topic.name, partitions };
  });
  done();
};

/** B114. Returns each as its topic and index, such as "orders 0". An entry with a private tag is a query of its own. */
function repeatedPartitions({ topics }: ListOffsetsRequest): ReadonlySet<string> {
  const [seen, repeated] = [new Set<string>(), new Set<string>()];
  for (const { name, partitions } of topics)
    for (const { partitionIndex } of partitions.filter(({ unknownTags }) => !unknownTags?.length)) {
      const key = `${name} ${partitionIndex}`;
      (seen.has(key) ? repeated : seen).add(key);
    }
  return repeated;
}

function isKnown(timestamp: number, apiVersion: number): boolean {
  const since = KNOWN_SINCE.get(timestamp);
  return timestamp >= 0 || (since !== undefined && (apiVersion < 0 || apiVersion >= since));
}

interface Lookup {
  readonly asReplica: boolean;
  readonly readsCommitted: boolean;
  readonly keySearches: KeySearches;
  readonly keyRead: KeyReadQuery | null;
}

function find(
  parts: BrokerParts,
  partition: Partition,
  requested: ListOffsetsRequestListOffsetsPartition,
  { keySearches, keyRead, ...reader }: Lookup,
  response: ListOffsetsResponseListOffsetsPartitionResponse,
  done: () => void,
): void {
  const fail = (error: ErrorName) => {
    response.errorCode = errorCode(error);
    done();
  };
  const settle = (offset: number, timestampMs: number, leaderEpoch: number) => {
    response.offset = offset;
    response.timestamp = timestampMs;
    response.leaderEpoch = leaderEpoch;
    done();
  };
  const error = partition.checkLeaderEpoch(requested.currentLeaderEpoch);
  if (error) return fail(error);
  if (tagData(requested, CONDITIONS_TAG))
    return serveLatestQuery(parts, partition, latestQueryOf(requested), response, done);
  const keyQuery = keyQueryOf(requested);
  if (keyQuery) return keySearches.add(partition, { ...keyQuery, read: keyRead }, response, done);
  const { log } = partition;
  const latest = partition.latestOffset({ ...reader, currentLeaderEpoch: requested.currentLeaderEpoch });
  /**
   * A new leader cannot report "no match" yet: its predecessor may have acknowledged a matching record above the
   * current high watermark (KIP-207).
   */
  const settleNone = () => (latest.ok ? settle(-1, -1, -1) : fail(latest.error));
  let timestampMs = requested.timestamp;
  switch (requested.timestamp) {
    case LATEST:
      return latest.ok ? settle(latest.offset, -1, partition.leaderEpoch) : fail(latest.error);
    case EARLIEST:
    case EARLIEST_LOCAL:
      return settle(log.logStartOffset, -1, log.epochs.epochAt(log.logStartOffset));
    case LATEST_TIERED:
    case EARLIEST_PENDING_UPLOAD:
      return settle(-1, -1, -1);
    case MAX_TIMESTAMP:
      timestampMs = log.maxTimestampMs;
      if (timestampMs < 0) return settleNone();
      break;
    default:
      break;
  }
  const search = (range: SearchRange) =>
    parts.runtime.findTimestamp(log, timestampMs, range, (found) => {
      if (!found.ok) return fail(readErrorFor(partition, found.error));
      const { batch } = found;
      if (!batch) return settleNone();
      const record = recordIn(batch, timestampMs, log.logStartOffset);
      if (typeof record === "string") fail(record);
      else if (record) settle(record.offset, record.timestampMs, batch.meta.leaderEpoch);
      // The matching record was compacted or is below the log start offset, so continue after this batch.
      else search({ ...range, from: Offset(batch.meta.lastOffset + 1) });
    });
  const readable = reader.readsCommitted ? log.lastStableOffset : log.highWatermark;
  search({ upTo: latest.ok ? latest.offset : readable });
}

/** Finds the batch's first record at or after the timestamp. Returns an error name if the batch cannot be decoded. */
function recordIn(batch: Batch, timestampMs: number, logStart: Offset): TimedOffset | ErrorName | null {
  try {
    return findRecordByTime(batch.bytes, timestampMs, logStart);
  } catch (error) {
    if (error instanceof ProtocolError) return error.errorName;
    throw error;
  }
}
