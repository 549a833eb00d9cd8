import { upperFirst } from "@vitrine/core";
import { type LucideIcon, Pause, Pencil, Play, RotateCw, Square, Trash2 } from "lucide-react";
import { useState } from "react";
import { formatInteger, plural } from "../../format/numbers.ts";
import { useQuorumReason } from "../../live/outage.ts";
import { GroupLink } from "../../shell/links.tsx";
import { RecordLink } from "../../shell/record-link.tsx";
import { Button } from "../../ui/button.tsx";
import { Drawer } from "../../ui/dialog.tsx";
import { Tag } from "../../ui/status.tsx";
import { FlowLinks } from "../flow/flow-links.tsx";
import { ActionDialog } from "./action-dialog.tsx";
import { type ConnectorAction, type ConnectorRow, firstLine, isSecret } from "./connector-row.ts";
import { ConnectorState } from "./connector-state.tsx";
import { DeadLetters } from "./dead-letters.tsx";
import { DeleteConnectorDialog } from "./delete-dialog.tsx";

/** Details of a connector: actions, tasks, dead letter queue and configuration. */
export function ConnectorDrawer({
  row,
  onEdit,
  onClose,
}: {
  row: ConnectorRow;
  onEdit: () => void;
  onClose: () => void;
}) {
  const [action, setAction] = useState<ConnectorAction | null>(null);
  const [removing, setRemoving] = useState(false);
  const { config } = row.connector.info;
  const connectorState = row.connector.status.connector.state;
  const deadTopic = config["errors.deadletterqueue.topic.name"] ?? "";
  const idle = connectorState === "PAUSED" || connectorState === "STOPPED";
  const button = (name: ConnectorAction, Icon: LucideIcon, disabledReason?: string | null) => (
    <Button
      mutates
      icon={<Icon aria-hidden size={14} />}
      onClick={() => setAction(name)}
      disabledReason={disabledReason}
      needsQuorum
      data-testid={`connector-${name}`}
    >
      {upperFirst(name)}
    </Button>
  );
  return (
    <Drawer
      onClose={onClose}
      title={row.name}
      description={`${row.className.split(".").at(-1)}, ${plural(row.tasks, "task")}, ${plural(row.written, "record")} since start`}
      testId="connector-drawer"
    >
      <div className="flex flex-col gap-5">
        <div className="flex flex-wrap items-center gap-2">
          <ConnectorState state={row.state} soft testId="connector-state" />
          <span className="grow" />
          {idle
            ? button("resume", Play)
            : button("pause", Pause, connectorState === "FAILED" ? "The connector has failed. Restart it." : null)}
          {button("restart", RotateCw)}
          {button("stop", Square, connectorState === "STOPPED" ? "The connector is already stopped." : null)}
          <Button
            mutates
            icon={<Pencil aria-hidden size={14} />}
            onClick={onEdit}
            needsQuorum
            data-testid="connector-edit"
          >
            Edit
          </Button>
          <Button
            mutates
            aria-label="Delete"
            icon={<Trash2 aria-hidden size={14} />}
            onClick={() => setRemoving(true)}
            needsQuorum
            data-testid="connector-delete"
          />
        </div>
        <Tasks row={row} />
        <FlowLinks kind="connector" name={row.name} />
        {deadTopic !== "" && <DeadLetters topic={deadTopic} />}
        <Settings config={config} />
      </div>
      {action !== null && <ActionDialog action={action} row={row} onClose={() => setAction(null)} />}
      {removing && <DeleteConnectorDialog name={row.name} onClose={() => setRemoving(false)} onDone={onClose} />}
    </Drawer>
  );
}

function Tasks({ row: { name, type, connector } }: { row: ConnectorRow }) {
  const { tasks, connector: connectorStatus } = connector.status;
  const hasQuorum = useQuorumReason() === null;
  const connectorError = firstLine(connectorStatus.trace);
  return (
    <section aria-labelledby="connector-tasks" className="flex flex-col gap-2">
      <h3 id="connector-tasks" className="text-sm font-semibold">
        Tasks
      </h3>
      {connectorError !== null && <p className="text-sm text-bad">{connectorError}</p>}
      {tasks.length === 0 && <p className="text-sm text-ink-2">No tasks are running.</p>}
      <ul className="flex flex-col divide-y divide-line">
        {tasks.map((task) => {
          const progress = connector.progress.find((one) => one.task === task.id);
          const error = firstLine(task.trace) ?? progress?.last_error;
          const lag = hasQuorum && typeof progress?.lag === "number" ? `, lag ${formatInteger(progress.lag)}` : "";
          return (
            <li key={task.id} className="flex flex-col gap-1 py-2 text-sm" data-testid={`connector-task-${task.id}`}>
              <div className="flex flex-wrap items-center gap-x-3">
                <span className="num w-6 text-ink-3">{task.id}</span>
                <ConnectorState state={task.state} testId={`connector-task-${task.id}-state`} />
                {task.state === "RUNNING" && task.trace !== undefined && <Tag tone="warn">Retrying</Tag>}
                <span className="num text-ink-2">
                  {`${formatInteger(progress?.read)} read, ${formatInteger(progress?.written)} written${lag}`}
                </span>
                {(progress?.skipped ?? 0) > 0 && <Tag tone="warn">{`${formatInteger(progress?.skipped)} skipped`}</Tag>}
                <span className="ml-auto text-xs text-ink-3">{task.worker_id}</span>
              </div>
              {typeof error === "string" && (
                <p className={task.state === "FAILED" ? "break-words text-bad" : "break-words text-ink-2"}>{error}</p>
              )}
              {progress?.last_failed_record && (
                <p className="text-ink-2">
                  Last failed record:{" "}
                  <RecordLink record={progress.last_failed_record} testId="connector-failed-record" />
                </p>
              )}
            </li>
          );
        })}
      </ul>
      {type === "sink" && (
        <SinkGroup group={connector.info.config["consumer.override.group.id"]?.trim() || `connect-${name}`} />
      )}
    </section>
  );
}

/** Links to the sink's consumer group, which has the offsets even while no task is running. */
function SinkGroup({ group }: { group: string }) {
  return (
    <p className="text-sm text-ink-2">
      Offsets and consumer lag:{" "}
      <GroupLink group={group} className="link" data-testid="connector-group">
        group {group}
      </GroupLink>
    </p>
  );
}

function Settings({ config }: { config: Readonly<Record<string, string>> }) {
  return (
    <section aria-labelledby="connector-settings" className="flex flex-col gap-2">
      <h3 id="connector-settings" className="text-sm font-semibold">
        Configuration
      </h3>
      <dl className="grid grid-cols-[minmax(0,2fr)_minmax(0,3fr)] gap-x-4 gap-y-1 text-sm">
        {Object.entries(config)
          .filter(([name]) => name !== "name")
          .map(([name, value]) => (
            <div key={name} className="contents">
              <dt className="truncate text-ink-3" title={name}>
                {name}
              </dt>
              <dd className="mono break-words">{isSecret(name) ? "hidden" : value}</dd>
            </div>
          ))}
      </dl>
    </section>
  );
}
