import { type Row, topicColumns, type TopicFields } from "@vitrine/api";
import type { FormEvent } from "react";
import { useEffect, useRef, useState } from "react";
import { formatBytes, plural } from "../../../format/numbers.ts";
import { useBootstrapServers } from "../../../nodes/bootstrap-servers.ts";
import { useRows } from "../../../live/selectors.ts";
import { explain } from "../../../rest/problem-error.ts";
import { useAction } from "../../../rest/use-action.ts";
import { statusOf } from "../../../rest/use-polled.ts";
import { Button } from "../../../ui/button.tsx";
import { CancelOrConfirm, Dialog } from "../../../ui/dialog.tsx";
import { InputField } from "../../../ui/field.tsx";
import { ShellCommands } from "../../../ui/shell-commands.tsx";
import { useTypedConfirmation } from "../../../ui/typed-confirm-dialog.tsx";
import { TopicUsers } from "../../topic/affected-resources.tsx";
import { ActionForm, blankDraft, draftError, actionOf } from "./action-form.tsx";
import { deletionIn, type Losses, previewLosses, totalLoss } from "./preview-losses.ts";
import { runAll } from "./run-all.ts";
import type { Outcome } from "./run-all.ts";
import { applyAction, actionTitles, curlForAll, kafkaForAll, inapplicableReason } from "./topic-action.ts";
import type { TopicActionKind } from "./topic-action.ts";
import { TopicList } from "./topic-list.tsx";

const PREVIEW_MS = 2_000; // each preview is a request per topic
const OUTDATED = "not changed, because its preview was out of date";
const concurrency = 4; // the controller serializes the requests anyway

