import { PencilLine, Send, Square } from "lucide-react";
import { useState } from "react";
import { onTopic } from "../../../access/permission.ts";
import { formatInteger, plural } from "../../../format/numbers.ts";
import { usePreference } from "../../../prefs/preferences.ts";
import { produceCommand, resendCommand } from "../../../rest/search-envelopes.ts";
import { exportOrder } from "../../../rest/search-records.ts";
import { Button } from "../../../ui/button.tsx";
import { CommandLine } from "../../../ui/command-line.tsx";
import { Dialog } from "../../../ui/dialog.tsx";
import { Checkbox } from "../../../ui/field.tsx";
import { Notice } from "../../../ui/notice.tsx";
import { rangeText } from "../messages/start-choice.ts";
import { type EnvelopeDraft, EnvelopeEditor, useEnvelopeDraft } from "./envelope-editor.tsx";
import type { SendPlan } from "./send-plan.ts";
import { TargetTopic } from "./target-topic.tsx";
import { type SendForm, type SendSource, useSendForm } from "./use-send-form.ts";
import { type SendRun, useSendRun } from "./use-send-run.ts";

/** Produces all matching records to a topic, optionally after editing. Used to replay a dead letter queue. */
export function SendRecordsDialog({ title, onClose, ...source }: SendSource & { title: string; onClose: () => void }) {
  const editor = useEnvelopeDraft();
  const { draft } = editor;
  const form = useSendForm(source, draft);
  const { run, start, stop, reset } = useSendRun();
  // Lines that were loaded for a target may name partitions that another target does not have.
  const [isDraftForTarget, setDraftForTarget] = useState(false);
  const isSending = run.state === "sending";
  const edit = () => {
    setDraftForTarget(form.target !== null);
    void editor.load(form.search);
  };
  const send = () => {
    editor.cancel();
    start(form);
  };
  return (
    <Dialog
      onClose={onClose}
      title={title}
      description={
        `Produces a copy of each record, ${exportOrder(source.search)} first, with its key, headers and value. ` +
        "The originals are not changed."
      }
      width={draft === null ? "normal" : "wide"}
      testId="send-records"
      footer={
        isSending ? (
          <Button icon={<Square aria-hidden size={13} />} onClick={stop} data-testid="send-records-stop">
            Stop
          </Button>
        ) : (
          <Button
            tone="primary"
            icon={<Send aria-hidden size={13} />}
            disabledReason={obstacleOf(form, draft, run)}
            onClick={send}
            requires={form.plan.topics.map((topic) => onTopic("WRITE", topic))}
            data-testid="send-records-go"
          >
            Send all
          </Button>
        )
      }
    >
      {draft === null && <Scope source={source} plan={form.plan} />}
      <div className="flex flex-wrap items-center gap-2">
        <TargetTopic
          currentTopic={source.search.topic}
          value={form.target ?? ""}
          className="max-w-full"
          emptyLabel={originLabel(form)}
          disabled={isSending || (draft !== null && isDraftForTarget)}
          onChange={(topic) => {
            form.setTarget(topic === "" ? null : topic);
            reset();
          }}
          testId="send-records-target"
        />
        {draft === null && !isSending && (
          <Button icon={<PencilLine aria-hidden size={13} />} onClick={edit} data-testid="send-records-edit">
            Edit before sending
          </Button>
        )}
      </div>
      <SendOptions form={form} isEditing={draft !== null} isDisabled={isSending} />
      <PlanSummary plan={form.plan} />
      {draft !== null && (
        <EnvelopeEditor
          draft={draft}
          isReadOnly={isSending}
          onChange={(text) => {
            editor.setText(text);
            reset();
          }}
        />
      )}
      <div role="status" className="mt-3 min-h-10 text-sm" data-testid="send-records-status">
        <Progress run={run} plan={form.plan} />
        {draft === null && <MissingRecords run={run} source={source} />}
        {editor.error !== null && <p className="text-bad">{editor.error}</p>}
      </div>
      <EquivalentCommand form={form} draft={draft} />
    </Dialog>
  );
}

