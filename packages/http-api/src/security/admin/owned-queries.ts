/** Calls the SQL service about a user's persistent queries. */
import type { IncomingMessage } from "node:http";
import { json } from "node:stream/consumers";
import { errorMessageOf } from "@vitrine/core";
import { rejectRequest } from "@vitrine/operations";
import type { FastifyRequest } from "fastify";
import { NoResponseError, requestAsCaller } from "../../http/proxy.ts";
import { COMMAND_TOPIC } from "../../serdes/sql-catalogs.ts";
import { callService, type ServiceAddresses } from "../../services/service-routes.ts";

/** The first call starts the service. */
const RESPONSE_MS = 60_000;

/** Returns the ids of the user's queries. With `to`, it transfers them. */
export async function ownedQueries(
  request: FastifyRequest,
  addresses: ServiceAddresses,
  query: { readonly user: string; readonly to?: string },
): Promise<string[]> {
  // A cluster that has never used SQL need not start the service.
  if (![...request.engine.topics()].some(({ name }) => COMMAND_TOPIC.test(name))) return [];
  const method = query.to === undefined ? "GET" : "POST";
  const path = `/sql/ownership?${new URLSearchParams(query).toString()}`;
  const { status, body } = await callService(request, addresses, "ksql", async ({ isHttps, ...target }) => {
    const options = { ...target, method, path, headers: {}, signal: AbortSignal.timeout(RESPONSE_MS) };
    try {
      const response = await new Promise<IncomingMessage>((resolve, reject) => {
        requestAsCaller(request, options, isHttps).once("response", resolve).on("error", reject).end();
      });
      const parsed = (await json(response)) as { queries?: string[]; detail?: string; message?: string };
      return { status: response.statusCode, body: parsed };
    } catch (error) {
      throw new NoResponseError(errorMessageOf(error), true);
    }
  });
  if (body.queries !== undefined) return body.queries;
  const detail = body.detail ?? body.message ?? `the SQL service responded with status ${status}`;
  if (status === 400) rejectRequest({ status: 422, slug: "invalid-owner", title: "Invalid owner", detail });
  return rejectRequest({
    status: 503,
    slug: "service-away",
    title: "Service not responding",
    detail,
    sideEffects: "possible",
  });
}
