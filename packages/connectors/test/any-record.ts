/** Generates Connect schemas with matching values, for property tests. */
import type { ConnectValue, Schema } from "@vitrine/connect/plugin";
import { DATE, DECIMAL, TIME, TIMESTAMP } from "@vitrine/connect/plugin";
import * as fc from "fast-check";

interface Typed {
  readonly schema: Schema;
  readonly value: ConnectValue;
}

const whole = (bits: bigint) =>
  fc.bigInt({ min: -(2n ** (bits - 1n)), max: 2n ** (bits - 1n) - 1n }).map((value) => {
    const number = Number(value);
    return Number.isSafeInteger(number) ? number : value;
  });
const bytes = fc.uint8Array({ maxLength: 20 }).map((value) => Buffer.from(value));
const of = (schema: Schema, values: fc.Arbitrary<ConnectValue>) => values.map((value): Typed => ({ schema, value }));

const plain = fc.oneof(
  of({ type: "int8" }, whole(8n)),
  of({ type: "int16" }, whole(16n)),
  of({ type: "int32" }, whole(32n)),
  of({ type: "int64" }, whole(64n)),
  of(
    { type: "float32" },
    fc.float({ noNaN: true, noDefaultInfinity: true }).map((value) => value + 0),
  ),
  of(
    { type: "float64" },
    fc.double({ noNaN: true, noDefaultInfinity: true }).map((value) => value + 0),
  ),
  of({ type: "boolean" }, fc.boolean()),
  of(
    { type: "string" },
    fc.string({ unit: "binary" }).filter((text) => text.isWellFormed()),
  ),
  of({ type: "bytes" }, bytes),
  of({ type: "int32", name: DATE, version: 1 }, whole(32n)),
  of({ type: "int32", name: TIME, version: 1 }, fc.nat(86_399_999)),
  of({ type: "int64", name: TIMESTAMP, version: 1 }, whole(50n)),
  of(
    { type: "bytes", name: DECIMAL, version: 1, parameters: { scale: "2" } },
    bytes.filter(({ length }) => length > 0),
  ),
);

const optional = (inner: fc.Arbitrary<Typed>): fc.Arbitrary<Typed> =>
  fc
    .tuple(inner, fc.constantFrom("needed", "there", "null"))
    .map(([{ schema, value }, how]) =>
      how === "needed"
        ? { schema, value }
        : { schema: { ...schema, optional: true }, value: how === "null" ? null : value },
    );

const { value: anything } = fc.letrec<{ readonly value: Typed; readonly record: Typed }>((tie) => ({
  value: fc.oneof(
    { maxDepth: 3, withCrossShrink: true },
    plain,
    tie("value").map(({ schema, value }): Typed => ({
      schema: { type: "array", items: schema },
      value: [value, value],
    })),
    fc.tuple(tie("value"), fc.string()).map(([{ schema, value }, name]): Typed => ({
      schema: { type: "map", keys: { type: "string" }, values: schema },
      value: Object.fromEntries([[name, value]]),
    })),
    tie("record"),
  ),
  record: recordOf(optional(tie("value"))),
}));

function recordOf(members: fc.Arbitrary<Typed>): fc.Arbitrary<Typed> {
  return fc.array(members, { minLength: 1, maxLength: 5 }).map((all) => ({
    schema: { type: "struct", fields: all.map(({ schema }, at) => ({ field: `f${at}`, schema })) },
    value: Object.fromEntries(all.map(({ value }, at) => [`f${at}`, value])),
  }));
}

export const anyRecord: fc.Arbitrary<Typed> = recordOf(optional(anything));

export function sampleRecords(count: number, seed: number): Promise<readonly Typed[]> {
  return fc.sample(anyRecord, { numRuns: count, seed });
}
