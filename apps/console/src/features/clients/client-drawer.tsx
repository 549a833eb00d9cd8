import { clientColumns } from "@vitrine/api";
import type { ClientFields } from "@vitrine/api";
import { OWN_SOFTWARE } from "@vitrine/core";
import { Link } from "@tanstack/react-router";
import type { ReactNode } from "react";
import { formatByteRate, formatInteger, formatRate, unknown } from "../../format/numbers.ts";
import { formatAge, formatDateTime, formatDuration } from "../../format/time.ts";
import { serverNow } from "../../live/clock.ts";
import { useRow } from "../../live/selectors.ts";
import { usePreference } from "../../prefs/preferences.ts";
import { DetailList } from "../../ui/panel.tsx";
import { Drawer } from "../../ui/dialog.tsx";
import { FlowLinks } from "../flow/flow-links.tsx";
import { softwareText } from "./client-columns.tsx";
import { ClientMetrics } from "./client-metrics.tsx";

interface ClientDrawerProps {
  readonly wanted: string | null;
  /** The buttons for a client that has an ID. */
  readonly actions: (clientId: string) => ReactNode;
  readonly onClose: () => void;
}

/** Details of one client connection. */
export function ClientDrawer({ wanted, actions, onClose }: ClientDrawerProps) {
  const row = useRow("clients", wanted ?? "");
  if (wanted === null) return null;
  const client = row === undefined ? null : clientColumns.fields(row);
  return (
    <Drawer
      onClose={onClose}
      testId="client-drawer"
      title={client === null ? "Connection closed" : client.client_id || "(no client ID)"}
    >
      {client === null ? (
        <p className="text-sm text-ink-2">
          The connection was closed, or its broker is unreachable. A client that reconnects appears as a new connection.
        </p>
      ) : (
        <ClientDetails
          client={client}
          actions={client.client_id === "" || OWN_SOFTWARE.has(client.software) ? null : actions(client.client_id)}
        />
      )}
    </Drawer>
  );
}

function ClientDetails({ client, actions }: { client: ClientFields; actions: ReactNode }) {
  const zone = usePreference("zone");
  const now = serverNow();
  const details: readonly (readonly [label: string, value: ReactNode])[] = [
    ["Client ID", client.client_id === "" ? "none" : client.client_id],
    ["Software", softwareText(client)],
    ["Address", client.remote],
    [
      "Broker",
      <Link
        key="broker"
        from="/c/$id"
        to="/c/$id/brokers/$broker"
        params={{ broker: String(client.broker) }}
        className="link"
      >
        broker {client.broker}
      </Link>,
    ],
    ["Principal", client.principal],
    ["Connected", `${formatDateTime(client.since, zone)}, for ${formatDuration(now - client.since)}`],
    [
      "Last request",
      client.last_request === null
        ? unknown
        : `${client.last_api ?? ""} at ${formatDateTime(client.last_request, zone)}, ${formatAge(now - client.last_request)} ago`,
    ],
    ["Requests", `${formatInteger(client.requests)}, ${formatRate(client.request_rate)} per second`],
    ["Bytes in", formatByteRate(client.in_bytes)],
    ["Bytes out", formatByteRate(client.out_bytes)],
  ];
  return (
    <>
      {client.refusal !== null && (
        <p className="mb-4 rounded-md bg-bad-soft px-3 py-2.5 text-sm" data-testid="client-drawer-refusal">
          <span className="font-medium text-bad">Rejected: </span>
          {client.refusal}
        </p>
      )}
      <DetailList details={details} />
      {actions && <div className="mt-4">{actions}</div>}
      <FlowLinks kind="producer" name={producerName(client)} className="panel mt-4 px-4 py-1.5" />
      <ClientMetrics client={client} />
    </>
  );
}

/** The name of the client's node in the data flow. */
function producerName({ client_id: clientId, principal }: ClientFields): string {
  const user = principal.replace(/^User:/, "");
  return (clientId || "(no client id)") + (user === "ANONYMOUS" ? "" : ` (${user})`);
}
