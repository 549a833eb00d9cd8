import { expect, test } from "vitest";
import { readEnvelopes } from "./edited-envelopes.ts";

test("edited records are sent verbatim, without blank lines", () => {
  const one = '{"key":"7","value":{"id":9223372036854775807,"share":1.0}}';
  expect(readEnvelopes(`${one}\r\n\n  \n{"value":2}`)).toEqual({ ok: true, lines: [one, '{"value":2}'] });
});

test.each([
  ['{"value":1}\n{"value":', /^Line 2 is not valid JSON: /],
  ['{"value":1}\n\n[1]', /^Line 3 is not a record/],
  ["\n", /^Enter at least one record/],
])("invalid input reports its line and error: %j", (text, message) =>
  expect(readEnvelopes(text)).toEqual({ ok: false, message: expect.stringMatching(message) }),
);
