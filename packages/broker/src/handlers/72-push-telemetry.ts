/**
 * PushTelemetry, version 0 (KIP-714): receives a client's metrics. An unreadable payload gets INVALID_RECORD and is
 * discarded entirely.
 */
import { errorCode, type ErrorName } from "@vitrine/core";
import { type ClientMetric, ProtocolError, readClientMetrics } from "@vitrine/protocol";
import { newPushTelemetryResponse, type PushTelemetryRequest } from "@vitrine/protocol/types";
import type { Handler } from "../requests/request.ts";
import { clientAttributes } from "./71-get-telemetry-subscriptions.ts";

export const pushTelemetry: Handler = ({ runtime, telemetry }, request, from, reply) => {
  const body = request.body as PushTelemetryRequest;
  const { nowMs, settings, clock } = runtime;
  const respond = (error: ErrorName) => reply(newPushTelemetryResponse({ errorCode: errorCode(error) }));
  const attributes = clientAttributes(request, from);
  const admitted = telemetry.admit(body, attributes, nowMs);
  if (!admitted.ok) return respond(admitted.error);
  let metrics: readonly ClientMetric[];
  try {
    metrics =
      body.metrics.length === 0
        ? []
        : readClientMetrics(body.metrics, body.compressionType, settings.telemetryMaxBytes);
  } catch (error) {
    if (!(error instanceof ProtocolError)) throw error;
    from.recordRejection?.(`pushed invalid metrics: ${error.message}`);
    return respond("INVALID_RECORD");
  }
  const client = {
    instanceId: body.clientInstanceId,
    clientId: request.clientId ?? "",
    host: attributes.client_source_address ?? "",
    remote: from.remote,
  };
  telemetry.pushed.take(client, metrics, { nowMs, wallMs: clock.wallMs(), intervalMs: admitted.intervalMs });
  respond("NONE");
};
