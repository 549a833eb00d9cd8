import { apiName, ProtocolError } from "@vitrine/protocol";
import { checkEncodable } from "./encodable.ts";
import { HANDLERS, READ_ONLY } from "../handlers/index.ts";
import { received } from "./forwarding.ts";
import type { ApiRequest, Reply, RequestContext } from "../ports.ts";
import { isMetered, metered } from "../quotas/request-meter.ts";
import type { BrokerParts, Handler } from "./request.ts";

/** Inside a turn: counts a request, gives it to its handler, and its cost to the quotas that it falls under. */
export function serveRequest(parts: BrokerParts, sent: ApiRequest, via: RequestContext, given: Reply): void {
  const [request, from] = received(sent, via);
  parts.traffic.request(request.apiKey);
  const reply = containedReply(parts, request, given);
  const handler = HANDLERS.get(request.apiKey);
  if (!handler) {
    reply("close");
    return;
  }
  if (!parts.quotas.isActive || !isMetered(request, from)) {
    guarded(handler, parts, request, from, reply);
    return;
  }
  // A connection between nodes is not only HTTP's: it is never silent.
  const answer: Reply = from.listener === "client" ? reply : (body) => reply(body);
  metered(parts, request, from, answer, (meteredReply) => guarded(handler, parts, request, from, meteredReply));
}

/** An answer is written inside a turn, now or later: one that cannot be written costs its connection (B55). */
function containedReply({ runtime }: BrokerParts, { apiKey }: ApiRequest, given: Reply): Reply {
  return (body, muteMs) => {
    try {
      given(body, muteMs);
    } catch (error) {
      const what = `the ${apiName(apiKey)} response`;
      runtime.errors.take("answer", what, error);
      runtime.errors.run("answer", what, () => given("close"));
    }
  };
}

/**
 * What a request's bytes turn out to be costs that request its connection, never the broker; nor does any error of a handler that only reads (B56).
 * Where a handler changes something and fails, nobody knows how far it came: the turn ends, and the broker with it (B58).
 */
function guarded(handler: Handler, parts: BrokerParts, request: ApiRequest, from: RequestContext, reply: Reply): void {
  try {
    if (from.listener === "local") checkEncodable(request);
    handler(parts, request, from, reply);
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
