/** Collects and serves what this broker knows about a group's consumers, for the waits of tests. */
import { type ClientIdentity, type GroupEvidence, HTTP_CLIENT_ID } from "@vitrine/core";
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

/** `clients` are those of the group's members. The result has only topics that the caller may describe. */
export function groupEvidence(
  parts: BrokerParts,
  request: ApiRequest,
  from: RequestContext,
  groupId: string,
  clients: readonly ClientIdentity[],
): GroupEvidence {
  const { traffic, groups, runtime } = parts;
  const access = parts.access.of(from.principal, request.apiKey);
  const visible = (names: readonly string[]) =>
    names.filter((name) => access?.allows("DESCRIBE", "TOPIC", name) ?? true);
  const { topicsByName } = parts.image();
  const run = groups.runs.of(groupId);
  const hasFetched = (id: string) => traffic.fetchers.has(id);
  const { listings, awaitedTopics } = traffic.lookups.ofMembers(groupId, clients, hasFetched, runtime.nowMs);
  return {
    wallMs: runtime.clock.wallMs(),
    run: run && { ...run, topics: visible(run.topics) },
    listings: listings.map((listing) => ({ ...listing, unseen: visible(listing.unseen) })),
    awaitedTopics: awaitedTopics.filter(({ topic }) => visible([topic]).length > 0),
    namingClients: traffic.lookups.namingClients(clients),
    missingTopics: visible(traffic.lookups.missingTopicsOf(groupId)).filter((name) => !topicsByName.has(name)),
  };
}
