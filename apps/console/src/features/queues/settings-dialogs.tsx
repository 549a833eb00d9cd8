import { useNavigate } from "@tanstack/react-router";
import { type CreateQueueBody, isProblem, type QueueDetail, type QueueSettings, type QueueSummary } from "@vitrine/api";
import { checkTopicName } from "@vitrine/core";
import { useState } from "react";
import { curl } from "../../rest/curl.ts";
import { useAction } from "../../rest/use-action.ts";
import { ChangedMeanwhile } from "../../ui/changed-meanwhile.tsx";
import { CommandLine } from "../../ui/command-line.tsx";
import { FormDialog } from "../../ui/dialog.tsx";
import { InputField, SelectField } from "../../ui/field.tsx";
import { useName } from "../../ui/use-name.ts";
import { pathNameError } from "../../url/path-name.ts";
import { useCreateQueueRequirement } from "./queue-access.ts";
import { queuePath, queuePreview, QUEUES_KEY } from "./queue-http.ts";
import { NUMBER_SETTINGS, readDraft, type SettingsDraft, settingText } from "./settings-form.ts";

const NAME_LENGTH_MAX = 1_000;

export function CreateQueueDialog({ existing, onClose }: { existing: readonly QueueSummary[]; onClose: () => void }) {
  const navigate = useNavigate({ from: "/c/$id" });
  const [queue, nameInput] = useName();
  const [topic, topicInput] = useName();
  const [from, setFrom] = useState("earliest");
  const [draft, setDraft] = useState<SettingsDraft>({});
  const { changes, errors } = readDraft(draft, null);
  const requires = useCreateQueueRequirement(queue || null);
  const json: CreateQueueBody = {
    ...(topic !== "" && { topic }),
    ...(from === "latest" && { from }),
    ...changes,
  };
  const create = useAction({
    id: "queue.create",
    request: (http) => http.json("PUT", queuePath(queue), { json, ifNoneMatch: "*" }),
    done: () => `Queue ${queue} was created`,
    onDone: () => void navigate({ to: "/c/$id/queues/$queue", params: { queue }, replace: true }),
    fields: { "/name": queue, "/topic": topic || queue, ...fieldsOf(draft) },
    fieldOf: (problem) => (isProblem(problem, "queue-exists", "not-a-queue") ? "/name" : null),
    showsErrorInline: true,
  });
  const isSent = create.isPending || create.result !== undefined;
  const nameError = isSent ? null : checkName(queue, existing);
  const topicError = queue === "" || nameError !== null ? null : checkTopic(topic, queue);
  return (
    <FormDialog
      title="Create queue"
      description="Topics that do not exist are created too."
      testId="create-queue-dialog"
      submit={{
        children: "Create queue",
        mutates: true,
        requires,
        disabledReason: queue === "" ? "Enter a name first." : (nameError ?? topicError ?? Object.values(errors)[0]),
        "data-testid": "create-queue-confirm",
      }}
      action={create}
      onSubmit={() => create.run()}
      onClose={onClose}
    >
      <InputField autoFocus label="Name" error={nameError ?? create.fieldError("/name")} {...nameInput} />
      <div className="grid gap-3 sm:grid-cols-2">
        <InputField
          label="Topic"
          placeholder={queue || "The queue's name"}
          error={topicError ?? create.fieldError("/topic")}
          {...topicInput}
        />
        <SelectField label="Start from" value={from} onValue={setFrom}>
          <option value="earliest">The earliest record</option>
          <option value="latest">New records only</option>
        </SelectField>
        <SettingsFields
          current={null}
          draft={draft}
          onDraft={setDraft}
          fieldError={create.fieldError}
          emptyTopic={queue === "" ? "Default" : `${queue}.dead`}
        />
      </div>
      <CommandLine command={curl({ method: "PUT", path: queuePath(queue || "NAME"), json })} />
    </FormDialog>
  );
}

