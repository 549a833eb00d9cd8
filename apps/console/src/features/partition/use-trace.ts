import { useEffect, useRef, useState } from "react";
import { explain } from "../../rest/problem-error.ts";
import { traceRecord } from "../../rest/trace-record.ts";
import type { TraceStage, TraceState } from "../../rest/trace-record.ts";

export interface Trace {
  readonly state: TraceState | null;
  readonly stages: readonly TraceStage[];
  readonly isRunning: boolean;
  readonly error: string | null;
}

const idle: Trace = { state: null, stages: [], isRunning: false, error: null };

/** Starts and stops the trace of a partition's next record. */
export function useTrace(topic: string, partition: number) {
  const [trace, setTrace] = useState<Trace>(idle);
  const running = useRef<AbortController | null>(null);
  const stop = () => {
    running.current?.abort();
    setTrace((before) => ({ ...before, isRunning: false }));
  };
  useEffect(() => () => running.current?.abort(), []);
  const start = async () => {
    running.current?.abort();
    const control = new AbortController();
    running.current = control;
    setTrace({ ...idle, isRunning: true });
    const change = (next: (before: Trace) => Partial<Trace>) => {
      if (!control.signal.aborted) setTrace((before) => ({ ...before, ...next(before) }));
    };
    try {
      await traceRecord(
        { topic, partition },
        {
          state: (state) => change(() => ({ state })),
          stage: (stage) => change(({ stages }) => ({ stages: [...stages, stage] })),
        },
        control.signal,
      );
    } catch (error) {
      change(() => ({ error: explain(error).text }));
    }
    change(() => ({ isRunning: false }));
  };
  return { trace, start, stop };
}
