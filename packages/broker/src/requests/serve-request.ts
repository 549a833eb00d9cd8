import { isNode } from "@vitrine/core";
import { ApiKey, apiName, ProtocolError } from "@vitrine/protocol";
import { serveAuthorized } from "../authorization/authorize.ts";
import { CONTROLLER_APIS } from "../controller/controller-channel.ts";
import { versionOf } from "../handlers/request-version.ts";
import { checkEncodable } from "./encodable.ts";
import { HANDLERS, READ_ONLY } from "../handlers/index.ts";
import { unwrapForwarded } from "./forwarding.ts";
import type { ApiRequest, Reply, RequestContext } from "../ports.ts";
import { isMetered, metered } from "../quotas/request-meter.ts";
import type { BrokerParts, Handler } from "./request.ts";
import { countErrors } from "./count-errors.ts";

/** Counts a request, dispatches it to its handler, and charges its quotas. Runs within a turn. */
export function serveRequest(parts: BrokerParts, sent: ApiRequest, via: RequestContext, given: Reply): void {
  // A peer names the principals of its requests, so it must itself be a node (BA11).
  if (parts.access.isEnabled && via.listener === "peer" && !isNode(via.principal) && sent.apiKey !== ApiKey.ApiVersions)
    return containedReply(parts, sent, via, given)("close");
  const [request, from] = unwrapForwarded(sent, via);
  parts.traffic.request(request.apiKey);
  const reply = containedReply(parts, request, from, given);
  const handler = HANDLERS.get(request.apiKey);
  if (!handler || !parts.traffic.processes.admit(sent, via, parts.runtime)) {
    reply("close");
    return;
  }
  if (!parts.quotas.isActive || !isMetered(request, from)) {
    guarded(handler, parts, request, from, reply);
    return;
  }
  // Only client connections are muted, because peer connections also carry other traffic.
  const respond: Reply = from.listener === "client" ? reply : (body) => reply(body);
  metered(parts, request, from, respond, (meteredReply) => guarded(handler, parts, request, from, meteredReply));
}

/** Wraps a reply, so that an error while writing the response closes the connection but does not end the turn (B55). */
function containedReply(parts: BrokerParts, request: ApiRequest, from: RequestContext, given: Reply): Reply {
  const { runtime } = parts;
  return (body, muteMs) => {
    try {
      given(body, muteMs);
      if (body !== null) countErrors(parts, request, from, body);
    } catch (error) {
      const what = `the ${apiName(request.apiKey)} response`;
      runtime.errors.take("answer", what, error);
      runtime.errors.run("answer", what, () => given("close"));
    }
  };
}

/**
 * Runs a handler. A malformed request, or any error in a read-only handler, closes the connection (B56). Other errors
 * stop the broker, because the handler may have left its state inconsistent (B58).
 */
function guarded(handler: Handler, parts: BrokerParts, request: ApiRequest, from: RequestContext, reply: Reply): void {
  try {
    if (from.listener === "local") checkEncodable(request);
    if (parts.access.isEnabled) authorized(handler, parts, request, from, reply);
    else handler(parts, request, from, reply);
  } catch (error) {
    if (error instanceof ProtocolError)
      parts.runtime.logger("warn", `invalid ${apiName(request.apiKey)} request: ${error.message}`, {
        remote: from.remote,
      });
    else if (READ_ONLY.has(request.apiKey)) parts.runtime.errors.take("answer", apiName(request.apiKey), error);
    else throw error;
    reply("close");
  }
}

/** The active controller authorizes its own requests, when it executes them (BA2). */
function authorized(
  handler: Handler,
  parts: BrokerParts,
  request: ApiRequest,
  from: RequestContext,
  reply: Reply,
): void {
  const access = CONTROLLER_APIS.has(request.apiKey) ? null : parts.access.of(from.principal, request.apiKey);
  if (access === null) return handler(parts, request, from, reply);
  const context = { access, image: parts.image(), version: versionOf(request), listener: from.listener };
  serveAuthorized(parts.runtime, request, context, reply, (body, respond) =>
    handler(parts, body === request.body ? request : { ...request, body }, from, respond),
  );
}
