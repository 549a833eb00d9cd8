/**
 * Decides when a produce request gets its response. Its batches are in the leader's memory, and `acks` says how much
 * more the producer wants to know:
 *
 * - acks=0: nothing. There is no response.
 * - acks=1: that they are on the leader's disk. The response waits in the outbox for this turn's commit. The records
 *   survive a restart of the leader, but not the election of a follower that had not yet copied them.
 * - acks=all: that they are on the disk of every in-sync replica. The request waits in the purgatory until the high
 *   watermark has passed each batch.
 *
 * An error from here on does not mean that the records are absent. They are in the log, and after a timeout or a leader
 * change they may still be committed. The messages say so, and an idempotent producer can retry without a duplicate.
 */
import { errorCode, type ErrorName, type Offset, type Uuid } from "@vitrine/core";
import {
  newProduceResponse,
  newProduceResponseLeaderIdAndEpoch,
  type ProduceRequest,
  type ProduceResponsePartitionProduceResponse,
} from "@vitrine/protocol/types";
import type { Partition } from "@vitrine/replication";
import { noteUnsentResponse } from "../observability/response-errors.ts";
import type { ApiRequest, Reply, RequestContext } from "../ports.ts";
import type { BrokerParts } from "../requests/request.ts";
import { nodeEndpointsOf } from "./leader-hint.ts";

export interface PartitionResult {
  readonly topic: string;
  readonly topicId: Uuid;
  readonly data: ProduceResponsePartitionProduceResponse;
}

/** An appended batch that waits for the high watermark. */
export interface Waiting {
  readonly partition: Partition;
  readonly requiredOffset: Offset;
  readonly leaderEpoch: number;
  readonly data: ProduceResponsePartitionProduceResponse;
}

/** Responds once the appended batches are as durable as `acks` requires. `waiting` is empty unless that is all. */
export function respondWhenDurable(
  parts: BrokerParts,
  request: ApiRequest,
  from: RequestContext,
  results: readonly PartitionResult[],
  waiting: readonly Waiting[],
  reply: Reply,
): void {
  const { acks, timeoutMs } = request.body as ProduceRequest;
  if (acks === 0) {
    // acks=0 has no response. As in Kafka, a failure closes the connection, so that the client refreshes its metadata.
    const failed = results.some(({ data }) => data.errorCode !== 0);
    if (failed) noteUnsentResponse(request.body as object, buildResponse(parts, results, from.listenerName));
    reply(failed && from.listener === "client" ? "close" : null);
    return;
  }
  const respond = () => reply(buildResponse(parts, results, from.listenerName));
  if (waiting.length > 0) return park(parts, waiting, timeoutMs, respond);
  // Nothing was appended, so there is nothing to wait for.
  if (results.every(({ data }) => data.errorCode !== 0)) return respond();
  parts.runtime.afterThisTurn(respond, () => {
    const errorMessage = "the disk of this broker stalled before the batch was committed; it may still be written";
    for (const { data } of results)
      if (data.errorCode === 0)
        Object.assign(data, { errorCode: errorCode("REQUEST_TIMED_OUT"), errorMessage, baseOffset: -1 });
    respond();
  });
}

/**
 * Waits for the high watermark to pass every batch. The purgatory calls `tryComplete` whenever one of the partitions
 * changes, and at the deadline. A batch whose outcome is known leaves `pending` permanently: if its leader moves while
 * another partition's batch still waits, a write that was already committed must not turn into an error.
 */
function park(parts: BrokerParts, waiting: readonly Waiting[], timeoutMs: number, respond: () => void): void {
  const pending = [...waiting];
  const { runtime, purgatory } = parts;
  const keys = waiting.map(({ partition }) => partition.log.descriptor.key);
  const tryComplete = (_nowMs: number, expired: boolean): boolean => {
    let pendingCount = 0;
    for (const item of pending) {
      const status = item.partition.produceStatus(item);
      if (status.kind === "waiting" && !expired) {
        pending[pendingCount++] = item;
        continue;
      }
      if (status.kind === "done") continue;
      item.data.errorCode = errorCode(status.kind === "error" ? status.error : "REQUEST_TIMED_OUT");
      item.data.errorMessage = explain(parts, item, status.kind === "error" ? status.error : "REQUEST_TIMED_OUT");
    }
    if (pendingCount > 0) {
      if (pendingCount < pending.length) pending.length = pendingCount;
      return false;
    }
    respond();
    return true;
  };
  if (tryComplete(runtime.nowMs, false)) return;
  purgatory.park({ deadlineMs: runtime.nowMs + Math.max(0, timeoutMs), keys, tryComplete }, runtime.nowMs);
}

/** The error message for a write that was appended but could not be acknowledged. */
function explain(parts: BrokerParts, { partition }: Waiting, error: ErrorName): string {
  const { label, isr } = partition;
  switch (error) {
    case "REQUEST_TIMED_OUT": {
      const reached = parts.lifecycle?.isSessionAlive(parts.runtime.nowMs) ?? true;
      const minIsr = partition.state.role === "leader" ? partition.state.minIsr : 0;
      const cause = !reached
        ? "this broker cannot reach the controller quorum, so failed replicas cannot be removed from the ISR"
        : isr.length < minIsr
          ? `the ISR shrank to [${isr.join(", ")}], and min.insync.replicas is ${minIsr}`
          : `the in-sync replicas [${isr.join(", ")}] did not all acknowledge it in time`;
      return `${label}: the record is in the leader's log but not committed: ${cause}; it may still be committed later`;
    }
    case "NOT_ENOUGH_REPLICAS_AFTER_APPEND":
      return (
        `${label}: the record is committed, but the ISR has since shrunk to [${isr.join(", ")}], below ` +
        "min.insync.replicas"
      );
    default:
      return `${label}: leadership moved before the record was committed; it may or may not have survived`;
  }
}

/** The partition's leader according to this broker's metadata; -1 if it does not know the partition. */
export function leaderOf(parts: BrokerParts, topicId: Uuid, index: number) {
  const partition = parts.image().topicsById.get(topicId)?.partitions.get(index);
  return newProduceResponseLeaderIdAndEpoch(
    partition && { leaderId: partition.leader, leaderEpoch: partition.leaderEpoch },
  );
}

function buildResponse(
  parts: BrokerParts,
  results: readonly PartitionResult[],
  listenerName: string | undefined,
): object {
  // Most requests have one partition, and need no grouping.
  const only = results.length === 1 ? results[0]! : null;
  if (only !== null && only.data.currentLeader.leaderId < 0)
    return newProduceResponse({
      responses: [{ name: only.topic, topicId: only.topicId, partitionResponses: [only.data] }],
    });
  const topics = new Map<
    string,
    { name: string; topicId: Uuid; partitionResponses: ProduceResponsePartitionProduceResponse[] }
  >();
  const leaders = new Set<number>();
  for (const { topic, topicId, data } of results) {
    const key = topic || topicId;
    const group = topics.getOrInsertComputed(key, () => ({ name: topic, topicId, partitionResponses: [] }));
    group.partitionResponses.push(data);
    if (data.currentLeader.leaderId >= 0) leaders.add(data.currentLeader.leaderId);
  }
  return newProduceResponse({
    responses: [...topics.values()],
    nodeEndpoints: nodeEndpointsOf(parts.image(), leaders, listenerName),
  });
}
