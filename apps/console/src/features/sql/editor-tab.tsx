import { useQueryClient } from "@tanstack/react-query";
import { CircleX, Lightbulb, Play, Square } from "lucide-react";
import { useCallback, useEffect, useRef, useState } from "react";
import { useStore } from "zustand";
import { curl } from "../../rest/curl.ts";
import { useAction } from "../../rest/use-action.ts";
import { Button } from "../../ui/button.tsx";
import { CopyButton } from "../../ui/command-line.tsx";
import { Select } from "../../ui/field.tsx";
import { oneOf, stringifySearch } from "../../url/search.ts";
import { useViewState } from "../../url/use-search.ts";
import { useUserTopics } from "../topics/hidden-topics.ts";
import { CatalogSidebar } from "./catalog-sidebar.tsx";
import type { ScriptError, SqlCatalog } from "./catalog.ts";
import { ResultsPanel } from "./results-panel.tsx";
import { ScriptRunner } from "./script-runner.ts";
import { rerunText } from "./script-text.ts";
import { type EditorHandle, SqlEditor } from "./sql-editor.tsx";
import { fromQuery, type StartOffset, topicColumnsQuery, useScriptErrors } from "./sql-http.ts";
import { Starters } from "./starters.tsx";
import { useDraft } from "./use-draft.ts";

const EMPTY_CATALOG: SqlCatalog = { sources: [], functions: [], queries: [] };
const START_OFFSETS = [
  ["latest", "Streams from latest"],
  ["earliest", "Streams from earliest"],
] as const;
const LISTED_ERRORS_MAX = 3;
/** Node accepts 16 kB of request headers, including the URL. */
const LINK_CHARS_MAX = 8_000;

