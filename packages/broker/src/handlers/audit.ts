/** Reports the actions of Kafka clients to the controller's audit log. */
import { type Actor, principalText } from "@vitrine/core";
import { ApiKey, type AuditEntry } from "@vitrine/protocol/types";
import { auditEntryRequest } from "../controller/audit-entries.ts";
import type { ApiRequest, RequestContext } from "../ports.ts";
import { isFromHttp } from "../requests/forwarding.ts";
import type { BrokerParts } from "../requests/request.ts";
import { hostOf } from "./group-client.ts";

const TIMEOUT_MS = 10_000;

const SOFTWARE_CHARACTERS_MAX = 200;

/** The actor of a request; null for a node's own requests. */
export function actorOf({ clientId }: ApiRequest, from: RequestContext): Actor | null {
  if (from.actor !== undefined) return from.actor;
  if (from.listener !== "client") return null;
  const { name = null, version = null } = from.software?.() ?? {};
  const software = [clientId ?? "", name === null ? "" : `(${name} ${version ?? ""})`.replace(" )", ")")];
  return {
    principal: principalText(from.principal),
    via: "kafka",
    address: hostOf(from.remote),
    software: software.filter(Boolean).join(" ").slice(0, SOFTWARE_CHARACTERS_MAX) || null,
  };
}

/**
 * Records a Kafka client's action in the audit log. Requests of the HTTP API are skipped, because it records its own.
 */
export function recordAction(
  { access, channel }: Pick<BrokerParts, "access" | "channel">,
  request: ApiRequest,
  from: RequestContext,
  entry: AuditEntry,
): void {
  const actor = actorOf(request, from);
  if (actor === null || isFromHttp(access, request, from) || entry.changes.length === 0) return;
  const requester = { principal: from.principal, actor };
  channel.call(ApiKey.IncrementalAlterConfigs, auditEntryRequest(entry), TIMEOUT_MS, () => {}, requester);
}
