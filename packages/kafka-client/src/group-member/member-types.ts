/** The events and effects exchanged between the member state machine and its driver. */
import type { ErrorName, NodeId, TopicPartition, Uuid } from "@vitrine/core";
import type {
  ConsumerGroupHeartbeatRequest,
  ConsumerGroupHeartbeatResponse,
  FindCoordinatorRequest,
  FindCoordinatorResponse,
  HeartbeatRequest,
  HeartbeatResponse,
  JoinGroupRequest,
  JoinGroupResponse,
  LeaveGroupRequest,
  SyncGroupRequest,
  SyncGroupResponse,
} from "@vitrine/protocol/types";
import type { CustomAssignor } from "./assignors/custom.ts";

export type AssignorName = "range" | "roundrobin" | "sticky" | "cooperative-sticky";

/** `group.protocol`: `classic` is JoinGroup and SyncGroup, `consumer` is ConsumerGroupHeartbeat (KIP-848). */
export type GroupProtocol = "classic" | "consumer";

export interface MemberSettings {
  readonly groupId: string;
  /**
   * Default: `classic`. With `consumer`, the broker assigns partitions and sets the session timeout and the heartbeat
   * interval, so `assignors`, `sessionTimeoutMs` and `heartbeatIntervalMs` are ignored.
   */
  readonly groupProtocol?: GroupProtocol;
  /** `group.remote.assignor`, such as `uniform` or `range`; `consumer` protocol only. Default: the broker's choice. */
  readonly serverAssignor?: string | null;
  /** `group.instance.id` of a static member (KIP-345); null for a dynamic member. */
  readonly instanceId: string | null;
  readonly topics: readonly string[];
  /** In order of preference. The member is cooperative (KIP-429) if it offers only `cooperative-sticky`, else eager. */
  readonly assignors: readonly AssignorName[];
  /** Replaces `assignors`; classic protocol only. */
  readonly customAssignor?: CustomAssignor | undefined;
  readonly sessionTimeoutMs: number;
  readonly heartbeatIntervalMs: number;
  /** Limits the broker's heartbeat interval; `consumer` protocol only. */
  readonly heartbeatIntervalMaxMs?: number;
  /** `max.poll.interval.ms`: the member leaves after this long without a poll. It is also the rebalance timeout. */
  readonly maxPollIntervalMs: number;
}

/** `ended` is final. Only classic members are ever `syncing`. */
export type MemberState = "idle" | "finding" | "joining" | "syncing" | "stable" | "revoking" | "ended";

export type MemberRequest =
  | { readonly kind: "find"; readonly request: FindCoordinatorRequest }
  | { readonly kind: "join"; readonly request: JoinGroupRequest }
  | { readonly kind: "sync"; readonly request: SyncGroupRequest }
  | { readonly kind: "heartbeat"; readonly request: HeartbeatRequest }
  | { readonly kind: "consumerHeartbeat"; readonly request: ConsumerGroupHeartbeatRequest }
  | LeaveRequest;

/**
 * The member's last request; it gets no response event. The driver should retry it at the current coordinator, which
 * otherwise reserves the member's partitions until its session expires.
 */
export type LeaveRequest =
  | { readonly kind: "leave"; readonly request: LeaveGroupRequest }
  | { readonly kind: "consumerLeave"; readonly request: ConsumerGroupHeartbeatRequest };

export type MemberResponse =
  | { readonly kind: "find"; readonly body: FindCoordinatorResponse }
  | { readonly kind: "join"; readonly body: JoinGroupResponse }
  | { readonly kind: "sync"; readonly body: SyncGroupResponse }
  | { readonly kind: "heartbeat"; readonly body: HeartbeatResponse }
  | { readonly kind: "consumerHeartbeat"; readonly body: ConsumerGroupHeartbeatResponse };

export type MemberEvent =
  | { readonly type: "start" }
  /** The application is alive: it polled for records, or its connection is open. */
  | { readonly type: "poll" }
  /** The application has finished with the partitions of the last `revoke` effect. */
  | { readonly type: "revoked" }
  /** Topics or their partitions may have changed. */
  | { readonly type: "metadata" }
  | { readonly type: "subscribe"; readonly topics: readonly string[] }
  /** Starts a rebalance, after the current one if necessary; classic protocol only (GM16). */
  | { readonly type: "rejoin"; readonly reason: string }
  | { readonly type: "response"; readonly call: number; readonly response: MemberResponse }
  /** The request got no response: it timed out, the connection broke, or the broker does not support its API. */
  | { readonly type: "failed"; readonly call: number; readonly isUnsupported?: boolean }
  /** The coordinator rejected an offset commit that was sent with this generation or member epoch. */
  | { readonly type: "commitRejected"; readonly error: ErrorName; readonly generation: number }
  /** With `isTemporary`, a static member's partitions stay reserved for its instance id until its session expires. */
  | { readonly type: "leave"; readonly reason: string; readonly isTemporary?: boolean }
  | { readonly type: "tick" };

export type MemberEffect =
  /** Send the request to the node, or to any broker if `to` is null. Report the outcome with the number `call`. */
  | {
      readonly type: "call";
      readonly call: number;
      readonly to: NodeId | null;
      readonly timeoutMs: number;
      /** The coordinator may delay its response, so no other request should queue behind this one. */
      readonly longPoll: boolean;
      readonly message: MemberRequest;
    }
  /** Finish with these partitions, commit, then report `revoked`. At `deadlineMs` the member releases them anyway. */
  | { readonly type: "revoke"; readonly partitions: readonly TopicPartition[]; readonly deadlineMs: number }
  /** Other members may already own these partitions, so their offsets can no longer be committed. */
  | { readonly type: "lost"; readonly partitions: readonly TopicPartition[]; readonly reason: string }
  /** The assignment is now `partitions`. Those in `added` start at their committed offsets. */
  | {
      readonly type: "assigned";
      readonly partitions: readonly TopicPartition[];
      readonly added: readonly TopicPartition[];
      readonly generation: number;
      /** From the leader's custom assignor. */
      readonly userData?: Uint8Array;
    }
  /** The assignment has partitions that the metadata lacks. Report `metadata` if a refresh changes anything. */
  | { readonly type: "refreshMetadata" }
  /** The last effect. `error` is null if the member left the group. */
  | { readonly type: "ended"; readonly error: ErrorName | null; readonly reason: string };

/** The time and the cluster metadata at one step. */
export interface MemberContext {
  readonly nowMs: number;
  /** A topic's partition count; 0 if the topic is unknown. */
  readonly partitionsOf: (topic: string) => number;
  readonly topicIdOf: (topic: string) => Uuid | undefined;
  /** The racks of each partition's replicas, for rack-aware assignment by a classic leader. Absent if unknown. */
  readonly racksOf?: (topic: string) => readonly (readonly string[])[];
}
