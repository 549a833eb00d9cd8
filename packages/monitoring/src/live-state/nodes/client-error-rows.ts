import { clientErrorColumns, type ClientErrorFields, type LiveTables } from "@vitrine/api";
import type { ErrorCount, NodeId } from "@vitrine/core";

/** This process's rows of `client_errors`. A gateway's table also has those that the brokers report. */
export class ClientErrorRows {
  readonly sources = new Map<ClientErrorFields["via"], () => readonly ErrorCount[]>();
  #shown = new Set<string>();

  second(tables: LiveTables, broker: NodeId | null): void {
    const shown = new Set<string>();
    for (const [via, read] of this.sources)
      for (const count of read()) {
        const id = `${broker ?? "gateway"}/${via}/${count.serial}/${count.resource_type}/${count.resource}`;
        shown.add(id);
        tables.set("client_errors", id, clientErrorColumns.row({ ...count, id, broker, via }));
      }
    for (const id of this.#shown.difference(shown)) tables.remove("client_errors", id);
    this.#shown = shown;
  }
}
