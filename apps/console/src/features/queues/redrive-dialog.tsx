import type { QueueDetail, RedriveReply } from "@vitrine/api";
import { useState } from "react";
import { formatInteger, plural } from "../../format/numbers.ts";
import { curl } from "../../rest/curl.ts";
import { useAction } from "../../rest/use-action.ts";
import { CommandLine } from "../../ui/command-line.tsx";
import { FormDialog } from "../../ui/dialog.tsx";
import { InputField, SelectField } from "../../ui/field.tsx";
import { Notice } from "../../ui/notice.tsx";
import { parseInteger } from "../../url/search.ts";
import { useIsOnKafka, useQueueRequirements } from "./queue-access.ts";
import { queuePath, queuePreview, QUEUES_KEY } from "./queue-http.ts";

/** The limit of one request. */
const REDRIVEN_MAX = 10_000;
const SKIPPED_SHOWN_MAX = 10;

/** Stays open while dead jobs remain, or to report those that were skipped. */
export function RedriveDialog({ detail, onClose }: { detail: QueueDetail; onClose: () => void }) {
  const { queue, topics } = detail;
  // Null until the user edits the number, which until then follows the count.
  const [typed, setTyped] = useState<string | null>(null);
  const requires = useQueueRequirements(detail);
  const isOnKafka = useIsOnKafka(detail);
  const [mode, setMode] = useState(isOnKafka ? "copy" : "in_place");
  const textFor = (count: number | null) => typed ?? String(Math.min(count ?? REDRIVEN_MAX, REDRIVEN_MAX));
  const maxFor = (count: number | null) => parseInteger(textFor(count).trim(), { min: 1, max: REDRIVEN_MAX });
  const pathFor = (count: number | null) =>
    `${queuePath(queue)}/redrive?max=${maxFor(count) ?? "N"}${mode === "copy" ? "&mode=copy" : ""}`;
  const redrive = useAction({
    id: "queue.redrive",
    preview: queuePreview(queue),
    refresh: QUEUES_KEY,
    request: (http, confirmed) => http.json<RedriveReply>("POST", pathFor(confirmed.dead)),
    done: ({ redriven }) => `${plural(redriven, "job")} redriven`,
    onDone: ({ remaining, skipped }) => {
      if (remaining === 0 && skipped.length === 0) onClose();
    },
    showsErrorInline: true,
  });
  const { dead } = redrive.preview ?? detail;
  const text = textFor(dead);
  const error = maxFor(dead) === null ? `Enter an integer from 1 to ${REDRIVEN_MAX}.` : null;
  return (
    <FormDialog
      title={`Redrive the dead jobs of ${queue}`}
      description={
        mode === "copy"
          ? `Appends them to ${topics.join(", ")}, oldest first. The topic's consumers receive the copies too, but ${isOnKafka ? "the HTTP workers of " : ""}other queues skip them.`
          : `Returns them to this queue only, oldest first. Nothing is written to ${topics.join(", ")}.`
      }
      testId="redrive-dialog"
      submit={{
        children: "Redrive",
        requires: mode === "copy" ? requires.copy : requires.redrive,
        disabledReason: dead === 0 ? "The queue has no dead jobs." : error,
        "data-testid": "redrive-confirm",
      }}
      action={redrive}
      onSubmit={() => redrive.run()}
      onClose={onClose}
    >
      <InputField
        autoFocus
        inputMode="numeric"
        label="Maximum number of jobs"
        help={dead === null ? undefined : `The queue has ${plural(dead, "dead job")}.`}
        error={dead === 0 ? null : error}
        value={text}
        onValue={setTyped}
      />
      <SelectField label="Method" value={mode} onValue={setMode}>
        {!isOnKafka && <option value="in_place">Deliver the original records again</option>}
        <option value="copy">Append copies to the topic</option>
      </SelectField>
      {redrive.result !== undefined && <RedriveResult result={redrive.result} />}
      <CommandLine command={curl({ method: "POST", path: pathFor(dead) })} />
    </FormDialog>
  );
}

function RedriveResult({ result: { redriven, remaining, skipped, needs_copy = 0 } }: { result: RedriveReply }) {
  return (
    <Notice tone={skipped.length + needs_copy > 0 ? "warn" : "quiet"} testId="redrive-result">
      {plural(redriven, "job")} redriven, {formatInteger(remaining)} remaining.
      {needs_copy > 0 &&
        ` The topic has deleted or superseded ${plural(needs_copy, "job")}; append copies to redrive those.`}
      {skipped.length > 0 && ` ${plural(skipped.length, "job")} skipped and left in the dead-letter topic:`}
      {skipped.slice(0, SKIPPED_SHOWN_MAX).map(({ partition, offset, reason }) => (
        <span key={`${partition}:${offset}`} className="mt-1 block">
          Partition {partition}, offset {formatInteger(offset)}: {reason}
        </span>
      ))}
      {skipped.length > SKIPPED_SHOWN_MAX && `and ${formatInteger(skipped.length - SKIPPED_SHOWN_MAX)} more.`}
    </Notice>
  );
}
