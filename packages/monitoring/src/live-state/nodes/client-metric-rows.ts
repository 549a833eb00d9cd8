import { clientMetricColumns, type LiveTables, type Row } from "@vitrine/api";
import type { NodeId, PushingClient } from "@vitrine/core";

type Shown = Map<string, { readonly pushedAtMs: number; readonly keys: ReadonlySet<string> }>;

/**
 * Rows of a broker's `client_metrics` table: the metrics that clients pushed (KIP-714). They change only when a client
 * pushes or goes away.
 */
export class ClientMetricRows {
  readonly #tables: LiveTables;
  readonly #selfId: NodeId;
  /** By client: when it last pushed, and the keys of its rows. */
  #shown: Shown = new Map();

  constructor(tables: LiveTables, selfId: NodeId) {
    this.#tables = tables;
    this.#selfId = selfId;
  }

  /** Replaces the table's rows with those of these clients. */
  second(clients: readonly PushingClient[]): void {
    const shown: Shown = new Map();
    for (const client of clients) {
      const before = this.#shown.get(client.instanceId);
      if (before?.pushedAtMs === client.pushedAtMs) {
        shown.set(client.instanceId, before);
        continue;
      }
      const rows = client.series.map((series) => this.#row(client, series));
      for (const row of rows) this.#tables.set("client_metrics", clientMetricColumns.get(row, "id"), row);
      const keys = new Set(rows.map((row) => clientMetricColumns.get(row, "id")));
      shown.set(client.instanceId, { pushedAtMs: client.pushedAtMs, keys });
    }
    for (const [instance, { keys }] of this.#shown)
      for (const key of keys)
        if (shown.get(instance)?.keys.has(key) !== true) this.#tables.remove("client_metrics", key);
    this.#shown = shown;
  }

  #row(client: PushingClient, series: PushingClient["series"][number]): Row {
    const { metric, attributes, kind, total, points } = series;
    return clientMetricColumns.row({
      id: `${this.#selfId}/${client.instanceId}/${metric} ${attributes}`,
      client_id: client.clientId,
      host: client.host,
      broker: this.#selfId,
      pushed: client.pushedAtMs,
      metric,
      attributes,
      kind,
      total,
      points,
      instance: client.instanceId,
      remote: client.remote,
    });
  }
}
