import { rejectAs, rejectRequest } from "@vitrine/api";
import type { Engine } from "@vitrine/kafka-client/engine";

/** Returns a capability of an engine, or rejects the request with 501. `what` starts the error message. */
export function requireCapability<Capability>(
  capability: Capability | null | false,
  what: string,
  hint = "this feature requires a Vitrine cluster",
): Capability {
  if (capability !== null && capability !== false) return capability;
  return rejectRequest("attached", `${what}: this gateway is attached to an Apache Kafka cluster`, { hint });
}

/** Reports the outage of a cluster that has never responded, which would otherwise appear empty. */
export function rejectIfNeverConnected(engine: Engine): void {
  const outage = engine.clusterId === "" ? engine.outage() : null;
  if (outage === null) return;
  const { sinceMs, reason } = outage;
  const since = new Date(sinceMs).toISOString();
  rejectAs("BROKER_NOT_AVAILABLE", `${reason} (since ${since})`, {
    retriable: true,
    down_since_ms: sinceMs,
    hint: "the gateway reconnects automatically; GET /clusters shows the cluster's state",
  });
}
