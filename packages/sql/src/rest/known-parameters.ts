/** Rejects unknown query parameters on Vitrine's own routes. ksqlDB's routes accept them, as its clients expect. */
import { closest } from "@vitrine/core";
import type { FastifyRequest } from "fastify";
import { badRequest } from "./errors.ts";

/** By route. The others have none. */
const PARAMETERS: ReadonlyMap<string | undefined, readonly string[]> = new Map([
  ["/sql", ["format", "from"]],
  ["/v1/sql", ["format", "from"]],
  ["/sql/ownership", ["user", "to"]],
  ["/sql/tables/:name/changes", ["cursor"]],
]);

export async function rejectUnknownParameters({ query, routeOptions }: FastifyRequest): Promise<void> {
  const known = PARAMETERS.get(routeOptions.url) ?? [];
  // The gateway forwards its own parameter with the rest of the URL.
  const name = (query as URLSearchParams).keys().find((given) => given !== "faults" && !known.includes(given));
  if (name === undefined) return;
  const near = closest(name, known);
  const fix = near === undefined ? `this endpoint accepts ${known.join(", ") || "none"}` : `did you mean "${near}"?`;
  throw badRequest(`unknown query parameter ${JSON.stringify(name.slice(0, 100))}; ${fix}`);
}
