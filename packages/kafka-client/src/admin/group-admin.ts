/** The methods of `Admin` for groups and their offsets. They retry and fail as `admin.ts` describes. */
import type { Engine } from "@vitrine/kafka-client/engine";
import { fail } from "../failure.ts";
import type { OffsetToCommit } from "../groups/commit-offsets.ts";
import { committedOffsets, stableOffsets, type StableOffsetsQuery } from "../groups/fetch-offsets.ts";
import type { GroupDescription, ListedGroup, MemberDescription } from "./group-description.ts";
import * as groupOffsets from "./group-offsets.ts";
import * as groups from "./groups.ts";
import * as shareGroups from "./share-groups.ts";
import { groupFailure } from "../requests/coordinator-call.ts";

type PartitionsByTopic = Readonly<Record<string, readonly number[]>>;

export class GroupAdmin {
  readonly engine: Engine;

  constructor(engine: Engine) {
    this.engine = engine;
  }

  /** Best effort: the groups of the brokers in `unavailable` are missing. */
  listGroups(types: readonly string[] = []) {
    return groups.listGroups(this.engine, types);
  }

  /** Best effort, in any order. */
  describeGroups(listed: readonly ListedGroup[]) {
    return groups.describeGroups(this.engine, listed);
  }

  /** Null if no classic or consumer group has this id. */
  findGroup(groupId: string) {
    return groups.findGroup(this.engine, groupId);
  }

  async describeGroup(groupId: string): Promise<GroupDescription> {
    return (await this.findGroup(groupId)) ?? fail(groups.unknownGroup(groupId));
  }

  /** Fails if the group has members. False if it did not exist, and no attempt can have deleted it. */
  deleteGroup(groupId: string) {
    return groups.deleteGroup(this.engine, groupId);
  }

  /** Removes members of a classic group. Members that have already left are ignored, and live ones rejoin. */
  removeGroupMembers(
    groupId: string,
    members: readonly Pick<MemberDescription, "memberId" | "instanceId">[],
    reason: string,
  ) {
    return groups.removeGroupMembers(this.engine, groupId, members, reason);
  }

  /** Committed offsets, ordered by topic and partition. A group that does not exist has none. */
  fetchOffsets(groupId: string, only: PartitionsByTopic | null = null) {
    return committedOffsets(this.engine, groupId, only);
  }

  /** The same, once no open transaction has pending offsets (KIP-447). By default it waits up to five seconds. */
  async fetchStableOffsets(groupId: string, query: StableOffsetsQuery = {}) {
    const message = `an open transaction has pending offset commits for group ${groupId}`;
    return (
      (await stableOffsets(this.engine, groupId, query)) ??
      fail(groupFailure("UNSTABLE_OFFSET_COMMIT", groupId, message))
    );
  }

  /** Commits offsets for a group without members, and creates the group if necessary. */
  alterOffsets(groupId: string, offsets: readonly OffsetToCommit[], options: groupOffsets.AlterOffsetsOptions = {}) {
    return groupOffsets.alterOffsets(this.engine, groupId, offsets, options);
  }

  /** `[]` selects a whole topic and `{}` everything. Returns the deleted partitions, as does a failure's `deleted`. */
  deleteOffsets(groupId: string, selection: PartitionsByTopic) {
    return groupOffsets.deleteOffsets(this.engine, groupId, selection);
  }

  /** Null if no share group has this id. */
  findShareGroup(groupId: string) {
    return shareGroups.findShareGroup(this.engine, groupId);
  }

  /** The start offsets of a share group, for the topics that the caller may describe. A missing group has none. */
  shareOffsets(groupId: string, options: shareGroups.ShareOffsetsOptions = {}) {
    return shareGroups.shareOffsets(this.engine, groupId, options);
  }

  /** The same for many groups, by group id. Best effort. */
  listShareOffsets(listed: readonly ListedGroup[], options: shareGroups.ShareOffsetsOptions = {}) {
    return shareGroups.listShareOffsets(this.engine, listed, options);
  }

  /**
   * Resets a share group without members, and creates it if necessary. With `onlyIfAbsent`, which Apache Kafka ignores,
   * a group that already has offsets is left unchanged.
   */
  alterShareOffsets(
    groupId: string,
    offsets: readonly shareGroups.NewShareOffset[],
    options: { readonly onlyIfAbsent?: boolean } = {},
  ) {
    return shareGroups.alterShareOffsets(this.engine, groupId, offsets, options);
  }
}
