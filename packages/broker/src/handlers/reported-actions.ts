/** Audit log entries and actors that Schema Registry, Connect and SQL report through a client listener (HS7). */
import {
  ACTION_TYPES,
  type Actor,
  errorCode,
  type ErrorName,
  isNode,
  principalText,
  readActionChange,
  readActor,
} from "@vitrine/core";
import { ACTOR_TAG, newIncrementalAlterConfigsResponse, tagData, tagJson } from "@vitrine/protocol/types";
import { auditEntryRequest, auditEntryOf } from "../controller/audit-entries.ts";
import type { ChannelResult } from "../controller/controller-channel.ts";
import type { ApiRequest, RequestContext } from "../ports.ts";
import type { BrokerParts, Handler } from "../requests/request.ts";

const TIMEOUT_MS = 10_000;
const ACTOR_BYTES_MAX = 8_192;
const CHANGES_MAX = 10_000;

/** Null unless a client names an actor and may do so. Kafka requires the same permission for an Envelope. */
export function reportedActor({ access }: BrokerParts, request: ApiRequest, from: RequestContext): Actor | null {
  const body = request.body as object;
  if (from.listener !== "client" || (tagData(body, ACTOR_TAG)?.length ?? Infinity) > ACTOR_BYTES_MAX) return null;
  if (access.of(from.principal, request.apiKey)?.allows("CLUSTER_ACTION", "CLUSTER") === false) return null;
  const actor = readActor(tagJson(body, ACTOR_TAG));
  const reporter = principalText(from.principal);
  if (actor === null || isNode(from.principal) || actor.principal === reporter) return actor;
  // A user must not be able to hide behind another's name.
  return { ...actor, software: `reported by ${reporter}${actor.software === null ? "" : `: ${actor.software}`}` };
}

/** Records the entry in a client's request. `from.actor` is its `reportedActor`. */
export const recordReport: Handler = ({ channel }, { apiKey, body }, { principal, actor }, reply) => {
  if (actor === undefined)
    return reply(
      reportError("CLUSTER_AUTHORIZATION_FAILED", `${principalText(principal)} needs CLUSTER_ACTION on the cluster`),
    );
  const entry = auditEntryOf(apiKey, body);
  if (entry === null || !ACTION_TYPES.includes(entry.action))
    return reply(reportError("INVALID_REQUEST", "this broker does not know the entry's format; upgrade it"));
  const changes = entry.changes.slice(0, CHANGES_MAX).flatMap((change) => readActionChange(change) ?? []);
  const onResult = (result: ChannelResult) => {
    if (result.ok) reply(result.body as object);
    else reply(reportError("NOT_CONTROLLER", `the controller did not confirm the entry: ${result.reason}`));
  };
  // Build a new request, because the controller trusts every tag in a request that comes from a node.
  channel.call(apiKey, auditEntryRequest({ action: entry.action, changes }), TIMEOUT_MS, onResult, {
    principal,
    actor,
  });
};

/** An entry's request has no resource that could carry the error. */
export function reportError(error: ErrorName, errorMessage: string): object {
  const response = { errorCode: errorCode(error), errorMessage, resourceType: 0, resourceName: "" };
  return newIncrementalAlterConfigsResponse({ responses: [response] });
}
