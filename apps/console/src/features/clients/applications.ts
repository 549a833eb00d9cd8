import type { ClientFields } from "@vitrine/api";

/** A connection, or the sum of an application's connections. */
export type ClientRow = ClientFields & { readonly connections?: number };

/** Client libraries append an instance number, or a UUID and a thread's name, to the application's name. */
export function applicationOf({ client_id: id }: Pick<ClientFields, "client_id">): string {
  return id.replace(/-[\da-f]{8}(-[\da-f]{4}){3}-.*|-\d+$/, "") || "(none)";
}

export function applicationRows(clients: readonly ClientFields[]): ClientRow[] {
  return Array.from(Map.groupBy(clients, applicationOf), ([id, all]) => {
    const sum = (name: "request_rate" | "in_bytes" | "out_bytes") => all.reduce((total, one) => total + one[name], 0);
    const distinct = (textOf: (one: ClientFields) => string) => [...new Set(all.map(textOf))].sort().join(", ");
    return {
      ...all.reduce((a, b) => ((b.last_request ?? 0) > (a.last_request ?? 0) ? b : a)),
      id,
      client_id: id,
      connections: all.length,
      remote: distinct(({ remote }) => remote.replace(/:\d+$/, "")),
      principal: distinct(({ principal }) => principal),
      since: Math.min(...all.map(({ since }) => since)),
      request_rate: sum("request_rate"),
      in_bytes: sum("in_bytes"),
      out_bytes: sum("out_bytes"),
      refusal: all.find(({ refusal }) => refusal !== null)?.refusal ?? null,
    };
  });
}