function obstacleOf({ target, plan }: SendForm, draft: EnvelopeDraft | null, run: SendRun): string | null {
  if (target === null && !plan.isReplay) return "Select a target topic.";
  if (draft?.parsed.ok === false) return draft.parsed.message;
  return run.state === "sent" ? "The records have been sent." : null;
}

function originLabel({ plan: { origins }, isComplete }: SendForm): string | undefined {
  return origins.length === 0 ? undefined : `Original topic (${origins.join(", ")}${isComplete ? "" : ", …"})`;
}

function Scope({ source: { search, count }, plan }: { source: SendSource; plan: SendPlan }) {
  const range = rangeText(search, usePreference("zone"));
  return (
    <p className="text-sm" data-testid="send-records-scope">
      {count === null ? "Sends every match" : `Sends ${plural(count - plan.rejectedCount, "record")}`}
      {range === "" ? "" : ` ${range}`}
      {count === null ? ", including those that are not listed yet." : "."}
    </p>
  );
}

function SendOptions({ form, isEditing, isDisabled }: { form: SendForm; isEditing: boolean; isDisabled: boolean }) {
  const { plan, partition, target } = form;
  return (
    <>
      {plan.origins.length > 0 && (
        <Checkbox
          label="Keep the error headers"
          value={plan.keepsErrorHeaders}
          disabled={isDisabled}
          onChange={form.setKeepsErrorHeaders}
          testId="send-records-error-headers"
        />
      )}
      {!isEditing && !plan.isReplay && (
        <Checkbox
          label={
            partition.isImpossible
              ? `${target} has fewer partitions, so records are partitioned by key`
              : "Keep each record's partition"
          }
          value={partition.isKept}
          disabled={isDisabled || partition.isImpossible}
          onChange={partition.choose}
          testId="send-records-keep"
        />
      )}
    </>
  );
}

function PlanSummary({ plan: { summary, warnings } }: { plan: SendPlan }) {
  if (summary === null) return null;
  return (
    <div className="flex flex-col gap-2" data-testid="send-records-plan">
      <p className="text-sm wrap-anywhere text-ink-2">{summary}</p>
      {warnings.map((warning) => (
        <Notice key={warning} tone="warn">
          {warning}
        </Notice>
      ))}
    </div>
  );
}

const PROGRESS_ENDINGS = {
  sending: " so far",
  sent: ".",
  interrupted: ", and possibly some that were in flight. Sending again creates duplicates.",
} as const;

function Progress({ run: { state, sent, error }, plan }: { run: SendRun; plan: SendPlan }) {
  return (
    <>
      {state !== "ready" && (
        <p>
          {plural(sent.written, "record")} written to {plan.destinationText}
          {PROGRESS_ENDINGS[state]}
        </p>
      )}
      {sent.rejected > 0 && (
        <p className="text-bad">
          {formatInteger(sent.rejected)} rejected: {sent.reasons.join("; ")}
        </p>
      )}
      {error !== null && (
        <p role="alert" className="text-bad">
          {error}
        </p>
      )}
    </>
  );
}

/** Records that were deleted or compacted after they were listed. */
function MissingRecords({ run: { state, sent }, source: { search, count } }: { run: SendRun; source: SendSource }) {
  const missing = (count ?? 0) - sent.written - sent.rejected;
  if (state !== "sent" || missing <= 0) return null;
  return (
    <p className="text-warn">
      {plural(missing, "record")} could no longer be found in {search.topic}.
    </p>
  );
}

/** There is none if the console changes the envelopes: their destination, their headers or their encoding. */
function EquivalentCommand({ form: { plan, search, target }, draft }: { form: SendForm; draft: EnvelopeDraft | null }) {
  if (plan.isReplay || !plan.keepsErrorHeaders || draft?.hasSchemas === true) return null;
  if (draft?.parsed.ok === true && draft.parsed.hasNewKeys) return null;
  const topic = target ?? "TOPIC";
  if (draft === null) return <CommandLine command={resendCommand(search, topic)} />;
  return (
    <CommandLine
      command={produceCommand(topic, "records.ndjson")}
      label="Equivalent command, with these lines in a file"
    />
  );
}
