/** Seeded JSON Schemas with values. Both draw on the same few names, strings and numbers, so that they interact. */
import { ownValue, type Random, randomBelow, seededRandom } from "@vitrine/core";

export const DRAFT_URIS = new Map([
  [4, "http://json-schema.org/draft-04/schema#"],
  [6, "http://json-schema.org/draft-06/schema#"],
  [7, "http://json-schema.org/draft-07/schema#"],
  [2019, "https://json-schema.org/draft/2019-09/schema"],
  [2020, "https://json-schema.org/draft/2020-12/schema"],
]);

/** All of it is JSON text, so that numbers keep their digits. */
export interface ValidationCase {
  readonly schema: string;
  readonly references: readonly { readonly name: string; readonly text: string }[];
  readonly values: readonly string[];
}

type Keywords = Record<string, unknown>;

const VALUES_PER_SCHEMA = 16;
const NAMES = ["a", "b", "id", "constructor", "__proto__", "$ref", "a/b~c", "", "é"];
const STRINGS = [
  "",
  "a",
  "ab",
  "DE",
  "10115",
  "a-b_c",
  "é",
  "😀",
  "😀😀",
  "a b",
  "\u0000",
  "x".repeat(1_500),
  "1",
  "a\nb",
];
const PATTERNS = [
  "^[A-Z]{2}$",
  "^[0-9]{5}$",
  "a",
  "^.{1,2048}$",
  "^.$",
  "^(?!a)",
  "(?<=a)b",
  "^(.)\\1",
  "^\\S+$",
  "\\s",
  "^[\\u0020-\\u007e]+$",
  "^[a-z\\-\\_]+$",
  "^(a|b|id)$",
  "^[^a]*$",
  "\\u00e9",
  "o__$",
];
const DIVISORS = ["1", "2", "3", "0.01", "0.1", "0.5", "1e-20", "1e2", "9007199254740993"];
const NUMBERS = [
  ...DIVISORS,
  "0",
  "-0.0",
  "-1",
  "1.0",
  "1.5",
  "19.99",
  "0.07",
  "0.3",
  "100",
  "9007199254740992",
  "-9223372036854775809",
  "0.10000000000000000001",
  "1234567890.123456789012",
  "1.00000000000000000000",
  "1e400",
  "1e-400",
  "1E+23",
];
const TYPES = ["null", "boolean", "integer", "number", "string", "array", "object", "object"];
/** Extensions of validators and of OpenAPI, which mean nothing in JSON Schema. */
const EXTENSIONS: readonly Keywords[] = [
  { nullable: true },
  { $async: true },
  { discriminator: { propertyName: "a" } },
  { $data: "1/a" },
  { format: "date-time", formatMaximum: "2020" },
  { default: { id: 7 }, title: "x" },
];

const exact = (text: string): unknown => JSON.rawJSON(text);

export function generatedCases(draft: number, seed: number, count: number): ValidationCase[] {
  const generator = new CaseGenerator(draft, seededRandom(seed * 10_000 + draft));
  return Array.from({ length: count }, () => generator.next());
}

class CaseGenerator {
  readonly #draft: number;
  readonly #random: Random;
  /**
   * In draft 2019-09, jsonschema wrongly counts `contains` towards `unevaluatedItems`, and misreads schemas in
   * `additionalProperties` and `unevaluatedProperties`. A case has either those or the `unevaluated` keywords.
   */
  #omits: "unevaluated" | "misread" | null = null;

  constructor(draft: number, random: Random) {
    this.#draft = draft;
    this.#random = random;
  }

