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
import { SchemaEquality } from "./schema-equality.ts";
import { difference, type Pair } from "./schema-pair.ts";
import { listedValues, typesOf } from "./types-of.ts";

export interface Sides {
  readonly reader: Documents;
  readonly writer: Documents;
  readonly policy: NonNullable<CompatibilityOptions["compatibilityPolicy"]>;
}

const DEPTH_MAX = 100;
/** A longer comparison is reported as TOO_COMPLEX. */
const STEPS_MAX = 100_000;
/** These keywords must be equal, because the comparison cannot determine which of two values is stricter. */
const COMPARED_FOR_EQUALITY = [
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
  /** Results by reader and writer. A pair counts as compatible while it is being compared, which ends recursion. */
  readonly #known = new Map<JsonSchema, Map<JsonSchema, readonly Difference[]>>();
  readonly #equality: SchemaEquality;
  /** The parts of each merged writer schema. A value that is valid for the merged schema is valid for every part. */
  readonly #parts = new WeakMap<object, readonly Located[]>();
  readonly #alternatives = new Map<unknown, Alternatives>();
  #steps = 0;

  constructor(sides: Sides) {
    this.#sides = sides;
    this.#equality = new SchemaEquality(sides.reader, sides.writer);
  }

  compare(toRead: Located, written: Located, path: string, depth: number): readonly Difference[] {
    const reader = this.#sides.reader.resolved(toRead);
    const writer = this.#sides.writer.resolved(written);
    if (reader.schema === true || writer.schema === false) return [];
    if (depth > DEPTH_MAX || ++this.#steps > STEPS_MAX)
      return [difference("TOO_COMPLEX", path, "the schemas are too deep or too large to be compared")];
    if (this.#isInWriter(toRead, written)) return [];
    if (reader.schema === false)
      return [difference("NOT_ALLOWED", path, "the reader allows no value here, but the writer does")];
    const known = this.#known.getOrInsertComputed(reader.schema, () => new Map<JsonSchema, readonly Difference[]>());
    const before = known.get(writer.schema);
    if (before !== undefined) return before;
    known.set(writer.schema, []);
    const found = this.#combined(reader, writer, path, depth);
    known.set(writer.schema, found);
    return found;
  }

  /** Whether the writer, or a part that it was merged from, is identical to the reader. */
  #isInWriter(reader: Located, writer: Located): boolean {
    const parts = typeof writer.schema === "object" ? this.#parts.get(writer.schema) : undefined;
    return (parts ?? [writer]).some((part) => this.#equality.isSame(reader, part));
  }

  /**
   * Expands `allOf`, `anyOf` and `oneOf`, the writer's first, because the reader must accept each of its alternatives.
   */
  #combined(reader: Located, writer: Located, path: string, depth: number): readonly Difference[] {
    const read = typeof reader.schema === "boolean" ? {} : reader.schema;
    const write = typeof writer.schema === "boolean" ? {} : writer.schema;
    const next = (a: JsonSchema, b: JsonSchema, at = path) =>
      this.compare({ schema: a, document: reader.document }, { schema: b, document: writer.document }, at, depth + 1);
    const parts = this.#parts.get(write) ?? [writer];
    if ("allOf" in write) {
      const { allOf, ...rest } = write;
      const all = listOf(allOf).map((schema) => ({ schema, document: writer.document }));
      const merged = all
        .map((part) => this.#sides.writer.resolved(part).schema)
        .reduce((a, b) => mergeSchemas(a, b), rest);
      if (typeof merged === "object") this.#parts.set(merged, [...parts, ...all]);
      return next(read, merged);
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
      return [...next(rest, write), difference("SUM_TYPE_NARROWED", path, detail)];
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
    const resolve = (schema: JsonSchema) => this.#sides.reader.resolved({ schema, document }).schema;
    return this.#alternatives.getOrInsertComputed(
      branches,
      () => new Alternatives(listOf(branches), this.#equality, resolve),
    );
  }

  #plain(pair: Pair): readonly Difference[] {
    const { reader, writer, path } = pair;
    const written = typesOf(writer);
    // The writer allows no value.
    if (written.size === 0) return [];
    const types = typesOf(reader);
    const unaccepted = [...written].filter((type) => !types.has(type));
    if (unaccepted.length > 0)
      return [
        difference(
          "TYPE_NARROWED",
          path,
          `the reader accepts ${[...types].join(" or ") || "no type"}, but the writer allows ${unaccepted.join(" or ")}`,
        ),
      ];
    const listed = enumDifferences(pair);
    if (listed !== null) return listed;
    return [
      ...(written.has("string") ? stringDifferences(pair) : []),
      ...(written.has("integer") ? numberDifferences(pair, written.has("number")) : []),
      ...(written.has("array") ? arrayDifferences(pair) : []),
      ...(written.has("object") ? objectDifferences(pair) : []),
      ...COMPARED_FOR_EQUALITY.filter(
        (keyword) =>
          ownValue(reader, keyword) !== undefined &&
          stableJson(ownValue(reader, keyword)) !== stableJson(ownValue(writer, keyword)),
      ).map((keyword) =>
        difference(
          "KEYWORD_CHANGED",
          path,
          `the reader's "${keyword}" differs from the writer's, and may reject the writer's values`,
        ),
      ),
    ];
  }
}

/** Null if the reader has neither `enum` nor `const`. */
function enumDifferences({ reader, writer, path }: Pair): readonly Difference[] | null {
  const accepted = listedValues(reader);
  if (accepted === null) return null;
  const written = listedValues(writer);
  if (written === null)
    return [
      difference(
        "ENUM_ARRAY_ADDED",
        path,
        `the reader accepts only ${accepted.join(", ")}, but the writer allows other values`,
      ),
    ];
  const known = new Set(accepted);
  const missing = written.filter((value) => !known.has(value));
  if (missing.length === 0) return [];
  return [
    difference(
      "ENUM_ARRAY_NARROWED",
      path,
      `the reader does not accept ${missing.join(", ")}, which the writer allows`,
    ),
  ];
}
