import { commonSetting, settingError, settingValue } from "../format/setting-labels.ts";
import type { TopicContext } from "../format/setting-labels.ts";
import { readableSetting } from "../format/settings.ts";
import { InputField, SelectField } from "./field.tsx";

/** The input for a setting's value: a select for enumerations, otherwise a text field that accepts units. */
export function SettingInput({
  name,
  type,
  value,
  topic,
  rejection = null,
  onChange,
  testId,
}: {
  name: string;
  /** The Kafka config type, such as boolean, int, long or list. */
  type: string;
  value: string;
  /** Needed to describe the value's effect. */
  topic?: TopicContext | undefined;
  /** The server's error about this value. */
  rejection?: string | null;
  onChange: (value: string) => void;
  testId: string;
}) {
  const common = commonSetting(name);
  const kafka = settingValue(name, value);
  const choices = common?.choices ?? (type.toLowerCase() === "boolean" ? booleans : undefined);
  const description =
    common && topic && kafka !== "" && settingError(name, value) === null ? common.describe(kafka, topic) : "";
  const help = description || readableSetting(name, kafka) || (common?.example ?? undefined);
  const label = common?.label ?? `Value (${type})`;
  const error = value === "" ? null : (settingError(name, value) ?? rejection);
  const field = { label, help, error, value, onValue: onChange, "data-testid": testId };
  if (!choices) return <InputField {...field} autoFocus className="field mono" placeholder={common?.example} />;
  return (
    <SelectField {...field} options={choices.map(([one, text]) => [one, text === one ? one : `${one}: ${text}`])}>
      {!choices.some(([one]) => one === value) && <option value={value}>{value}</option>}
    </SelectField>
  );
}

const booleans = [
  ["true", "true"],
  ["false", "false"],
] as const;