export function EditorTab({ catalog }: { catalog: SqlCatalog | undefined }) {
  const [search, change] = useViewState();
  const from = oneOf(search["from"], ["latest", "earliest"]);
  const [script, setScript] = useDraft();
  const errors = useScriptErrors(script);
  const editor = useRef<EditorHandle>(null);
  const [runner] = useState(() => new ScriptRunner());
  useEffect(() => () => runner.stop(), [runner]);
  const phase = useStore(runner.store, (run) => run?.phase);
  const isActive = phase === "starting" || phase === "running";
  const [showsExamples, setShowsExamples] = useState(true);

  // A link only fills the editor. Its text then leaves the URL, or a reload would discard later edits.
  const linked = search["sql"];
  useEffect(() => {
    if (linked === undefined) return;
    editor.current?.load(linked);
    change({ sql: undefined });
  }, [linked, change]);

  const topics = useUserTopics();
  const queries = useQueryClient();
  const columnsOfTopic = (topic: string) =>
    queries.fetchQuery(topicColumnsQuery(topic)).then(
      ({ columns }) => columns,
      () => [],
    );
  const insert = useCallback((text: string) => editor.current?.insert(text), []);
  const load = useCallback((sql: string) => {
    editor.current?.load(sql);
    editor.current?.moveTo(sql.length);
  }, []);
  const start = useAction({
    id: "sql.run",
    request: (_http, _preview, [sql, offset]: [string, StartOffset]) => runner.start(sql, offset),
    done: () => null,
  });
  const run = () => {
    const sql = editor.current?.textToRun() ?? "";
    if (sql.trim() === "") return;
    setShowsExamples(false);
    start.run([sql, from]);
  };
  const readFromBeginning = (sql: string) => {
    change({ from: "earliest" });
    start.run([rerunText(sql), "earliest"]);
  };
  const link = `${location.origin}${location.pathname}${stringifySearch({ sql: script, from: search["from"], view: search["view"] })}`;

  return (
    <div className="grid items-start gap-4 md:grid-cols-[minmax(0,1fr)_15rem] 2xl:grid-cols-[minmax(0,1fr)_19rem]">
      <div className="flex min-w-0 flex-col gap-4">
        <section aria-label="Script" className="panel">
          <SqlEditor
            ref={editor}
            initialScript={script}
            names={{ ...(catalog ?? EMPTY_CATALOG), topics, columnsOfTopic }}
            errors={errors}
            onChange={setScript}
            onRun={run}
          />
          <div className="flex flex-wrap items-center gap-2 border-t border-line px-3 py-2">
            <Button
              tone="primary"
              icon={<Play aria-hidden size={13} />}
              onClick={run}
              disabledReason={script.trim() === "" ? "Type a statement first." : start.blockedReason}
              aria-keyshortcuts="Control+Enter Meta+Enter"
              title="Runs the selection, or the whole script"
              data-testid="sql-run"
            >
              Run
              <kbd aria-hidden className="font-sans text-2xs font-normal max-sm:hidden">
                {navigator.userAgent.includes("Mac") ? "\u2318" : "Ctrl"} Enter
              </kbd>
            </Button>
            <Button
              icon={<Square aria-hidden size={12} />}
              onClick={() => runner.stop()}
              disabledReason={isActive ? null : "Nothing is running."}
              data-testid="sql-stop"
            >
              Stop
            </Button>
            <Select
              aria-label="Where push queries start"
              value={from}
              onValue={(value) => change({ from: value === "latest" ? undefined : value })}
              data-testid="sql-from"
              options={START_OFFSETS}
            />
            <div className="flex flex-wrap items-center gap-2 sm:ml-auto">
              {phase !== undefined && (
                <Button
                  size="small"
                  icon={<Lightbulb aria-hidden size={13} />}
                  aria-pressed={showsExamples}
                  className="aria-pressed:bg-selected"
                  onClick={() => setShowsExamples(!showsExamples)}
                  data-testid="sql-examples"
                >
                  Examples
                </Button>
              )}
              {link.length <= LINK_CHARS_MAX && (
                <CopyButton isLabelShown label="Copy link" text={link} testId="sql-link" />
              )}
              <CopyButton
                isLabelShown
                label="Copy as curl"
                text={async () =>
                  curl({
                    method: "POST",
                    path: `/sql?${fromQuery(from)}`,
                    data: editor.current?.textToRun().trim() ?? "",
                    streams: true,
                  })
                }
              />
            </div>
          </div>
          <ErrorList errors={errors} onSelect={(offset) => editor.current?.moveTo(offset)} />
        </section>
        {showsExamples && (
          <Starters
            onChoose={({ sql, view }) => {
              load(sql);
              change({ view });
            }}
          />
        )}
        <Results runner={runner} onReadFromBeginning={readFromBeginning} />
      </div>
      <CatalogSidebar sources={catalog?.sources} topics={topics} onInsert={insert} onLoad={load} />
    </div>
  );
}

/** Only this component renders when rows arrive. */
function Results({
  runner,
  onReadFromBeginning,
}: {
  runner: ScriptRunner;
  onReadFromBeginning: (sql: string) => void;
}) {
  const run = useStore(runner.store);
  return run && <ResultsPanel key={run.id} run={run} onReadFromBeginning={() => onReadFromBeginning(run.sql)} />;
}

function ErrorList({ errors, onSelect }: { errors: readonly ScriptError[]; onSelect: (offset: number) => void }) {
  return (
    <div role="status" data-testid="sql-problems">
      {errors.slice(0, LISTED_ERRORS_MAX).map(({ line, column, offset, message }) => (
        <button
          key={offset}
          type="button"
          onClick={() => onSelect(offset)}
          className="flex w-full items-start gap-1.5 border-t border-line px-3 py-1.5 text-left text-xs last:rounded-b-lg hover:bg-hover"
        >
          <CircleX aria-hidden size={14} className="mt-0.5 shrink-0 text-bad" />
          <span className="wrap-anywhere">
            <span className="font-medium text-bad">
              Line {line}, column {column}:
            </span>{" "}
            {message}
          </span>
        </button>
      ))}
    </div>
  );
}
