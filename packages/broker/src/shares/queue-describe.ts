/** The queue request "describe": DescribeShareGroupOffsets, served by the partitions' leader (SH44). */
import { ZERO_UUID, type Rejection } from "@vitrine/core";
import {
  type DescribeShareGroupOffsetsRequest,
  jsonTag,
  newDescribeShareGroupOffsetsResponse,
  newDescribeShareGroupOffsetsResponseDescribeShareGroupOffsetsResponseGroup as newGroup,
  newDescribeShareGroupOffsetsResponseDescribeShareGroupOffsetsResponsePartition as newPartition,
  QUEUE_TAG,
  type QueueDescribe,
  queueDescribeOf,
  type SharePartitionStatus,
} from "@vitrine/protocol/types";
import type { RequestAccess } from "../authorization/request-access.ts";
import type { Reply } from "../ports.ts";
import type { BrokerParts } from "../requests/request.ts";
import { servesShareGroups } from "./group-settings.ts";
import { type HostedShare, nowOf } from "./hosted-share.ts";
import { workersOf } from "./recent-workers.ts";
import {
  errorFields,
  FEATURE_DISABLED,
  invalidRequest,
  keysOf,
  LOAD_WAIT_MS,
  openSlot,
  PARTITIONS_MAX,
  type ShareSlot,
  STATE_UNAVAILABLE,
  waitUntil,
} from "./share-request.ts";

/** The open records of a whole response. Later partitions list fewer. */
const LISTED_MAX = 100_000;
/** SH51: how far beyond the next record to deliver a description searches for delayed ones, and for how long. */
const SCAN_RECORDS = 10_000;
const SCAN_MS = 100;
const UNKNOWN_TOPIC: Rejection = { error: "UNKNOWN_TOPIC_OR_PARTITION", message: null };

export function queueDescribe(
  parts: BrokerParts,
  body: DescribeShareGroupOffsetsRequest,
  access: RequestAccess | null,
  reply: Reply,
): void {
  const tag = validate(parts, body);
  if ("error" in tag) {
    const groups = body.groups.map(({ groupId }) => newGroup({ groupId, ...errorFields(tag) }));
    return reply(newDescribeShareGroupOffsetsResponse({ groups }));
  }
  const groups = body.groups.map(({ groupId, topics: named }) => {
    const topics = (named ?? []).map(({ topicName, partitions }) => {
      const topicId = parts.image().topicsByName.get(topicName)?.id ?? ZERO_UUID;
      const error = topicId === ZERO_UUID ? UNKNOWN_TOPIC : null;
      const slots = partitions.map((partitionIndex): ShareSlot => ({
        at: { topicId, partitionIndex },
        share: null,
        error,
      }));
      return { topicName, topicId, slots };
    });
    return { groupId, topics, slots: topics.flatMap(({ slots }) => slots) };
  });

  let listedLeft = LISTED_MAX;
  const rowOf = ({ at: { partitionIndex }, share, error }: ShareSlot, topic: string) => {
    const status =
      error === null ? statusOf(parts, share!, tag.list, Math.max(0, Math.min(tag.listMax, listedLeft))) : null;
    if (status === null)
      return newPartition({ partitionIndex, startOffset: -1, ...errorFields(error ?? STATE_UNAVAILABLE) });
    listedLeft -= status.records.length;
    const { startOffset, waiting, inFlight, delayed } = status;
    const lag = waiting + inFlight + delayed;
    const row = newPartition({ partitionIndex, startOffset, leaderEpoch: share!.leaderEpoch, lag });
    const workers = tag.list === "in_flight" && listedLeft > 0 ? workersOf(share!, nowOf(parts.runtime)) : undefined;
    listedLeft -= workers?.length ?? 0;
    // A worker's error may quote its job.
    const lastError = access?.allows("READ", "TOPIC", topic) === false ? undefined : status.lastError;
    const progress = tag.withProgress && listedLeft > 0 ? share!.machine?.progress() : undefined;
    listedLeft -= progress?.completed.length ?? 0;
    const deliverable = { endOffset: share!.endOffset, readsCommitted: share!.readsCommitted };
    row.unknownTags = [jsonTag(QUEUE_TAG, { ...status, deliverable, workers, lastError, progress })];
    return row;
  };

  let scanUntilMs: number | undefined;
  const keys = () => groups.flatMap(({ groupId, slots }) => keysOf(groupId, slots));
  waitUntil(parts, LOAD_WAIT_MS, keys, (isExpired) => {
    // The request's ACL rule has already removed the topics that the principal may not describe.
    const shares = groups.flatMap(({ groupId, slots }) =>
      slots.map((slot) => openSlot({ parts, groupId, access: null }, slot)),
    );
    if (!isExpired && shares.some((share) => share && !share.machine && !share.unresolved)) return false;
    scanUntilMs ??= parts.runtime.nowMs + SCAN_MS;
    if (!isExpired && parts.runtime.nowMs < scanUntilMs && shares.filter(continueScan).length > 0) return false;
    const described = groups.map(({ groupId, topics }) =>
      newGroup({
        groupId,
        topics: topics.map(({ slots, ...topic }) => ({
          ...topic,
          partitions: slots.map((slot) => rowOf(slot, topic.topicName)),
        })),
      }),
    );
    reply(newDescribeShareGroupOffsetsResponse({ groups: described }));
    return true;
  });
}

/** Returns whether there is more to scan. */
function continueScan(share: HostedShare | null): boolean {
  if (!share?.machine || !share.settings.isQueue) return false;
  return share.delays!.scanAhead(share.machine.nextUnreadOffset(0) + SCAN_RECORDS) === "pending";
}

function validate(parts: BrokerParts, body: DescribeShareGroupOffsetsRequest): QueueDescribe | Rejection {
  if (!servesShareGroups(parts.image())) return FEATURE_DISABLED;
  const tag = queueDescribeOf(body);
  if (typeof tag === "string") return invalidRequest(tag);
  let count = 0;
  for (const { topics } of body.groups) {
    if (topics === null) return invalidRequest("A queue request must name its partitions.");
    for (const { partitions } of topics) count += partitions.length;
  }
  return count > PARTITIONS_MAX
    ? invalidRequest(`The request has ${count} partitions; the limit is ${PARTITIONS_MAX}.`)
    : tag;
}

/** Null if the state is not loaded. */
function statusOf(
  { runtime }: BrokerParts,
  share: HostedShare,
  list: QueueDescribe["list"],
  listMax: number,
): SharePartitionStatus | null {
  const { machine, unresolved, endOffset } = share;
  if (machine) return machine.status(endOffset, list, listMax, nowOf(runtime));
  if (!unresolved) return null;
  const first = share.settings.offsetReset.type === "earliest" ? share.partition.log.logStartOffset : endOffset;
  const waiting = Math.max(0, endOffset - first);
  const records = Array.from({ length: list === "waiting" ? Math.min(waiting, listMax) : 0 }, (_, index) => ({
    offset: first + index,
    state: "waiting" as const,
    deliveryCount: 0,
    holder: null,
    untilMs: null,
  }));
  const counts = { waiting, inFlight: 0, delayed: 0, archiving: 0 };
  return {
    startOffset: -1,
    ...counts,
    oldestWaitingOffset: waiting > 0 ? first : null,
    totals: { failedAttempts: 0, ...unresolved.totals },
    records,
  };
}
