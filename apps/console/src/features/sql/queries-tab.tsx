import { Link } from "@tanstack/react-router";
import { formatName } from "@vitrine/sql/language";
import { Pause, Play, Trash2, Workflow } from "lucide-react";
import { useMemo, useState } from "react";
import { onTopic } from "../../access/permission.ts";
import { useIsRestricted } from "../../access/use-access.ts";
import { formatInteger } from "../../format/numbers.ts";
import { curl } from "../../rest/curl.ts";
import { useAction } from "../../rest/use-action.ts";
import { GroupLink } from "../../shell/links.tsx";
import { RecordLink } from "../../shell/record-link.tsx";
import { Button } from "../../ui/button.tsx";
import { EmptyState } from "../../ui/empty-state.tsx";
import { Notice } from "../../ui/notice.tsx";
import { Panel } from "../../ui/panel.tsx";
import { ReportedFigure, ReportedStatus } from "../../ui/reported.tsx";
import { Status, type Tone } from "../../ui/status.tsx";
import type { Column } from "../../ui/table/data-table.tsx";
import { MapTable } from "../../ui/table/map-table.tsx";
import { TypedConfirmDialog } from "../../ui/typed-confirm-dialog.tsx";
import { useViewState } from "../../url/use-search.ts";
import { OperatorDrawer } from "../streams/operator-drawer.tsx";
import { TopologyGraph } from "../streams/topology-graph.tsx";
import { FlowLinks } from "../flow/flow-links.tsx";
import type { QueryMetrics, SqlCatalog, SqlQuery } from "./catalog.ts";
import { lagOf, topologyOf } from "./query-topology.ts";
import { CATALOG_KEY, runStatement } from "./sql-http.ts";
import { SqlText } from "./sql-text.tsx";

const STATES: Record<SqlQuery["state"], readonly [Tone, string]> = {
  RUNNING: ["good", "Running"],
  PAUSED: ["note", "Paused"],
  ERROR: ["bad", "Failed"],
};

const columns: readonly Column<SqlQuery>[] = [
  {
    id: "id",
    header: "Query",
    min: 120,
    grow: 2,
    cell: ({ id }) => <span className="font-medium text-accent">{id}</span>,
  },
  {
    id: "state",
    header: "State",
    min: 104,
    cell: ({ state, notices }) =>
      state === "RUNNING" && notices.some(({ reason }) => reason === "rebuilding") ? (
        <Status tone="note">Rebuilding</Status>
      ) : (
        <ReportedStatus tone={STATES[state][0]}>{STATES[state][1]}</ReportedStatus>
      ),
  },
  { id: "sources", header: "Reads", min: 100, grow: 1, priority: 3, cell: ({ sources }) => sources.join(", ") },
  { id: "sink", header: "Writes", min: 100, grow: 1, priority: 2, cell: ({ sink }) => sink },
  {
    id: "notices",
    header: "Notices",
    min: 60,
    align: "end",
    priority: 4,
    cell: ({ notices }) => <span className={notices.length > 0 ? "text-warn" : ""}>{notices.length}</span>,
  },
  {
    id: "lag",
    header: "Lag",
    min: 72,
    align: "end",
    priority: 1,
    hint: "Unprocessed offsets of this server's partitions",
    cell: ({ metrics }) => <ReportedFigure>{formatInteger(lagOf(metrics))}</ReportedFigure>,
  },
];

/** The persistent queries, and the details of one. */
export function QueriesTab({ catalog }: { catalog: SqlCatalog }) {
  const [search, change] = useViewState();
  const isRestricted = useIsRestricted();
  const rows = useMemo(
    () => new Map(catalog.queries.filter(({ sink }) => sink !== null).map((query) => [query.id, query])),
    [catalog.queries],
  );
  const wanted = search["query"];
  const selected = wanted === undefined ? [...rows.values()][0] : rows.get(wanted);
  if (rows.size === 0 && wanted === undefined)
    return (
      <Panel flush>
        <EmptyState
          icon={Workflow}
          title={isRestricted ? "No persistent queries that you may see" : "No persistent queries yet"}
          testId="sql-no-queries"
        >
          CREATE STREAM AS SELECT, CREATE TABLE AS SELECT and INSERT INTO SELECT start a query that runs on the server
          and writes its result to a topic.
        </EmptyState>
      </Panel>
    );
  return (
    <div className="flex flex-col gap-4">
      <Panel flush>
        <MapTable
          label="Persistent queries"
          testId="sql-queries"
          columns={columns}
          rows={rows}
          height="16rem"
          empty="No persistent queries."
          selected={selected?.id ?? null}
          rowTestId={(id) => `sql-query-${id}`}
          onActivate={(query) => change({ query })}
        />
      </Panel>
      {selected === undefined ? (
        <Panel flush>
          <EmptyState icon={Workflow} title={`Query ${wanted} does not exist`} testId="sql-no-query">
            It may have been terminated{isRestricted && ", or you may not see it"}.
          </EmptyState>
        </Panel>
      ) : (
        <QueryDetail
          key={selected.id}
          query={selected}
          sinkTopic={catalog.sources.find(({ name }) => name === selected.sink)?.topic ?? null}
          onTerminated={() => change({ query: undefined })}
        />
      )}
    </div>
  );
}

