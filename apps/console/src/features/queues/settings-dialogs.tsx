import { useNavigate } from "@tanstack/react-router";
import type { CreateQueueBody, QueueDetail, QueueSettings, QueueSummary } from "@vitrine/api";
import { useState } from "react";
import { curl } from "../../rest/curl.ts";
import { http } from "../../rest/http.ts";
import { useDialogMutation } from "../../rest/use-dialog-mutation.ts";
import { CommandLine } from "../../ui/command-line.tsx";
import { FormDialog } from "../../ui/dialog.tsx";
import { InputField, SelectField } from "../../ui/field.tsx";
import { FormError } from "../../ui/form-error.tsx";
import { useCreateQueueRequirement } from "./queue-access.ts";
import { queuePath, QUEUES_KEY } from "./queue-http.ts";
import { NUMBER_SETTINGS, readDraft, type SettingsDraft, settingText } from "./settings-form.ts";

export function CreateQueueDialog({ existing, onClose }: { existing: readonly QueueSummary[]; onClose: () => void }) {
  const navigate = useNavigate({ from: "/c/$id" });
  const [name, setName] = useState("");
  const [topic, setTopic] = useState("");
  const [from, setFrom] = useState("earliest");
  const form = useSettingsForm(null);
  const queue = name.trim();
  const requires = useCreateQueueRequirement(queue || null);
  const json: CreateQueueBody = {
    ...(topic.trim() !== "" && { topic: topic.trim() }),
    ...(from === "latest" && { from }),
    ...form.changes,
  };
  const mutation = useDialogMutation({
    request: () => http.json("PUT", queuePath(queue), { json }),
    done: () => `Queue ${queue} was created`,
    onDone: () => void navigate({ to: "/c/$id/queues/$queue", params: { queue }, replace: true }),
    showsErrorInline: true,
  });
  const isSent = mutation.isPending || mutation.isSuccess;
  const nameError = isSent ? null : checkName(queue, existing);
  return (
    <FormDialog
      title="Create queue"
      description="Topics that do not exist are created too."
      testId="create-queue-dialog"
      submit={{
        children: "Create queue",
        mutates: true,
        requires,
        disabledReason: queue === "" ? "Enter a name first." : (nameError ?? blockedReason(form, isSent)),
        "data-testid": "create-queue-confirm",
      }}
      onSubmit={() => mutation.mutate()}
      onClose={onClose}
    >
      <InputField autoFocus label="Name" error={nameError} value={name} onValue={setName} />
      <div className="grid gap-3 sm:grid-cols-2">
        <InputField label="Topic" placeholder={queue || "The queue's name"} value={topic} onValue={setTopic} />
        <SelectField label="Start from" value={from} onValue={setFrom}>
          <option value="earliest">The earliest record</option>
          <option value="latest">New records only</option>
        </SelectField>
        <SettingsFields form={form} emptyTopic={queue === "" ? "Default" : `${queue}.dead`} />
      </div>
      <FormError showsTitle error={mutation.error} />
      <CommandLine command={curl({ method: "PUT", path: queuePath(queue || "NAME"), json })} />
    </FormDialog>
  );
}

function checkName(queue: string, existing: readonly QueueSummary[]): string | null {
  if (queue === "." || queue === "..") return `"${queue}" cannot be part of a URL. Choose another name.`;
  // The request would change that queue's settings.
  return existing.some((row) => row.queue === queue) ? `Queue ${queue} already exists.` : null;
}

export function SettingsDialog({ detail: { queue, settings }, onClose }: { detail: QueueDetail; onClose: () => void }) {
  const form = useSettingsForm(settings);
  const request = { method: "PATCH", path: queuePath(queue), json: form.changes };
  const mutation = useDialogMutation({
    refresh: QUEUES_KEY,
    request: () => http.json(request.method, request.path, { json: request.json }),
    done: () => `The settings of ${queue} were saved`,
    onDone: onClose,
    showsErrorInline: true,
  });
  const unchanged = Object.keys(form.changes).length === 0 ? "No setting has changed." : null;
  return (
    <FormDialog
      title={`Settings of ${queue}`}
      testId="queue-settings-dialog"
      submit={{
        children: "Save",
        disabledReason: blockedReason(form, mutation.isPending) ?? unchanged,
        "data-testid": "queue-settings-confirm",
      }}
      onSubmit={() => mutation.mutate()}
      onClose={onClose}
    >
      <div className="grid gap-3 sm:grid-cols-2">
        <SettingsFields form={form} emptyTopic="None: failed jobs are discarded" />
      </div>
      <FormError showsTitle error={mutation.error} />
      <CommandLine command={curl(request)} />
    </FormDialog>
  );
}

function useSettingsForm(current: QueueSettings | null) {
  const [draft, setDraft] = useState<SettingsDraft>({});
  return { current, draft, setDraft, ...readDraft(draft, current) };
}

type SettingsForm = ReturnType<typeof useSettingsForm>;

function blockedReason({ errors }: SettingsForm, isPending: boolean): string | null {
  return isPending ? "The request is in progress." : (Object.values(errors)[0] ?? null);
}

/** `emptyTopic` explains an empty dead-letter topic field. */
function SettingsFields({ form, emptyTopic }: { form: SettingsForm; emptyTopic: string }) {
  const { current, draft, setDraft, errors } = form;
  return (
    <>
      {NUMBER_SETTINGS.map(({ name, label, help }) => (
        <InputField
          key={name}
          label={label}
          help={help}
          error={errors[name]}
          placeholder={current === null ? "Default" : ""}
          value={draft[name] ?? (current === null ? "" : settingText(name, current[name]))}
          onValue={(value) => setDraft({ ...draft, [name]: value })}
        />
      ))}
      <InputField
        label="Dead-letter topic"
        help="Stores failed jobs for a redrive."
        placeholder={emptyTopic}
        value={draft.dead_letter_topic ?? current?.dead_letter_topic ?? ""}
        onValue={(value) => setDraft({ ...draft, dead_letter_topic: value })}
      />
    </>
  );
}
