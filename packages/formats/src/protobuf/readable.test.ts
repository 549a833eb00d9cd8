/**
 * Checks that a compatible reader decodes the writer's bytes without error, and that shared fields keep their values.
 */
import * as fc from "fast-check";
import { expect, test } from "vitest";
import { parseProtobufSchema, type ProtobufSchema } from "./protobuf-schema.ts";

function parse(text: string): ProtobufSchema {
  const parsed = parseProtobufSchema(text, []);
  if (typeof parsed === "string") throw new Error(`${parsed}: ${text}`);
  return parsed;
}

/** Values in JSON form. Bytes must be valid UTF-8, because a reader may decode them as a string. */
const VALUES = {
  int32: [0, 7],
  int64: ["0", "7"],
  bool: [false, true],
  sint32: [-7, 0],
  fixed32: [7],
  double: [0.5],
  string: ["", "text"],
  bytes: ["dGV4dA=="],
  Colour: ["RED", "GREEN"],
  Line: [{ count: 2 }],
  "map<string, int32>": [{ x: 7 }],
} as const;
type Kind = keyof typeof VALUES;
const KINDS = Object.keys(VALUES) as readonly Kind[];

interface Field {
  readonly number: number;
  readonly kind: Kind;
  readonly place: "" | "optional" | "repeated" | "oneof";
}

const fields = fc
  .uniqueArray(
    fc.record({
      number: fc.integer({ min: 1, max: 4 }),
      kind: fc.constantFrom(...KINDS),
      place: fc.constantFrom("", "", "optional", "repeated", "oneof"),
    }),
    { selector: ({ number }) => number, maxLength: 4 },
  )
  // A map cannot have a label or be in a oneof.
  .map((all) => all.map((field): Field => (field.kind.startsWith("map") ? { ...field, place: "" } : field)));

/** A message and its next version, which shares some of its fields. */
const versions = fc.tuple(fields, fields, fc.subarray([1, 2, 3, 4])).map(([written, others, kept]) => ({
  written,
  known: [
    ...written.filter(({ number }) => kept.includes(number)),
    ...others.filter(({ number }) => !kept.includes(number)),
  ],
}));

const nameOf = ({ number }: Field) => `field${number}`;

function schemaOf(all: readonly Field[]): ProtobufSchema {
  const line = (field: Field) => `${field.kind} ${nameOf(field)} = ${field.number};`;
  const alone = all.filter(({ place }) => place !== "oneof").map((field) => `${field.place} ${line(field)}`);
  const together = all.filter(({ place }) => place === "oneof").map(line);
  const oneof = together.length === 0 ? "" : `oneof choice { ${together.join(" ")} }`;
  return parse(`syntax = "proto3"; message Order { ${alone.join(" ")} ${oneof} }
    message Line { int32 count = 1; } enum Colour { RED = 0; GREEN = 1; }`);
}

/** Sets at most one field of each oneof. */
function valueOf(all: readonly Field[], pick: number): Record<string, unknown> {
  const chosen = all.filter(({ place }) => place === "oneof")[pick % 2];
  const written = all.filter((field) => field.place !== "oneof" || field === chosen);
  return Object.fromEntries(
    written.map((field) => {
      const values = VALUES[field.kind];
      const value = values[pick % values.length];
      return [nameOf(field), field.place === "repeated" ? [value, value] : value];
    }),
  );
}

test("SR51 a compatible reader decodes the bytes, and shared fields keep their values", async () => {
  let [readable, kept] = [0, 0];
  await fc.assert(
    fc.property(versions, fc.nat({ max: 3 }), ({ known, written }, pick) => {
      const [reader, writer] = [schemaOf(known), schemaOf(written)];
      if (reader.differencesFrom(writer).length > 0) return;
      readable++;
      const bytes = writer.encode(valueOf(written, pick)) as Uint8Array;
      const [before, after] = [writer.decode(bytes), reader.decode(bytes)];
      expect(after).not.toHaveProperty("detail");
      // Shared fields are the same objects.
      for (const field of written.filter((one) => known.includes(one))) {
        kept++;
        const valueIn = (read: typeof before) =>
          Reflect.get(Reflect.get(read, "value") as object, nameOf(field)) as unknown;
        expect(valueIn(after)).toEqual(valueIn(before));
      }
    }),
    { numRuns: 2_000 },
  );
  expect(readable).toBeGreaterThan(200);
  expect(kept).toBeGreaterThan(200);
});