/** Confirms a bulk action on topics, runs it and shows each topic's result. */
export function BulkActionDialog({
  kind,
  topics: opened,
  onClose,
}: {
  kind: TopicActionKind;
  /** A snapshot from when the dialog opened, so that deleted topics stay listed. */
  topics: readonly TopicFields[];
  /** `done` lists the topics for which the action succeeded. */
  onClose: (done: readonly string[]) => void;
}) {
  const servers = useBootstrapServers();
  const [draft, setDraft] = useState(() => blankDraft(kind, opened));
  const [outcomes, setOutcomes] = useState<ReadonlyMap<string, Outcome>>(new Map());
  const [startedTopics, setStartedTopics] = useState<readonly TopicFields[] | null>(null);
  const rows = useRows("topics");
  // Record counts stay live until the action starts.
  const topics = startedTopics ?? withLiveValues(opened, rows);
  const stop = useRef<AbortController | null>(null);
  useEffect(() => () => stop.current?.abort(), []);
  const action = actionOf(draft);
  const error = draftError(draft);
  const eligible = topics.filter((topic) => action === null || inapplicableReason(action, topic) === null);
  const names = eligible.map(({ name }) => name);
  const bulk = useAction<Losses, Losses>({
    id: "topics.bulk",
    preview: {
      key: action === null ? null : [action, names],
      read: (signal, previous) => previewLosses(action!, names, signal, previous),
      etags: (losses) => names.map((name) => deletionIn(losses, name)?.etag),
      intervalMs: startedTopics === null ? PREVIEW_MS : Infinity,
    },
    request: async (http, confirmed) => {
      const { signal } = (stop.current = new AbortController());
      const outdated: unknown[] = [];
      setStartedTopics(topics);
      await runAll(eligible, {
        execute: (topic) => applyAction(http, action!, topic, deletionIn(confirmed, topic.name)),
        explain: (error) => (statusOf(error) === 412 && outdated.push(error) > 0 ? OUTDATED : explain(error).text),
        onOutcome: ({ name }, outcome) => setOutcomes((before) => new Map(before).set(name, outcome)),
        concurrency,
        signal,
      });
      if (outdated.length < eligible.length) return confirmed;
      // Nothing was changed, so the user can confirm the new preview.
      setOutcomes(new Map());
      setStartedTopics(null);
      throw outdated[0];
    },
    done: () => null,
    refresh: ["topic"],
  });
  const { typed, setTyped, notice } = useTypedConfirmation(bulk, "A topic");
  const phase = bulk.isPending ? "running" : bulk.result === undefined ? "confirming" : "over";
  const losses = bulk.result ?? bulk.preview;
  const lost = totalLoss(losses);
  const losesData = kind === "delete" || kind === "empty" || Boolean(lost.records);
  const phrase = `${kind === "config" ? "change" : kind} ${plural(eligible.length, "topic")}`;
  const reason =
    error ??
    (eligible.length === 0 ? "This action applies to none of the selected topics." : bulk.blockedReason) ??
    ([...(losses?.values() ?? [])].some((loss) => "message" in loss)
      ? "The change cannot be applied to all topics. The list shows why."
      : losesData && typed.trim() !== phrase
        ? `Type ${phrase} first.`
        : null);
  const submit = (event: FormEvent) => {
    event.preventDefault();
    if (reason === null && phase === "confirming") bulk.run();
  };
  const ended = [...outcomes].filter(([, { state }]) => state === "done");
  const failed = [...outcomes.values()].filter(({ state }) => state === "failed").length;
  // Closing during a run stops it, but keeps the results visible.
  const close = () => (phase === "running" ? stop.current?.abort() : onClose(ended.map(([name]) => name)));
  const button = buttonText(kind, eligible.length, lost.records ?? 0);
  return (
    <Dialog
      onClose={close}
      action={bulk}
      width="wide"
      title={`${actionTitles[kind]} ${plural(topics.length, "topic")}`}
      description={descriptions[kind]}
      testId="many-topics-dialog"
      footer={
        phase === "confirming" ? (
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
            <p
              className="mr-auto text-sm"
              role={failed > 0 ? "alert" : "status"}
              data-testid="many-topics-progress"
              data-phase={phase}
            >
              {ended.length} of {plural(eligible.length, "topic")} done{failed > 0 ? `, ${failed} failed` : ""}
              {phase === "over" && outcomes.size < eligible.length ? ", the rest were not started" : ""}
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
        {phase === "confirming" && losesData && notice}
        {phase === "confirming" && <ActionForm draft={draft} onChange={setDraft} />}
        <TopicList topics={topics} action={action} outcomes={outcomes} losses={losses} />
        {phase === "confirming" && losesData && (
          <p className="rounded-md bg-warn-soft px-3 py-2.5 text-sm" data-testid="many-topics-loss">
            {lost.records === null
              ? "All records"
              : lost.records === 0
                ? "No records"
                : `Up to ${plural(lost.records, "record")}`}
            {lost.bytes === null ? "" : ` (${formatBytes(lost.bytes)})`} will be deleted
            {lost.records === 0 ? "" : " from all brokers"}. This cannot be undone.
          </p>
        )}
        {phase === "confirming" && losesData && (
          <TopicUsers topics={eligible.map(({ name }) => name)} isDeleted={kind === "delete"} />
        )}
        {phase === "confirming" && losesData && (
          <InputField
            label={`Type ${phrase} to confirm`}
            autoFocus={kind !== "config"}
            value={typed}
            onValue={setTyped}
            data-testid="many-topics-typed"
          />
        )}
        {action && eligible.length > 0 && (
          <ShellCommands
            curl={curlForAll(action, eligible)}
            kafka={kafkaForAll(action, eligible, servers)}
            testId="many-topics-curl"
          />
        )}
      </form>
    </Dialog>
  );
}

const descriptions: Readonly<Record<TopicActionKind, string>> = {
  delete: "Deletes the topics with all their records and configs.",
  empty: "Deletes all records. The topics remain, and their offsets are not reset.",
  config: "Sets the same value on all selected topics. Other settings are not changed.",
  partitions: "New records may go to a different partition than existing records with the same key.",
};

function buttonText(kind: TopicActionKind, topics: number, records: number): string {
  const count = plural(topics, "topic");
  if (kind === "delete") return `Delete ${count}`;
  if (kind === "empty") return `Empty ${count}`;
  if (kind === "partitions") return `Add partitions to ${count}`;
  return records > 0 ? `Change ${count} and delete up to ${plural(records, "record")}` : `Change ${count}`;
}

/** A deleted topic keeps the values from the snapshot. */
function withLiveValues(topics: readonly TopicFields[], rows: readonly Row[]): readonly TopicFields[] {
  const now = new Map(rows.map((row) => [topicColumns.get(row, "name"), row]));
  return topics.map((topic) => {
    const row = now.get(topic.name);
    return row === undefined ? topic : topicColumns.fields(row);
  });
}
