/** The one place where the errors in responses to Kafka clients are counted (PB60 and PB61 in monitoring). */
import {
  CONNECTION_CLOSED,
  errorCategory,
  errorInfo,
  HTTP_CLIENT_ID,
  NO_RESOURCE,
  OWN_SOFTWARE,
  principalText,
} from "@vitrine/core";
import { ApiKey, apiName } from "@vitrine/protocol/types";
import { isPlainSuccess, responseErrors, unsentResponseTo } from "../observability/response-errors.ts";
import type { ApiRequest, RequestContext } from "../ports.ts";
import type { BrokerParts } from "./request.ts";

/** For these requests, the absence of a resource or a feature is an ordinary result. */
const LOOKUP = /Describe|^Delete|^OffsetFetch|^OffsetDelete|^LeaveGroup/;
const ABSENCE = /^UNKNOWN_(?!SERVER)|NOT_FOUND$|^SECURITY_DISABLED/;

export function countErrors(
  parts: BrokerParts,
  request: ApiRequest,
  from: RequestContext,
  reply: object | "close",
): void {
  // The HTTP server counts what it returns to its own clients.
  if (from.listener !== "client" || request.clientId === HTTP_CLIENT_ID) return;
  const response = reply === "close" ? unsentResponseTo(request.body as object) : reply;
  if (response !== undefined && isPlainSuccess(request.apiKey, response)) return;
  parts.runtime.errors.run("news", "counting a response's errors", () => count(parts, request, from, response));
}

function count(parts: BrokerParts, request: ApiRequest, from: RequestContext, response: object | undefined): void {
  const { topicsById, topicsByName } = parts.image();
  const errors = response && responseErrors(request.body as object, response, (id) => topicsById.get(id)?.name);
  if (errors?.length === 0) return;
  const { traffic, runtime } = parts;
  const sender = {
    client_id: request.clientId ?? "",
    principal: principalText(from.principal),
    host: from.remote.replace(/:\d+$/, ""),
    request: apiName(request.apiKey),
  };
  if (errors === undefined) {
    const closed = { error: CONNECTION_CLOSED, message: "The request has no valid response; see the broker's log" };
    return traffic.errors.add({ ...sender, ...NO_RESOURCE, ...closed, category: "transient" }, runtime.clock.wallMs());
  }
  // Connectors and queries report their own failures.
  const isOwn = OWN_SOFTWARE.has(from.software?.().name);
  for (const found of errors) {
    const { error, resource } = found;
    const isNormal = isOwn || (LOOKUP.test(sender.request) && ABSENCE.test(error));
    const category = isNormal ? "normal" : errorCategory(error, topicsByName.has(resource));
    // Other messages may quote settings, or resources that a viewer of this one may not see.
    const isQuotable = request.apiKey === ApiKey.Produce && found.resource_type === "topic";
    const message = (isQuotable && found.message) || errorInfo(error).message;
    traffic.errors.add({ ...sender, ...found, category, message }, runtime.clock.wallMs());
  }
}
