/** Collects and serves what this broker knows about a group's consumers, for the waits of tests. */
import { type ClientIdentity, type GroupEvidence, HTTP_CLIENT_ID, type Membership } from "@vitrine/core";
import { MEMBERSHIPS_MAX } from "../groups/group-runs.ts";
import type { Looker } from "../observability/consumer-lookups.ts";
import type { ApiRequest, RequestContext } from "../ports.ts";
import type { BrokerParts } from "../requests/request.ts";
import { groupClient } from "./group-client.ts";

const SOFTWARE_CHARS_MAX = 100;

export function identityOf(request: ApiRequest, from: RequestContext): ClientIdentity {
  const { clientId, clientHost: host } = groupClient(request, from);
  return { clientId, host };
}

/** Null unless the request comes from a Kafka client's own connection. */
export function lookerOf(request: ApiRequest, from: RequestContext): Looker | null {
  if (from.listener !== "client" || from.isClosed === undefined || request.clientId === HTTP_CLIENT_ID) return null;
  const software = from.software?.().name?.slice(0, SOFTWARE_CHARS_MAX) ?? null;
  return { ...identityOf(request, from), connectionId: from.connectionId, software, onClosed: from.onClosed };
}

/** `members` is the JSON of the request's tag. The result has only topics that the caller may describe. */
export function groupEvidence(
  parts: BrokerParts,
  request: ApiRequest,
  from: RequestContext,
  groupId: string,
  members: unknown,
): GroupEvidence {
  const { traffic, groups, runtime } = parts;
  const access = parts.access.of(from.principal, request.apiKey);
  const visible = (names: readonly string[]) =>
    names.filter((name) => access?.allows("DESCRIBE", "TOPIC", name) ?? true);
  const { topicsByName } = parts.image();
  const run = groups.runs.of(groupId);
  const clients = listOf(members).filter(isClient);
  const hasFetched = (id: string) => traffic.fetchers.has(id);
  const { listings, awaitedTopics } = traffic.lookups.ofMembers(groupId, clients, hasFetched, runtime.nowMs);
  return {
    run: run && { ...run, topics: visible(run.topics) },
    listings: listings.map((listing) => ({ ...listing, unseen: visible(listing.unseen) })),
    awaitedTopics: awaitedTopics.filter(({ topic }) => visible([topic]).length > 0),
    namingClients: traffic.lookups.namingClients(clients),
    missingTopics: visible(traffic.lookups.missingTopicsOf(groupId)).filter((name) => !topicsByName.has(name)),
  };
}

/** The JSON of a request's tag. Empty, which makes a group's start unknown, unless a coordinator could have sent it. */
export function membershipsIn(json: unknown): readonly Membership[] {
  const isMembership = (value: unknown): value is Membership => {
    if (!isClient(value)) return false;
    const { sinceMs, untilMs = 0 } = value as Partial<Record<keyof Membership, unknown>>;
    return Number.isFinite(sinceMs) && Number.isFinite(untilMs);
  };
  const list = listOf(json);
  return list.length <= MEMBERSHIPS_MAX && list.every(isMembership) ? list : [];
}

function listOf(json: unknown): readonly unknown[] {
  return Array.isArray(json) ? json : [];
}

function isClient(value: unknown): value is ClientIdentity {
  const { clientId, host } = (value ?? {}) as Partial<Record<keyof ClientIdentity, unknown>>;
  return typeof clientId === "string" && typeof host === "string";
}
