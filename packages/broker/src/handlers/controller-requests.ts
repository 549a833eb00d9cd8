/**
 * Requests that the active controller handles. Other nodes forward client and in-process requests to it (KIP-590, but
 * without an envelope, because peers trust each other). A peer's request is never forwarded.
 *
 * While there is no controller, a client's request waits, as in Kafka, since clients do not expect NOT_CONTROLLER from
 * a broker. Peer and in-process requests get that error immediately.
 */
import { errorCode, type ErrorName } from "@vitrine/core";
import { ACTION_TAG, ACTOR_TAG, ApiKey, tagData } from "@vitrine/protocol/types";
import { notControllerReply, originOf, type ChannelResult } from "../controller/controller-channel.ts";
import type { ApiRequest, RequestContext } from "../ports.ts";
import type { MutationBudget } from "../quotas/client-quotas.ts";
import { quotaUser } from "../quotas/request-meter.ts";
import type { BrokerParts, Handler } from "../requests/request.ts";
import { actorOf } from "./audit.ts";
import { controllerErrorResponse } from "./controller-errors.ts";
import { recordReport, reportedActor, reportError } from "./reported-actions.ts";
import { storeChangeError } from "./store-changes.ts";

/** For requests without a `timeoutMs` field. */
const DEFAULT_TIMEOUT_MS = 30_000;

/** The delay between attempts while there is no controller: Kafka's default `retry.backoff.ms`. */
const RETRY_BACKOFF_MS = 100;

/** The controller APIs that clients may use. The others are for nodes only. */
const CLIENT_KEYS: ReadonlySet<number> = new Set<number>([
  ApiKey.CreateTopics,
  ApiKey.DeleteTopics,
  ApiKey.CreatePartitions,
  ApiKey.AlterConfigs,
  ApiKey.IncrementalAlterConfigs,
  ApiKey.ElectLeaders,
  ApiKey.AlterPartitionReassignments,
  ApiKey.ListPartitionReassignments,
  ApiKey.AlterClientQuotas,
  ApiKey.AlterUserScramCredentials,
  ApiKey.CreateAcls,
  ApiKey.DeleteAcls,
  ApiKey.UpdateFeatures,
  ApiKey.UnregisterBroker,
]);

export const controllerRequest: Handler = (parts, request, from, reply) => {
  const actor = reportedActor(parts, request, from);
  const isReport =
    from.listener === "client" && hasEntry(request) && tagData(request.body as object, ACTOR_TAG) !== null;
  (isReport ? recordReport : sendToController)(parts, request, actor === null ? from : { ...from, actor }, reply);
};

function hasEntry({ apiKey, body }: ApiRequest): boolean {
  return apiKey === ApiKey.IncrementalAlterConfigs && tagData(body as object, ACTION_TAG) !== null;
}

const sendToController: Handler = (parts, request, from, reply) => {
  const { apiKey, body } = request;
  const isClientKey = CLIENT_KEYS.has(apiKey);
  if (!isClientKey && from.listener === "client") {
    reply("close");
    return;
  }
  const reject = (error: ErrorName, message: string) => {
    if (hasEntry(request)) return reply(reportError(error, message));
    const response = isClientKey ? controllerErrorResponse(apiKey, body, error, message) : notControllerReply(apiKey);
    reply(response === null ? "close" : (response as object));
  };
  const storeError = from.listener === "client" ? storeChangeError(parts, request) : null;
  if (storeError !== null) return reject("INVALID_REQUEST", storeError);
  const notController = () => reject("NOT_CONTROLLER", "no active controller is reachable; nothing was changed");
  const timeoutMs = (body as { timeoutMs?: number }).timeoutMs ?? DEFAULT_TIMEOUT_MS;
  const deadlineMs = parts.runtime.nowMs + timeoutMs;
  const noController = () => {
    if (from.listener !== "client" || parts.runtime.nowMs >= deadlineMs) notController();
    else retryLater(parts, deadlineMs, attempt);
  };
  const attempt = () => {
    if (from.listener === "peer" || parts.channel.isActive) executeLocally(parts, request, from, reply, noController);
    else forward();
  };
  const forward = () => {
    const onResult = (result: ChannelResult) => {
      if (result.ok && from.listener === "client" && isNotControllerResponse(result.body)) noController();
      else if (result.ok) reply(result.body as object);
      else if (result.reason === "timeout" || result.reason === "disconnected")
        reject("REQUEST_TIMED_OUT", "the controller did not respond in time; the change may still be applied");
      else noController();
    };
    const origin = { clientId: request.clientId, apiVersion: request.apiVersion };
    const requester = { principal: from.principal, origin, actor: actorOf(request, from) };
    parts.channel.forward(apiKey, body, Math.max(1, deadlineMs - parts.runtime.nowMs), onResult, requester);
  };
  attempt();
};

