import type { LiveTables, Row, TableName } from "@vitrine/api";
import type { NodeId } from "@vitrine/core";

/** Tables whose rows each belong to one broker. The first cell is a key that includes the broker id. */
const TABLES = [
  "clients",
  "client_metrics",
  "compactions",
  "damage",
  "writers",
  "fetchers",
  "last_writes",
  "client_errors",
] as const satisfies readonly TableName[];
export type BrokerTable = (typeof TABLES)[number];

/** The rows that one broker reported. */
interface Entry {
  readonly rows: Readonly<Record<BrokerTable, Map<string, Row>>>;
  omitted: number;
  isSilent: boolean;
}

/**
 * The gateway's tables of per-broker reports: connections, pushed client metrics, compaction progress and damaged
 * replicas. Brokers send only changes, so the gateway removes a silent broker's rows and restores them when it reports
 * again.
 */
export class BrokerRows {
  readonly #tables: LiveTables;
  readonly #byNode = new Map<NodeId, Entry>();

  constructor(tables: LiveTables) {
    this.#tables = tables;
  }

  set(node: NodeId, table: BrokerTable, row: Row): void {
    const key = String(row[0]);
    this.#of(node).rows[table].set(key, row);
    this.#tables.set(table, key, row);
  }

  remove(node: NodeId, table: BrokerTable, key: string): void {
    if (this.#byNode.get(node)?.rows[table].delete(key) === true) this.#tables.remove(table, key);
  }

  /** Sets the number of connections that the broker omitted from its report. */
  setOmitted(node: NodeId, omitted: number): void {
    this.#of(node).omitted = omitted;
    this.#showOmitted();
  }

  /** Hides the rows of a broker that is connected but silent. */
  silence(node: NodeId): void {
    const entry = this.#byNode.get(node);
    if (entry === undefined || entry.isSilent) return;
    entry.isSilent = true;
    for (const table of TABLES) for (const key of entry.rows[table].keys()) this.#tables.remove(table, key);
    this.#showOmitted();
  }

  /** Restores the rows when the broker reports again on the same connection. */
  restore(node: NodeId): void {
    const entry = this.#byNode.get(node);
    if (entry?.isSilent !== true) return;
    entry.isSilent = false;
    for (const table of TABLES) for (const [key, row] of entry.rows[table]) this.#tables.set(table, key, row);
    this.#showOmitted();
  }

  /** Discards the rows, after a disconnect or before a new snapshot. */
  clear(node: NodeId): void {
    this.silence(node);
    this.#byNode.delete(node);
  }

  #of(node: NodeId): Entry {
    let entry = this.#byNode.get(node);
    if (entry === undefined) {
      const rows = Object.fromEntries(TABLES.map((table) => [table, new Map<string, Row>()])) as Entry["rows"];
      entry = { rows, omitted: 0, isSilent: false };
      this.#byNode.set(node, entry);
    }
    return entry;
  }

  #showOmitted(): void {
    let omitted = 0;
    for (const entry of this.#byNode.values()) if (!entry.isSilent) omitted += entry.omitted;
    this.#tables.setInfo("clients", { omitted });
  }
}

export function isBrokerTable(table: unknown): table is BrokerTable {
  return TABLES.some((known) => known === table);
}
