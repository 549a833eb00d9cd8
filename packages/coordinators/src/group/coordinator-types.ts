/** The types exchanged between a group coordinator and its driver. */
import type { ErrorName, Offset, Uuid } from "@vitrine/core";
import type * as wire from "@vitrine/protocol/types";
import type { ClassicGroupState } from "./classic-group-state.ts";
import type { ConsumerGroupState } from "./consumer-group/consumer-group.ts";
import type { GroupLogEntry, TransactionEnd } from "./log-entry.ts";

/** Chosen by the driver to match a response to its request. Each token gets exactly one response. */
export type Token = number;

/** The time and log state that the driver passes with every call. */
export interface DecisionContext {
  /** Monotonic time, for deadlines. */
  readonly nowMs: number;
  /** Wall-clock time, for timestamps in records. */
  readonly wallMs: number;
  /** The part of `wallMs` that expiry ignores, such as a recent jump, or a lead over the other nodes. Default 0. */
  readonly untrustedMs?: number;
  /** When the cluster was restored from a backup, if it was. Retention times start no earlier. */
  readonly restoredMs?: number;
  /** The offset of the next record to be appended. */
  readonly nextOffset: Offset;
  /** The error that an append would get; null if the partition is writable. */
  readonly writeError: ErrorName | null;
}

export interface CommandResponse {
  readonly token: Token;
  /** The command's `reply` type: a response, or this coordinator's part of one. */
  readonly body: unknown;
}

export type GroupState = ClassicGroupState | ConsumerGroupState;

/** An event for the broker's log and the console's timeline. */
export type GroupEvent =
  | {
      readonly type: "stateChanged";
      readonly groupId: string;
      readonly from: GroupState;
      readonly to: GroupState;
      readonly generation: number;
      readonly memberCount: number;
      readonly reason: string;
    }
  | {
      readonly type: "memberJoined";
      readonly groupId: string;
      readonly memberId: string;
      readonly groupInstanceId: string | null;
      readonly clientId: string;
      readonly clientHost: string;
      readonly reason: string;
    }
  | {
      readonly type: "memberLeft";
      readonly groupId: string;
      readonly memberId: string;
      readonly groupInstanceId: string | null;
      readonly reason: string;
    }
  | { readonly type: "groupDeleted"; readonly groupId: string; readonly reason: string };

export interface Decision {
  /** Already applied in memory. The driver must append them in order, starting at `nextOffset`. */
  readonly records: readonly GroupLogEntry[];
  readonly responses: readonly CommandResponse[];
  readonly events: readonly GroupEvent[];
  /** Log messages about share groups, which have no events because the live views show only consumer groups. */
  readonly messages: readonly string[];
}

/** The sender of a request. */
export interface Client {
  readonly clientId: string;
  /** In Kafka's format: `/127.0.0.1`. */
  readonly clientHost: string;
  /** The request's version; Infinity for internal requests. */
  readonly apiVersion: number;
  /** Absent if the client may describe every topic. */
  readonly mayDescribeTopic?: (name: string) => boolean;
}

/** The input and reply types of each command. */
export interface CommandTable {
  joinGroup: { input: { request: wire.JoinGroupRequest; client: Client }; reply: wire.JoinGroupResponse };
  syncGroup: { input: { request: wire.SyncGroupRequest }; reply: wire.SyncGroupResponse };
  heartbeat: { input: { request: wire.HeartbeatRequest }; reply: wire.HeartbeatResponse };
  leaveGroup: {
    input: { groupId: string; members: readonly wire.LeaveGroupRequestMemberIdentity[] };
    reply: wire.LeaveGroupResponse;
  };
  commitOffsets: {
    input: { request: wire.OffsetCommitRequest; client: Client; isClear?: boolean };
    reply: wire.OffsetCommitResponse;
  };
  commitTransactionOffsets: {
    input: { request: wire.TxnOffsetCommitRequest; topicIds: ReadonlyMap<string, Uuid> };
    reply: wire.TxnOffsetCommitResponse;
  };
  endTransaction: { input: { marker: Omit<TransactionEnd, "type"> }; reply: ErrorName };
  fetchOffsets: {
    input: { group: wire.OffsetFetchRequestOffsetFetchRequestGroup; requireStable: boolean };
    reply: wire.OffsetFetchResponseOffsetFetchResponseGroup;
  };
  deleteOffsets: { input: { request: wire.OffsetDeleteRequest }; reply: wire.OffsetDeleteResponse };
  describeGroups: {
    input: { groupIds: readonly string[]; client: Client };
    reply: readonly wire.DescribeGroupsResponseDescribedGroup[];
  };
  listGroups: {
    input: { statesFilter: readonly string[]; typesFilter: readonly string[] };
    reply: readonly wire.ListGroupsResponseListedGroup[];
  };
  consumerGroupHeartbeat: {
    input: { request: wire.ConsumerGroupHeartbeatRequest; client: Client };
    reply: wire.ConsumerGroupHeartbeatResponse;
  };
  describeConsumerGroups: {
    input: { groupIds: readonly string[] };
    reply: readonly wire.ConsumerGroupDescribeResponseDescribedGroup[];
  };
  deleteGroups: {
    input: { groupIds: readonly string[] };
    reply: readonly wire.DeleteGroupsResponseDeletableGroupResult[];
  };
  shareGroupHeartbeat: {
    input: { request: wire.ShareGroupHeartbeatRequest; client: Client };
    reply: wire.ShareGroupHeartbeatResponse;
  };
  describeShareGroup: { input: { groupId: string }; reply: wire.ShareGroupDescribeResponseDescribedGroup };
  readShareState: { input: { request: wire.ReadShareGroupStateRequest }; reply: wire.ReadShareGroupStateResponse };
  writeShareState: { input: { request: wire.WriteShareGroupStateRequest }; reply: wire.WriteShareGroupStateResponse };
  describeShareOffsets: {
    input: { group: wire.DescribeShareGroupOffsetsRequest["groups"][number] };
    reply: readonly ShareTopicOffsets[] | ErrorName;
  };
  alterShareOffsets: {
    /** `onlyIfAbsent`: see `QueueCreate`. */
    input: { request: wire.AlterShareGroupOffsetsRequest; onlyIfAbsent?: boolean };
    reply: wire.AlterShareGroupOffsetsResponse;
  };
  deleteShareOffsets: {
    input: { request: wire.DeleteShareGroupOffsetsRequest };
    reply: wire.DeleteShareGroupOffsetsResponse;
  };
}

export interface ShareTopicOffsets {
  readonly topicName: string;
  readonly topicId: Uuid;
  readonly partitions: readonly {
    readonly partition: number;
    readonly startOffset: number;
    readonly leaderEpoch: number;
    /** Complete offsets from the start offset on. */
    readonly completeCount: number;
  }[];
}

export type CommandType = keyof CommandTable;
/** A command: `{ type: "heartbeat", token, request }`. */
export type Command<Type extends CommandType = CommandType> = {
  [T in CommandType]: { readonly type: T; readonly token: Token } & Readonly<CommandTable[T]["input"]>;
}[Type];
export type ReplyOf<Type extends CommandType> = CommandTable[Type]["reply"];

/** A deleted topic, whose offsets must be removed. */
export interface DeletedTopic {
  /** null matches the offsets of this name whatever their topic id. */
  readonly id: Uuid | null;
  readonly name: string;
}
