/**
 * Proxies services that have their own ports (Kafka Connect) under `/services/NAME`, because a page may call only its
 * own server. The guard has already checked the request, so the headers that it checked are not forwarded.
 */
import type { FastifyPluginAsyncTypebox } from "@fastify/type-provider-typebox";
import { urlToHttpOptions } from "node:url";
import { rejectRequest } from "@vitrine/api";
import { objectOf, ownValue } from "@vitrine/core";
import type { FastifyRequest } from "fastify";
import Type from "typebox";
import { NoResponseError, type ProxyTarget, proxyRequest } from "../http/proxy.ts";

/** Addresses by service name. Null if the service could not bind its port. */
export type ServiceAddresses = Readonly<Partial<Record<string, string | null>>>;

export type ServiceTarget = Pick<ProxyTarget, "isHttps" | "hostname" | "port">;

/** The first call starts the service, and some requests contact external systems. */
const RESPONSE_TIMEOUT_MS = 90_000;
/** The service evaluates them, or rejects the request. */
const PRECONDITIONS = ["if-match", "if-none-match"] as const;

export const serviceRoutes: FastifyPluginAsyncTypebox = async (app) => {
  const addresses = app.context.serviceAddresses;
  for (const method of ["GET", "POST", "PUT", "PATCH", "DELETE"] as const)
    app.route<{ Params: { name: string; "*": string } }>({
      method,
      url: "/services/:name/*",
      // The service rejects writes itself.
      config: {
        allowedWhenReadOnly: true,
        skipsBodyGuard: true,
        preconditions: PRECONDITIONS,
        // The service decides which of its reads a page may use.
        openTo: method === "GET" ? ["page-token"] : [],
        audit: "detailed",
        skipsMetadataReload: true,
        permission: { checkedBy: "the service authorizes the request" },
      },
      schema: { hide: true, querystring: Type.Object({}, { additionalProperties: true }) },
      handler(request, reply) {
        const { url, params, headers } = request;
        const prefix = `/services/${params.name}`;
        const onward = {
          path: url.slice(url.indexOf(`${prefix}/`) + prefix.length),
          headers: objectOf(
            PRECONDITIONS.flatMap((name) => (headers[name] === undefined ? [] : [[name, headers[name]]])),
          ),
          idleTimeoutMs: RESPONSE_TIMEOUT_MS,
        };
        return callService(request, addresses(), params.name, (target) =>
          proxyRequest(request, reply, { ...target, ...onward }),
        );
      },
    });
};

/** Rejects the request if the service is unknown or does not respond to `send`. */
export async function callService<Result>(
  request: Pick<FastifyRequest, "method">,
  addresses: ServiceAddresses,
  name: string,
  send: (target: ServiceTarget) => Promise<Result>,
): Promise<Result> {
  const address = ownValue(addresses as Record<string, string | null>, name);
  if (typeof address !== "string") {
    const known = Object.keys(addresses).join(", ");
    return rejectRequest(
      "unknown-service",
      address === null
        ? `${name} is not running for this cluster because its port was in use at start-up`
        : `this cluster has no service ${JSON.stringify(name.slice(0, 100))}; available services: ${known || "none"}`,
    );
  }
  const { protocol, hostname, port } = urlToHttpOptions(new URL(address));
  try {
    return await send({ isHttps: protocol === "https:", hostname: String(hostname), port: Number(port) });
  } catch (error) {
    if (!(error instanceof NoResponseError)) throw error;
    const mayHaveApplied = error.wasConnected && request.method !== "GET";
    return rejectRequest("service-away", `${name} at ${address} is not responding: ${error.message}`, {
      retriable: !mayHaveApplied,
      sideEffects: mayHaveApplied ? "possible" : "none",
    });
  }
}
