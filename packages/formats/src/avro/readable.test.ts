/**
 * Checks the compatibility rules against an independent Avro library: it must read compatible data and reject the rest.
 */
import avsc from "avsc";
import * as fc from "fast-check";
import { expect, test } from "vitest";
import { type AvroSchema, parseAvroSchema } from "./avro-schema.ts";
import { type Json, PRIMITIVES } from "./types.ts";

function parse(schema: Json): AvroSchema {
  const parsed = parseAvroSchema(JSON.stringify(schema), []);
  if (typeof parsed === "string") throw new Error(`${parsed}: ${JSON.stringify(schema)}`);
  return parsed;
}

const isReadable = (reader: Json, writer: Json) => parse(reader).differencesFrom(parse(writer)).length === 0;

test("SR32 a reader takes other primitive types only where Avro promotes them", () => {
  const taken = PRIMITIVES.flatMap((reader) =>
    PRIMITIVES.filter((writer) => writer !== reader && isReadable(reader, writer)).map(
      (writer) => `${writer} as ${reader}`,
    ),
  );
  expect(taken).toEqual([
    "int as long",
    "int as float",
    "long as float",
    "int as double",
    "long as double",
    "float as double",
    "string as bytes",
    "bytes as string",
  ]);
});

interface Typed {
  readonly schema: Json;
  readonly value: fc.Arbitrary<Json>;
  /** A union's default belongs to its first branch. */
  readonly defaultValue: fc.Arbitrary<Json>;
}

const of = (schema: Json, value: fc.Arbitrary<Json>): Typed => ({ schema, value, defaultValue: value });
const text = fc.string({ maxLength: 3 });
const NULL = of("null", fc.constant(null));
const PLAIN = [
  of("int", fc.integer({ min: -9, max: 9 })),
  of("long", fc.integer({ min: -(2 ** 40), max: 2 ** 40 })),
  of("double", fc.constantFrom(0.5, -2)),
  of("string", text),
  of("bytes", text),
  of("boolean", fc.boolean()),
] as const;

/** Types at the same path have the same name, as in two versions of a schema. */
function typeAt(path: string, depth: number): fc.Arbitrary<Typed> {
  const enums = fc
    .tuple(fc.subarray(["A", "B", "C"], { minLength: 1 }), fc.boolean())
    .map(([symbols, hasDefault]) =>
      of(
        { type: "enum", name: `Enum${path}`, symbols, ...(hasDefault ? { default: symbols[0]! } : {}) },
        fc.constantFrom(...symbols),
      ),
    );
  const fixed = fc
    .constantFrom(1, 2)
    .map((size) => of({ type: "fixed", name: `Fixed${path}`, size }, fc.constant("x".repeat(size))));
  const simple = fc.oneof({ weight: 4, arbitrary: fc.constantFrom<Typed>(...PLAIN) }, enums, fixed);
  if (depth === 0) return simple;
  const inside = typeAt(`${path}_`, depth - 1);
  const lists = inside.map(({ schema, value }) =>
    of({ type: "array", items: schema }, fc.array(value, { maxLength: 2 })),
  );
  const maps = inside.map(({ schema, value }) =>
    of({ type: "map", values: schema }, fc.dictionary(text, value, { maxKeys: 2 })),
  );
  const unions = fc
    .tuple(inside, fc.boolean())
    .filter(([{ schema }]) => !Array.isArray(schema))
    .map(([one, isNullFirst]): Typed => {
      const branches = isNullFirst ? [NULL, one] : [one, NULL];
      return {
        schema: branches.map(({ schema }) => schema),
        value: fc.oneof(...branches.map(({ value }) => value)),
        defaultValue: branches[0]!.defaultValue,
      };
    });
  return fc.oneof({ weight: 2, arbitrary: simple }, lists, maps, unions, recordAt(path, depth));
}

function recordAt(path: string, depth: number): fc.Arbitrary<Typed> {
  const fieldAt = (name: string) =>
    typeAt(`${path}${name}`, depth - 1).chain((typed) =>
      fc.option(typed.defaultValue, { nil: undefined }).map((defaultValue) => ({ name, typed, defaultValue })),
    );
  return fc
    .subarray(["a", "b", "c"])
    .chain((names) => fc.tuple(...names.map(fieldAt)))
    .map((fields) => {
      const written = fields.map(({ name, typed, defaultValue }) => ({
        name,
        type: typed.schema,
        ...(defaultValue === undefined ? {} : { default: defaultValue }),
      }));
      const value = fc.record(Object.fromEntries(fields.map(({ name, typed }) => [name, typed.value])));
      return of({ type: "record", name: `Record${path}`, fields: written }, value);
    });
}

test("SR32 another implementation reads exactly the schemas that are compatible", async () => {
  let readable = 0;
  await fc.assert(
    fc.property(recordAt("", 2), recordAt("", 2), fc.gen(), (reader, writer, draw) => {
      const theirs = avsc.Type.forSchema(reader.schema as never);
      const resolverOf = () => theirs.createResolver(avsc.Type.forSchema(writer.schema as never));
      if (!isReadable(reader.schema, writer.schema)) {
        // oxlint-disable-next-line vitest/require-to-throw-message -- avsc rejects some pairs with a TypeError
        expect(resolverOf).toThrow();
        return;
      }
      readable++;
      const bytes = parse(writer.schema).encode(draw(() => writer.value)) as Uint8Array;
      const read = theirs.fromBuffer(Buffer.from(bytes), resolverOf()) as unknown;
      expect(theirs.isValid(read)).toBe(true);
    }),
    { numRuns: 1_000 },
  );
  expect(readable).toBeGreaterThan(50);
});
