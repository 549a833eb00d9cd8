import { commonSetting, settingError, settingValue } from "../format/setting-labels.ts";
import type { TopicContext } from "../format/setting-labels.ts";
import { readableSetting } from "../format/settings.ts";
import { Field } from "./field.tsx";
import { Options } from "./options.tsx";

/** The input for a setting's value: a select for enumerations, otherwise a text field that accepts units. */
export function SettingInput({
  name,
  type,
  value,
  topic,
  onChange,
  testId,
}: {
  name: string;
  /** The Kafka config type, such as boolean, int, long or list. */
  type: string;
  value: string;
  /** Needed to describe the value's effect. */
  topic?: TopicContext | undefined;
  onChange: (value: string) => void;
  testId: string;
}) {
  const common = commonSetting(name);
  const kafka = settingValue(name, value);
  const choices = common?.choices ?? (type.toLowerCase() === "boolean" ? booleans : undefined);
  const description =
    common && topic && kafka !== "" && settingError(name, value) === null ? common.describe(kafka, topic) : "";
  const help = description || readableSetting(name, kafka) || (common?.example ?? undefined);
  return (
    <Field
      label={common?.label ?? `Value (${type})`}
      help={help}
      error={value === "" ? null : settingError(name, value)}
    >
      {(aria) =>
        choices ? (
          <select
            {...aria}
            className="field"
            value={value}
            onChange={(event) => onChange(event.target.value)}
            data-testid={testId}
          >
            {!choices.some(([one]) => one === value) && <option value={value}>{value}</option>}
            <Options of={choices.map(([one, text]) => [one, text === one ? one : `${one}: ${text}`])} />
          </select>
        ) : (
          <input
            {...aria}
            autoFocus
            className="field mono"
            spellCheck={false}
            autoComplete="off"
            value={value}
            onChange={(event) => onChange(event.target.value)}
            placeholder={common?.example}
            data-testid={testId}
          />
        )
      }
    </Field>
  );
}

const booleans = [
  ["true", "true"],
  ["false", "false"],
] as const;
