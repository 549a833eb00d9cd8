import { Big } from "big.js";
import * as fc from "fast-check";
import { test } from "vitest";
import { parseType } from "../language/parse.ts";
import { comparatorFor } from "../values/compare.ts";
import type { Value } from "../values/value.ts";
import { orderKeyFor, sortKeyFor } from "./sort-key.ts";

test("XV1 sort keys order and identify values as expressions do", async () => {
  const text = fc.string({ unit: fc.constantFrom("", "\0", "\x02", " ", "a", "}", "~", "\uFFFF", "😀"), maxLength: 3 });
  const long = fc.oneof(
    fc.integer({ min: -11, max: 11 }),
    fc.maxSafeInteger(),
    fc.constantFrom(-(2n ** 63n), 2n ** 60n),
  );
  const kinds: [string, fc.Arbitrary<Value>][] = [
    ["STRING", text],
    ["BIGINT", long],
    ["DOUBLE", fc.oneof(fc.double(), fc.constantFrom(0, -0, NaN, -Infinity))],
    [
      "DECIMAL(30, 12)",
      fc.tuple(fc.integer({ min: -120, max: 120 }), fc.nat(14)).map(([n, e]) => new Big(`${n}e${e - 12}`)),
    ],
    ["BYTES", fc.uint8Array({ maxLength: 2 })],
    ["ARRAY<STRING>", fc.array(fc.option(text), { maxLength: 2 })],
    ["STRUCT<a STRING, b BIGINT>", fc.tuple<[Value, Value]>(fc.option(text), fc.option(long))],
    ["MAP<STRING, BIGINT>", fc.array(fc.tuple(text, long), { maxLength: 2 }).map((entries) => new Map(entries))],
  ];
  const order = (a: string, b: string) => Buffer.compare(Buffer.from(a), Buffer.from(b));
  for (const [name, values] of kinds) {
    const type = parseType(name);
    const [compare, up, down] = [comparatorFor(type), sortKeyFor(type), orderKeyFor(type, true, false)];
    const holds = (a: Value, b: Value) => {
      const expected = Math.sign(compare(a, b));
      const isDecided = expected === 0 || order(`${up(a)}~`, up(b)) === expected;
      return isDecided && order(up(a), up(b)) === expected && order(down(b), down(a)) === expected;
    };
    await fc.assert(fc.property(fc.option(values), fc.option(values), holds), { numRuns: 200 });
  }
});
