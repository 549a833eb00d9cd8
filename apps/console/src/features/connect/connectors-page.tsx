import { Plug } from "lucide-react";
import { useState } from "react";
import { ADMINISTRATOR } from "../../access/permission.ts";
import { useDenial } from "../../access/use-access.ts";
import { useReadOnlyReason } from "../../clusters/read-only.tsx";
import { formatInteger, formatRate, plural, unknown } from "../../format/numbers.ts";
import { useOutage } from "../../live/outage.ts";
import { explain } from "../../rest/problem-error.ts";
import { Page } from "../../shell/page.tsx";
import { CreateButton } from "../../ui/button.tsx";
import { ReportedFigure } from "../../ui/reported.tsx";
import { type Column } from "../../ui/table/data-table.tsx";
import { EmptyState } from "../../ui/empty-state.tsx";
import { Notice } from "../../ui/notice.tsx";
import { Panel } from "../../ui/panel.tsx";
import { MapTable } from "../../ui/table/map-table.tsx";
import { useViewState } from "../../url/use-search.ts";
import { connectCommand } from "./connect-http.ts";
import { ConnectorDrawer } from "./connector-drawer.tsx";
import { ConnectorForm } from "./connector-form.tsx";
import type { ConnectorRow } from "./connector-row.ts";
import { ConnectorState } from "./connector-state.tsx";
import { ConnectorStatusPage, ObservedConnectors } from "./connector-statuses.tsx";
import { useConnectors } from "./use-connectors.ts";

/** The Connectors page. */
export function ConnectorsPage() {
  return useDenial(ADMINISTRATOR) === null ? <ManagedConnectors /> : <ConnectorStatusPage />;
}

function ManagedConnectors() {
  const [search, change] = useViewState();
  const connectors = useConnectors();
  const rows = connectors.data;
  const hasOutage = useOutage() !== null;
  const isReadOnly = useReadOnlyReason() !== null;
  const [edited, setEdited] = useState<ConnectorRow | "new" | null>(null);
  const open = rows?.get(search["connector"] ?? "");
  return (
    <Page
      title="Connectors"
      meta={
        <span data-testid="connector-count">
          {rows === undefined && (hasOutage || connectors.errorUpdateCount > 0) ? "Unavailable" : summary(rows)}
        </span>
      }
      actions={
        <CreateButton
          onClick={() => setEdited("new")}
          disabledReason={rows === undefined ? "Kafka Connect has not responded yet." : null}
          needsQuorum
          data-testid="create-connector"
        >
          Create connector
        </CreateButton>
      }
    >
      {rows === undefined && connectors.errorUpdateCount > 0 && <ObservedConnectors />}
      {rows !== undefined && rows.size > 0 && connectors.isError && (
        <Notice tone="bad">{explain(connectors.error).text} The list below is out of date.</Notice>
      )}
      <Panel flush>
        {rows === undefined || rows.size === 0 ? (
          <EmptyState
            icon={Plug}
            title={isReadOnly ? "Kafka Connect is disabled" : titleOf(connectors, hasOutage)}
            testId="no-connectors"
            {...(connectors.isSuccess ? { command: example() } : {})}
          >
            {isReadOnly
              ? "Kafka Connect writes to the cluster, so it does not run in read-only mode."
              : connectors.isError
                ? explain(connectors.error).text
                : "Source connectors import records from files, databases and other systems. Sink connectors export them."}
          </EmptyState>
        ) : (
          <MapTable
            label="Connectors"
            testId="connector-table"
            columns={columns}
            rows={rows}
            rowTestId={(name) => `connector-${name}`}
            selected={search["connector"] ?? null}
            onActivate={(connector) => change({ connector }, { push: true })}
          />
        )}
      </Panel>
      {open && (
        <ConnectorDrawer row={open} onEdit={() => setEdited(open)} onClose={() => change({ connector: undefined })} />
      )}
      {edited !== null && (
        <ConnectorForm
          before={edited === "new" ? null : { name: edited.name, config: edited.connector.info.config }}
          onClose={() => setEdited(null)}
          onDone={(connector) => {
            setEdited(null);
            change({ connector }, { push: true });
          }}
        />
      )}
    </Page>
  );
}

function titleOf({ isError, isPending }: { isError: boolean; isPending: boolean }, hasOutage: boolean): string {
  if (isError) return "Kafka Connect is not responding";
  if (!isPending) return "No connectors yet";
  return hasOutage ? "Kafka Connect has not responded during this outage" : "Kafka Connect is starting";
}

function example(): string {
  const config = { "connector.class": "FileStreamSource", file: "/var/log/syslog", topic: "syslog" };
  return connectCommand("PUT", "/connectors/syslog/config", config);
}

function summary(rows: ReadonlyMap<string, ConnectorRow> | undefined): string {
  if (rows === undefined) return "Loading connectors";
  const all = [...rows.values()];
  const failed = all.filter(({ state }) => state === "FAILED").length;
  return `${plural(all.length, "connector")}${failed === 0 ? "" : `, ${failed} failed`}`;
}

const columns: readonly Column<ConnectorRow>[] = [
  { id: "name", header: "Name", min: 120, grow: 1, cell: ({ name }) => <span title={name}>{name}</span> },
  {
    id: "state",
    header: "State",
    min: 100,
    cell: ({ name, state }) => <ConnectorState state={state} testId={`connector-${name}-state`} />,
  },
  {
    id: "tasks",
    header: "Tasks",
    min: 76,
    align: "end",
    priority: 2,
    cell: ({ running, tasks }) => (
      <span className="num">
        <ReportedFigure>{`${running} of ${tasks}`}</ReportedFigure>
      </span>
    ),
  },
  {
    id: "rate",
    header: "Records/s",
    min: 84,
    align: "end",
    priority: 1,
    cell: ({ name, rate }) => (
      <span className="num" data-testid={`connector-${name}-rate`}>
        {rate === null ? unknown : formatRate(rate)}
      </span>
    ),
  },
  {
    id: "lag",
    header: "Lag",
    min: 72,
    align: "end",
    priority: 3,
    hint: "Records that the sink connector has not consumed yet",
    cell: ({ lag }) => (
      <span className="num">
        <ReportedFigure>{formatInteger(lag)}</ReportedFigure>
      </span>
    ),
  },
  {
    id: "skipped",
    header: "Skipped",
    min: 72,
    align: "end",
    priority: 4,
    hint: "Records that could not be converted, transformed or written",
    cell: ({ skipped }) => <span className={skipped > 0 ? "num text-warn" : "num"}>{formatInteger(skipped)}</span>,
  },
  {
    id: "class",
    header: "Class",
    min: 150,
    grow: 0.6,
    priority: 5,
    cell: ({ className }) => <span title={className}>{className.split(".").at(-1)}</span>,
  },
  {
    id: "error",
    header: "Last error",
    wraps: true,
    min: 160,
    grow: 2,
    priority: 6,
    cell: ({ error }) => <span title={error ?? ""}>{error ?? ""}</span>,
  },
];
