import { formatInteger } from "../../format/numbers.ts";
import type { TraceState } from "../../rest/trace-record.ts";
import { barShare, describeStage, inOrder } from "./trace-stages.ts";
import type { Trace } from "./use-trace.ts";

/** A trace's state, and its stages so far. */
export function TraceProgress({ trace, leader }: { trace: Trace; leader: number | null }) {
  const { state, isRunning } = trace;
  const stages = inOrder(trace.stages);
  const longestMs = stages.at(-1)?.ms ?? 0;
  return (
    <>
      <p role="status" className="text-sm text-ink-2" data-testid="trace-state" data-state={state?.state ?? "idle"}>
        {trace.error ?? describeState(state, { isRunning, hasArrived: stages.length > 0 })}
      </p>
      {stages.length > 0 && (
        <ol className="flex flex-col">
          {stages.map((stage) => (
            <li
              key={`${stage.stage} ${stage.broker} ${stage.group} ${stage.client_id} ${stage.remote}`}
              data-testid="trace-stage"
              data-stage={stage.stage}
              data-broker={stage.broker}
              data-ms={stage.ms}
              className="grid grid-cols-[5.5rem_1fr] items-center gap-x-3 border-b border-line py-1 text-sm last:border-b-0 sm:grid-cols-[5.5rem_minmax(0,1fr)_minmax(0,1fr)]"
            >
              <span className="text-right font-medium num">{inMilliseconds(stage.ms)}</span>
              <span className="min-w-0 truncate" title={describeStage(stage, stages, leader)}>
                {describeStage(stage, stages, leader)}
              </span>
              <span aria-hidden className="hidden h-1.5 rounded bg-hover sm:block">
                <span
                  className="block h-full rounded bg-g-blue"
                  style={{ width: `${barShare(stage.ms, longestMs) * 100}%` }}
                />
              </span>
            </li>
          ))}
        </ol>
      )}
      {stages.length > 0 && <p className="hidden text-right text-2xs text-ink-3 sm:block">Logarithmic scale</p>}
    </>
  );
}

function describeState(
  state: TraceState | null,
  { isRunning, hasArrived }: { readonly isRunning: boolean; readonly hasArrived: boolean },
): string {
  if (state === null)
    return isRunning
      ? "Contacting the leader."
      : "Traces the next record produced to this partition: through each replica's log and disk to the " +
          "acknowledgement, then to its consumers and their offset commits.";
  const offset = formatInteger(state.offset);
  if (hasArrived) return `Record at offset ${offset}${isRunning ? "; still watching for fetches and commits" : ""}`;
  if (state.state === "moved") return "The partition's leader changed. Start the trace again.";
  if (state.state === "nothing") return "No record was produced within a minute.";
  return isRunning ? `Waiting for the next record, at offset ${offset}.` : "Stopped before a record arrived.";
}

export function inMilliseconds(ms: number): string {
  return ms < 1_000 ? `${ms.toFixed(ms < 100 ? 2 : 0)} ms` : `${(ms / 1_000).toFixed(2)} s`;
}
