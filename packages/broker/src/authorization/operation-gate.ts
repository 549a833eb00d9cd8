/** Rejects a request with an internal operation that its sender may not use, or whose payload is malformed (BA7). */
import { errorCode, type ErrorName, principalText } from "@vitrine/core";
import {
  ApiKey,
  carriersOf,
  type IncrementalAlterConfigsRequest,
  type InternalOperation,
  type NamedOperation,
  operationsOf,
  RequestItems,
} from "@vitrine/protocol/types";
import { notControllerReply, originOf } from "../controller/controller-channel.ts";
import { reportError } from "../handlers/reported-actions.ts";
import { versionOf } from "../handlers/request-version.ts";
import type { ApiRequest, RequestContext } from "../ports.ts";
import type { BrokerParts, Handler } from "../requests/request.ts";

type OperationError = { readonly error: ErrorName; readonly message: string };
type Tagged = { readonly unknownTags?: unknown };

/** Returns the handler itself if nothing is left to check, as for Produce, ShareFetch and ShareAcknowledge. */
export function withOperationGate(apiKey: number, handler: Handler): Handler {
  const operations = operationsOf(apiKey).filter(
    ({ permission, isValidatedByHandler }) => !isValidatedByHandler || !isCheckedByRule(permission),
  );
  if (operations.length === 0) return handler;
  const hasItems = operations.some(({ items }) => items !== undefined);
  return (parts, request, from, reply) => {
    // This is all that an ordinary fetch pays.
    if (!hasItems && (request.body as Tagged).unknownTags === undefined) return handler(parts, request, from, reply);
    for (const operation of operations) {
      const rejection = checkOperation(parts, operation, request, from);
      if (rejection === null) continue;
      // Several responses between nodes have no field for the message. A client must not be able to flood the log.
      if (from.listener !== "client") parts.runtime.logger("warn", rejection.message, { remote: from.remote });
      return reply(responseWith(rejection, request));
    }
    handler(parts, request, from, reply);
  };
}

/** The request's rule checks these, and can deny single topics. */
function isCheckedByRule(permission: InternalOperation["permission"]) {
  return permission === "request" || typeof permission === "object";
}

export function mayUse(
  { access }: Pick<BrokerParts, "access">,
  { permission }: InternalOperation,
  request: ApiRequest,
  { listener, principal }: RequestContext,
): boolean {
  if (isCheckedByRule(permission)) return true;
  const userAccess = access.of(principal, request.apiKey);
  if (permission === "node") return listener !== "client" && userAccess === null;
  // A client's request that a broker forwards is not that broker's own.
  if (listener !== "client" && originOf(request) === undefined) return true;
  return permission === "node-code-or-service" && userAccess?.allows("CLUSTER_ACTION", "CLUSTER") !== false;
}

function checkOperation(
  parts: BrokerParts,
  operation: NamedOperation,
  request: ApiRequest,
  from: RequestContext,
): OperationError | null {
  const carriers = carriersOf(request.body, operation);
  if (carriers.length === 0) return null;
  const subject = `the internal operation ${operation.name} (tag ${operation.tag} of ${operation.request})`;
  if (!mayUse(parts, operation, request, from)) {
    const isForServices = operation.permission === "node-code-or-service";
    const need = isForServices ? "needs CLUSTER_ACTION on the cluster" : "is only for the cluster's own nodes";
    const message = `${principalText(from.principal)} is not authorized: ${subject} ${need}`;
    return { error: "CLUSTER_AUTHORIZATION_FAILED", message };
  }
  for (const struct of operation.isValidatedByHandler ? [] : carriers) {
    const reading = operation.read(struct, operation.tag);
    if (!reading.ok) return { error: "INVALID_REQUEST", message: `${subject} is malformed: ${reading.reason}` };
  }
  return null;
}

function responseWith({ error, message }: OperationError, request: ApiRequest): object {
  const { apiKey, body } = request;
  if (apiKey === ApiKey.IncrementalAlterConfigs && (body as IncrementalAlterConfigsRequest).resources.length === 0)
    return reportError(error, message);
  const fields = { errorCode: errorCode(error), errorMessage: message };
  // The requests between nodes have no layout of items, and one code for all of them.
  const betweenNodes = notControllerReply(apiKey) as object | null;
  if (betweenNodes !== null) return { ...betweenNodes, errorCode: fields.errorCode };
  return new RequestItems(apiKey, versionOf(request), body).reject(fields);
}
