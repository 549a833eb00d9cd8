/** The result of `config/validate`: each setting with its definition, its value and its errors. */
import type { Settings } from "../cluster/connector-table.ts";
import type { SettingFault } from "../plugin/connector.ts";
import { describeSettings, type SettingDescription } from "../thread/describe-plugin.ts";
import { COMMON, SINK, SOURCE } from "./framework-settings.ts";

export interface ValidatedSetting {
  readonly definition: SettingDescription;
  /** As given, else the default; null: none. */
  readonly value: string | null;
  readonly errors: readonly string[];
}

/** Settings of the framework and of the connector, in the order of a form. */
export function settingsOf(type: "source" | "sink", own: readonly SettingDescription[]): readonly SettingDescription[] {
  const general = describeSettings({ ...COMMON, ...(type === "source" ? SOURCE : SINK) });
  const names = new Set(own.map(({ name }) => name));
  const [first, later] = [general.filter(isFirst), general.filter((setting) => !isFirst(setting))];
  return [...first.filter(({ name }) => !names.has(name)), ...own, ...later.filter(({ name }) => !names.has(name))];
}

function isFirst({ importance }: SettingDescription): boolean {
  return importance === "high";
}

/** Adds rows for invalid settings without a definition, such as unknown ones or a transform's. */
export function validatedSettings(
  defined: readonly SettingDescription[],
  settings: Settings,
  errors: readonly SettingFault[],
): readonly ValidatedSetting[] {
  const bySetting = Map.groupBy(errors, ({ setting }) => setting);
  const rows = defined.map((definition): ValidatedSetting => {
    const found = bySetting.get(definition.name) ?? [];
    bySetting.delete(definition.name);
    return {
      definition,
      value: settings.get(definition.name) ?? definition.defaultText,
      errors: [...new Set(found.map(({ message }) => message))],
    };
  });
  const others = Array.from(bySetting, ([name, faults]): ValidatedSetting => ({
    definition: { name, type: "string", doc: "", required: false, defaultText: null },
    value: settings.get(name) ?? null,
    errors: faults.map(({ message }) => message),
  }));
  return [...rows, ...others];
}
