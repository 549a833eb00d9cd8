/** Sends every probe in every version to one server. */
import type { Uuid } from "@vitrine/core";
import { ApiKey, type ApiName, apiRow, CLIENT_ADVERTISED, newApiVersionsRequest } from "@vitrine/protocol/types";
import { PROBES } from "./probes.ts";
import { createTopics, DOOMED_TOPICS } from "./resources.ts";
import type { Request, Server, User } from "./servers.ts";
import { summarize } from "./summary.ts";

/** Topics that appear in lists at a time that depends on the server, and the servers' own topics. */
const UNLISTED = /^\{(\S+ )?(name|resourceName)=(_|\S*(doomed|auto-)|connect-)/;
/** Vitrine waits for a topic that it creates, while Kafka lets the client retry. Only a denial is compared. */
const AUTO_CREATED = /^\{(?!errorCode=TOPIC_AUTHORIZATION_FAILED)(\S+ )?name=\S*auto-/;

/** Returns the summary of each response, by `Name vN label`. */
export async function sendProbes(server: Server, ids: Map<string, Uuid>, round: number): Promise<Map<string, string>> {
  const results = new Map<string, string>();
  const context = { ids, autoTopics: [`orders-auto-${round}`, `auto-${round}`] };
  for (const [name, probe] of PROBES) {
    const { min, max } = CLIENT_ADVERTISED.get(ApiKey[name])!;
    for (let version = Math.max(min, apiRow(ApiKey[name])!.min); version <= max; version++) {
      if (name === "DeleteTopics" && (version === min || version === max))
        await createTopics(server.admin, DOOMED_TOPICS, 1, ids);
      for (const [label, request] of Object.entries(probe(version, context))) {
        const ignored = label === "all" || name === "ListConfigResources" ? UNLISTED : AUTO_CREATED;
        const isIgnored = (row: string) => name !== "DescribeAcls" && ignored.test(row);
        const response = await responseTo(server.alice, name, version, request);
        results.set(`${name} v${version} ${label}`, response ? summarize(response, ids, isIgnored) : "closed");
      }
    }
  }
  return results;
}

/** null: the broker closed the connection. */
export async function responseTo(
  user: User,
  name: ApiName,
  version: number,
  request: Request<ApiName>,
): Promise<object | null> {
  const connection = await user.connection();
  try {
    const sent = connection.request(ApiKey[name], version, request);
    if (!("acks" in request) || request.acks !== 0) return await sent;
    // A write with acks=0 has no response, so the next request shows whether the connection is still open.
    await Promise.all([sent.catch(() => null), connection.request(ApiKey.ApiVersions, 0, newApiVersionsRequest())]);
    return {};
  } catch (error) {
    if (connection.ended === null) throw error;
    return null;
  }
}
