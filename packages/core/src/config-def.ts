/**
 * The definition of one setting, as Kafka documents it. These definitions feed DescribeConfigs, the REST API, the
 * console's form and the manual.
 */
export interface ConfigDef {
  /** Kafka's name, for example `min.insync.replicas`. */
  readonly name: string;
  readonly type: "boolean" | "int" | "short" | "long" | "double" | "string" | "list" | "password" | "class";
  /** The default as a string in Kafka's canonical form; null if Kafka has none. */
  readonly default: string | null;
  /** A short description for users. */
  readonly doc: string;
  /** Inclusive bounds of a number. */
  readonly min?: number;
  readonly max?: number;
  /** The allowed values of a string, or of each item of a list. */
  readonly oneOf?: readonly string[];
  /** Broker setting that supplies the default of this topic setting (`log.retention.ms` for `retention.ms`). */
  readonly brokerDefault?: string;
  /** Whether it can change while the broker runs. */
  readonly dynamic?: boolean;
  /** The setting is accepted, stored and described, but has no effect in Vitrine. */
  readonly ignored?: boolean;
  /** An additional check. Returns the reason why a value is invalid, as the end of an error message, or null. */
  readonly check?: (value: string) => string | null;
}

/** Ends the description of an `ignored` setting in DescribeConfigs. The console recognizes such settings by it. */
export const NO_EFFECT_NOTE = "Has no effect in Vitrine.";

export type ParsedConfigValue =
  /** In Kafka's canonical form: `true`, `60000`, `compact,delete`. */
  | { readonly ok: true; readonly value: string }
  /** The error message. */
  | { readonly ok: false; readonly message: string };

/** How much of a rejected value is quoted, because an error message is limited to 32,767 bytes. */
const VALUE_SHOWN_MAX = 200;

/**
 * Parses a user-supplied value as Kafka's `ConfigDef.parseType` does. It ignores spaces around the value and around
 * list items, and the case of `true` and `false`. Duplicate list items are removed.
 */
export function parseConfigValue(def: ConfigDef, text: string): ParsedConfigValue {
  const parsed = parseByType(def, trimmed(text));
  const problem = parsed.ok ? (def.check?.(parsed.value) ?? null) : parsed.message;
  if (problem === null) return parsed;
  const shown = text.length > VALUE_SHOWN_MAX ? `${text.slice(0, VALUE_SHOWN_MAX)}...` : text;
  return { ok: false, message: `Invalid value ${shown} for configuration ${def.name}: ${problem}` };
}

/** Checks a value against its definition. Returns the error message, or null. */
export function checkConfigValue(def: ConfigDef, value: string): string | null {
  const parsed = parseConfigValue(def, value);
  return parsed.ok ? null : parsed.message;
}

const SPELLINGS = (["boolean", "long", "double", "list"] as const).map((type): ConfigDef => ({
  name: "",
  type,
  default: null,
  doc: "",
}));

/** Whether `canonical` is the canonical form of `input`, for callers that do not have the definition. */
export function isCanonicalFormOf(canonical: string, input: string): boolean {
  if (canonical === input) return true;
  return SPELLINGS.some((def) => {
    const parsed = parseConfigValue(def, input);
    return parsed.ok && parsed.value === canonical;
  });
}

/** Like Java's `trim`, which does not remove a no-break space. */
function trimmed(text: string): string {
  let from = 0;
  let to = text.length;
  while (from < to && text.charCodeAt(from) <= 0x20) from++;
  while (to > from && text.charCodeAt(to - 1) <= 0x20) to--;
  return text.slice(from, to);
}

const valid = (value: string): ParsedConfigValue => ({ ok: true, value });
const invalid = (message: string): ParsedConfigValue => ({ ok: false, message });

function parseByType(def: ConfigDef, text: string): ParsedConfigValue {
  switch (def.type) {
    case "boolean": {
      const word = text.toLowerCase();
      return word === "true" || word === "false" ? valid(word) : invalid("expected true or false");
    }
    case "int":
    case "short":
    case "long":
      return parseInteger(def, text, BITS[def.type]);
    case "double":
      return parseDouble(def, text);
    case "string":
      return !def.oneOf || def.oneOf.includes(text) ? valid(text) : invalid(`must be one of ${def.oneOf.join(", ")}`);
    case "list": {
      const items = text === "" ? [] : text.split(",").map(trimmed);
      if (items.includes("")) return invalid("the list contains an empty item");
      const unknownItem = def.oneOf && items.find((item) => !def.oneOf!.includes(item));
      if (unknownItem !== undefined) return invalid(`${unknownItem} is not one of ${def.oneOf!.join(", ")}`);
      return valid([...new Set(items)].join(","));
    }
    case "password":
    case "class":
      return valid(text);
  }
}

const BITS = { short: 16, int: 32, long: 64 } as const;

function parseInteger(def: ConfigDef, text: string, bits: number): ParsedConfigValue {
  if (!/^[+-]?\d+$/.test(text))
    return invalid(text === "" || Number.isNaN(Number(text)) ? "not a number" : "not an integer");
  // A value with far more digits than a long is out of range, so it is not worth parsing.
  const number = text.length > 100 ? null : BigInt(text);
  const limit = 2n ** BigInt(bits - 1);
  if (number === null || number >= limit || number < -limit) return invalid(`must be a ${bits}-bit integer`);
  return outOfBounds(def, Number(number)) ?? valid(String(number));
}

function parseDouble(def: ConfigDef, text: string): ParsedConfigValue {
  if (!/^[+-]?(?:\d+\.?\d*|\.\d+)(?:[eE][+-]?\d+)?[dDfF]?$/.test(text)) return invalid("not a number");
  const number = Number.parseFloat(text);
  return outOfBounds(def, number) ?? valid(doubleText(number));
}

function outOfBounds({ min, max }: ConfigDef, number: number): ParsedConfigValue | null {
  if (min !== undefined && number < min) return invalid(`must be at least ${min}`);
  return max !== undefined && number > max ? invalid(`must be at most ${max}`) : null;
}

/** Formats a double as Java does: `1.0`, or `1.0E-5` for very small or large numbers. */
function doubleText(number: number): string {
  const size = Math.abs(number);
  const withPoint = (digits: string) => (digits.includes(".") ? digits : `${digits}.0`);
  if (size === 0 || (size >= 1e-3 && size < 1e7)) return withPoint(String(number));
  if (!Number.isFinite(number)) return String(number);
  const [digits = "", exponent = ""] = number.toExponential().split("e");
  return `${withPoint(digits)}E${Number(exponent)}`;
}
