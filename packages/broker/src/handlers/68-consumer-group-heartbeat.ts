/**
 * ConsumerGroupHeartbeat, versions 0 and 1 (KIP-848): carries all membership and assignment traffic of consumer groups.
 *
 * - Served only by the group's coordinator. Returns UNSUPPORTED_VERSION unless `group.version` is finalized at 1.
 * - v1: members generate their own ids (KIP-1082) and can subscribe by regular expression.
 */
import { errorCode } from "@vitrine/core";
import { newConsumerGroupHeartbeatResponse, type ConsumerGroupHeartbeatRequest } from "@vitrine/protocol/types";
import type { BrokerParts, Handler } from "../requests/request.ts";
import { groupClient } from "./group-client.ts";
import { identityOf } from "./group-evidence.ts";
import { rejoiningAfterReset } from "./rejoin-after-reset.ts";

/** Whether the consumer group protocol is enabled, which requires every node to support it. */
export function servesConsumerGroups(parts: BrokerParts): boolean {
  return (parts.image().features.get("group.version") ?? 0) >= 1;
}

export const consumerGroupHeartbeat: Handler = (parts, request, from, reply) => {
  const body = request.body as ConsumerGroupHeartbeatRequest;
  if (!servesConsumerGroups(parts)) {
    reply(newConsumerGroupHeartbeatResponse({ errorCode: errorCode("UNSUPPORTED_VERSION") }));
    return;
  }
  const access = parts.access.of(from.principal, request.apiKey);
  const filter = access && { mayDescribeTopic: (name: string) => access.allows("DESCRIBE", "TOPIC", name) };
  parts.groups.submit(
    body.groupId,
    { type: "consumerGroupHeartbeat", request: body, client: { ...groupClient(request, from), ...filter } },
    (response) => {
      const { groupId, memberEpoch, subscribedTopicNames: topics } = body;
      if (response.errorCode === 0 && memberEpoch < 0) parts.groups.endRunIfEmpty(groupId);
      else if (response.errorCode === 0 && (memberEpoch === 0 || topics !== null))
        parts.groups.runs.addMember(groupId, identityOf(request, from), topics ?? [], parts.runtime.clock.wallMs());
      reply(rejoiningAfterReset(parts, memberEpoch, response));
    },
    (error) => reply(newConsumerGroupHeartbeatResponse({ errorCode: errorCode(error) })),
  );
};
