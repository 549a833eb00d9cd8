import { ArrowRight } from "lucide-react";
import { useAct } from "../../rest/use-act.ts";
import { CommandLine } from "../../ui/command-line.tsx";
import { CancelOrConfirm, Dialog } from "../../ui/dialog.tsx";
import { askConnect, connectLine, pathOf } from "./connect-http.ts";
import { type Act, type ConnectorRow, stateAfter } from "./connector-row.ts";
import { ConnectorState } from "./connector-state.tsx";
import { connectorsKey } from "./use-connectors.ts";

const words: Readonly<Record<Act, { readonly verb: string; readonly done: string; readonly what: string }>> = {
  pause: {
    verb: "Pause",
    done: "is paused",
    what: "The tasks stop processing until they are resumed. They keep their connections and files open.",
  },
  resume: { verb: "Resume", done: "has resumed", what: "The tasks resume from their current positions." },
  stop: {
    verb: "Stop",
    done: "is stopped",
    what: "Shuts down the tasks. The offsets of a stopped connector can be changed.",
  },
  restart: {
    verb: "Restart",
    done: "is restarting",
    what: "Restarts the connector and its tasks from their last committed offsets.",
  },
};

/** Confirms a connector action and shows each task's state before and after it. */
export function ActDialog({ act, row, onClose }: { act: Act; row: ConnectorRow; onClose: () => void }) {
  const { verb, done, what } = words[act];
  const { connector, tasks } = row.connector.status;
  const units = [
    { label: "Connector", state: connector.state },
    ...tasks.map(({ id, state }) => ({ label: `Task ${id}`, state })),
  ];
  const [method, path] =
    act === "restart"
      ? ["POST", `${pathOf(row.name)}/restart?includeTasks=true`]
      : ["PUT", `${pathOf(row.name)}/${act}`];
  const carryOut = useAct({
    refresh: connectorsKey,
    act: () => askConnect(method!, path!),
    done: () => `${row.name} ${done}`,
    onDone: onClose,
  });
  return (
    <Dialog
      onClose={onClose}
      title={`${verb} ${row.name}?`}
      description={what}
      testId="connector-act"
      footer={
        <CancelOrConfirm
          onCancel={onClose}
          disabledReason={carryOut.isPending ? "The request is in progress." : null}
          onClick={() => carryOut.mutate()}
          data-testid="connector-act-confirm"
        >
          {verb}
        </CancelOrConfirm>
      }
    >
      <ul className="flex flex-col gap-1.5 text-sm" data-testid="connector-act-states">
        {units.map(({ label, state }) => {
          const after = stateAfter(act, state);
          return (
            <li key={label} className="grid grid-cols-[6rem_9rem_1.5rem_1fr] items-center">
              <span className="text-ink-2">{label}</span>
              <ConnectorState state={state} />
              <ArrowRight aria-label="then" size={14} className="text-ink-3" />
              {after === null ? (
                <span className="text-ink-3">unchanged</span>
              ) : (
                <AfterState act={act} label={label} after={after} />
              )}
            </li>
          );
        })}
      </ul>
      <CommandLine command={connectLine(method!, path!)} />
    </Dialog>
  );
}

/** A stopped connector has no tasks. */
function AfterState({
  act,
  label,
  after,
}: {
  act: Act;
  label: string;
  after: Parameters<typeof ConnectorState>[0]["state"];
}) {
  if (act === "stop" && label !== "Connector") return <span className="text-ink-2">shut down</span>;
  return <ConnectorState state={after} />;
}
