/** What the requests to a share partition's leader have in common. */
import { MEMBER_ID_LENGTH_MAX } from "@vitrine/protocol/types";
import { errorCode, type NodeId, type Uuid, type Rejection } from "@vitrine/core";
import type { RequestAccess } from "../authorization/request-access.ts";
import { nodeEndpointsOf } from "../handlers/leader-hint.ts";
import type { ApiRequest, RequestContext } from "../ports.ts";
import type { BrokerParts } from "../requests/request.ts";
import { servesShareGroups } from "./group-settings.ts";
import { HostedShare, shareKey } from "./hosted-share.ts";
import { keyOfPartition, type ShareMember, type TopicIdPartition } from "./share-sessions.ts";
import { SHARE_METADATA_KEY } from "./shares.ts";

/** Per request and per session. */
export const PARTITIONS_MAX = 10_000;
/** How long a request waits for the state or the disk, even if its maximum wait is 0. */
export const LOAD_WAIT_MS = 5_000;

export const FEATURE_DISABLED: Rejection = {
  error: "UNSUPPORTED_VERSION",
  message: "Share groups are disabled. Upgrade the feature share.version to 1.",
};

export const STATE_UNAVAILABLE: Rejection = {
  error: "COORDINATOR_NOT_AVAILABLE",
  message: "The share partition's state could not be read from the group coordinator in time.",
};

export interface ShareRequest extends ShareMember {
  readonly parts: BrokerParts;
  readonly request: ApiRequest;
  readonly from: RequestContext;
  readonly access: RequestAccess | null;
}

interface RequestBody<Row> {
  readonly groupId: string | null;
  readonly memberId: string | null;
  readonly topics: readonly { readonly topicId: Uuid; readonly partitions: readonly Row[] }[];
}

export function invalidRequest(message: string): Rejection {
  return { error: "INVALID_REQUEST", message };
}

export function errorFields(error: Rejection | null): { errorCode: number; errorMessage: string | null } {
  return { errorCode: error ? errorCode(error.error) : 0, errorMessage: error?.message ?? null };
}

/** Validates the common fields of ShareFetch and ShareAcknowledge. */
export function shareRequestOf(
  parts: BrokerParts,
  request: ApiRequest,
  from: RequestContext,
): ShareRequest | Rejection {
  const { groupId, memberId, topics } = request.body as RequestBody<unknown>;
  if (!servesShareGroups(parts.image())) return FEATURE_DISABLED;
  if (groupId === null) return invalidRequest("The group id is missing.");
  if (!memberId || memberId.length > MEMBER_ID_LENGTH_MAX)
    return invalidRequest(`The member id must have 1 to ${MEMBER_ID_LENGTH_MAX} characters.`);
  const count = topics.reduce((sum, { partitions }) => sum + partitions.length, 0);
  if (count > PARTITIONS_MAX)
    return invalidRequest(`The request has ${count} partitions; the limit is ${PARTITIONS_MAX}.`);
  return { parts, request, from, groupId, memberId, access: parts.access.of(from.principal, request.apiKey) };
}

/** A request's partitions by key. Of duplicates, the last one counts. */
export function partitionsOf<Row extends { readonly partitionIndex: number }>({
  topics,
}: Pick<RequestBody<Row>, "topics">): Map<string, TopicIdPartition & { readonly row: Row }> {
  const byKey = new Map<string, TopicIdPartition & { readonly row: Row }>();
  for (const { topicId, partitions } of topics)
    for (const row of partitions) {
      const at = { topicId, partitionIndex: row.partitionIndex, row };
      byKey.set(keyOfPartition(at), at);
    }
  return byKey;
}

/** An unknown topic id is not denied, so that it gets its own error. */
export function denialOf(
  { parts, access }: Pick<ShareRequest, "parts" | "access">,
  { topicId }: TopicIdPartition,
): Rejection | null {
  const topic = access && parts.image().topicsById.get(topicId);
  if (!topic || access.checkTopicRead(topic.name)) return null;
  return { error: "TOPIC_AUTHORIZATION_FAILED", message: access.message("READ", "TOPIC") };
}

/** A partition of a request that may wait. Its instance can be evicted or replaced in the meantime. */
export interface ShareSlot {
  readonly at: TopicIdPartition;
  share: HostedShare | null;
  error: Rejection | null;
}

/** The slot's current instance; null if the slot has an error. Call it each time that the request is woken. */
export function openSlot(
  shareRequest: Pick<ShareRequest, "parts" | "access" | "groupId">,
  slot: ShareSlot,
): HostedShare | null {
  const opened =
    slot.error ??
    denialOf(shareRequest, slot.at) ??
    slot.share?.loadError ??
    shareRequest.parts.shares.open(shareRequest.groupId, slot.at);
  if (opened instanceof HostedShare) return (slot.share = opened);
  slot.error = opened;
  return null;
}

/** The purgatory keys of the partitions' logs, their share partitions and the metadata. */
export function keysOf(groupId: string, slots: readonly ShareSlot[]): string[] {
  const logKeys = slots.filter(({ error }) => error === null).map(({ at }) => keyOfPartition(at));
  return [SHARE_METADATA_KEY, ...logKeys, ...logKeys.map((key) => shareKey(groupId, key))];
}

/** Calls `attempt` now, and whenever a key is touched, until it returns true or the wait expires. */
export function waitUntil(
  { runtime, purgatory }: BrokerParts,
  waitMs: number,
  keys: () => readonly string[],
  attempt: (isExpired: boolean) => boolean,
): void {
  if (attempt(false)) return;
  const tryComplete = (_nowMs: number, isExpired: boolean) => attempt(isExpired);
  purgatory.park({ deadlineMs: runtime.nowMs + waitMs, keys: keys(), tryComplete }, runtime.nowMs);
}

interface ResponseRow {
  errorCode: number;
  currentLeader: { leaderId: NodeId; leaderEpoch: number };
}

/** Groups a response's partitions by topic, and adds the leader hints (KIP-951) and the lock duration. */
export function responseFields<Row extends ResponseRow>(
  { parts, from, groupId }: ShareRequest,
  rows: Iterable<readonly [TopicIdPartition, Row]>,
) {
  const image = parts.image();
  const notLeader = errorCode("NOT_LEADER_OR_FOLLOWER");
  const topics = new Map<Uuid, { topicId: Uuid; partitions: Row[] }>();
  const leaders = new Set<NodeId>();
  for (const [{ topicId, partitionIndex }, row] of rows) {
    if (!topics.has(topicId)) topics.set(topicId, { topicId, partitions: [] });
    topics.get(topicId)!.partitions.push(row);
    if (row.errorCode !== notLeader) continue;
    const { leader = -1, leaderEpoch = -1 } = image.topicsById.get(topicId)?.partitions.get(partitionIndex) ?? {};
    row.currentLeader = { leaderId: leader, leaderEpoch };
    leaders.add(leader);
  }
  return {
    responses: [...topics.values()],
    nodeEndpoints: nodeEndpointsOf(image, leaders, from.listenerName),
    acquisitionLockTimeoutMs: parts.shares.configs.of(groupId).lockDurationMs,
  };
}
