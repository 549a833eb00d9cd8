/**
 * Charges a client's request to its quotas and sets the throttle time in the response. The response is sent
 * immediately, and the connection is muted for the throttle time (KIP-219). Fetches are charged where their responses
 * are built, and controller mutations where they are decided.
 */
import { HTTP_CLIENT_ID, ANONYMOUS, isNode, type Principal } from "@vitrine/core";
import { ApiKey, CONDITION_BYTES_TAG, type ProduceRequest, tagData } from "@vitrine/protocol/types";
import { type ApiRequest, type Reply, type RequestContext } from "../ports.ts";
import { isFromHttp } from "../requests/forwarding.ts";
import type { BrokerParts } from "../requests/request.ts";
import type { QuotaClient } from "./client-limits.ts";

/** Quotas apply to requests from Kafka clients, and from the HTTP API of any node (Q18). */
export function isMetered({ clientId }: ApiRequest, { listener }: RequestContext): boolean {
  return listener === "client" || clientId === HTTP_CLIENT_ID;
}

/** The cluster's own processes are not users. Their traffic counts as anonymous, as it does without security. */
export function quotaUser(principal: Principal): string {
  return (isNode(principal) ? ANONYMOUS : principal).name;
}

export function quotaClient({ clientId }: ApiRequest, { principal }: RequestContext): QuotaClient {
  return { user: quotaUser(principal), clientId: clientId ?? "" };
}

/**
 * Runs a handler and charges the request when it replies. The handler's run time counts towards `request_percentage`.
 */
export function metered(
  { access, quotas, runtime }: Pick<BrokerParts, "access" | "quotas" | "runtime">,
  request: ApiRequest,
  from: RequestContext,
  reply: Reply,
  handle: (reply: Reply) => void,
): void {
  const nowMs = () => runtime.clock.nowMs();
  const client = quotaClient(request, from);
  const begunMs = nowMs();
  const producedBytes = request.apiKey === ApiKey.Produce ? recordBytes(request.body as ProduceRequest) : 0;
  let handledMs: number | null = null;
  const throttle = (body: object | null): number => {
    const now = nowMs();
    const spentMs = handledMs ?? now - begunMs;
    const own = (body as { throttleTimeMs?: number } | null)?.throttleTimeMs ?? 0;
    return Math.max(
      own,
      producedBytes > 0 ? quotas.record("producer_byte_rate", client, producedBytes, now) : 0,
      // Percent of one second: a whole second of work is 100.
      quotas.record("request_percentage", client, spentMs / 10, now),
    );
  };
  handle((body) => {
    if (body === "close") {
      reply(body);
      return;
    }
    const muteMs = throttle(body);
    const hasThrottleTime = body !== null && muteMs > 0 && "throttleTimeMs" in body;
    // The HTTP API throttles itself, so it is not muted. A user quota still mutes it, because any client can use its
    // id.
    const isTrusted = isFromHttp(access, request, from) && !quotas.isShared(client);
    reply(hasThrottleTime ? { ...body, throttleTimeMs: muteMs } : body, isTrusted ? 0 : muteMs);
  });
  // Time in the purgatory is not charged.
  handledMs = nowMs() - begunMs;
}

function recordBytes(body: ProduceRequest): number {
  let bytes = 0;
  for (const { partitionData } of body.topicData)
    for (const item of partitionData) bytes += (tagData(item, CONDITION_BYTES_TAG) ?? item.records)?.byteLength ?? 0;
  return bytes;
}
