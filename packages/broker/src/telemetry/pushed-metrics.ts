/**
 * The metrics that clients pushed recently, for the console and /metrics. Bounded per client and in total.
 * Client-supplied strings are truncated and treated as plain text.
 */
import { LruMap, type PushedSeries, type PushingClient, type Uuid } from "@vitrine/core";
import type { ClientMetric } from "@vitrine/protocol";

interface Held extends PushingClient {
  readonly pushedMs: number;
  readonly endMs: number;
}

/** At the client limit, the least recently active client is evicted. Excess series are dropped (B96). */
const CLIENTS_MAX = 100;
const SERIES_MAX = 200;
const POINTS_MAX = 30;
const TEXT_MAX = 200;
/** A client expires after this many missed pushes. */
const REPORTS_MISSED = 3;
const RETENTION_MS_MIN = 60_000;

export class PushedMetrics {
  readonly #clients = new LruMap<Uuid, Held>(CLIENTS_MAX);

  take(
    client: Pick<PushingClient, "instanceId" | "clientId" | "host" | "remote">,
    metrics: readonly ClientMetric[],
    at: { readonly nowMs: number; readonly wallMs: number; readonly intervalMs: number },
  ): void {
    const before = this.#clients.get(client.instanceId);
    const seconds = Math.max(0.001, (before ? at.nowMs - before.pushedMs : at.intervalMs) / 1_000);
    const known = new Map(before?.series.map((series) => [keyOf(series.metric, series.attributes), series]));
    const series = new Map<string, PushedSeries>();
    for (const { name, attributes: all, kind, value } of metrics) {
      const [metric, attributes] = [truncate(name), truncate(all)];
      const key = keyOf(metric, attributes);
      if (series.size >= SERIES_MAX && !series.has(key)) continue;
      const old = known.get(key);
      const isSum = kind === "sum";
      const points = [...(old?.points ?? []), isSum ? value / seconds : value].slice(-POINTS_MAX);
      series.set(key, { metric, attributes, kind, total: isSum ? (old?.total ?? 0) + value : value, points });
    }
    this.#clients.set(client.instanceId, {
      ...client,
      clientId: truncate(client.clientId),
      pushedAtMs: at.wallMs,
      pushedMs: at.nowMs,
      endMs: at.nowMs + Math.max(RETENTION_MS_MIN, REPORTS_MISSED * at.intervalMs),
      series: [...series.values()],
    });
  }

  /** The clients that have not expired. */
  clients(nowMs: number): readonly PushingClient[] {
    for (const [id, { endMs }] of this.#clients) if (endMs <= nowMs) this.#clients.delete(id);
    return [...this.#clients.values()];
  }
}

function keyOf(metric: string, attributes: string): string {
  return `${metric}\n${attributes}`;
}

/** Copies the prefix, because a slice would keep the original string in memory. */
function truncate(text: string): string {
  if (text.length <= TEXT_MAX) return text;
  return new TextDecoder().decode(new TextEncoder().encode(text.slice(0, TEXT_MAX)));
}
