/**
 * Normalizes a node's start-up settings to Kafka's canonical form, so that the code that reads them can compare and
 * parse them directly.
 */
import { type ConfigDef, parseConfigValue } from "@vitrine/core";
import { brokerConfigDef, overriddenConfigDef } from "@vitrine/metadata";
import { authorizerSettingsError } from "../authorization/authorizer-settings.ts";

export type StaticProperties =
  | {
      readonly ok: true;
      readonly properties: ReadonlyMap<string, string>;
      /** The names that are not broker settings. */
      readonly unknown: readonly string[];
    }
  | { readonly ok: false; readonly message: string };

/**
 * Names that Kafka does not define are left unchanged, because Vitrine has some of its own. For compatibility, ranges
 * are not checked, and a value that the first release could read is kept as written even if Kafka would reject it.
 */
export function parseStaticProperties(given: ReadonlyMap<string, string>): StaticProperties {
  const properties = new Map<string, string>();
  for (const [name, text] of given) {
    const type = definitionOf(name)?.type;
    const parsed = type && parseConfigValue({ name, type, default: null, doc: "" }, text);
    // JavaScript reads a blank string as 0, so `VITRINE_SET_LOG_RETENTION_MS=$UNSET` would delete all records.
    if (parsed && !parsed.ok && text.trim() === "")
      return { ok: false, message: `${name} is empty; give it a value, or omit it` };
    if (parsed && !parsed.ok && !isReadable(type, text)) return parsed;
    properties.set(name, parsed?.ok ? parsed.value : text);
  }
  const message = authorizerSettingsError(properties);
  if (message !== null) return { ok: false, message };
  return { ok: true, properties, unknown: [...given.keys()].filter((name) => definitionOf(name) === undefined) };
}

/** Accepts any list, even with empty items, and any finite number in JavaScript notation. */
function isReadable(type: ConfigDef["type"], text: string): boolean {
  return type === "list" || (type !== "boolean" && Number.isFinite(Number(text)));
}

/** Whether this is a Kafka setting that Vitrine accepts and reports, but does not act on. */
export function hasNoEffect(name: string): boolean {
  // The controller sees a cordon only as a dynamic setting.
  return definitionOf(name)?.ignored === true || name === "cordoned.log.dirs";
}

function definitionOf(name: string): ConfigDef | undefined {
  return brokerConfigDef(name) ?? overriddenConfigDef(name);
}
