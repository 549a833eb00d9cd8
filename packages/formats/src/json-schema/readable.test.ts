/** Checks with Ajv that a compatible reader schema accepts every value that the writer schema accepts. */
import { Ajv } from "ajv";
import * as fc from "fast-check";
import { expect, test } from "vitest";
import { type JsonSchemaText, parseJsonSchema } from "./json-schema.ts";

type Schema = boolean | { readonly [keyword: string]: unknown };

function parse(schema: Schema): JsonSchemaText {
  const parsed = parseJsonSchema(JSON.stringify(schema), []);
  if (typeof parsed === "string") throw new Error(parsed);
  return parsed;
}

function isReadable(reader: Schema, writer: Schema): boolean {
  return parse(reader).differencesFrom(parse(writer), { compatibilityPolicy: "STRICT" }).length === 0;
}

const few = fc.integer({ min: 0, max: 3 });
const optional = { requiredKeys: ["type"] } satisfies { requiredKeys: ["type"] };

/** Schemas of a few keywords each, so that many pairs of them are comparable. */
const schemas = fc.letrec<{ schema: Schema }>((tie) => ({
  schema: fc.oneof(
    { maxDepth: 3 },
    fc.constantFrom<Schema>(true, {}, { type: "string" }, { type: ["string", "null"] }, { type: "number" }),
    fc.record({ enum: fc.uniqueArray(fc.constantFrom("x", 1, null), { minLength: 1 }) }),
    fc.record({ const: fc.constantFrom("x", 1) }),
    fc.record(
      {
        type: fc.constantFrom("integer", "number"),
        minimum: few,
        maximum: few,
        exclusiveMaximum: few,
        multipleOf: fc.constantFrom(1, 2),
      },
      optional,
    ),
    fc.record(
      { type: fc.constant("string"), minLength: few, maxLength: few, pattern: fc.constantFrom("^x", "y$") },
      optional,
    ),
    fc.record(
      { type: fc.constant("array"), items: tie("schema"), minItems: few, maxItems: few, uniqueItems: fc.boolean() },
      optional,
    ),
    fc.record({ anyOf: fc.array(tie("schema"), { minLength: 1, maxLength: 2 }) }),
    fc.record({ allOf: fc.array(tie("schema"), { minLength: 1, maxLength: 2 }) }),
    fc.record({ not: tie("schema") }),
    fc.record(
      {
        type: fc.constant("object"),
        properties: fc.dictionary(fc.constantFrom("a", "b"), tie("schema"), { maxKeys: 2 }),
        patternProperties: fc.dictionary(fc.constantFrom("^a", "^c"), tie("schema"), { maxKeys: 1 }),
        required: fc.subarray(["a", "b"]),
        additionalProperties: fc.oneof(fc.boolean(), tie("schema")),
        minProperties: few,
        maxProperties: few,
      },
      optional,
    ),
  ),
})).schema;

/** Replaces the subschema at position `at` with `piece`, and counts the positions. */
function graft(schema: Schema, piece: Schema, at: number): { readonly grafted: Schema; readonly positions: number } {
  let positions = 0;
  const change = (one: Schema): Schema => {
    if (positions++ === at) return piece;
    if (typeof one === "boolean") return one;
    return Object.fromEntries(Object.entries(one).map(([keyword, member]) => [keyword, inside(keyword, member)]));
  };
  const inside = (keyword: string, member: unknown): unknown => {
    switch (keyword) {
      case "items":
      case "not":
      case "additionalProperties":
        return change(member as Schema);
      case "anyOf":
      case "allOf":
        return (member as readonly Schema[]).map(change);
      case "properties":
      case "patternProperties":
        return Object.fromEntries(Object.entries(member as object).map(([name, one]) => [name, change(one as Schema)]));
      default:
        return member;
    }
  };
  const grafted = change(schema);
  return { grafted, positions };
}

/** A schema and its next version. */
const versions = fc.tuple(schemas, schemas, fc.nat()).map(([writer, piece, at]) => {
  const { positions } = graft(writer, piece, -1);
  return { writer, reader: graft(writer, piece, at % positions).grafted };
});

const SCALARS = ["", "x", "xyzy", -1, 0, 1, 2, 4, 0.5, null, true];
const MEMBERS = [undefined, "x", 1, null];
const VALUES: readonly unknown[] = [
  ...SCALARS,
  [],
  [1],
  ["x"],
  [1, 1],
  ["x", null],
  [2, "xyzy", 0.5],
  [["x"]],
  // JSON omits undefined members.
  ...MEMBERS.flatMap((a) =>
    MEMBERS.flatMap((b) => MEMBERS.map((c) => JSON.parse(JSON.stringify({ a, b, c })) as object)),
  ),
];

test("SR41 a compatible reader accepts every value of the writer", async () => {
  let [readable, written] = [0, 0];
  await fc.assert(
    fc.property(versions, ({ reader, writer }) => {
      if (!isReadable(reader, writer)) return;
      readable++;
      const ajv = new Ajv({ strict: false });
      const [isWritten, isRead] = [ajv.compile(writer), ajv.compile(reader)];
      for (const value of VALUES.filter((one) => isWritten(one))) {
        written++;
        expect(isRead(value), `${JSON.stringify(value)} of ${JSON.stringify(writer)}`).toBe(true);
      }
    }),
    { numRuns: 1_000 },
  );
  expect(readable).toBeGreaterThan(100);
  expect(written).toBeGreaterThan(300);
});

test("SR41 every schema is compatible with itself", async () => {
  await fc.assert(
    fc.property(schemas, (schema) => {
      expect(isReadable(schema, schema)).toBe(true);
    }),
    { numRuns: 500 },
  );
});
