import { leadingSetting, settingFault, settingValue } from "../format/setting-labels.ts";
import type { TopicFacts } from "../format/setting-labels.ts";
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
  topic?: TopicFacts | undefined;
  onChange: (value: string) => void;
  testId: string;
}) {
  const leading = leadingSetting(name);
  const kafka = settingValue(name, value);
  const choices = leading?.choices ?? (type.toLowerCase() === "boolean" ? booleans : undefined);
  const words =
    leading && topic && kafka !== "" && settingFault(name, value) === null ? leading.words(kafka, topic) : "";
  const help = words || readableSetting(name, kafka) || (leading?.example ?? undefined);
  return (
    <Field
      label={leading?.label ?? `Value (${type})`}
      help={help}
      error={value === "" ? null : settingFault(name, value)}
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
            placeholder={leading?.example}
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
