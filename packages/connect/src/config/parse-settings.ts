/** Parses the strings of a configuration into the typed values that a connector receives, and collects all errors. */
import { type ConfigDef, objectOf, parseConfigValue } from "@vitrine/core";
import { type ConfigOf, DEFAULTS, type SettingDef, type SettingDefs } from "../plugin/setting.ts";

type Typed = boolean | number | string | readonly string[] | null;

export interface ParsedSettings<Defs extends SettingDefs> {
  readonly config: ConfigOf<Defs>;
  /** Error messages by setting name. */
  readonly errors: ReadonlyMap<string, readonly string[]>;
}

export function parseSettings<Defs extends SettingDefs>(
  defs: Defs,
  texts: ReadonlyMap<string, string>,
): ParsedSettings<Defs> {
  const errors = new Map<string, readonly string[]>();
  const hasEarlierDefaults = texts.get(DEFAULTS)?.trim() === "0.6";
  const valueOf = (name: string, def: SettingDef): Typed => {
    if (hasEarlierDefaults && def.earlierDefault !== undefined && !texts.has(name)) return def.earlierDefault;
    const parsed = parseSetting(name, def, texts.get(name));
    if (parsed.ok) return parsed.value;
    errors.set(name, [parsed.message]);
    return null;
  };
  const members = Object.entries(defs).map(([name, def]): [string, Typed | ReadonlyMap<string, Typed>] => {
    const { namePattern } = def;
    if (namePattern === undefined) return [name, valueOf(name, def)];
    const given = [...texts.keys()].filter((one) => namePattern.test(one));
    return [name, new Map(given.map((one) => [one, valueOf(one, def)]))];
  });
  return { config: objectOf(members) as ConfigOf<Defs>, errors };
}

/**
 * The settings of a task. A stored configuration may be older than its connector's definitions: an invalid value
 * throws, but a hidden setting that the connector rejects was ignored when the task was planned, and stays ignored.
 */
export function taskSettings<Defs extends SettingDefs>(defs: Defs, texts: ReadonlyMap<string, string>): ConfigOf<Defs> {
  const { config, errors } = parseSettings(defs, texts);
  const hidden = Object.entries(defs).filter(([, def]) => def.hidden === true);
  for (const [name, messages] of errors)
    if (!hidden.some(([key, { namePattern }]) => namePattern?.test(name) ?? key === name))
      throw new Error(messages.join("; "));
  return config;
}

type ParsedSetting = { readonly ok: true; readonly value: Typed } | { readonly ok: false; readonly message: string };

function parseSetting(name: string, def: SettingDef, text: string | undefined): ParsedSetting {
  if (text === undefined && def.default !== undefined) return { ok: true, value: def.default };
  if (text === undefined || (def.default === undefined && (def.keepsWhiteSpace ? text : text.trim()) === ""))
    return { ok: false, message: `${name} is required: ${def.doc}` };
  if (def.keepsWhiteSpace) {
    const problem = def.check?.(text) ?? null;
    if (problem === null) return { ok: true, value: text };
    return { ok: false, message: `Invalid value ${JSON.stringify(text)} for configuration ${name}: ${problem}` };
  }
  const parsed = parseConfigValue(asConfigDef(name, def), withDefinedCase(def, text));
  if (parsed.ok && def.keepsDuplicates) return { ok: true, value: text.split(",").map((item) => item.trim()) };
  return parsed.ok ? { ok: true, value: typed(def, parsed.value) } : parsed;
}

/** `UPSERT` becomes `upsert`. An exact match wins, in case two valid values differ only in case. */
function withDefinedCase({ oneOf, type }: SettingDef, text: string): string {
  if (oneOf === undefined) return text;
  const defined = (given: string) =>
    oneOf.includes(given) ? given : (oneOf.find((valid) => valid.toLowerCase() === given.toLowerCase()) ?? given);
  return (type === "list" ? text.split(",") : [text]).map((item) => defined(item.trim())).join(",");
}

/** The default in configuration syntax, or null. */
export function defaultText({ default: value }: SettingDef): string | null {
  if (value === undefined || value === null) return null;
  return typeof value === "object" ? value.join(",") : String(value);
}

function asConfigDef(name: string, def: SettingDef): ConfigDef {
  const { type, doc, min, max, oneOf, check } = def;
  return {
    name,
    type,
    doc,
    default: defaultText(def),
    ...(min === undefined ? {} : { min }),
    ...(max === undefined ? {} : { max }),
    ...(oneOf === undefined ? {} : { oneOf }),
    ...(check === undefined ? {} : { check }),
  };
}

function typed({ type }: SettingDef, text: string): Typed {
  switch (type) {
    case "boolean":
      return text === "true";
    case "int":
    case "short":
    case "long":
    case "double":
      return Number(text);
    case "list":
      return text === "" ? [] : text.split(",");
    case "string":
    case "password":
    case "class":
      return text;
  }
}
