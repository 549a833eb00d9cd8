/** Describes a plugin without running it, for the plugin list, validation and the console's form. */
import { defaultText } from "../config/parse-settings.ts";
import type { Connector } from "../plugin/connector.ts";
import type { ConverterPlugin } from "../plugin/converter.ts";
import type { SettingDef, SettingDefs } from "../plugin/setting.ts";
import type { PredicatePlugin, TransformPlugin } from "../plugin/transform.ts";

export type Plugin = Connector | ConverterPlugin | TransformPlugin | PredicatePlugin;

/** A setting without its functions. */
export interface SettingDescription extends Omit<SettingDef, "check" | "default" | "earlierDefault"> {
  readonly name: string;
  /** It has no default and cannot be left out. */
  readonly required: boolean;
  /** The default in configuration syntax, or null. */
  readonly defaultText: string | null;
}

export interface PluginDescription {
  readonly type: Plugin["type"];
  readonly name: string;
  readonly aliases: readonly string[];
  readonly version: string;
  readonly doc: string;
  readonly settings: readonly SettingDescription[];
  /** A connector's default converter. */
  readonly converter?: string;
  /** Whether a connector implements `cleanUp`. */
  readonly cleansUp?: boolean;
}

export function describePlugin(plugin: Plugin): PluginDescription {
  const { type, name, aliases = [], version, doc } = plugin;
  const settings = "config" in plugin ? describeSettings(plugin.config) : [];
  return {
    type,
    name,
    aliases,
    version,
    doc,
    settings,
    ...("converter" in plugin ? { converter: plugin.converter } : {}),
    ...("cleanUp" in plugin ? { cleansUp: true } : {}),
  };
}

export function describeSettings(defs: SettingDefs): SettingDescription[] {
  return Object.entries(defs).map(([name, def]) => {
    const { check: _check, default: _default, earlierDefault: _earlier, ...rest } = def;
    return { ...rest, name, required: def.default === undefined, defaultText: defaultText(def) };
  });
}

/** The names of these settings, and the given names that belong to one of their families. */
export function definedNames(settings: readonly SettingDescription[], given: ReadonlyMap<string, string>): string[] {
  return settings.flatMap(({ name, namePattern }) =>
    namePattern === undefined ? [name] : [...given.keys()].filter((one) => namePattern.test(one)),
  );
}

/** The settings that a form shows. A family of settings has no single name to fill in. */
export function listedSettings(settings: readonly SettingDescription[]): SettingDescription[] {
  return settings.filter(({ hidden, namePattern }) => hidden !== true && namePattern === undefined);
}

/** Whether `wanted` is the plugin's name or one of its aliases. */
export function hasName(
  { name, aliases = [] }: { readonly name: string; readonly aliases?: readonly string[] },
  wanted: string,
): boolean {
  return name === wanted || aliases.includes(wanted);
}
