/** A connector's version as an ETag, and If-Match (CN30). Kafka's API has neither, so its clients see no difference. */
import { matchesTag } from "@vitrine/http-server";
import type { FastifyReply, FastifyRequest } from "fastify";
import type { Expectation } from "../cluster/commands.ts";
import type { ConnectorInfo } from "../worker/connectors.ts";

/** For the config of a route that passes on `expectationOf` its request. */
export const CONDITIONAL = { preconditions: ["if-match"] } as const;

const tagOf = (version: number) => `"${version}"`;

export function tagged(reply: FastifyReply, info: ConnectorInfo): ConnectorInfo {
  reply.header("etag", tagOf(info.version));
  return info;
}

export function expectationOf({ headers: { "if-match": wanted } }: FastifyRequest): Expectation | undefined {
  return wanted === undefined ? undefined : (version) => matchesTag(wanted, tagOf(version), "strong");
}
