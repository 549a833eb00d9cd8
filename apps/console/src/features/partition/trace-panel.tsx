import { Route, Square } from "lucide-react";
import { onTopic } from "../../access/permission.ts";
import { curl } from "../../rest/curl.ts";
import { tracePath } from "../../rest/trace-record.ts";
import { Button } from "../../ui/button.tsx";
import { CommandLine } from "../../ui/command-line.tsx";
import { Panel } from "../../ui/panel.tsx";
import { TraceProgress } from "./trace-progress.tsx";
import { useTrace } from "./use-trace.ts";

/** Traces the next record from its producer to the consumer groups. */
export function TracePanel({ topic, partition, leader }: { topic: string; partition: number; leader: number | null }) {
  const { trace, start, stop } = useTrace(topic, partition);
  return (
    <Panel
      title="Record trace"
      testId="trace"
      aside={
        trace.isRunning ? (
          <Button size="small" icon={<Square aria-hidden size={12} />} onClick={stop} data-testid="trace-stop">
            Stop
          </Button>
        ) : (
          <Button
            size="small"
            tone="primary"
            icon={<Route aria-hidden size={13} />}
            onClick={() => void start()}
            requires={onTopic("READ", topic)}
            data-testid="trace-start"
          >
            Trace the next record
          </Button>
        )
      }
    >
      <div className="flex flex-col gap-3">
        <TraceProgress trace={trace} leader={leader} />
        <CommandLine
          command={curl({ method: "GET", path: tracePath(topic, partition), streams: true })}
          label="Equivalent command"
        />
      </div>
    </Panel>
  );
}