interface DetailProps {
  query: SqlQuery;
  sinkTopic: string | null;
  onTerminated: () => void;
}

function QueryDetail({ query, sinkTopic, onTerminated }: DetailProps) {
  const [isTerminating, setIsTerminating] = useState(false);
  const isPaused = query.state === "PAUSED";
  const name = formatName(query.id);
  const toggle = useAction({
    id: "query.pause",
    refresh: CATALOG_KEY,
    request: (http) => runStatement(http, `${isPaused ? "RESUME" : "PAUSE"} ${name};`),
    done: () => `${isPaused ? "Resumed" : "Paused"} query ${query.id}`,
  });
  const terminate = useAction({
    id: "query.terminate",
    refresh: CATALOG_KEY,
    request: (http) => runStatement(http, `TERMINATE ${name};`),
    done: () => `Terminated query ${query.id}`,
    onDone() {
      setIsTerminating(false);
      onTerminated();
    },
  });
  // Its creator and administrators need no further permission.
  const requires = query.may_control ? undefined : onTopic("DELETE", sinkTopic);
  const control = { mutates: true, needsQuorum: true, size: "small", requires } as const;
  const ToggleIcon = isPaused ? Play : Pause;
  return (
    <>
      <Panel
        title={<span className="wrap-anywhere">{query.id}</span>}
        testId="sql-query"
        aside={
          <>
            <Button
              {...control}
              icon={<ToggleIcon aria-hidden size={13} />}
              disabledReason={toggle.blockedReason}
              onClick={() => toggle.run()}
              data-testid={isPaused ? "sql-resume" : "sql-pause"}
            >
              {isPaused ? "Resume" : "Pause"}
            </Button>
            <Button
              {...control}
              icon={<Trash2 aria-hidden size={13} className="text-bad" />}
              onClick={() => setIsTerminating(true)}
              data-testid="sql-terminate"
            >
              Terminate
            </Button>
          </>
        }
      >
        <div className="flex flex-col gap-3">
          {query.error !== null && <Notice tone="bad">{query.error}</Notice>}
          {query.notices.map(({ reason, message }) => (
            <p key={reason} className="rounded-md bg-warn-soft px-3 py-2 wrap-anywhere first-letter:uppercase">
              {message} <LastSkipped metrics={query.metrics} reason={reason} />
            </p>
          ))}
          <div className="rounded-md border border-line bg-ground px-3 py-2">
            <SqlText sql={query.sql} />
          </div>
          <div className="flex flex-wrap gap-x-4 gap-y-1 font-medium">
            <Link
              from="/c/$id"
              to="/c/$id/sql"
              search={{ sql: `SELECT *\nFROM ${formatName(query.sink ?? "")}\nEMIT CHANGES;`, from: "earliest" }}
              className="link"
            >
              Query the result
            </Link>
            <GroupLink group={query.application_id ?? ""} className="link">
              Consumer group
            </GroupLink>
          </div>
        </div>
      </Panel>
      <FlowLinks kind="query" name={query.id} />
      <Panel title="Topology" aside={query.metrics === null ? undefined : "Rates and lag are this server's"}>
        {query.metrics === null ? (
          <p className="text-ink-2">The topology is shown while the query runs on this server.</p>
        ) : (
          <QueryTopology metrics={query.metrics} />
        )}
      </Panel>
      {isTerminating && (
        <TypedConfirmDialog
          name={query.id}
          noun="query"
          title={`Terminate query ${query.id}`}
          description={`The query stops permanently and its state is deleted. ${query.sink} and its topic remain.`}
          confirm="Terminate query"
          action={terminate}
          command={curl({ method: "POST", path: "/sql", data: `TERMINATE ${name};` })}
          testId="sql-terminate"
          onClose={() => setIsTerminating(false)}
        />
      )}
    </>
  );
}

function LastSkipped({ metrics, reason }: { metrics: QueryMetrics | null; reason: string }) {
  const record = metrics?.operators.flatMap(({ dropped }) => dropped).find((drop) => drop.reason === reason)?.last;
  // Records of repartition topics are deleted soon after they are processed.
  if (!record || metrics?.repartitionTopics.includes(record.topic)) return null;
  return (
    <>
      Last skipped record: <RecordLink record={record} testId="sql-skipped-record" />
    </>
  );
}

function QueryTopology({ metrics }: { metrics: QueryMetrics }) {
  const [samples, setSamples] = useState<readonly [QueryMetrics, QueryMetrics | null]>([metrics, null]);
  if (samples[0] !== metrics) setSamples([metrics, samples[0]]);
  const [selected, setSelected] = useState<string | null>(null);
  const topology = useMemo(() => topologyOf(...samples), [samples]);
  const operator = topology.subtopologies.flatMap(({ operators }) => operators).find(({ name }) => name === selected);
  return (
    <>
      <TopologyGraph topology={topology} selected={selected} onSelect={setSelected} />
      {operator && (
        <OperatorDrawer
          operator={operator}
          repartitionTopics={topology.repartition_topics}
          onClose={() => setSelected(null)}
        />
      )}
    </>
  );
}
