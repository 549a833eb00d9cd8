/**
 * Tracks the current coordinator of a group. Only its responses are checked against earlier acknowledgements: as in
 * Kafka, a deposed coordinator may return stale data until it learns of the change.
 */
import { groupPartition } from "@vitrine/coordinators/group";
import type { World } from "../checkers/world.ts";

const OFFSETS_TOPIC = "__consumer_offsets";

/**
 * The node's leader epoch as the group's coordinator. Null unless both the newest metadata and the node's own agree.
 */
export function coordinatorEpochOf(world: World, groupId: string, nodeId: number): number | null {
  const newest = partitionOf(world.newest, groupId);
  const own = partitionOf(world.cluster.node(nodeId)?.broker?.image ?? null, groupId);
  if (!newest || !own || newest.leader !== nodeId || own.leaderEpoch !== newest.leaderEpoch) return null;
  return newest.leaderEpoch;
}

function partitionOf(image: World["newest"], groupId: string) {
  const topic = image?.topicsByName.get(OFFSETS_TOPIC);
  return topic?.partitions.get(groupPartition(groupId, topic.partitions.size));
}
