/** A group as the live views show it. */
import type { PartitionIndex } from "@vitrine/core";
import type { ClassicGroup } from "./classic-group.ts";
import { metadataFor } from "./classic-member.ts";
import type { GroupState } from "./coordinator-types.ts";
import type { OffsetEntry } from "./open-transactions.ts";

export interface CoordinatedMember {
  readonly memberId: string;
  readonly groupInstanceId: string | null;
  readonly clientId: string;
  readonly clientHost: string;
  readonly sessionTimeoutMs: number;
  readonly rebalanceTimeoutMs: number;
  /** Names, in the member's order of preference. */
  readonly protocols: readonly string[];
  /** Opaque bytes of the embedded protocol. */
  readonly subscription: Uint8Array;
  readonly assignment: Uint8Array;
  /** The target assignment, encoded like `assignment`. */
  readonly target: Uint8Array;
}

export interface CoordinatedOffset {
  readonly topic: string;
  readonly partition: PartitionIndex;
  readonly offset: number;
  /** -1 if the client sent none. */
  readonly leaderEpoch: number;
  readonly metadata: string;
  /** Wall clock. */
  readonly commitTimestampMs: number;
}

export interface CoordinatedGroup {
  readonly groupId: string;
  /** The group's rebalance protocol (KIP-848). */
  readonly type: "classic" | "consumer";
  /** Empty for a group that only stores offsets and never had a member. */
  readonly protocolType: string;
  /** The assignor. */
  readonly protocolName: string | null;
  readonly state: GroupState;
  /** Wall clock; null if unknown. */
  readonly stateSinceMs: number | null;
  /** For a consumer group, the group epoch. */
  readonly generation: number;
  /** null for an empty group or a consumer group. */
  readonly leaderId: string | null;
  readonly members: readonly CoordinatedMember[];
  /** Only the offsets below the high watermark. */
  readonly offsets: readonly CoordinatedOffset[];
}

export function committedOffsets(entries: Iterable<OffsetEntry>): CoordinatedOffset[] {
  const offsets: CoordinatedOffset[] = [];
  for (const { topic, partition, committed } of entries) {
    if (!committed) continue;
    const { offset, leaderEpoch, metadata, commitTimestamp: commitTimestampMs } = committed;
    offsets.push({ topic, partition, offset, leaderEpoch, metadata, commitTimestampMs });
  }
  return offsets;
}

export function coordinatedGroup(group: ClassicGroup, entries: Iterable<OffsetEntry>): CoordinatedGroup {
  return {
    groupId: group.groupId,
    type: "classic",
    protocolType: group.protocolType ?? "",
    protocolName: group.protocolName,
    state: group.state,
    // A group that has only offsets stores no state, so its time would be that of the last coordinator change.
    stateSinceMs: group.protocolType === null ? null : group.stateSinceMs,
    generation: group.generation,
    leaderId: group.leaderId,
    members: [...group.members.values()].map((member) => ({
      memberId: member.memberId,
      groupInstanceId: member.groupInstanceId,
      clientId: member.clientId,
      clientHost: member.clientHost,
      sessionTimeoutMs: member.sessionTimeoutMs,
      rebalanceTimeoutMs: member.rebalanceTimeoutMs,
      protocols: member.protocols.map(({ name }) => name),
      subscription: metadataFor(member, group.protocolName),
      assignment: member.assignment,
      target: member.assignment,
    })),
    offsets: committedOffsets(entries),
  };
}
