import type { ClientFields } from "@vitrine/api";
import { formatByteRate, formatRate, unknown } from "../../format/numbers.ts";
import { userName } from "../../format/principal.ts";
import { formatAge, formatDuration } from "../../format/time.ts";
import { serverNow } from "../../live/clock.ts";
import type { Column } from "../../ui/table/data-table.tsx";
import { Status } from "../../ui/status.tsx";
import type { ClientRow } from "./applications.ts";

/** `1/17` as a part of a test id. */
export const clientTestId = (id: string): string => `client-${id.replace("/", "-")}`;

/** The client's software name and version, which older clients do not report. */
export function softwareText({ software, software_version: version }: ClientFields): string {
  return software === null ? "not reported" : version === null ? software : `${software} ${version}`;
}

const principalColumn: Column<ClientFields> = {
  id: "principal",
  header: "Principal",
  min: 84,
  grow: 0.6,
  priority: 1,
  cell: (client) => (
    <span title={client.principal} data-testid={`${clientTestId(client.id)}-principal`}>
      {userName(client.principal)}
    </span>
  ),
};

/** The narrowest table shows only the client ID and the rejection. */
export const clientTableColumns: readonly Column<ClientRow>[] = [
  {
    id: "client",
    header: "Client ID",
    min: 100,
    grow: 1,
    cell: (client) => (
      <span className="font-medium" title={client.client_id} data-testid={`${clientTestId(client.id)}-client`}>
        {client.client_id === "" ? "(none)" : client.client_id}
      </span>
    ),
  },
  principalColumn,
  {
    id: "software",
    header: "Software",
    min: 120,
    grow: 1,
    priority: 1,
    hint: "Reported by the client in ApiVersions (KIP-511)",
    cell: (client) => (
      <span
        title={softwareText(client)}
        className={client.software === null ? "text-ink-3" : ""}
        data-testid={`${clientTestId(client.id)}-software`}
      >
        {softwareText(client)}
      </span>
    ),
  },
  {
    id: "remote",
    header: "Address",
    min: 124,
    grow: 0.4,
    priority: 3,
    cell: (client) => <span className="num">{client.remote}</span>,
  },
  {
    id: "broker",
    header: "Broker",
    min: 50,
    align: "end",
    priority: 2,
    cell: (client) => client.broker,
  },
  { id: "connections", header: "Connections", min: 84, align: "end", priority: 2, cell: (row) => row.connections },
  {
    id: "since",
    header: "Connected for",
    min: 92,
    align: "end",
    priority: 4,
    cell: (client) => formatDuration(serverNow() - client.since),
  },
  {
    id: "requests",
    header: "Requests / s",
    min: 82,
    align: "end",
    priority: 3,
    cell: (client) => <span data-testid={`${clientTestId(client.id)}-rate`}>{formatRate(client.request_rate)}</span>,
  },
  {
    id: "in",
    header: "In",
    min: 68,
    align: "end",
    priority: 6,
    hint: "Bytes per second received from the client",
    cell: (client) => formatByteRate(client.in_bytes),
  },
  {
    id: "out",
    header: "Out",
    min: 68,
    align: "end",
    priority: 6,
    hint: "Bytes per second sent to the client",
    cell: (client) => formatByteRate(client.out_bytes),
  },
  {
    id: "last",
    header: "Last request",
    min: 178,
    grow: 0.6,
    priority: 2,
    cell: (client) => (
      <span data-testid={`${clientTestId(client.id)}-last`}>
        {client.last_request === null
          ? unknown
          : `${formatAge(Math.max(0, serverNow() - client.last_request))} ago, ${client.last_api ?? ""}`}
      </span>
    ),
  },
  {
    id: "refusal",
    header: "Rejected",
    min: 84,
    grow: 1,
    hint: "Why the client's last request or connection was rejected",
    cell: (client) =>
      client.refusal === null ? (
        <span className="text-ink-3">no</span>
      ) : (
        <Status tone="bad" testId={`${clientTestId(client.id)}-refusal`}>
          <span title={client.refusal}>{client.refusal}</span>
        </Status>
      ),
  },
];
