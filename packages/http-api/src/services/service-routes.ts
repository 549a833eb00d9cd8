/**
 * Proxies services that have their own ports (Kafka Connect) under `/services/NAME`, because a page may call only its
 * own server. The guard has already checked the request, so the headers that it checked are not forwarded.
 */
import { urlToHttpOptions } from "node:url";
import { ownValue } from "@vitrine/core";
import { rejectRequest } from "@vitrine/operations";
import type { FastifyInstance, FastifyReply, FastifyRequest } from "fastify";
import Type from "typebox";
import { NoAnswer, passOn } from "../http/pass-on.ts";

/** Name to address; null: its port could not be had. */
export type ServiceAddresses = Readonly<Partial<Record<string, string | null>>>;

/** A first call starts the service, and some questions reach outside. */
const ANSWER_MS = 90_000;

export function serviceRoutes(app: FastifyInstance, addresses: () => ServiceAddresses): void {
  app.route<{ Params: { name: string; "*": string } }>({
    method: ["GET", "POST", "PUT", "PATCH", "DELETE"],
    url: "/services/:name/*",
    // The service rejects writes itself.
    config: { allowedWhenReadOnly: true, permission: { checkedBy: "the service authorizes the request" } },
    schema: { hide: true, querystring: Type.Object({}, { additionalProperties: true }) },
    handler(request, reply) {
      const { name } = request.params;
      const address = ownValue(addresses() as Record<string, string | null>, name);
      if (typeof address === "string") return passToService(request, reply, { name, address });
      const known = Object.keys(addresses()).join(", ");
      return rejectRequest({
        status: 404,
        slug: "unknown-service",
        title: "Unknown service",
        detail:
          address === null
            ? `${name} is not running for this cluster because its port was in use at start-up`
            : `this cluster has no service ${JSON.stringify(name.slice(0, 100))}; available services: ${known || "none"}`,
      });
    },
  });
}

async function passToService(
  request: FastifyRequest,
  reply: FastifyReply,
  { name, address }: { readonly name: string; readonly address: string },
): Promise<FastifyReply> {
  const { url } = request;
  const path = url.slice(url.indexOf(`/services/${name}/`) + `/services/${name}`.length);
  const { protocol, hostname, port } = urlToHttpOptions(new URL(address));
  try {
    return await passOn(request, reply, {
      isHttps: protocol === "https:",
      hostname: String(hostname),
      port: Number(port),
      path,
      silenceMs: ANSWER_MS,
    });
  } catch (error) {
    if (!(error instanceof NoAnswer)) throw error;
    return rejectRequest({
      status: 503,
      slug: "service-away",
      title: "Service not responding",
      detail: `${name} at ${address} is not responding: ${error.message}`,
      sideEffects: error.wasConnected && request.method !== "GET" ? "possible" : "none",
    });
  }
}
