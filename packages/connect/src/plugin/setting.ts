/**
 * Setting definitions. One definition drives `config/validate`, the console's form, the manual and the TypeScript type
 * of a connector's configuration.
 */

export type SettingType = "boolean" | "int" | "short" | "long" | "double" | "string" | "list" | "password" | "class";

type TypedValue<Def extends SettingDef> = Def["type"] extends "boolean"
  ? boolean
  : Def["type"] extends "int" | "short" | "long" | "double"
    ? number
    : Def["type"] extends "list"
      ? readonly string[]
      : Def extends { readonly oneOf: readonly (infer Word)[] }
        ? Word
        : string;

export interface SettingDef {
  readonly type: SettingType;
  /** A one-sentence description for users. */
  readonly doc: string;
  /** Without a default, the setting is required. With null, it is optional, and null if omitted. */
  readonly default?: boolean | number | string | readonly string[] | null;
  /** Replaces `default` for a connector with `vitrine.defaults=0.6`. See `DEFAULTS_SETTING`. */
  readonly earlierDefault?: boolean | number | string | readonly string[] | null;
  /** Inclusive bounds of a number. */
  readonly min?: number;
  readonly max?: number;
  /** The only valid values. They match in any case; the connector gets them as they are spelled here. */
  readonly oneOf?: readonly string[];
  /** The value is not trimmed, because white space is data: a separator, for example. */
  readonly keepsWhiteSpace?: boolean;
  /** Repeated items of a list are kept, because their positions matter. */
  readonly keepsDuplicates?: boolean;
  /**
   * Defines a family of settings whose names carry parameters, such as `column.mask.with.12.chars`. The connector gets
   * a map from each given name that matches to its value. Anchor the pattern, and give the setting `default: null`.
   */
  readonly namePattern?: RegExp;
  /** Validated like any other setting, but not listed in forms and plugin descriptions. */
  readonly hidden?: boolean;
  /**
   * An additional validation. Returns null for a valid value, or the reason that follows "Invalid value ... for
   * configuration ...: ".
   */
  readonly check?: (value: string) => string | null;
  /** The label in the console's form. Default: the setting's name. */
  readonly label?: string;
  /** The heading under which the console's form shows the setting. */
  readonly group?: string;
  /** Default `medium`. */
  readonly importance?: "high" | "medium" | "low";
}

/** Setting definitions by name, in the order in which the console's form shows them. */
export type SettingDefs = Readonly<Record<string, SettingDef>>;

/** The configuration that a connector receives: parsed, validated and with defaults applied. */
export type ConfigOf<Defs extends SettingDefs> = {
  readonly [Name in keyof Defs]: Defs[Name] extends { readonly namePattern: RegExp }
    ? ReadonlyMap<string, TypedValue<Defs[Name]>>
    : | TypedValue<Defs[Name]>
      | (Defs[Name] extends { readonly default: null } | { readonly earlierDefault: null } ? null : never);
};

export const DEFAULTS = "vitrine.defaults";
export type Defaults = "0.6" | "0.7";

/**
 * A connector keeps the defaults with which it was created, so that an upgrade does not change its records (CN18). The
 * worker passes this setting to the connector, its transforms and its converters. A plugin adds it to its definitions
 * only if it needs the value for something that has no setting with an `earlierDefault`.
 */
export const DEFAULTS_SETTING = {
  [DEFAULTS]: {
    type: "string",
    doc: "The release whose defaults apply. Unset: those with which the connector was created.",
    default: "0.7",
    oneOf: ["0.6", "0.7"],
    hidden: true,
  },
} as const satisfies SettingDefs;

/**
 * Defines a setting of the original plugin that selects, hides or routes data and is not implemented. Ignoring it would
 * deliver the wrong data, so a configuration that sets it is rejected with `fix`. An empty value is accepted, and so
 * are the `accepted` values, which describe what the plugin does anyway.
 */
export function unsupportedSetting(fix: string, ...accepted: readonly string[]) {
  const isAccepted = (value: string) => ["", ...accepted].some((one) => one.toLowerCase() === value.toLowerCase());
  return {
    type: "string",
    doc: `Not supported: ${fix}.`,
    default: null,
    hidden: true,
    check: (value: string) => (isAccepted(value) ? null : `not supported; ${fix}`),
  } as const satisfies SettingDef;
}
