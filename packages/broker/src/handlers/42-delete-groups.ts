/**
 * DeleteGroups, versions 0 to 2: deletes empty groups and their offsets.
 *
 * - Served only by each group's coordinator, with an error per group (GROUP_ID_NOT_FOUND, NON_EMPTY_GROUP). Duplicate
 *   names are ignored.
 * - Responds once the deletions are committed, and partition leaders have discarded the state of share groups (B48).
 */
import { errorCode } from "@vitrine/core";
import {
  newDeleteGroupsResponse,
  type DeleteGroupsRequest,
  type DeleteGroupsResponseDeletableGroupResult as Result,
} from "@vitrine/protocol/types";
import { discardShareState } from "../groups/leader-calls.ts";
import type { Handler } from "../requests/request.ts";
import { recordAction } from "./audit.ts";
import { gather } from "./gather.ts";

export const deleteGroups: Handler = (parts, request, from, reply) => {
  const groupIds = [...new Set((request.body as DeleteGroupsRequest).groupsNames)];
  const deleteGroup = (groupId: string, complete: (result: Result) => void) => {
    const shareTopics = parts.groups.shareTopicIds(groupId).map((topicId) => ({ topicId }));
    parts.groups.submit(
      groupId,
      { type: "deleteGroups", groupIds: [groupId] },
      ([result]) =>
        discardShareState(parts, groupId, result!.errorCode === 0 ? shareTopics : [], () => complete(result!)),
      (error) => complete({ groupId, errorCode: errorCode(error) }),
    );
  };
  gather(groupIds, deleteGroup, (results) => {
    const deleted = groupIds.filter((_, at) => results[at]!.errorCode === 0);
    const changes = deleted.map((name) => ({ of: "group", name, field: "group", before: "empty", after: null }));
    recordAction(parts, request, from, { action: "delete-groups", changes });
    reply(newDeleteGroupsResponse({ results }));
  });
};
