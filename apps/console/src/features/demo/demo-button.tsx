import { Play, Waves, Workflow } from "lucide-react";
import { useState } from "react";
import { useStore } from "zustand";
import { ADMINISTRATOR } from "../../access/permission.ts";
import { trafficGroups, trafficRequirement, trafficStore, trafficTopic } from "../../live/demo-traffic.ts";
import { Button, ActionButton } from "../../ui/button.tsx";
import { Dialog } from "../../ui/dialog.tsx";
import { openDemo } from "./demo-store.ts";
import { useStartTraffic } from "./use-start-traffic.ts";

/** Offers the demos on a cluster that is in use. It says what each creates before it writes anything. */
export function DemoButton() {
  const [isOpen, setOpen] = useState(false);
  const close = () => setOpen(false);
  const choice = "flex flex-col items-start gap-2 rounded-md border border-line p-3";
  return (
    <>
      <ActionButton icon={<Play aria-hidden size={12} />} onClick={() => setOpen(true)} data-testid="demo-choose">
        Run a demo
      </ActionButton>
      {isOpen && (
        <Dialog
          onClose={close}
          title="Run a demo"
          description="A demo writes real records to this cluster."
          testId="demo-choices"
          footer={<Button onClick={close}>Close</Button>}
        >
          <div className="flex flex-col gap-3 text-sm text-ink-2">
            <div className={choice}>
              <p>
                This tab produces to the topic {trafficTopic}, and consumes it with the groups{" "}
                {trafficGroups.join(" and ")}. One of them falls behind. The traffic ends when you close or reload the
                tab.
              </p>
              <TrafficButton onStart={close} />
            </div>
            <div className={choice}>
              <p>
                A connector, a SQL query, a group and a queue, with their own topics. You can remove them in one step.
              </p>
              <PipelineButton onOpen={close} />
            </div>
          </div>
        </Dialog>
      )}
    </>
  );
}

export function TrafficButton({ onStart }: { onStart?: () => void }) {
  const isRunning = useStore(trafficStore, ({ running }) => running);
  const start = useStartTraffic();
  return (
    <Button
      mutates
      tone="primary"
      icon={<Waves aria-hidden size={14} />}
      onClick={() => {
        start();
        onStart?.();
      }}
      requires={trafficRequirement}
      disabledReason={isRunning ? "This tab is already generating traffic." : null}
      data-testid="traffic-start"
    >
      Generate traffic
    </Button>
  );
}

export function PipelineButton({ onOpen }: { onOpen?: () => void }) {
  return (
    <Button
      mutates
      icon={<Workflow aria-hidden size={14} />}
      onClick={() => {
        onOpen?.();
        openDemo();
      }}
      requires={ADMINISTRATOR}
      data-testid="demo-open"
    >
      Start a demo pipeline
    </Button>
  );
}