  next(): ValidationCase {
    if (this.#draft === 2019) this.#omits = this.#below(2) === 0 ? "unevaluated" : "misread";
    const home = this.#draft <= 7 ? "definitions" : "$defs";
    const anchor = this.#draft === 4 ? { id: "#named" } : this.#draft <= 7 ? { $id: "#named" } : { $anchor: "named" };
    const root = this.#keywords(3, [`#/${home}/a~1b%20c`, "#named", "other.json", `other.json#/${home}/inner`]);
    const definitions = { "a/b c": this.#schema(1, []), named: { ...anchor, allOf: [this.#schema(1, [])] } };
    const other = { ...this.#keywords(1, [`#/${home}/inner`]), [home]: { inner: this.#schema(0, []) } };
    return {
      schema: JSON.stringify({ $schema: DRAFT_URIS.get(this.#draft), ...root, [home]: definitions }),
      references: [{ name: "other.json", text: JSON.stringify(other) }],
      values: Array.from({ length: VALUES_PER_SCHEMA }, () => JSON.stringify(this.#valueFor(root, 3))),
    };
  }

  #schema(depth: number, targets: readonly string[]): unknown {
    return this.#draft > 4 && this.#below(10) === 0 ? this.#below(2) === 0 : this.#keywords(depth, targets);
  }

  #keywords(depth: number, targets: readonly string[]): Keywords {
    const makers = [...this.#leafMakers(), ...(depth > 0 ? this.#nestingMakers(depth - 1, targets) : [])];
    if (targets.length > 0) makers.push(...this.#several(2, 2, () => () => ({ $ref: this.#pick(targets) })));
    return Object.assign({}, ...this.#several(1, 3, () => this.#pick(makers)())) as Keywords;
  }

  #leafMakers(): (() => Keywords)[] {
    const number = () => exact(this.#pick(NUMBERS));
    const sizes = ["Length", "Items", "Properties"].flatMap((what) => [`min${what}`, `max${what}`]);
    return [
      () => ({ type: this.#pick(TYPES) }),
      () => ({ type: this.#distinct(TYPES) }),
      () => ({ enum: [this.#value(1)].flatMap((one) => [one, [one], "b"]) }),
      () => ({ const: this.#value(1) }),
      () => ({ [this.#pick(["minimum", "maximum"])]: number() }),
      () =>
        this.#draft === 4
          ? { maximum: number(), exclusiveMaximum: this.#below(2) === 0 }
          : { [this.#pick(["exclusiveMinimum", "exclusiveMaximum"])]: number() },
      () => ({ multipleOf: exact(this.#pick(DIVISORS)) }),
      () => ({ pattern: this.#pick(PATTERNS) }),
      () => ({ [this.#pick(sizes)]: this.#below(4) }),
      () => ({ uniqueItems: true }),
      () => ({ required: this.#distinct(NAMES) }),
      () => (this.#draft > 4 && this.#below(3) === 0 ? { id: "x" } : this.#pick(EXTENSIONS)),
    ];
  }

  /** Keywords of later drafts appear in earlier ones too, where they mean nothing. */
  #nestingMakers(depth: number, targets: readonly string[]): (() => Keywords)[] {
    const here = () => this.#schema(depth, targets);
    // Only below a property or item may a schema refer to itself.
    const below = () => this.#schema(depth, [...targets, "#"]);
    const orFalse = () => (this.#omits === "misread" ? this.#below(3) === 0 : this.#below(2) === 0 ? false : below());
    const by = (names: readonly string[], make: () => unknown) =>
      Object.fromEntries(this.#distinct(names).map((name) => [name, make()]));
    const tuple = this.#draft === 2020 ? ["prefixItems", "items"] : ["items", "additionalItems"];
    const makers = [
      () => ({ properties: by(NAMES, below) }),
      () => ({ properties: by(NAMES, below), additionalProperties: orFalse() }),
      () => ({ patternProperties: by(PATTERNS.slice(0, 7), below) }),
      () => ({ propertyNames: here() }),
      // Before 2020-12, jsonschema crashes on a boolean here.
      () => ({ items: this.#draft === 2020 ? below() : this.#keywords(depth, [...targets, "#"]) }),
      () => ({ [tuple[0]!]: this.#several(1, 2, below), [tuple[1]!]: orFalse() }),
      () => ({ [tuple[0]!]: this.#several(1, 2, below) }),
      ...["allOf", "anyOf", "oneOf"].map((keyword) => () => ({ [keyword]: this.#several(1, 3, here) })),
      () => ({ not: here() }),
      () => Object.fromEntries(["if", ...this.#distinct(["then", "else"])].map((keyword) => [keyword, here()])),
      // jsonschema crashes if one `dependencies` has both lists and schemas.
      () => ({ dependencies: by(NAMES, this.#below(2) === 0 ? () => this.#distinct(NAMES) : here) }),
      () => ({ dependentRequired: by(NAMES, () => this.#distinct(NAMES)), dependentSchemas: by(NAMES, here) }),
    ];
    if (this.#omits !== "misread")
      makers.push(() => ({ contains: below(), [this.#pick(["minContains", "maxContains", "x"])]: this.#below(3) }));
    if (this.#omits !== "unevaluated")
      makers.push(() => ({ [this.#pick(["unevaluatedProperties", "unevaluatedItems"])]: orFalse() }));
    return [...makers, ...makers];
  }

  /** Usually generates a value of the shape that the schema describes. */
  #valueFor(schema: unknown, depth: number): unknown {
    if (typeof schema !== "object" || schema === null || depth === 0 || this.#below(6) === 0) return this.#value(1);
    const [keyword, inner] = this.#pick(Object.entries(schema));
    if (keyword === "const") return inner;
    if (keyword === "enum") return this.#pick(inner as unknown[]);
    if (keyword.endsWith("Of") && Array.isArray(inner)) return this.#valueFor(this.#pick(inner), depth);
    if (/^(?:not|if|then|else)$/.test(keyword)) return this.#valueFor(inner, depth);
    if (/imum$|^multipleOf$/.test(keyword)) return exact(this.#pick(NUMBERS));
    if (/Length$|^pattern$/.test(keyword)) return this.#pick(STRINGS);
    if (/items|contains/i.test(keyword))
      return this.#several(0, 3, () => this.#valueFor(this.#pick([inner].flat()), depth - 1));
    if (!/propert|depend|required/i.test(keyword)) return this.#value(2);
    const known = keyword === "properties" ? (inner as Keywords) : {};
    const names = this.#distinct([...NAMES, ...Object.keys(known), ...Object.keys(known)]);
    return Object.fromEntries(names.map((name) => [name, this.#valueFor(ownValue(known, name), depth - 1)]));
  }

  #value(depth: number): unknown {
    const kind = this.#below(depth === 0 ? 5 : 7);
    if (kind === 0) return this.#pick([null, true, false]);
    if (kind < 5) return kind < 3 ? exact(this.#pick(NUMBERS)) : this.#pick(STRINGS);
    if (kind === 5) return this.#several(0, 3, () => this.#value(depth - 1));
    return Object.fromEntries(this.#several(0, 3, () => [this.#pick(NAMES), this.#value(depth - 1)] as const));
  }

  #distinct(from: readonly string[]): string[] {
    return [...new Set(this.#several(1, 3, () => this.#pick(from)))];
  }

  #several<Item>(min: number, max: number, make: () => Item): Item[] {
    return Array.from({ length: min + this.#below(max - min + 1) }, make);
  }

  #pick<Item>(from: readonly Item[]): Item {
    return from[this.#below(Math.max(1, from.length))]!;
  }

  #below(end: number): number {
    return randomBelow(this.#random, end);
  }
}
