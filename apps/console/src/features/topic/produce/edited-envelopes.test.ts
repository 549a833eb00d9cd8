import { expect, test } from "vitest";
import { readEnvelopes } from "./edited-envelopes.ts";

test("edited records go out as they stand, without the empty lines between them", () => {
  const one = '{"key":"7","value":{"id":9223372036854775807,"share":1.0}}';
  expect(readEnvelopes(`${one}\r\n\n  \n{"value":2}`)).toEqual({ ok: true, lines: [one, '{"value":2}'] });
});

test.each([
  ['{"value":1}\n{"value":', /^Line 2 is not valid JSON: /],
  ['{"value":1}\n\n[1]', /^Line 3 is not a record/],
  ["\n", /^Enter at least one record/],
])("what cannot be sent says where and why: %j", (text, fault) =>
  expect(readEnvelopes(text)).toEqual({ ok: false, fault: expect.stringMatching(fault) }),
);
