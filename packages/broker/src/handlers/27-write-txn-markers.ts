/**
 * WriteTxnMarkers, versions 1 and 2: ends transactions in partitions that this broker leads. Sent by a transaction
 * coordinator, or by an operator who aborts a hanging transaction (KIP-664).
 *
 * - Responds once the markers are committed on the in-sync replicas, or after `request.timeout.ms`.
 * - In `__consumer_offsets` the group coordinator writes the markers, because they make the transaction's offsets take
 *   effect.
 */
import { type ActionChange, errorCode, type ErrorName } from "@vitrine/core";
import {
  newWriteTxnMarkersResponse,
  type WriteTxnMarkersRequest,
  type WriteTxnMarkersRequestWritableTxnMarker as Marker,
} from "@vitrine/protocol/types";
import type { Partition } from "@vitrine/replication";
import type { TransactionMarker } from "../coordinators/coordinator-machine.ts";
import { OFFSETS_TOPIC } from "../groups/group-log.ts";
import type { BrokerParts, Handler } from "../requests/request.ts";
import { recordAction } from "./audit.ts";

export const writeTxnMarkers: Handler = (parts, request, from, reply) => {
  const { markers } = request.body as WriteTxnMarkersRequest;
  const changes: ActionChange[] = [];
  let pending = 1;
  const settled = () => {
    if (--pending > 0) return;
    if (changes.length > 0) recordAction(parts, request, from, { action: "abort-transaction", changes });
    reply(newWriteTxnMarkersResponse({ markers: responses }));
  };
  const responses = markers.map((marker) => ({
    producerId: marker.producerId,
    topics: marker.topics.map(({ name, partitionIndexes }) => ({
      name,
      partitions: partitionIndexes.map((partitionIndex) => {
        const response = { partitionIndex, errorCode: 0 };
        pending += 1;
        write(parts, name, partitionIndex, markerOf(marker), (error) => {
          response.errorCode = errorCode(error);
          if (error === "NONE" && from.listener === "client") {
            const field = `transaction of producer ${marker.producerId} in partition ${partitionIndex}`;
            const after = marker.transactionResult ? "committed" : "aborted";
            changes.push({ of: "topic", name, field, before: "open", after });
          }
          settled();
        });
        return response;
      }),
    })),
  }));
  settled();
};

function markerOf({ transactionResult: commits, ...marker }: Marker): TransactionMarker {
  const { producerId, producerEpoch, coordinatorEpoch, transactionVersion } = marker;
  return { producerId, producerEpoch, coordinatorEpoch, transactionVersion, commits };
}

function write(
  parts: BrokerParts,
  topicName: string,
  index: number,
  marker: TransactionMarker,
  onWritten: (error: ErrorName) => void,
): void {
  const { runtime, gate } = parts;
  const topic = parts.image().topicsByName.get(topicName);
  const partition = topic && parts.partitions.current(topic.id, index);
  if (!partition)
    return onWritten(topic?.partitions.has(index) ? "NOT_LEADER_OR_FOLLOWER" : "UNKNOWN_TOPIC_OR_PARTITION");
  if (topicName === OFFSETS_TOPIC) return writeOffsets(parts, partition, marker, onWritten);
  const appended = partition.appendMarker({ ...marker, nowMs: runtime.nowMs });
  if (!appended.ok) return onWritten(appended.error);
  gate.ended(partition, marker);
  runtime.touch(partition.log.descriptor.key);
  awaitCommit(parts, partition, appended, onWritten);
}

/** While the group coordinator is loading, the sender gets NOT_LEADER_OR_FOLLOWER and retries. */
function writeOffsets(
  { groups, gate }: BrokerParts,
  partition: Partition,
  marker: TransactionMarker,
  onWritten: (error: ErrorName) => void,
): void {
  const coordinator = groups.host.locate(partition.index);
  if (typeof coordinator === "string") return onWritten("NOT_LEADER_OR_FOLLOWER");
  const error = coordinator.checkMarker(marker);
  if (error) return onWritten(error);
  gate.ended(partition, marker);
  groups.submitTo(coordinator, { type: "endTransaction", marker }, onWritten);
}

function awaitCommit(
  { runtime, purgatory }: BrokerParts,
  partition: Partition,
  appended: Parameters<Partition["produceStatus"]>[0],
  onWritten: (error: ErrorName) => void,
): void {
  const tryComplete = (_nowMs: number, expired: boolean): boolean => {
    const status = partition.produceStatus(appended);
    if (status.kind === "waiting" && !expired) return false;
    onWritten(status.kind === "error" ? status.error : status.kind === "done" ? "NONE" : "REQUEST_TIMED_OUT");
    return true;
  };
  if (tryComplete(runtime.nowMs, false)) return;
  const deadlineMs = runtime.nowMs + runtime.settings.peerRequestTimeoutMs;
  purgatory.park({ deadlineMs, keys: [partition.log.descriptor.key], tryComplete }, runtime.nowMs);
}
