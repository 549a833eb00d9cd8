/** Builds a classic member's requests in the shape of their newest versions. */
import {
  type JoinGroupResponse,
  newHeartbeatRequest,
  newJoinGroupRequest,
  newJoinGroupRequestJoinGroupRequestProtocol,
  newLeaveGroupRequest,
  newSyncGroupRequest,
  type SyncGroupRequest,
} from "@vitrine/protocol/types";
import { protocolsOf } from "../assignors/by-name.ts";
import { writeSubscription, type Subscription } from "../consumer-protocol.ts";
import type { LeaveRequest, MemberRequest, MemberSettings } from "../member-types.ts";

/** Offers one protocol for each name of each assignor. The coordinator logs `reason` (KIP-800). */
export function joinRequest(
  settings: MemberSettings,
  member: { readonly memberId: string; readonly subscription: Subscription; readonly reason: string },
): MemberRequest {
  const request = newJoinGroupRequest({
    groupId: settings.groupId,
    sessionTimeoutMs: settings.sessionTimeoutMs,
    rebalanceTimeoutMs: settings.maxPollIntervalMs,
    memberId: member.memberId,
    groupInstanceId: settings.instanceId,
    protocolType: "consumer",
    protocols: offeredProtocols(settings, member.subscription).map((protocol) =>
      newJoinGroupRequestJoinGroupRequestProtocol(protocol),
    ),
    reason: member.reason,
  });
  return { kind: "join", request };
}

function offeredProtocols({ assignors, customAssignor: custom }: MemberSettings, subscription: Subscription) {
  if (custom) return [{ name: custom.name, metadata: writeSubscription(subscription, custom.name, custom.userData()) }];
  return assignors.flatMap((assignor) => {
    const metadata = writeSubscription(subscription, assignor);
    return protocolsOf(assignor).map((name) => ({ name, metadata }));
  });
}

/** `assignments` is empty unless the member is the leader. */
export function syncRequest(
  settings: MemberSettings,
  joined: JoinGroupResponse,
  assignments: SyncGroupRequest["assignments"],
): MemberRequest {
  const request = newSyncGroupRequest({
    groupId: settings.groupId,
    generationId: joined.generationId,
    memberId: joined.memberId,
    groupInstanceId: settings.instanceId,
    protocolType: joined.protocolType ?? "consumer",
    protocolName: joined.protocolName,
    assignments,
  });
  return { kind: "sync", request };
}

export function heartbeatRequest(settings: MemberSettings, memberId: string, generation: number): MemberRequest {
  const { groupId, instanceId } = settings;
  return {
    kind: "heartbeat",
    request: newHeartbeatRequest({ groupId, generationId: generation, memberId, groupInstanceId: instanceId }),
  };
}

export function leaveRequest({ groupId, instanceId }: MemberSettings, memberId: string, reason: string): LeaveRequest {
  const members = [{ memberId, groupInstanceId: instanceId, reason }];
  return { kind: "leave", request: newLeaveGroupRequest({ groupId, members }) };
}
