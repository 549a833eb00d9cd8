/** The Host and Origin check for services that have their own port. */
import type { IncomingMessage, RequestListener, ServerResponse } from "node:http";
import {
  checkHostAndOrigin,
  corsHeaders,
  accessRules,
  preflightHeaders,
  SECURITY_HEADERS,
} from "@vitrine/http-api/http-access";
import type { ServiceStart } from "./service-messages.ts";

/** The same door as the gateway's: hosts, origins, preflights. */
export function guarded(
  start: Pick<ServiceStart, "allowedHosts" | "allowedOrigins">,
  answer: RequestListener,
): RequestListener {
  const rules = accessRules(start);
  return (request: IncomingMessage, reply: ServerResponse) => {
    const { method = "GET", headers } = request;
    for (const [name, value] of Object.entries({ ...SECURITY_HEADERS, ...corsHeaders(rules, headers) }))
      reply.setHeader(name, value);
    const problem = checkHostAndOrigin(rules, { method, headers, upgrade: false });
    const preflight = preflightHeaders(method, headers);
    if (problem !== null) {
      const body = { error_code: problem.status, message: problem.detail };
      reply.writeHead(problem.status, { "content-type": "application/json" }).end(`${JSON.stringify(body)}\n`);
      request.resume();
    } else if (preflight !== null) reply.writeHead(204, preflight).end();
    else answer(request, reply);
  };
}