function executeLocally(
  parts: BrokerParts,
  request: ApiRequest,
  from: RequestContext,
  reply: (body: object | "close") => void,
  noController: () => void,
): void {
  const budget = mutationBudget(parts, request, from);
  const requester = { principal: from.principal, actor: actorOf(request, from), origin: request };
  const extras = budget ? { spend: (n: number) => budget.spend(n) } : {};
  const onReply = (response: object | null) => {
    if (response === null) noController();
    else reply(budget ? { ...response, throttleTimeMs: budget.throttleTimeMs() } : response);
  };
  const isFromNode = from.listener !== "client" && originOf(request) === undefined;
  if (isFromNode && parts.channel.executeInternal(request.apiKey, request.body, onReply, requester)) return;
  if (from.needsAuthorization && !parts.access.isEnabled && parts.channel.isActive) {
    const message = `controller ${parts.runtime.config.nodeId} has no authorizer; set authorizer.class.name on every node`;
    parts.access.warnAboutMismatch(message);
    return reply(
      controllerErrorResponse(request.apiKey, request.body, "CLUSTER_AUTHORIZATION_FAILED", message) ?? "close",
    );
  }
  parts.channel.execute(request.apiKey, request.body, onReply, requester, extras);
}

/** Schedules a retry in the purgatory, which bounds the number of waiting requests (T2). */
function retryLater(parts: BrokerParts, deadlineMs: number, attempt: () => void): void {
  const { purgatory, runtime } = parts;
  const tryComplete = (_nowMs: number, expired: boolean): boolean => {
    if (expired) attempt();
    return expired;
  };
  const retryMs = Math.min(deadlineMs, runtime.nowMs + RETRY_BACKOFF_MS);
  purgatory.park({ deadlineMs: retryMs, keys: [], tryComplete }, runtime.nowMs);
}

/** Whether a response has NOT_CONTROLLER at its top level or in its first item. */
function isNotControllerResponse(body: unknown): boolean {
  if (typeof body !== "object" || body === null) return false;
  const isNotController = (value: unknown) =>
    typeof value === "object" &&
    value !== null &&
    "errorCode" in value &&
    value.errorCode === errorCode("NOT_CONTROLLER");
  return (
    isNotController(body) ||
    Object.values(body).some((value: unknown) => Array.isArray(value) && isNotController(value[0]))
  );
}
/** The first versions that support THROTTLING_QUOTA_EXCEEDED. Older clients are served and then throttled (KIP-599). */
const STRICT_SINCE: ReadonlyMap<number, number> = new Map<number, number>([
  [ApiKey.CreateTopics, 6],
  [ApiKey.DeleteTopics, 5],
  [ApiKey.CreatePartitions, 3],
]);

/** The client's controller mutation quota, or null if it has none. */
function mutationBudget(parts: BrokerParts, request: ApiRequest, from: RequestContext): MutationBudget | null {
  const strictSince = STRICT_SINCE.get(request.apiKey);
  const client = from.listener === "client" ? request : originOf(request);
  if (strictSince === undefined || !parts.quotas.isActive || !client || client.apiVersion < 0) return null;
  const requester = { user: quotaUser(from.principal), clientId: client.clientId ?? "" };
  return parts.quotas.mutationBudget(requester, client.apiVersion >= strictSince, parts.runtime.nowMs);
}
