/** Checks whether one JSON Schema accepts every value that another accepts. Undecidable cases count as incompatible. */
import { ownValue } from "@vitrine/core";
import { stableJson } from "../json/stable-json.ts";
import type { Difference, CompatibilityOptions } from "../schema.ts";
import { Alternatives } from "./alternatives.ts";
import { type Documents, listOf, type JsonSchema, type Located } from "./documents.ts";
import { mergeSchemas } from "./merge.ts";
import { arrayDifferences } from "./array-differences.ts";
import { objectDifferences } from "./object-differences.ts";
import { numberDifferences, stringDifferences } from "./scalar-differences.ts";
import { Sameness } from "./sameness.ts";
import { one, type Pair } from "./schema-pair.ts";
import { listedValues, typesOf } from "./types-of.ts";

export interface Sides {
  readonly reader: Documents;
  readonly writer: Documents;
  readonly policy: NonNullable<CompatibilityOptions["compatibilityPolicy"]>;
}

const DEPTH_MAX = 100;
/** Schemas whose comparison takes more are compared by hand. */
const STEPS_MAX = 100_000;
/** Without a way to tell whether one says less than the other, they have to be equal. */
const COMPARED_WHOLE = [
  "not",
  "if",
  "then",
  "else",
  "contains",
  "propertyNames",
  "unevaluatedItems",
  "$dynamicRef",
  "$recursiveRef",
];

export function jsonDifferences(sides: Sides, reader: JsonSchema, writer: JsonSchema): readonly Difference[] {
  return new Comparison(sides).compare({ schema: reader, document: "" }, { schema: writer, document: "" }, "", 0);
}

class Comparison {
  readonly #sides: Sides;
  /** A schema may refer to itself: while a pair is compared it counts as readable. */
  readonly #known = new Map<JsonSchema, Map<JsonSchema, readonly Difference[]>>();
  readonly #sameness: Sameness;
  /** Schemas that were put together here from parts of the writer's, with those parts: whatever is valid for one is valid for each of them. */
  readonly #parts = new WeakMap<object, readonly Located[]>();
  readonly #alternatives = new Map<unknown, Alternatives>();
  #steps = 0;

  constructor(sides: Sides) {
    this.#sides = sides;
    this.#sameness = new Sameness(sides.reader, sides.writer);
  }

  compare(toRead: Located, written: Located, path: string, depth: number): readonly Difference[] {
    const reader = this.#sides.reader.resolved(toRead);
    const writer = this.#sides.writer.resolved(written);
    if (reader.schema === true || writer.schema === false) return [];
    if (depth > DEPTH_MAX || ++this.#steps > STEPS_MAX)
      return [one("TOO_COMPLEX", path, "the schemas are too deep or too large to be compared")];
    if (this.#isInWriter(toRead, written)) return [];
    if (reader.schema === false)
      return [one("NOT_ALLOWED", path, "the reader allows no value here, but the writer does")];
    const known = this.#known.get(reader.schema) ?? new Map<JsonSchema, readonly Difference[]>();
    this.#known.set(reader.schema, known);
    const before = known.get(writer.schema);
    if (before !== undefined) return before;
    known.set(writer.schema, []);
    const found = this.#combined(reader, writer, path, depth);
    known.set(writer.schema, found);
    return found;
  }

  /** Whether the writer has the very schema that the reader asks for, by itself or as a part of it. */
  #isInWriter(reader: Located, writer: Located): boolean {
    const parts = typeof writer.schema === "object" ? this.#parts.get(writer.schema) : undefined;
    return (parts ?? [writer]).some((part) => this.#sameness.isSame(reader, part));
  }

  /** `allOf`, `anyOf` and `oneOf`, of the writer first: each of its alternatives has to be readable by itself. */
  #combined(reader: Located, writer: Located, path: string, depth: number): readonly Difference[] {
    const read = typeof reader.schema === "boolean" ? {} : reader.schema;
    const write = typeof writer.schema === "boolean" ? {} : writer.schema;
    const next = (a: JsonSchema, b: JsonSchema, at = path) =>
      this.compare({ schema: a, document: reader.document }, { schema: b, document: writer.document }, at, depth + 1);
    const parts = this.#parts.get(write) ?? [writer];
    if ("allOf" in write) {
      const { allOf, ...rest } = write;
      const all = listOf(allOf).map((schema) => ({ schema, document: writer.document }));
      const whole = all
        .map((part) => this.#sides.writer.resolved(part).schema)
        .reduce((a, b) => mergeSchemas(a, b), rest);
      if (typeof whole === "object") this.#parts.set(whole, [...parts, ...all]);
      return next(read, whole);
    }
    for (const keyword of ["anyOf", "oneOf"]) {
      if (!Object.hasOwn(write, keyword)) continue;
      const { [keyword]: branches, ...rest } = write;
      return listOf(branches).flatMap((branch) => {
        const chosen = { ...rest, allOf: [branch] };
        this.#parts.set(chosen, parts);
        return next(read, chosen);
      });
    }
    if ("allOf" in read) {
      const { allOf, ...rest } = read;
      return [rest, ...listOf(allOf)].flatMap((part) => next(part, write));
    }
    for (const keyword of ["anyOf", "oneOf"]) {
      if (!Object.hasOwn(read, keyword)) continue;
      const { [keyword]: branches, ...rest } = read;
      const alternatives = this.#alternativesOf(branches, reader.document);
      const { length } = alternatives.branches;
      const attempt = (at: number) => next(alternatives.branches[at]!, write, `${path}/${keyword}/${at}`);
      const sources = parts.map(({ schema }) => schema);
      const isAccepted = length === 0 || alternatives.candidates(write, sources).some((at) => attempt(at).length === 0);
      const [reason] = isAccepted ? [] : attempt(0);
      if (reason === undefined) return next(rest, write);
      const detail = `none of the reader's ${length} alternatives accepts all of the writer's values (${reason.detail})`;
      return [...next(rest, write), one("SUM_TYPE_NARROWED", path, detail)];
    }
    return this.#plain({
      reader: read,
      writer: write,
      isLenient: this.#sides.policy === "LENIENT",
      path,
      inside: next,
    });
  }

