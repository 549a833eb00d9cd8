/**
 * GetTelemetrySubscriptions, version 0 (KIP-714): which metrics a client should push, and how often. Without a
 * subscription, no metrics are requested.
 */
import { errorCode } from "@vitrine/core";
import { newGetTelemetrySubscriptionsResponse, type GetTelemetrySubscriptionsRequest } from "@vitrine/protocol/types";
import type { ApiRequest, RequestContext } from "../ports.ts";
import type { Handler } from "../requests/request.ts";
import type { ClientAttributes } from "../telemetry/subscriptions.ts";

/** zstd, lz4, gzip and snappy. Clients use the first one that they support. */
const COMPRESSIONS = [4, 3, 1, 2];

export const getTelemetrySubscriptions: Handler = ({ runtime, telemetry }, request, from, reply) => {
  const { clientInstanceId } = request.body as GetTelemetrySubscriptionsRequest;
  const subscription = telemetry.subscribe(clientInstanceId, clientAttributes(request, from), runtime.nowMs);
  if (!subscription.ok)
    return reply(newGetTelemetrySubscriptionsResponse({ errorCode: errorCode(subscription.error) }));
  reply(
    newGetTelemetrySubscriptionsResponse({
      clientInstanceId: subscription.instanceId,
      subscriptionId: subscription.subscriptionId,
      acceptedCompressionTypes: COMPRESSIONS,
      pushIntervalMs: subscription.intervalMs,
      telemetryMaxBytes: runtime.settings.telemetryMaxBytes,
      deltaTemporality: true,
      requestedMetrics: [...subscription.metrics],
    }),
  );
};

/** The attributes that a subscription's `match` patterns can select. */
export function clientAttributes({ clientId }: ApiRequest, { remote, software }: RequestContext): ClientAttributes {
  const colon = remote.lastIndexOf(":");
  const { name = null, version = null } = software?.() ?? {};
  return {
    client_instance_id: null,
    client_id: clientId,
    client_software_name: name,
    client_software_version: version,
    client_source_address: colon < 0 ? remote : remote.slice(0, colon).replace(/^::ffff:(?=\d+\.)/, ""),
    client_source_port: colon < 0 ? null : remote.slice(colon + 1),
  };
}
