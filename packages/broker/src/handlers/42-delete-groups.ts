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

export const deleteGroups: Handler = (parts, request, from, reply) => {
  const groupIds = [...new Set((request.body as DeleteGroupsRequest).groupsNames)];
  const results = new Map<string, Result>();
  let pending = groupIds.length;
  const complete = (result: Result) => {
    results.set(result.groupId, result);
    if (--pending === 0) respond();
  };
  const respond = () => {
    const deleted = groupIds.filter((groupId) => results.get(groupId)?.errorCode === 0);
    const changes = deleted.map((name) => ({ of: "group", name, field: "group", before: "empty", after: null }));
    recordAction(parts, request, from, { action: "delete-groups", changes });
    reply(newDeleteGroupsResponse({ results: groupIds.map((groupId) => results.get(groupId)!) }));
  };
  if (pending === 0) return respond();
  for (const groupId of groupIds) {
    const shareTopics = parts.groups.shareTopicIds(groupId).map((topicId) => ({ topicId }));
    parts.groups.submit(
      groupId,
      { type: "deleteGroups", groupIds: [groupId] },
      ([result]) =>
        discardShareState(parts, groupId, result!.errorCode === 0 ? shareTopics : [], () => complete(result!)),
      (error) => complete({ groupId, errorCode: errorCode(error) }),
    );
  }
};