  #alternativesOf(branches: unknown, document: string): Alternatives {
    let alternatives = this.#alternatives.get(branches);
    if (alternatives === undefined) {
      const resolve = (schema: JsonSchema) => this.#sides.reader.resolved({ schema, document }).schema;
      alternatives = new Alternatives(listOf(branches), this.#sameness, resolve);
      this.#alternatives.set(branches, alternatives);
    }
    return alternatives;
  }

  #plain(pair: Pair): readonly Difference[] {
    const { reader, writer, path } = pair;
    const written = typesOf(writer);
    // No value is valid for it.
    if (written.size === 0) return [];
    const types = typesOf(reader);
    const strange = [...written].filter((type) => !types.has(type));
    if (strange.length > 0)
      return [
        one(
          "TYPE_NARROWED",
          path,
          `the reader accepts ${[...types].join(" or ") || "no type"}, but the writer allows ${strange.join(" or ")}`,
        ),
      ];
    const listed = enumDifferences(pair);
    if (listed !== null) return listed;
    return [
      ...(written.has("string") ? stringDifferences(pair) : []),
      ...(written.has("integer") ? numberDifferences(pair, written.has("number")) : []),
      ...(written.has("array") ? arrayDifferences(pair) : []),
      ...(written.has("object") ? objectDifferences(pair) : []),
      ...COMPARED_WHOLE.filter(
        (keyword) =>
          ownValue(reader, keyword) !== undefined &&
          stableJson(ownValue(reader, keyword)) !== stableJson(ownValue(writer, keyword)),
      ).map((keyword) =>
        one(
          "KEYWORD_CHANGED",
          path,
          `the reader's "${keyword}" differs from the writer's, and may reject the writer's values`,
        ),
      ),
    ];
  }
}

/** null: the reader lists no values, so that the other keywords decide. */
function enumDifferences({ reader, writer, path }: Pair): readonly Difference[] | null {
  const taken = listedValues(reader);
  if (taken === null) return null;
  const written = listedValues(writer);
  if (written === null)
    return [
      one("ENUM_ARRAY_ADDED", path, `the reader accepts only ${taken.join(", ")}, but the writer allows other values`),
    ];
  const known = new Set(taken);
  const missing = written.filter((value) => !known.has(value));
  if (missing.length === 0) return [];
  return [
    one("ENUM_ARRAY_NARROWED", path, `the reader does not accept ${missing.join(", ")}, which the writer allows`),
  ];
}
