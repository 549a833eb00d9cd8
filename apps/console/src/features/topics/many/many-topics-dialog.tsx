import { type Row, topicColumns, type TopicFields } from "@vitrine/api";
import { useQueryClient } from "@tanstack/react-query";
import type { FormEvent } from "react";
import { useEffect, useRef, useState } from "react";
import { formatBytes, plural } from "../../../format/numbers.ts";
import { useBootstrapServers } from "../../../nodes/bootstrap-servers.ts";
import { useRows } from "../../../live/selectors.ts";
import { explain } from "../../../rest/problem-error.ts";
import { Button } from "../../../ui/button.tsx";
import { CancelOrConfirm, Dialog } from "../../../ui/dialog.tsx";
import { InputField } from "../../../ui/field.tsx";
import { ShellLines } from "../../../ui/shell-lines.tsx";
import { ActForm, blankDraft, draftFault, draftOf } from "./act-form.tsx";
import { runAll } from "./run-all.ts";
import type { Outcome } from "./run-all.ts";
import { actOn, actTitles, curlForAll, kafkaForAll, whyNot } from "./topic-act.ts";
import type { TopicActKind } from "./topic-act.ts";
import { TopicList } from "./topic-list.tsx";
import { useConfigLoss } from "./use-config-loss.ts";

const atOnce = 4; // the controller serializes the requests anyway

/** Confirms a bulk action on topics, runs it and shows each topic's result. */
export function ManyTopicsDialog({
  kind,
  topics: opened,
  onClose,
}: {
  kind: TopicActKind;
  /** A snapshot from when the dialog opened, so that deleted topics stay listed. */
  topics: readonly TopicFields[];
  /** `done` lists the topics for which the action succeeded. */
  onClose: (done: readonly string[]) => void;
}) {
  const servers = useBootstrapServers();
  const queries = useQueryClient();
  const [draft, setDraft] = useState(() => blankDraft(kind, opened));
  const [typed, setTyped] = useState("");
  const [outcomes, setOutcomes] = useState<ReadonlyMap<string, Outcome>>(new Map());
  const [phase, setPhase] = useState<"asking" | "running" | "over">("asking");
  const [begun, setBegun] = useState<readonly TopicFields[] | null>(null);
  const rows = useRows("topics");
  // Record counts stay live until the action starts.
  const topics = begun ?? asTheyAre(opened, rows);
  const stop = useRef<AbortController | null>(null);
  useEffect(() => () => stop.current?.abort(), []);
  const act = draftOf(draft);
  const fault = draftFault(draft);
  const able = act === null ? topics : topics.filter((topic) => whyNot(act, topic) === null);
  const loss = useConfigLoss(fault === null && act?.kind === "config" ? act : null, topics);
  const lost = kind === "delete" || kind === "empty" ? sumOf(able) : loss;
  const losesData = kind === "delete" || kind === "empty" || lost.records > 0;
  const phrase = `${kind === "config" ? "change" : kind} ${plural(able.length, "topic")}`;
  const reason =
    fault ??
    (able.length === 0
      ? "This action applies to none of the selected topics."
      : loss.isPending
        ? "Still counting the records that this change would delete."
        : loss.isIncomplete
          ? "The change cannot be applied to all topics. The list shows why."
          : losesData && typed !== phrase
            ? `Type ${phrase} first.`
            : null);
  const submit = (event: FormEvent) => {
    event.preventDefault();
    if (reason !== null || act === null || phase !== "asking") return;
    const stopping = new AbortController();
    stop.current = stopping;
    setPhase("running");
    setBegun(topics);
    void runAll(able, {
      act: (topic) => actOn(act, topic),
      explain: (error) => explain(error).text,
      onOutcome: ({ name }, outcome) => setOutcomes((before) => new Map(before).set(name, outcome)),
      atOnce,
      signal: stopping.signal,
    }).then(() => {
      setPhase("over");
      void queries.invalidateQueries({ queryKey: ["topic"] });
    });
  };
  const ended = [...outcomes].filter(([, { state }]) => state === "done");
  const failed = [...outcomes.values()].filter(({ state }) => state === "failed").length;
  // Closing during a run stops it, but keeps the results visible.
  const close = () => (phase === "running" ? stop.current?.abort() : onClose(ended.map(([name]) => name)));
  const button = buttonText(kind, able.length, lost.records);
  return (
    <Dialog
      onClose={close}
      width="wide"
      title={`${actTitles[kind]} ${plural(topics.length, "topic")}`}
      description={descriptions[kind]}
      testId="many-topics-dialog"
      footer={
        phase === "asking" ? (
          <CancelOrConfirm
            onCancel={close}
            tone={losesData ? "danger" : "primary"}
            type="submit"
            form="many-topics-form"
            disabledReason={reason}
            data-testid="many-topics-confirm"
          >
            {button}
          </CancelOrConfirm>
        ) : (
          <>
            <p className="mr-auto text-sm" role="status" data-testid="many-topics-progress" data-phase={phase}>
              {ended.length} of {plural(able.length, "topic")} done{failed > 0 ? `, ${failed} failed` : ""}
              {phase === "over" && outcomes.size < able.length ? ", the rest were not started" : ""}
            </p>
            {phase === "running" ? (
              <Button onClick={close} data-testid="many-topics-stop">
                Stop
              </Button>
            ) : (
              <Button tone="primary" onClick={close} data-testid="many-topics-close">
                Close
              </Button>
            )}
          </>
        )
      }
    >
      <form id="many-topics-form" onSubmit={submit} className="flex flex-col gap-4">
        {phase === "asking" && <ActForm draft={draft} onChange={setDraft} />}
        <TopicList topics={topics} act={act} outcomes={outcomes} losses={loss.byTopic} />
        {phase === "asking" && losesData && (
          <p className="rounded-md bg-warn-soft px-3 py-2.5 text-sm" data-testid="many-topics-loss">
            {plural(lost.records, "record")}
            {lost.bytes === null ? "" : ` (${formatBytes(lost.bytes)})`} will be deleted from all brokers. This cannot
            be undone.
          </p>
        )}
        {phase === "asking" && losesData && (
          <InputField
            label={`Type ${phrase} to confirm`}
            autoFocus={kind !== "config"}
            autoComplete="off"
            spellCheck={false}
            value={typed}
            onChange={(event) => setTyped(event.target.value)}
            data-testid="many-topics-typed"
          />
        )}
        {act && able.length > 0 && (
          <ShellLines curl={curlForAll(act, able)} kafka={kafkaForAll(act, able, servers)} testId="many-topics-curl" />
        )}
      </form>
    </Dialog>
  );
}

