import { useNavigate } from "@tanstack/react-router";
import type { HttpClient } from "@vitrine/live-client";
import { Check, Circle, LoaderCircle, Workflow, X } from "lucide-react";
import { useEffect } from "react";
import { useStore } from "zustand";
import { ADMINISTRATOR } from "../../access/permission.ts";
import { formatInteger } from "../../format/numbers.ts";
import { useAction } from "../../rest/use-action.ts";
import { Button } from "../../ui/button.tsx";
import { Dialog } from "../../ui/dialog.tsx";
import { Notice } from "../../ui/notice.tsx";
import { startConsumers } from "./demo-consumers.ts";
import type { DemoNames } from "./demo-names.ts";
import { ORDERS_MAX, ORDERS_PER_SECOND, runDemo, stepsOf } from "./demo-steps.ts";
import { type DemoAction, demoStore, openDemo } from "./demo-store.ts";

/** The demo pipeline's button in the top bar, its dialog, and its consumers. */
export default function DemoPipeline({
  names,
  exists,
  hasResultTopic,
}: {
  names: DemoNames;
  exists: boolean;
  hasResultTopic: boolean;
}) {
  const { isOpen, isConsuming } = useStore(demoStore);
  const isRunning = isConsuming && exists && hasResultTopic;
  useEffect(() => (isRunning ? startConsumers(names) : undefined), [isRunning, names]);
  return (
    <>
      {exists && (
        <Button size="small" icon={<Workflow aria-hidden size={12} />} onClick={openDemo} data-testid="demo-chip">
          <span className="max-xl:sr-only">Demo pipeline</span>
        </Button>
      )}
      {isOpen && <DemoDialog names={names} exists={exists} isRunning={isRunning} />}
    </>
  );
}

const OUTCOMES = { start: "The demo pipeline is running", remove: "Removed the demo pipeline" };

const close = () => demoStore.setState({ isOpen: false });

function DemoDialog({ names, exists, isRunning }: { names: DemoNames; exists: boolean; isRunning: boolean }) {
  const navigate = useNavigate({ from: "/c/$id" });
  const { progress, error } = useStore(demoStore);
  const isBusy = progress !== null && error === null;
  // The steps report to the store, because they continue when the dialog is closed.
  const options = (action: DemoAction) => ({
    request: (http: HttpClient) => runDemo(action, names, http),
    done: (hasSucceeded: boolean) => (hasSucceeded ? OUTCOMES[action] : null),
    onDone(hasSucceeded: boolean) {
      if (!hasSucceeded || !demoStore.getState().isOpen) return;
      close();
      if (action === "start") void navigate({ to: "/c/$id/flow" });
    },
  });
  const actions = {
    start: useAction({ id: "demo.start", ...options("start") }),
    remove: useAction({ id: "demo.remove", ...options("remove") }),
  };
  const button = (action: DemoAction) => ({
    mutates: true,
    requires: ADMINISTRATOR,
    disabledReason: isBusy ? "Wait for the current steps to finish." : null,
    onClick: () => actions[action].run(),
    "data-testid": `demo-${action}`,
  });
  const shown = progress?.action ?? (exists ? "remove" : "start");
  const stateOf = (index: number): StepState => {
    if (progress === null || index > progress.step) return "pending";
    if (index < progress.step) return "done";
    return isBusy ? "running" : "failed";
  };
  return (
    <Dialog
      onClose={close}
      title="Demo pipeline"
      description="A connector generates orders, a SQL query filters them, and a group and a queue consume the result."
      testId="demo-dialog"
      footer={
        <>
          <Button onClick={close}>Close</Button>
          {exists && (
            <Button tone="danger" {...button("remove")}>
              Remove pipeline
            </Button>
          )}
          {(!isRunning || error !== null) && (
            <Button tone="primary" {...button("start")}>
              {exists && !isBusy ? "Resume" : "Start pipeline"}
            </Button>
          )}
        </>
      }
    >
      <div className="flex flex-col gap-3 text-sm">
        <p className="text-ink-2">
          The connector writes about {ORDERS_PER_SECOND} orders per second and stops after {formatInteger(ORDERS_MAX)}.{" "}
          {exists && !isRunning && progress === null
            ? "This tab is not running the consumers. Resume starts them, and creates any missing stage."
            : "The consumers run in this tab, and pause when you close it."}
        </p>
        <h3 className="font-medium">Steps to {shown} it</h3>
        <ol className="flex flex-col gap-1.5" aria-live="polite">
          {stepsOf(shown, names).map(({ label }, index) => (
            <StepLine key={label} label={label} state={stateOf(index)} />
          ))}
        </ol>
        {error !== null && (
          <Notice tone="bad" testId="demo-error">
            {error}
          </Notice>
        )}
      </div>
    </Dialog>
  );
}

const stepIcons = {
  pending: [Circle, "text-ink-3"],
  running: [LoaderCircle, "text-accent motion-safe:animate-spin"],
  done: [Check, "text-good"],
  failed: [X, "text-bad"],
} as const;
type StepState = keyof typeof stepIcons;

function StepLine({ label, state }: { label: string; state: StepState }) {
  const [Icon, colour] = stepIcons[state];
  return (
    <li className="flex gap-2" data-testid="demo-step" data-state={state} aria-atomic>
      <Icon aria-hidden size={14} className={`mt-0.5 shrink-0 ${colour}`} />
      <span className="min-w-0 wrap-anywhere">{label}</span>
      <span className="sr-only">{state}</span>
    </li>
  );
}
