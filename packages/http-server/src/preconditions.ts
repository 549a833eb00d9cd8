/** Rejects conditional requests (RFC 9110, 13) that would otherwise be carried out unconditionally. */
import { httpProblem, type Problem } from "@vitrine/api";
import type { FastifyRequest } from "fastify";
import { READ_METHODS } from "./route-name.ts";

declare module "fastify" {
  interface FastifyContextConfig {
    /** The preconditions that a route without a `headers` schema evaluates, or forwards to a server that does. */
    readonly preconditions?: readonly ("if-match" | "if-none-match")[];
  }
}

/** A full response is always correct for a cache's If-None-Match, If-Modified-Since or If-Range. */
const ON_READS = ["if-match", "if-unmodified-since"] as const;
const ON_WRITES = [...ON_READS, "if-none-match"] as const;

/** A route declares the preconditions that it evaluates in its `headers` schema or its config. */
export function unsupportedPrecondition(request: FastifyRequest): Problem | null {
  for (const name of READ_METHODS.has(request.method) ? ON_READS : ON_WRITES) {
    if (request.headers[name] === undefined || request.is404) continue;
    const declared = request.routeOptions.schema?.headers as { readonly properties?: object } | undefined;
    if (Object.hasOwn(declared?.properties ?? {}, name)) continue;
    if (request.routeOptions.config.preconditions?.some((evaluated) => evaluated === name)) continue;
    return httpProblem(
      "unsupported-precondition",
      `this route does not evaluate the ${name} header, so the request was not carried out`,
      { hint: "remove the header to send the request unconditionally" },
    );
  }
  return null;
}
