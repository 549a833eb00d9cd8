import { rejectAs, rejectRequest } from "@vitrine/api";
import type { Engine } from "@vitrine/kafka-client/engine";

/** Rejects a Vitrine-only feature with 501 on an attached cluster. `what` starts the error message. */
export function rejectIfAttached(
  { isAttached }: Engine,
  what: string,
  hint = "this feature requires a Vitrine cluster",
): void {
  if (isAttached !== true) return;
  rejectRequest({
    status: 501,
    slug: "attached",
    title: "Not supported on an attached cluster",
    detail: `${what}: this gateway is attached to an Apache Kafka cluster`,
    hint,
  });
}

/** Reports the outage of a cluster that has never responded, which would otherwise appear empty. */
export function rejectIfNeverConnected(engine: Engine): void {
  const outage = engine.clusterId === "" ? (engine.outage?.() ?? null) : null;
  if (outage === null) return;
  const { sinceMs, reason } = outage;
  const since = new Date(sinceMs).toISOString();
  rejectAs("BROKER_NOT_AVAILABLE", `${reason} (since ${since})`, {
    retriable: true,
    down_since_ms: sinceMs,
    hint: "the gateway reconnects automatically; GET /clusters shows the cluster's state",
  });
}
