/** Shell commands with which a caller can send another request. Only that caller sees them. */
import { shellWord } from "@vitrine/core";
import type { FastifyRequest } from "fastify";

const [BASE, METHOD] = ["vitrine-client-base", "vitrine-client-sign-in"] as const;

/** How the client reached this server, for a service to which the request is forwarded. */
export function clientHeaders({ headers, protocol, host, identity }: FastifyRequest, pathPrefix = "") {
  const isHttps = headers["x-forwarded-proto"] === "https" || headers.origin === `https://${host}`;
  return { [BASE]: `${isHttps ? "https" : protocol}://${host}${pathPrefix}`, [METHOD]: identity.method };
}

/** The `vitrine` commands read a token, a password and the CA's file from their variables. */
export function clusterOptionsFor(request: FastifyRequest): string {
  const { [BASE]: base, [METHOD]: method } = { ...clientHeaders(request), ...request.headers };
  const url = `--url ${shellWord(base)}`;
  return /^none$|token|oidc/.test(method) ? url : `${url} --user ${shellWord(request.identity.principal.name)}`;
}
