import { ArrowRight } from "lucide-react";
import { toast } from "sonner";
import { useAction } from "../../rest/use-action.ts";
import { CommandLine } from "../../ui/command-line.tsx";
import { CancelOrConfirm, Dialog } from "../../ui/dialog.tsx";
import { awaitOutcome } from "./action-outcome.ts";
import { CONNECT, connectCommand, pathOf, readConnector, readStatus } from "./connect-http.ts";
import { type ConnectorAction, type ConnectorRow, stateAfter } from "./connector-row.ts";
import { ConnectorState } from "./connector-state.tsx";
import { connectorsKey } from "./use-connectors.ts";

const actionLabels: Readonly<Record<ConnectorAction, { readonly title: string; readonly description: string }>> = {
  pause: {
    title: "Pause",
    description: "The tasks stop processing until they are resumed. They keep their connections and files open.",
  },
  resume: { title: "Resume", description: "The tasks resume from their current positions." },
  stop: {
    title: "Stop",
    description: "Shuts down the tasks. The offsets of a stopped connector can be changed.",
  },
  restart: {
    title: "Restart",
    description: "Restarts the connector and its tasks from their last committed offsets.",
  },
};

/** Confirms a connector action and shows each task's state before and after it. */
export function ActionDialog({
  action,
  row,
  onClose,
}: {
  action: ConnectorAction;
  row: ConnectorRow;
  onClose: () => void;
}) {
  const { name } = row;
  const { title, description } = actionLabels[action];
  const [method, path] =
    action === "restart" ? ["POST", `${pathOf(name)}/restart?includeTasks=true`] : ["PUT", `${pathOf(name)}/${action}`];
  const control = useAction({
    id: "connector.control",
    preview: {
      key: [name],
      read: async (signal) => ({ ...(await readConnector(name, signal)), status: await readStatus(name) }),
    },
    refresh: connectorsKey,
    request: (http, { unchanged }) =>
      http.text(method, CONNECT + path, unchanged).then(() => awaitOutcome(name, action)),
    done: ({ isReached, message }) => (isReached ? message : null),
    onDone({ isReached, message }) {
      if (!isReached) toast.warning(message);
      onClose();
    },
  });
  const { connector, tasks } = control.preview?.status ?? row.connector.status;
  const units = [
    { label: "Connector", state: connector.state },
    ...tasks.map(({ id, state }) => ({ label: `Task ${id}`, state })),
  ];
  const changesNothing = units.every(({ state }) => stateAfter(action, state) === null);
  return (
    <Dialog
      onClose={onClose}
      title={`${title} ${row.name}?`}
      description={description}
      testId="connector-act"
      action={control}
      footer={
        <CancelOrConfirm
          onCancel={onClose}
          disabledReason={control.blockedReason ?? (changesNothing ? "It would change nothing." : null)}
          onClick={() => control.run()}
          data-testid="connector-act-confirm"
        >
          {title}
        </CancelOrConfirm>
      }
    >
      <ul className="flex flex-col gap-1.5 text-sm" data-testid="connector-act-states">
        {units.map(({ label, state }) => {
          const after = stateAfter(action, state);
          return (
            <li key={label} className="grid grid-cols-[6rem_9rem_1.5rem_1fr] items-center">
              <span className="text-ink-2">{label}</span>
              <ConnectorState state={state} />
              <ArrowRight aria-label="then" size={14} className="text-ink-3" />
              {after === null ? (
                <span className="text-ink-3">unchanged</span>
              ) : (
                <AfterState action={action} label={label} after={after} />
              )}
            </li>
          );
        })}
      </ul>
      <CommandLine command={connectCommand(method, path)} />
    </Dialog>
  );
}

/** A stopped connector has no tasks. */
function AfterState({
  action,
  label,
  after,
}: {
  action: ConnectorAction;
  label: string;
  after: Parameters<typeof ConnectorState>[0]["state"];
}) {
  if (action === "stop" && label !== "Connector") return <span className="text-ink-2">shut down</span>;
  return <ConnectorState state={after} />;
}
