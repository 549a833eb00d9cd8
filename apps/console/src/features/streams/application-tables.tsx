/** The tables of an application's page. */
import type { StreamsDetail, StreamsInstance, StreamsOperator, StreamsTask } from "@vitrine/api";
import { useMemo } from "react";
import { formatBytes, formatInteger, formatRate, plural, unknown } from "../../format/numbers.ts";
import { formatDuration, formatSecond } from "../../format/time.ts";
import { usePreference } from "../../prefs/preferences.ts";
import { Panel } from "../../ui/panel.tsx";
import { Status } from "../../ui/status.tsx";
import type { Column } from "../../ui/table/data-table.tsx";
import { MapTable } from "../../ui/table/map-table.tsx";
import { dropReason } from "./drop-reasons.ts";
import { shortName } from "./topology-graph.tsx";

/** The largest time that a `Date` can hold. A timestamp in the wrong unit may exceed it. */
const DATE_MAX_MS = 8.64e15;

type DropRow = StreamsOperator["dropped"][number] & { readonly operator: StreamsOperator };
type TaskRow = StreamsTask & { readonly nameOf: (instanceId: string) => string };

export function DropTable({ detail, onSelect }: { detail: StreamsDetail; onSelect: (operator: string) => void }) {
  const rows = useMemo(() => {
    const drops = detail.subtopologies
      .flatMap(({ operators }) => operators)
      .flatMap((operator) => operator.dropped.map((drop): DropRow => ({ ...drop, operator })));
    return new Map(drops.map((row) => [`${row.operator.name} ${row.reason}`, row]));
  }, [detail]);
  return (
    <Panel flush title="Dropped records" aside="Since the instances started">
      <MapTable
        label="Dropped records"
        testId="drop-table"
        columns={dropColumns}
        rows={rows}
        rowTestId={() => "drop-row"}
        onActivate={(key) => onSelect(rows.get(key)!.operator.name)}
        empty="No operator has reported a dropped record."
      />
    </Panel>
  );
}

export function InstanceTable({ instances }: Pick<StreamsDetail, "instances">) {
  const rows = useMemo(() => new Map(instances.map((row) => [row.instance_id, row])), [instances]);
  return (
    <Panel flush title="Instances">
      <MapTable
        label="Instances"
        testId="instance-table"
        columns={instanceColumns}
        rows={rows}
        rowTestId={(id) => `instance-${id}`}
      />
    </Panel>
  );
}

export function TaskTable({ tasks, instances }: Pick<StreamsDetail, "tasks" | "instances">) {
  const rows = useMemo(() => {
    const names = new Map(instances.map((instance) => [instance.instance_id, instanceName(instance)]));
    const nameOf = (id: string) => names.get(id) ?? id;
    const keyOf = ({ task_id: id, state, owner }: StreamsTask) => (state === "global" ? `${id}-${owner}` : id);
    return new Map(tasks.map((task): [string, TaskRow] => [keyOf(task), { ...task, nameOf }]));
  }, [tasks, instances]);
  const omitted = instances.reduce((sum, one) => sum + (one.status === "live" ? one.omitted_tasks : 0), 0);
  return (
    <Panel flush title="Tasks" aside={omitted > 0 ? `The reports omit ${plural(omitted, "task")}` : undefined}>
      <MapTable
        label="Tasks"
        testId="task-table"
        columns={taskColumns}
        rows={rows}
        rowTestId={(id) => `task-${id}`}
        empty="No instance reports a task."
      />
    </Panel>
  );
}

export function instanceName({ host, pid }: StreamsInstance): string {
  return `pid ${pid} on ${host}`;
}

function InstanceState({ status, state, report_age_ms: ageMs }: StreamsInstance) {
  if (status === "silent") return <Status tone="warn">Silent for {formatDuration(ageMs)}</Status>;
  if (state === "RUNNING") return <Status tone="good">Running</Status>;
  if (state === "ERROR") return <Status tone="bad">Failed</Status>;
  if (status === "stopped") return <Status tone="note">Stopped</Status>;
  return <Status tone="accent">{state.charAt(0) + state.slice(1).toLowerCase().replaceAll("_", " ")}</Status>;
}

function TaskState({ state, restore }: StreamsTask) {
  if (state === "unknown") return <Status tone="warn">No owner reported</Status>;
  if (state !== "restoring") return <Status tone="good">{state === "global" ? "Global" : "Active"}</Status>;
  const total = restore === null ? 0 : restore.restored + restore.remaining;
  if (restore === null || total === 0) return <Status tone="accent">Restoring</Status>;
  return (
    <span title={`${formatInteger(restore.restored)} of ${plural(total, "changelog offset")}`}>
      <Status tone="accent">Restoring {Math.floor((100 * restore.restored) / total)}%</Status>
    </span>
  );
}

