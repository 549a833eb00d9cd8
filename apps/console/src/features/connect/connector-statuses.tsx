import type { ConnectorList, ConnectorSummary } from "@vitrine/api";
import { Plug } from "lucide-react";
import { formatInteger, plural } from "../../format/numbers.ts";
import { liveHttp } from "../../rest/http.ts";
import { usePolled } from "../../rest/use-polled.ts";
import { GroupLink, TopicLink } from "../../shell/links.tsx";
import { Page } from "../../shell/page.tsx";
import { RecordLink } from "../../shell/record-link.tsx";
import { Drawer } from "../../ui/dialog.tsx";
import { EmptyState } from "../../ui/empty-state.tsx";
import { Notice } from "../../ui/notice.tsx";
import { Panel } from "../../ui/panel.tsx";
import { PolledContent } from "../../ui/polled-content.tsx";
import { Status, Tag } from "../../ui/status.tsx";
import type { Column } from "../../ui/table/data-table.tsx";
import { MapTable } from "../../ui/table/map-table.tsx";
import { useViewState } from "../../url/use-search.ts";
import { FlowLinks } from "../flow/flow-links.tsx";
import { worstState } from "./connector-row.ts";
import { ConnectorState } from "./connector-state.tsx";

function useStatuses() {
  return usePolled(["connect", "statuses"], (signal) =>
    liveHttp.json<ConnectorList>("GET", "/cluster/connectors", { signal }),
  );
}

/** The Connectors page for users who may not call Kafka Connect. */
export function ConnectorStatusPage() {
  return (
    <Page title="Connectors" meta="Only administrators can see the configuration and make changes">
      <PolledContent polled={useStatuses()} testId="connectors-error">
        {(list) =>
          list.connectors.length > 0 || list.warning !== null ? (
            <Statuses list={list} />
          ) : (
            <Panel flush>
              <EmptyState icon={Plug} title="No connectors that you can access" testId="no-connectors" />
            </Panel>
          )
        }
      </PolledContent>
    </Page>
  );
}

/** While the gateway's own worker is unavailable: its last statuses, or those of other workers. */
export function ObservedConnectors() {
  const polled = useStatuses();
  if (!polled.last?.data.connectors.length) return null;
  return (
    <PolledContent polled={polled} testId="connectors-error">
      {(list) => <Statuses list={list} />}
    </PolledContent>
  );
}

function Statuses({ list: { connectors, warning } }: { list: ConnectorList }) {
  const [search, change] = useViewState();
  const rows = new Map(connectors.map((connector) => [connector.name, connector]));
  const open = rows.get(search["connector"] ?? "");
  return (
    <>
      {warning !== null && <Notice tone="warn">This list may be out of date: {warning}.</Notice>}
      <Panel flush>
        <MapTable
          label="Connectors"
          testId="connector-table"
          columns={columns}
          rows={rows}
          rowTestId={(name) => `connector-${name}`}
          selected={open?.name ?? null}
          onActivate={(connector) => change({ connector }, { push: true })}
        />
      </Panel>
      {open && <StatusDrawer connector={open} onClose={() => change({ connector: undefined })} />}
    </>
  );
}

function OverallState({ connector, testId }: { connector: ConnectorSummary; testId: string }) {
  if (connector.stale)
    return (
      <Status tone="quiet" testId={testId}>
        Unknown
      </Status>
    );
  return <ConnectorState state={worstState(connector, connector.tasks)} testId={testId} />;
}

function errorOf({ error, tasks, last_error: lastError }: ConnectorSummary): string {
  return error ?? tasks.find((task) => task.error !== null)?.error ?? lastError ?? "";
}

const columns: readonly Column<ConnectorSummary>[] = [
  { id: "name", header: "Name", min: 120, grow: 1, cell: ({ name }) => <span title={name}>{name}</span> },
  {
    id: "state",
    header: "State",
    min: 100,
    cell: (row) => <OverallState connector={row} testId={`connector-${row.name}-state`} />,
  },
  { id: "type", header: "Type", min: 72, priority: 3, cell: ({ type }) => type },
  {
    id: "written",
    header: "Written",
    min: 84,
    align: "end",
    priority: 2,
    cell: (row) => formatInteger(row.counts?.written),
  },
  {
    id: "skipped",
    header: "Skipped",
    min: 72,
    align: "end",
    priority: 1,
    cell: (row) => formatInteger(row.counts?.skipped),
  },
  {
    id: "error",
    header: "Last error",
    min: 160,
    grow: 2,
    priority: 4,
    cell: (row) => <span title={errorOf(row)}>{errorOf(row)}</span>,
  },
];

function StatusDrawer({ connector, onClose }: { connector: ConnectorSummary; onClose: () => void }) {
  const { name, error, tasks, topics, group, last_failed_record: record, dead_letter_topic: deadTopic } = connector;
  const topicLink = (topic: string) => <TopicLink key={topic} topic={topic} className="link" />;
  const facts = [
    ["Last error", tasks.every((task) => task.error !== connector.last_error) && connector.last_error],
    ["Last failed record", record && <RecordLink record={record} testId="connector-failed-record" />],
    ["Topics", topics.length > 0 && topics.map(topicLink)],
    ["Dead letter queue", deadTopic && topicLink(deadTopic)],
    ["Consumer group", group && <GroupLink group={group} className="link" data-testid="connector-group" />],
  ] as const;
  return (
    <Drawer onClose={onClose} title={name} description={plural(tasks.length, "task")} testId="connector-drawer">
      <div className="flex flex-col gap-4 text-sm wrap-anywhere">
        <OverallState connector={connector} testId="connector-state" />
        {error !== null && <p className="text-bad">{error}</p>}
        <h3 className="font-semibold">{connector.stale ? "Tasks, as last reported" : "Tasks"}</h3>
        {tasks.map((task) => (
          <div key={task.id} className="flex flex-col gap-1" data-testid={`connector-task-${task.id}`}>
            <div className="flex items-center gap-x-3">
              <span className="num w-6 text-ink-3">{task.id}</span>
              <ConnectorState state={task.state} />
              {task.state === "RUNNING" && task.error !== null && <Tag tone="warn">Retrying</Tag>}
            </div>
            {task.error !== null && <p className={task.state === "FAILED" ? "text-bad" : "text-ink-2"}>{task.error}</p>}
          </div>
        ))}
        <dl className="grid grid-cols-[max-content_minmax(0,1fr)] gap-x-4 gap-y-1">
          {facts
            .filter(([, value]) => value)
            .map(([label, value]) => (
              <div key={label} className="contents">
                <dt className="text-ink-3">{label}</dt>
                <dd className="flex flex-wrap gap-x-3">{value}</dd>
              </div>
            ))}
        </dl>
      </div>
      <FlowLinks kind="connector" name={name} className="panel mt-4 px-4 py-1.5" />
    </Drawer>
  );
}
