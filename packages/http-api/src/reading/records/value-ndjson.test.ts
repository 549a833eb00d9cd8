import * as fc from "fast-check";
import { expect, test } from "vitest";
import { VALUE_FORMATS, valueText } from "./format.ts";
import { valueNdjson } from "./value-ndjson.ts";

/** Plain text, JSON, escapes, binary data, and near misses of each. */
const value = fc.oneof(
  fc.constant(null),
  fc.uint8Array({ maxLength: 20 }),
  fc.json({ maxDepth: 2 }).map((text) => Buffer.from(text)),
  fc
    .string({ unit: fc.constantFrom(...Array.from('ab {}[]"\\\n\r\t\u0001\u007f\u0080é𝄞019-.tfn')), maxLength: 20 })
    .map((text) => Buffer.from(text)),
);

test("each value is one line, identical to its individual encoding", async () => {
  await fc.assert(
    fc.property(fc.array(value, { maxLength: 12 }), fc.constantFrom(...VALUE_FORMATS), (values, format) => {
      // The values share a buffer, as in a fetch response.
      const all = Buffer.concat(values.map((one) => one ?? Buffer.alloc(0)));
      let at = 0;
      const records = values.map((one) => ({ value: one && all.subarray(at, (at += one.length)) }));
      const lines = values.map((one) => `${one === null ? "null" : valueText(one, format).json}\n`).join("");
      expect(Buffer.from(valueNdjson(records, format)).toString()).toBe(lines);
    }),
    { numRuns: 5_000 },
  );
});
