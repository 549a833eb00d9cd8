import type { TopicFields } from "@vitrine/api";
import { commonSettings, settingError, settingValue } from "../../../format/setting-labels.ts";
import { Checkbox, Field, InputField } from "../../../ui/field.tsx";
import { Options } from "../../../ui/options.tsx";
import { SettingInput } from "../../../ui/setting-input.tsx";
import { parseInteger } from "../../../url/search.ts";
import type { TopicAction, TopicActionKind } from "./topic-action.ts";

const partitionsMax = 10_000;

/** The raw form input. */
export interface ActionDraft {
  readonly kind: TopicActionKind;
  readonly setting: string;
  readonly value: string;
  /** Resets the setting to its default. */
  readonly isReset: boolean;
  readonly partitions: string;
}

export function blankDraft(kind: TopicActionKind, topics: readonly TopicFields[]): ActionDraft {
  const max = Math.max(...topics.map(({ partitions }) => partitions));
  return { kind, setting: "retention.ms", value: "", isReset: false, partitions: String(max + 1) };
}

/** The action that the form describes; null if the form is invalid. */
export function actionOf(draft: ActionDraft): TopicAction | null {
  if (draft.kind === "delete" || draft.kind === "empty") return { kind: draft.kind };
  if (draftError(draft) !== null) return null;
  if (draft.kind === "partitions") return { kind: "partitions", count: Number(draft.partitions) };
  const name = draft.setting.trim();
  return { kind: "config", name, value: draft.isReset ? null : settingValue(name, draft.value) };
}

/** The form's validation error, or null. */
export function draftError(draft: ActionDraft): string | null {
  if (draft.kind === "partitions")
    return parseInteger(draft.partitions, { min: 1, max: partitionsMax }) === null
      ? "Enter a partition count from 1 to 10,000."
      : null;
  if (draft.kind !== "config") return null;
  if (draft.setting.trim() === "") return "Enter a setting name.";
  if (draft.isReset) return null;
  return draft.value === "" ? "Enter a value." : settingError(draft.setting, draft.value);
}

/** The action's input fields, if it has any. */
export function ActionForm({ draft, onChange }: { draft: ActionDraft; onChange: (draft: ActionDraft) => void }) {
  if (draft.kind === "partitions")
    return (
      <InputField
        label="New partition count of each topic"
        error={draftError(draft)}
        autoFocus
        inputMode="numeric"
        className="field w-32"
        value={draft.partitions}
        onValue={(value) => onChange({ ...draft, partitions: value })}
        data-testid="many-topics-partitions"
      />
    );
  if (draft.kind !== "config") return null;
  return (
    <div className="grid gap-4 sm:grid-cols-2">
      <Field label="Setting" help="Select a common setting, or type any Kafka topic config">
        {(aria) => (
          <>
            <input
              {...aria}
              list="topic-settings"
              className="field mono"
              spellCheck={false}
              value={draft.setting}
              onChange={(event) => onChange({ ...draft, setting: event.target.value, value: "" })}
              data-testid="many-topics-setting"
            />
            <datalist id="topic-settings">
              <Options of={commonSettings.map(({ name, label }) => [name, label])} />
            </datalist>
          </>
        )}
      </Field>
      <div className="flex flex-col gap-2">
        {!draft.isReset && (
          <SettingInput
            key={draft.setting}
            name={draft.setting.trim()}
            type="text"
            value={draft.value}
            onChange={(value) => onChange({ ...draft, value })}
            testId="many-topics-value"
          />
        )}
        <Checkbox
          label="Reset to the cluster default"
          value={draft.isReset}
          onChange={(isReset) => onChange({ ...draft, isReset })}
          testId="many-topics-reset"
        />
      </div>
    </div>
  );
}
