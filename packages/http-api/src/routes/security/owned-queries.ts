/** Calls the SQL service about a user's persistent queries. */
import type { FastifyRequest } from "fastify";
import { COMMAND_TOPIC } from "../../reading/serdes/sql-catalogs.ts";
import { callSql } from "../../services/call-sql.ts";
import type { ServiceAddresses } from "../services.ts";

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
  const call = { method, path, timeoutMs: RESPONSE_MS, invalid: "invalid-owner" } as const;
  return (await callSql<{ queries: string[] }>(request, addresses, call)).queries;
}