function StreamTime({ timeMs }: { timeMs: number | null }) {
  const zone = usePreference("zone");
  return timeMs === null || timeMs > DATE_MAX_MS ? formatInteger(timeMs) : formatSecond(timeMs, zone);
}

const text = (value: string) => <span title={value}>{value}</span>;
/** What an instance last reported is no longer true once it is silent or stopped. */
const ifLive = (format: (row: StreamsInstance) => string) => (row: StreamsInstance) =>
  row.status === "live" ? format(row) : unknown;

const dropColumns: readonly Column<DropRow>[] = [
  {
    id: "operator",
    header: "Operator",
    min: 110,
    grow: 1,
    cell: ({ operator: { label, name } }) => (
      <span title={name}>
        <span className="font-medium text-accent">{label}</span> <span className="text-ink-3">{shortName(name)}</span>
      </span>
    ),
  },
  { id: "reason", header: "Reason", min: 96, grow: 1, cell: ({ reason }) => dropReason(reason).label },
  { id: "count", header: "Records", min: 64, align: "end", cell: ({ count }) => formatInteger(count) },
  { id: "rate", header: "Records/s", min: 84, align: "end", priority: 1, cell: ({ rate }) => formatRate(rate) },
];

const instanceColumns: readonly Column<StreamsInstance>[] = [
  {
    id: "name",
    header: "Instance",
    min: 120,
    grow: 1,
    cell: (row) => <span title={row.instance_id}>{instanceName(row)}</span>,
  },
  { id: "state", header: "State", min: 150, cell: (row) => <InstanceState {...row} /> },
  {
    id: "tasks",
    header: "Tasks",
    min: 130,
    grow: 1,
    priority: 1,
    cell: ifLive(({ active_tasks: active, restoring_tasks: restoring, standby_tasks: standby }) =>
      [`${active} active`, restoring > 0 && `${restoring} restoring`, standby > 0 && `${standby} standby`]
        .filter(Boolean)
        .join(", "),
    ),
  },
  { id: "guarantee", header: "Guarantee", min: 120, priority: 5, cell: (row) => row.processing_guarantee },
  { id: "rate", header: "Records/s", min: 84, align: "end", priority: 2, cell: (row) => formatRate(row.input_rate) },
  {
    id: "size",
    header: "State size",
    min: 84,
    align: "end",
    priority: 3,
    cell: ifLive((row) => formatBytes(row.state_bytes)),
  },
  {
    id: "uptime",
    header: "Uptime",
    min: 96,
    align: "end",
    priority: 4,
    cell: ifLive((row) => formatDuration(row.uptime_ms)),
  },
];

const taskColumns: readonly Column<TaskRow>[] = [
  { id: "id", header: "Task", min: 48, hint: "Sub-topology and partition", cell: (row) => row.task_id },
  { id: "state", header: "State", min: 140, cell: (row) => <TaskState {...row} /> },
  {
    id: "owner",
    header: "Owner",
    min: 100,
    grow: 1,
    priority: 1,
    cell: ({ owner, nameOf }) => (owner === null ? unknown : text(nameOf(owner))),
  },
  {
    id: "standbys",
    header: "Standbys",
    min: 120,
    grow: 1,
    priority: 5,
    cell: ({ standbys, nameOf }) =>
      text(
        standbys
          .map(({ instance_id: id, lag }) => nameOf(id) + (lag ? ` (lag ${formatInteger(lag)})` : ""))
          .join(", ") || "None",
      ),
  },
  {
    id: "lag",
    header: "Lag",
    min: 64,
    align: "end",
    priority: 2,
    cell: ({ lag, inputs }) => {
      const lines = inputs.map(
        (input) => `${input.topic}: position ${formatInteger(input.position)}, lag ${formatInteger(input.lag)}`,
      );
      return <span title={lines.join("\n")}>{formatInteger(lag)}</span>;
    },
  },
  { id: "size", header: "State size", min: 84, align: "end", priority: 3, cell: (row) => formatBytes(row.state_bytes) },
  {
    id: "time",
    header: "Stream time",
    min: 124,
    align: "end",
    priority: 4,
    hint: "The largest record timestamp that the task has processed",
    cell: (row) => <StreamTime timeMs={row.stream_time_ms} />,
  },
];
