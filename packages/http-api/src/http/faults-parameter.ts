import { FAULTS_HEADER } from "@vitrine/api";
import type { FastifyRequest } from "fastify";

/**
 * Turns `?faults=off` into the header that exempts a request from fault rules, because a link or an EventSource cannot
 * send headers. Call it before the query is validated, since routes reject parameters that they do not declare.
 */
export function acceptFaultsParameter({ query, headers }: FastifyRequest): void {
  const parameters = query as { faults?: unknown };
  if (parameters.faults !== "off") return;
  delete parameters.faults;
  headers[FAULTS_HEADER] = "off";
}
