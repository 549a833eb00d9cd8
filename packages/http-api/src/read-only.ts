/**
 * Explains read-only mode to HTTP and WebSocket clients with a 403 problem. The engine enforces the mode; rejecting
 * here only replaces its generic failure with a clear one, before a request body is read.
 */
import { httpProblem, type Problem } from "@vitrine/api";
import type { FastifyRequest } from "fastify";

const READ_METHODS: ReadonlySet<string> = new Set(["GET", "HEAD", "OPTIONS"]);
/** Routes that use another method without changing the cluster. The schema registry checks its own requests. */
const READ_ROUTES =
  /^(?:\/v1)?\/(?:topics\/:topic\/(?:(?:records|values)\/read|search|decode|encode)|session|tickets|services\/:name\/\*)$/;

/** Whether a read-only server accepts the request. Unknown paths pass, so that they get their 404 or 405. */
export function isReadRequest({ method, routeOptions: { url } }: FastifyRequest): boolean {
  return READ_METHODS.has(method) || url === undefined || READ_ROUTES.test(url);
}

/** `action` is the subject of the message, such as `DELETE /topics/orders`. */
export function readOnlyProblem(
  action: string,
  hint = "restart Vitrine without --read-only to allow changes",
): Problem {
  return httpProblem({
    status: 403,
    slug: "read-only",
    title: "Cluster is read-only",
    detail: `${action} is not allowed: this cluster is attached with --read-only`,
    hint,
  });
}
