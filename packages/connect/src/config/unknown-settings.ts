/** Rejects settings that nothing reads (CN28). A misspelt column mask, for example, would publish the column. */
import { closest, editDistance } from "@vitrine/core";
import type { Settings } from "../cluster/connector-table.ts";
import type { SettingFault } from "../plugin/connector.ts";
import { isTuningSetting } from "./tuning-settings.ts";

export interface KnownSettings {
  /** The name of the connector's class. */
  readonly plugin: string;
  /** The connector's and the framework's. */
  readonly defined: Iterable<string>;
  /** Those that its converters and transforms read, or null if that is unknown. */
  readonly ofPipeline: readonly string[] | null;
  /** The converters that apply if the connector names none, with their settings. */
  readonly defaultConverters: Settings;
}

/** The largest edit distance that is treated as a typo. */
const TYPOS_MAX = 3;
const OF_PIPELINE = /^(?:transforms|predicates|(?:key|value|header)\.converter)\./;
const OF_CONVERTER = /^((?:key|value|header)\.converter)\.(.*)$/;
/** Configurations commonly repeat these for every converter, such as `schemas.enable` for StringConverter. */
const OF_ANY_CONVERTER = /^(?:schemas\.enable$|schema\.registry\.|basic\.auth\.)/;

export function unknownSettings(given: Settings, known: KnownSettings): SettingFault[] {
  const { plugin, defined, ofPipeline, defaultConverters } = known;
  const used = new Set([...defined, ...(ofPipeline ?? [])]);
  const faultOf = (setting: string, value: string): string | null => {
    if (isTuningSetting(plugin, setting)) return null;
    const [, converter, ownName = ""] = OF_CONVERTER.exec(setting) ?? [];
    if (converter !== undefined && !given.has(converter))
      return value.trim().toLowerCase() === defaultValue(defaultConverters, converter, ownName)?.toLowerCase()
        ? null
        : `${setting} needs ${converter}, because the default converter has the worker's settings`;
    if (used.has(setting) || OF_ANY_CONVERTER.test(ownName)) return null;
    if (ofPipeline === null && OF_PIPELINE.test(setting)) return null;
    const [, list, alias] = /^(transforms|predicates)\.([^.]+)\./.exec(setting) ?? [];
    if (list !== undefined && !used.has(`${list}.${alias}.type`))
      return `${setting} is not used; add ${alias} to ${list} and use it, or remove the setting`;
    const near = closest(setting, [...used.difference(given)]);
    const isTypo = near !== undefined && editDistance(setting, near) <= TYPOS_MAX;
    return `${setting} is an unknown setting; ${isTypo ? `did you mean ${near}?` : "correct or remove it"}`;
  };
  return [...given].flatMap(([setting, value]) => {
    const message = faultOf(setting, value);
    return message === null ? [] : [{ setting, message }];
  });
}

/** What the default converter does anyway. Only JsonConverter writes schemas into its records. */
function defaultValue(defaults: Settings, converter: string, name: string): string | undefined {
  const value = defaults.get(`${converter}.${name}`);
  if (value !== undefined || name !== "schemas.enable") return value;
  return String(/Json(?:Converter)?$/.test(defaults.get(converter) ?? ""));
}
