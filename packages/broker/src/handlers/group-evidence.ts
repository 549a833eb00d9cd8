/** Collects and serves what this broker knows about a group's consumers, for the waits of tests. */
import { type ClientIdentity, type GroupEvidence, HTTP_CLIENT_ID, type Membership } from "@vitrine/core";
import type { Looker } from "../observability/consumer-lookups.ts";
import type { ApiRequest, RequestContext } from "../ports.ts";
import type { BrokerParts } from "../requests/request.ts";
import { groupClient } from "./group-client.ts";

export function identityOf(request: ApiRequest, from: RequestContext): ClientIdentity {
  const { clientId, clientHost: host } = groupClient(request, from);
  return { clientId, host };
}

/** Null unless the request comes from a Kafka client's own connection. */
export function lookerOf(request: ApiRequest, from: RequestContext): Looker | null {
  if (from.listener !== "client" || from.isClosed === undefined || request.clientId === HTTP_CLIENT_ID) return null;
  const software = from.software?.().name?.slice(0, SOFTWARE_CHARS_MAX) ?? null;
  return { ...identityOf(request, from), connectionId: from.connectionId, software };
}

const SOFTWARE_CHARS_MAX = 100;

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
  const hasFetched = (id: string) => traffic.fetchers.has(id);
  return {
    run: run && { ...run, topics: visible(run.topics) },
    listings: traffic.lookups
      .listingsOf(groupId, listOf(members).filter(isClient), hasFetched, runtime.nowMs)
      .map((listing) => ({ ...listing, unseen: visible(listing.unseen) })),
    missingTopics: visible(traffic.lookups.missingTopicsOf(groupId)).filter((name) => !topicsByName.has(name)),
  };
}

/** The valid entries in the JSON of a request's tag. */
export function membershipsIn(json: unknown): Membership[] {
  return listOf(json).filter(
    (one): one is Membership => isClient(one) && "sinceMs" in one && Number.isFinite(one.sinceMs),
  );
}

function listOf(json: unknown): readonly unknown[] {
  return Array.isArray(json) ? json : [];
}

function isClient(value: unknown): value is ClientIdentity {
  const { clientId, host } = (value ?? {}) as Partial<Record<keyof ClientIdentity, unknown>>;
  return typeof clientId === "string" && typeof host === "string";
}
