/** Planted consumer group bugs, injected into the log and into the client requests that a broker receives. */
import type { ApiRequest } from "@vitrine/broker";
import type { Batch, PartitionLog } from "@vitrine/storage/log";
import { ApiKey, type ConsumerGroupHeartbeatRequest, type OffsetCommitRequest } from "@vitrine/protocol";

export const PLANTED_GROUP_BUGS = [
  {
    bug: "commits-count-for-others",
    is: "an offset commit is accepted from any sender",
    profile: "groups",
    seeds: 20,
    firstSeed: 2,
  },
  { bug: "groups-forget", is: "one __consumer_offsets record in ten is dropped", profile: "groups", seeds: 10 },
] as const;

type Bugs = ReadonlySet<string>;

/** The latest heartbeat of each group, per run. */
const lastHeartbeats = new WeakMap<Bugs, Map<string, ConsumerGroupHeartbeatRequest>>();

/** Rewrites an offset commit so that it appears to come from a current member. */
export function corruptMemberRequest(request: ApiRequest, bugs: Bugs): ApiRequest {
  if (!bugs.has("commits-count-for-others")) return request;
  const members = lastHeartbeats.getOrInsertComputed(bugs, () => new Map());
  if (request.apiKey === ApiKey.ConsumerGroupHeartbeat) {
    const heartbeat = request.body as ConsumerGroupHeartbeatRequest;
    if (heartbeat.memberEpoch > 0) members.set(heartbeat.groupId, heartbeat);
  }
  if (request.apiKey !== ApiKey.OffsetCommit) return request;
  const body = request.body as OffsetCommitRequest;
  const member = members.get(body.groupId);
  if (!member || body.memberId === "") return request;
  const { memberId, memberEpoch: generationIdOrMemberEpoch, instanceId: groupInstanceId } = member;
  return { ...request, body: { ...body, memberId, generationIdOrMemberEpoch, groupInstanceId } };
}

/** The log overrides that implement these bugs. */
export function groupOverrides(log: PartitionLog, bugs: Bugs): Partial<Record<keyof PartitionLog, unknown>> {
  if (!bugs.has("groups-forget") || log.descriptor.topicName !== "__consumer_offsets") return {};
  let batches = 0;
  return {
    append: (batch: Batch) => {
      batches += 1;
      if (batches % 10 !== 0) log.append(batch);
    },
  };
}