function checkName(queue: string, existing: readonly QueueSummary[]): string | null {
  if (existing.some((row) => row.queue === queue)) return `Queue ${queue} already exists.`;
  return pathNameError(queue, NAME_LENGTH_MAX);
}

function checkTopic(topic: string, queue: string): string | null {
  if (topic !== "") return checkTopicName(topic);
  return checkTopicName(queue) && "Enter a topic, because the queue's name is not a valid topic name.";
}

export function SettingsDialog({ detail, onClose }: { detail: QueueDetail; onClose: () => void }) {
  const { queue } = detail;
  const [draft, setDraft] = useState<SettingsDraft>({});
  const save = useAction({
    id: "queue.configure",
    preview: queuePreview(queue),
    refresh: QUEUES_KEY,
    request: (http, { settings, unchanged }) =>
      http.json("PATCH", queuePath(queue), { json: readDraft(draft, settings).changes, ...unchanged }),
    done: () => `The settings of ${queue} were saved`,
    onDone: onClose,
    fields: fieldsOf(draft),
    showsErrorInline: true,
  });
  const { settings } = save.preview ?? detail;
  const { changes, errors } = readDraft(draft, settings);
  const shown = NUMBER_SETTINGS.map(({ name, label }) => [label, settingText(name, settings[name])] as const);
  return (
    <FormDialog
      title={`Settings of ${queue}`}
      testId="queue-settings-dialog"
      submit={{
        children: "Save",
        disabledReason:
          Object.values(errors)[0] ?? (Object.keys(changes).length === 0 ? "No setting has changed." : null),
        "data-testid": "queue-settings-confirm",
      }}
      action={save}
      onSubmit={() => save.run()}
      onClose={onClose}
    >
      <ChangedMeanwhile
        settings={{ ...Object.fromEntries(shown), "Dead-letter topic": settings.dead_letter_topic ?? "none" }}
      />
      <div className="grid gap-3 sm:grid-cols-2">
        <SettingsFields
          current={settings}
          draft={draft}
          onDraft={setDraft}
          fieldError={save.fieldError}
          emptyTopic="None: failed jobs are discarded"
        />
      </div>
      <CommandLine command={curl({ method: "PATCH", path: queuePath(queue), json: changes })} />
    </FormDialog>
  );
}

/** Each setting's text by its JSON Pointer. */
function fieldsOf(draft: SettingsDraft): Record<string, unknown> {
  const names = [...NUMBER_SETTINGS.map(({ name }) => name), "dead_letter_topic" as const];
  return Object.fromEntries(names.map((name) => [`/${name}`, draft[name]]));
}

interface SettingsFieldsProps {
  current: QueueSettings | null;
  draft: SettingsDraft;
  onDraft: (draft: SettingsDraft) => void;
  fieldError: (pointer: string) => string | null;
  /** Explains an empty dead-letter topic field. */
  emptyTopic: string;
}

function SettingsFields({ current, draft, onDraft, fieldError, emptyTopic }: SettingsFieldsProps) {
  const { errors } = readDraft(draft, current);
  return (
    <>
      {NUMBER_SETTINGS.map(({ name, label, help }) => (
        <InputField
          key={name}
          label={label}
          help={help}
          error={errors[name] ?? fieldError(`/${name}`)}
          placeholder={current === null ? "Default" : ""}
          value={draft[name] ?? (current === null ? "" : settingText(name, current[name]))}
          onValue={(value) => onDraft({ ...draft, [name]: value })}
        />
      ))}
      <InputField
        label="Dead-letter topic"
        help="Stores failed jobs for a redrive."
        error={errors.dead_letter_topic ?? fieldError("/dead_letter_topic")}
        placeholder={emptyTopic}
        value={draft.dead_letter_topic ?? current?.dead_letter_topic ?? ""}
        onValue={(value) => onDraft({ ...draft, dead_letter_topic: value })}
      />
    </>
  );
}
