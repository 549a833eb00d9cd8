import { isHiddenGroup } from "@vitrine/core";
import { Link, useNavigate } from "@tanstack/react-router";
import type { StreamsList, StreamsSummary } from "@vitrine/api";
import { Workflow } from "lucide-react";
import { useMemo } from "react";
import { useIsRestricted } from "../../access/use-access.ts";
import { formatBytes, formatInteger, formatRate, plural } from "../../format/numbers.ts";
import { useBootstrapServers } from "../../nodes/bootstrap-servers.ts";
import { explain } from "../../rest/problem-error.ts";
import { Page } from "../../shell/page.tsx";
import { EmptyState } from "../../ui/empty-state.tsx";
import { Notice } from "../../ui/notice.tsx";
import { Panel } from "../../ui/panel.tsx";
import type { Column } from "../../ui/table/data-table.tsx";
import { MapTable } from "../../ui/table/map-table.tsx";
import { ApplicationState } from "./application-state.tsx";
import { useStreams } from "./use-streams.ts";

const example = (bootstrapServers: string) => `import { KafkaStreams, StreamsBuilder, serdes } from "vitrine/streams";

const builder = new StreamsBuilder();
builder.stream("orders").groupByKey().count().toStream().to("order-counts", { value: serdes.json() });

await new KafkaStreams(builder.build(), {
  applicationId: "order-counts",
  bootstrapServers: "${bootstrapServers}",
  stateDir: "state",
}).start();`;

/** The list of `vitrine/streams` applications. */
export function StreamsPage() {
  const navigate = useNavigate({ from: "/c/$id" });
  const bootstrapServers = useBootstrapServers();
  const isRestricted = useIsRestricted();
  const { data, error } = useStreams<StreamsList>("/streams");
  const rows = useMemo(
    () =>
      new Map(data?.data.filter((row) => !isHiddenGroup(row.application_id)).map((row) => [row.application_id, row])),
    [data],
  );
  const count = `${data?.next ? "The first " : ""}${plural(rows.size, "application")}`;
  return (
    <Page title="Streams" meta={data === undefined ? "Loading applications" : count}>
      {error !== null && (
        <Notice tone="bad" testId="streams-error">
          {explain(error).text}
        </Notice>
      )}
      {data !== undefined && (
        <Panel flush className={error === null ? "" : "stale-values"}>
          {rows.size === 0 ? (
            <EmptyState
              icon={Workflow}
              title={isRestricted ? "No streams applications that you may see" : "No streams applications yet"}
              testId="no-streams"
              action={
                <pre className="w-full rounded-md border border-line bg-raised p-3 text-left text-xs whitespace-pre-wrap wrap-anywhere">
                  {example(bootstrapServers)}
                </pre>
              }
            >
              An application built with vitrine/streams appears here when it starts, with its live topology.{" "}
              {isRestricted
                ? "You need READ on its topic APPLICATION_ID-streams-status."
                : "Java Kafka Streams applications appear under Consumer groups."}
            </EmptyState>
          ) : (
            <MapTable
              label="Streams applications"
              testId="streams-table"
              columns={columns}
              rows={rows}
              rowTestId={(application) => `application-${application}`}
              onActivate={(application) =>
                void navigate({ to: "/c/$id/streams/$application", params: { application } })
              }
            />
          )}
        </Panel>
      )}
      {data !== undefined && data.data.length > rows.size && (
        <p className="text-xs text-ink-3">
          The applications that run SQL queries are shown under{" "}
          <Link from="/c/$id" to="/c/$id/sql" search={{ tab: "queries" }} className="link underline">
            SQL
          </Link>
          .
        </p>
      )}
    </Page>
  );
}

const columns: readonly Column<StreamsSummary>[] = [
  {
    id: "name",
    header: "Application",
    min: 120,
    grow: 1,
    cell: ({ application_id: name }) => (
      <span className="font-medium text-accent" title={name}>
        {name}
      </span>
    ),
  },
  { id: "state", header: "State", min: 104, cell: ({ state }) => <ApplicationState state={state} /> },
  { id: "instances", header: "Instances", min: 72, align: "end", priority: 4, cell: (row) => row.live_instances },
  { id: "rate", header: "Records/s", min: 84, align: "end", priority: 2, cell: (row) => formatRate(row.input_rate) },
  { id: "lag", header: "Lag", min: 72, align: "end", priority: 1, cell: (row) => formatInteger(row.lag) },
  {
    id: "dropped",
    header: "Dropped",
    min: 72,
    align: "end",
    priority: 3,
    hint: "Records that operators dropped since the instances started",
    cell: ({ dropped }) => <span className={dropped > 0 ? "text-warn" : ""}>{formatInteger(dropped)}</span>,
  },
  { id: "size", header: "State size", min: 84, align: "end", priority: 5, cell: (row) => formatBytes(row.state_bytes) },
];
