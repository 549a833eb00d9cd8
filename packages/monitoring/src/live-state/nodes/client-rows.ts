import { clientColumns, CLIENTS_SHOWN, type LiveTables } from "@vitrine/api";
import type { NodeId } from "@vitrine/core";
import { SmoothedRate } from "../smoothed-rate.ts";
import type { ClientReport } from "../source.ts";

interface Counted {
  readonly atMs: number;
  readonly requests: number;
  readonly bytesIn: number;
  readonly bytesOut: number;
  readonly rates: Readonly<Record<"requests" | "bytesIn" | "bytesOut", SmoothedRate>>;
}

/** Rows of a broker's `clients` table: its connections, with rates computed from their counters once per second. */
export class ClientRows {
  readonly #tables: LiveTables;
  readonly #selfId: NodeId;
  /** By connection, as of the last second. */
  #counted = new Map<string, Counted>();

  constructor(tables: LiveTables, selfId: NodeId) {
    this.#tables = tables;
    this.#selfId = selfId;
  }

  /** Replaces the table's rows. Beyond CLIENTS_SHOWN, the least recently active connections are only counted. */
  second(nowMs: number, clients: readonly ClientReport[]): void {
    const shown = clients.length <= CLIENTS_SHOWN ? clients : newestFirst(clients).slice(0, CLIENTS_SHOWN);
    const counted = new Map<string, Counted>();
    for (const client of shown) {
      const key = this.#keyOf(client.connectionId);
      const before = this.#counted.get(key) ?? sinceStart(client);
      counted.set(key, { atMs: nowMs, ...client, rates: before.rates });
      this.#tables.set("clients", key, this.#row(key, client, before, nowMs));
    }
    for (const key of this.#counted.keys()) if (!counted.has(key)) this.#tables.remove("clients", key);
    this.#counted = counted;
    this.#tables.setInfo("clients", { omitted: clients.length - shown.length });
  }

  #keyOf(connectionId: string): string {
    return `${this.#selfId}/${connectionId}`;
  }

  #row(key: string, client: ClientReport, before: Counted, nowMs: number) {
    // A closed connection's rates are zero.
    const rateOf = (name: keyof Counted["rates"]) =>
      client.closedMs === null ? before.rates[name].add(client[name] - before[name], nowMs - before.atMs) : 0;
    return clientColumns.row({
      id: key,
      client_id: client.clientId ?? "",
      software: client.softwareName,
      software_version: client.softwareVersion,
      remote: client.remote,
      broker: this.#selfId,
      since: client.connectedSinceMs,
      last_request: client.lastRequestMs,
      last_api: client.lastApi,
      requests: client.requests,
      request_rate: rateOf("requests"),
      in_bytes: rateOf("bytesIn"),
      out_bytes: rateOf("bytesOut"),
      principal: client.principal,
      refusal: client.refusal,
    });
  }
}

/** The baseline for a connection's first rates. */
function sinceStart(client: ClientReport): Counted {
  const rates = { requests: new SmoothedRate(), bytesIn: new SmoothedRate(), bytesOut: new SmoothedRate() };
  return { atMs: client.connectedSinceMs, requests: 0, bytesIn: 0, bytesOut: 0, rates };
}

function newestFirst(clients: readonly ClientReport[]): ClientReport[] {
  const newest = ({ lastRequestMs, connectedSinceMs }: ClientReport) => lastRequestMs ?? connectedSinceMs;
  return clients.toSorted((a, b) => newest(b) - newest(a));
}
