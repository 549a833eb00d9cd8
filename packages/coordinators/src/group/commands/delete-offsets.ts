/** Handles OffsetDelete: removes a group's offsets for topics that no member subscribes to. */
import { errorCode, type ErrorName } from "@vitrine/core";
import { newOffsetDeleteResponse, type GroupRecord } from "@vitrine/protocol/types";
import type { ClassicGroup } from "../classic-group.ts";
import type { Command } from "../coordinator-types.ts";
import { hasOffset } from "../durable-state.ts";
import { coordinatorErrorOf, offsetTombstone } from "../records.ts";
import type { Draft } from "../shard.ts";

export function deleteOffsets(draft: Draft, { token, request }: Command<"deleteOffsets">): void {
  const errorResponse = (error: ErrorName) => newOffsetDeleteResponse({ errorCode: errorCode(error) });
  if (request.groupId === "") return draft.respond(token, errorResponse("INVALID_GROUP_ID"));
  const consumers = draft.shard.durable.consumers.get(request.groupId);
  const group = consumers ?? draft.shard.groups.get(request.groupId);
  const error = consumers ? null : group ? checkDelete(group as ClassicGroup) : "GROUP_ID_NOT_FOUND";
  if (!group || error) return draft.respond(token, errorResponse(error ?? "GROUP_ID_NOT_FOUND"));
  const records: GroupRecord[] = [];
  const topics = request.topics.map(({ name, partitions }) => {
    const isSubscribed = group.isSubscribedTo(name);
    return {
      name,
      partitions: partitions.map(({ partitionIndex }) => {
        const offset = draft.shard.durable.offset(request.groupId, name, partitionIndex);
        if (!isSubscribed && offset && hasOffset(offset))
          records.push(offsetTombstone(request.groupId, name, partitionIndex));
        return { partitionIndex, errorCode: errorCode(isSubscribed ? "GROUP_SUBSCRIBED_TO_TOPIC" : "NONE") };
      }),
    };
  });
  draft.write(records, (later, failed) =>
    later.respond(token, failed ? errorResponse(coordinatorErrorOf(failed)) : newOffsetDeleteResponse({ topics })),
  );
}

/** Groups of other protocol types must be empty, because their subscriptions are unknown. */
function checkDelete(group: ClassicGroup): ErrorName | null {
  switch (group.state) {
    case "Dead":
      return "GROUP_ID_NOT_FOUND";
    case "Empty":
      return null;
    default:
      return group.isConsumerGroup ? null : "NON_EMPTY_GROUP";
  }
}
