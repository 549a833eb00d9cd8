import type { Engine } from "@vitrine/engine";
import { rejectAs, rejectRequest } from "@vitrine/operations";

/** Refuses with 501 what an Apache Kafka does not do or tell; `what` begins the sentence. */
export function refuseWhereAttached({ isAttached }: Engine, what: string): void {
  if (isAttached !== true) return;
  rejectRequest({
    status: 501,
    slug: "attached",
    title: "Not supported on an attached cluster",
    detail: `${what}: this gateway is attached to an Apache Kafka cluster`,
    hint: "this feature requires a Vitrine cluster",
  });
}

/** A cluster that has never answered is no empty one: whoever asks for something of it is told since when it is away, and why. */
export function refuseUnattached(engine: Engine): void {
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
