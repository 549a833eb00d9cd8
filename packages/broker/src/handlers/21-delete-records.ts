/**
 * DeleteRecords, versions 0 to 2: advances a partition's log start offset on its leader.
 *
 * - The offset is exclusive, and -1 means the high watermark. An offset above the high watermark gets
 *   OFFSET_OUT_OF_RANGE.
 * - The response waits until every live replica has advanced its log start offset (`lowWatermark`). On timeout it
 *   returns REQUEST_TIMED_OUT with the current low watermark.
 * - Rejected, in this order: unknown partitions, client requests for internal topics (INVALID_TOPIC_EXCEPTION),
 *   partitions led by another broker, and compact-only topics (POLICY_VIOLATION), except at the offset of a clear.
 * - With ACCEPT_LOSS_TAG, the leader gives up its damaged offsets instead (DR8), also in internal and compacted topics.
 * - With COMPACTION_TAG, any replica is compacted instead (`compact-now.ts`).
 */
import { errorCode, isInternalTopic, type ActionChange, type ErrorName } from "@vitrine/core";
import { describeRanges } from "@vitrine/storage/log";
import type { TopicConfig } from "@vitrine/metadata";
import {
  ACCEPT_LOSS_TAG,
  COMPACTION_TAG,
  jsonTag,
  newDeleteRecordsResponse,
  newDeleteRecordsResponseDeleteRecordsPartitionResult,
  tagData,
  tagNumber,
  type DeleteRecordsRequest,
  type DeleteRecordsResponseDeleteRecordsPartitionResult,
} from "@vitrine/protocol/types";
import type { Partition } from "@vitrine/replication";
import { clearedOffset } from "../log/cleared-offsets.ts";
import { partitionLogKey } from "../replicas/partitions.ts";
import type { BrokerParts, Handler } from "../requests/request.ts";
import { recordAction } from "./audit.ts";
import { compactNow } from "./compact-now.ts";

interface Waiting {
  readonly partition: Partition;
  readonly offset: number;
  readonly result: DeleteRecordsResponseDeleteRecordsPartitionResult;
}

export const deleteRecords: Handler = (parts, request, from, reply) => {
  const body = request.body as DeleteRecordsRequest;
  if (tagData(body, COMPACTION_TAG) !== null) return compactNow(parts, request, from, reply);
  const { runtime, purgatory } = parts;
  const pending = new Set<Waiting>();
  const changes: ActionChange[] = [];
  const losses: ActionChange[] = [];
  const topics = body.topics.map((topic) => {
    const found = parts.image().topicsByName.get(topic.name);
    const partitions = topic.partitions.map((requested) => {
      const result = newDeleteRecordsResponseDeleteRecordsPartitionResult({
        partitionIndex: requested.partitionIndex,
        lowWatermark: -1,
      });
      const partition = found && parts.partitions.current(found.id, requested.partitionIndex);
      const lossTag = tagNumber(requested, ACCEPT_LOSS_TAG);
      const isCleared =
        requested.offset > 0 && requested.offset === clearedOffset(parts, topic.name, requested.partitionIndex);
      if (!found?.partitions.has(requested.partitionIndex)) result.errorCode = errorCode("UNKNOWN_TOPIC_OR_PARTITION");
      else if (isInternalTopic(topic.name) && from.listener === "client" && lossTag === null)
        result.errorCode = errorCode("INVALID_TOPIC_EXCEPTION");
      else if (!partition?.isLeader) result.errorCode = errorCode("NOT_LEADER_OR_FOLLOWER");
      else if (lossTag !== null) {
        const loss = parts.repairs.acceptLoss(partition.log.descriptor.key, { force: lossTag === 1 });
        result.unknownTags = [jsonTag(ACCEPT_LOSS_TAG, loss)];
        const field = `loss in partition ${partition.index}`;
        if (loss.ok && loss.ranges.length > 0)
          losses.push({ of: "topic", name: topic.name, field, before: null, after: describeRanges(loss.ranges) });
      } else if (!isCleared && isOnlyCompacted(parts.partitions.topicConfig(topic.name)))
        result.errorCode = errorCode("POLICY_VIOLATION");
      else {
        const target = requested.offset === -1 ? partition.log.highWatermark : requested.offset;
        const before = partition.log.logStartOffset;
        const deleted = partition.deleteRecordsBefore(requested.offset);
        if (!deleted.ok) result.errorCode = errorCode(deleted.error);
        else {
          result.lowWatermark = deleted.offset;
          if (deleted.offset < target) pending.add({ partition, offset: target, result });
          const after = partition.log.logStartOffset;
          if (after > before && !isRepartitionTopic(topic.name))
            changes.push(startMoved(topic.name, requested.partitionIndex, before, after));
        }
        runtime.touch(partitionLogKey(found.id, requested.partitionIndex));
      }
      return result;
    });
    return { name: topic.name, partitions };
  });
  recordAction(parts, request, from, { action: "delete-records", changes });
  recordAction(parts, request, from, { action: "accept-loss", changes: losses });
  // The new log start offset must be on disk before the response is sent.
  const respond = () => runtime.afterThisTurn(() => reply(newDeleteRecordsResponse({ topics })));
  const tryComplete = (_nowMs: number, expired: boolean): boolean => {
    for (const item of pending) {
      const lowWatermark = item.partition.lowWatermark();
      const leads = item.partition.isLeader;
      if (leads && lowWatermark < item.offset && !expired) continue;
      pending.delete(item);
      item.result.lowWatermark = leads ? lowWatermark : -1;
      if (!leads) item.result.errorCode = errorCode(notLeaderError(parts, item.partition));
      else if (lowWatermark < item.offset) item.result.errorCode = errorCode("REQUEST_TIMED_OUT");
    }
    if (pending.size > 0) return false;
    respond();
    return true;
  };
  if (pending.size === 0) {
    respond();
    return;
  }
  const keys = [...pending].map(({ partition }) => partitionLogKey(partition.topicId, partition.index));
  purgatory.park({ deadlineMs: runtime.nowMs + Math.max(0, body.timeoutMs), keys, tryComplete }, runtime.nowMs);
};

function startMoved(topic: string, partition: number, before: number, after: number): ActionChange {
  const field = `log start of partition ${partition}`;
  return { of: "topic", name: topic, field, before: String(before), after: String(after) };
}

/** Kafka Streams purges its repartition topics every 30 seconds, which does not belong in the audit log. */
function isRepartitionTopic(topic: string): boolean {
  return topic.endsWith("-repartition");
}

function isOnlyCompacted({ cleanupPolicy }: TopicConfig): boolean {
  return cleanupPolicy.compact && !cleanupPolicy.delete;
}

/** The topic may have been deleted while the request waited. */
function notLeaderError({ partitions }: BrokerParts, { topicId, index }: Partition): ErrorName {
  return partitions.get(topicId, index) ? "NOT_LEADER_OR_FOLLOWER" : "UNKNOWN_TOPIC_OR_PARTITION";
}
