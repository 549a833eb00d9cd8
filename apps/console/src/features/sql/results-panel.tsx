import { DUCKDB_INTRODUCTION } from "@vitrine/sql/language";
import { ChartLine, History, Radio, Table2 } from "lucide-react";
import { lazy, Suspense, useState } from "react";
import { formatInteger, formatRate, plural } from "../../format/numbers.ts";
import { useFreshness } from "../../live/selectors.ts";
import { Button } from "../../ui/button.tsx";
import { CommandLine } from "../../ui/command-line.tsx";
import { Notice } from "../../ui/notice.tsx";
import { Panel } from "../../ui/panel.tsx";
import { Status, type Tone } from "../../ui/status.tsx";
import { useFrozen } from "../../ui/use-frozen.ts";
import { oneOf } from "../../url/search.ts";
import { useViewState } from "../../url/use-search.ts";
import type { Axes } from "./chart-data.ts";
import type { RowsSnapshot } from "./result-rows.ts";
import { ResultTable } from "./result-table.tsx";
import type { ResultShape, ScriptRun } from "./script-runner.ts";
import { StatementResult } from "./statement-result.tsx";

const ResultChart = lazy(() => import("./result-chart.tsx"));

const PHASES: Record<ScriptRun["phase"], readonly [Tone, string]> = {
  starting: ["quiet", "Starting"],
  running: ["accent", "Running"],
  finished: ["good", "Finished"],
  stopped: ["note", "Stopped"],
  failed: ["bad", "Failed"],
};
const VIEWS = [
  ["table", "Table", Table2],
  ["chart", "Chart", ChartLine],
] as const;
/** These explain only why there are no rows yet. */
const WAITING_REASONS: ReadonlySet<string> = new Set(["started_at_latest", "empty_input", "filtered", "window_open"]);
/** The button replaces it, because a SET that runs alone has no effect here. */
const EARLIEST_HINT = / To read from the beginning, .*/;

interface ResultsProps {
  run: ScriptRun;
  /** Runs the script's query again from the earliest offsets. */
  onReadFromBeginning: () => void;
}

export function ResultsPanel({ run, onReadFromBeginning }: ResultsProps) {
  const [search, change] = useViewState();
  const view = oneOf(search["view"], ["table", "chart"]);
  const [axes, setAxes] = useState<Axes | null>(null);
  const { phase, shape, statements, statementCount } = run;
  const isPaused = useFreshness() === "paused" && phase === "running" && shape?.kind !== "pull";
  const data = useFrozen(run.data, isPaused) ?? run.data;
  const hasRows = (run.data?.received ?? 0) > 0;
  const notices = run.notices.filter(({ reason }) => !hasRows || !WAITING_REASONS.has(reason));
  const [tone, label] = PHASES[phase];
  return (
    <Panel flush testId="sql-results">
      <header className="flex min-h-10 flex-wrap items-center gap-x-3 gap-y-1 border-b border-line px-4 py-1.5">
        <h2 className="panel-title">Result</h2>
        <span role="status">
          <Status soft tone={tone} icon={phase === "running" ? Radio : undefined} testId="sql-status">
            {isPaused ? "Running, display paused" : label}
          </Status>
        </span>
        {shape !== null && data !== null && (
          <>
            <span className="text-xs text-ink-3" data-testid="sql-count">
              {countText(shape, data)}
              {phase === "running" && run.rate !== null && ` \u00b7 ${formatRate(run.rate)}/s received`}
            </span>
            <div role="group" aria-label="View" className="ml-auto flex gap-1">
              {VIEWS.map(([id, text, Icon]) => (
                <Button
                  key={id}
                  size="small"
                  tone="ghost"
                  aria-pressed={view === id}
                  className="aria-pressed:bg-selected aria-pressed:text-accent"
                  icon={<Icon aria-hidden size={13} />}
                  onClick={() => change({ view: id === "table" ? undefined : id })}
                  data-testid={`sql-view-${id}`}
                >
                  {text}
                </Button>
              ))}
            </div>
          </>
        )}
      </header>
      {statementCount > statements.length && (
        <p className="px-4 pt-3 text-xs text-ink-3">
          Showing the last {statements.length} of {plural(statementCount, "result")}.
        </p>
      )}
      {statements.map((entity, index) => (
        <StatementResult key={index} entity={entity} />
      ))}
      {(run.error !== null || notices.length > 0) && (
        <div className="flex flex-col gap-2 p-3">
          {run.error !== null && <RunError text={run.error} />}
          {notices.map(({ reason, message, count }) => (
            <div
              key={reason}
              // Counts change every second, which a screen reader must not announce while rows arrive.
              role={hasRows ? undefined : "status"}
              data-testid={`sql-notice-${reason}`}
              className={`flex flex-wrap items-center gap-2 rounded-md px-3 py-2 ${WAITING_REASONS.has(reason) ? "bg-hover" : "bg-warn-soft"}`}
            >
              <span className="min-w-48 flex-1 wrap-anywhere first-letter:uppercase">
                {message.replace(EARLIEST_HINT, "")}
              </span>
              {reason === "started_at_latest" && count !== null && (
                <Button
                  size="small"
                  icon={<History aria-hidden size={13} />}
                  onClick={onReadFromBeginning}
                  data-testid="sql-from-beginning"
                >
                  Read from the beginning
                </Button>
              )}
            </div>
          ))}
        </div>
      )}
      {shape !== null && data !== null && data.rows.size > 0 ? (
        view === "table" ? (
          <ResultTable shape={shape} data={data} />
        ) : (
          <Suspense fallback={<div className="h-72" />}>
            <ResultChart columns={shape.columns} rows={data.rows} chosenAxes={axes} onAxes={setAxes} />
          </Suspense>
        )
      ) : (
        (shape !== null || (statements.length === 0 && run.error === null)) && (
          <p className="px-4 py-8 text-center wrap-anywhere text-ink-3" data-testid="sql-empty">
            {emptyText(run)}
          </p>
        )
      )}
    </Panel>
  );
}

function countText({ kind }: ResultShape, { rows, received, isTruncated }: RowsSnapshot): string {
  const count = plural(rows.size, "row");
  if (kind === "pull") return isTruncated ? `The first ${count}; the console shows no more` : count;
  if (kind === "stream")
    return isTruncated ? `The newest ${formatInteger(rows.size)} of ${plural(received, "row")}` : count;
  return `${isTruncated ? "The newest " : ""}${count} from ${plural(received, "change")}`;
}

function emptyText({ phase, shape }: ScriptRun): string {
  if (shape === null) return phase === "starting" ? "Waiting for the server." : "No results.";
  const names = shape.columns.map(({ name }) => name).join(", ");
  return `${phase === "running" ? "Waiting for rows" : "No rows"}. Columns: ${names}.`;
}

function RunError({ text }: { text: string }) {
  // An error may quote a record with the introduction. The real one occurs once, and its command ends the text.
  const parts = text.replace(/\.$/, "").split(DUCKDB_INTRODUCTION);
  const [reason, command = ""] = parts.length === 2 && /^vitrine sql --duckdb .*'$/.test(parts[1]!) ? parts : [text];
  return (
    <>
      <Notice tone="bad" testId="sql-error">
        {reason}
      </Notice>
      {command !== "" && <CommandLine command={command} label={DUCKDB_INTRODUCTION} testId="sql-duckdb" />}
    </>
  );
}