const descriptions: Readonly<Record<TopicActKind, string>> = {
  delete: "Deletes the topics with all their records and configs.",
  empty: "Deletes all records. The topics remain, and their offsets are not reset.",
  config: "Sets the same value on all selected topics. Other settings are not changed.",
  partitions: "New records may go to a different partition than existing records with the same key.",
};

function buttonText(kind: TopicActKind, topics: number, records: number): string {
  const count = plural(topics, "topic");
  if (kind === "delete") return `Delete ${count}`;
  if (kind === "empty") return `Empty ${count}`;
  if (kind === "partitions") return `Add partitions to ${count}`;
  return records > 0 ? `Change ${count} and delete ${plural(records, "record")}` : `Change ${count}`;
}

/** A deleted topic keeps the values from the snapshot. */
function asTheyAre(topics: readonly TopicFields[], rows: readonly Row[]): readonly TopicFields[] {
  const now = new Map(rows.map((row) => [topicColumns.get(row, "name"), row]));
  return topics.map((topic) => {
    const row = now.get(topic.name);
    return row === undefined ? topic : topicColumns.fields(row);
  });
}

function sumOf(topics: readonly TopicFields[]): { records: number; bytes: number | null } {
  return {
    records: topics.reduce((sum, { records }) => sum + records, 0),
    bytes: topics.reduce((sum, { size }) => sum + size, 0),
  };
}
