import { expect, test } from "vitest";
import { replayRoute } from "./dead-letter-replay.ts";
import { readEnvelopes } from "./edited-envelopes.ts";

test("edited records are sent verbatim, without blank lines", () => {
  const one = '{"key":"7","value":{"id":9223372036854775807,"share":1.0}}';
  expect(readEnvelopes(`${one}\r\n\n  \n{"value":2}`, ['{"key":"7"}', "{}"])).toEqual({
    ok: true,
    lines: [one, '{"value":2}'],
    hasNewKeys: false,
  });
});

test("a record with a new key leaves its partition to that key, also if it is a dead letter", () => {
  const headers = '"headers":[["__connect.errors.topic","orders"],["__connect.errors.partition","2"]]';
  const loaded = ['{"partition":1,"key":"a","value":1.0}', `{"key":"b",${headers},"value":2}`];
  const edited = loaded.map((line) => line.replace(/"key":"./, "$&-new"));
  const read = readEnvelopes([...loaded, ...edited].join("\n"), loaded);
  const routing = { target: "orders", partitionCountOf: () => 3, keepsErrorHeaders: false };
  expect(read.ok && read.lines.map((line) => replayRoute(line, routing))).toEqual(
    [
      '{"partition":1,"key":"a","value":1.0}',
      '{"key":"b","headers":[],"value":2,"partition":2}',
      '{"partition":null,"key":"a-new","value":1.0}',
      '{"key":"b-new","headers":[],"value":2,"partition":null}',
    ].map((line) => ({ topic: "orders", line })),
  );
});

test.each([
  ['{"value":1}\n{"value":', /^Line 2 is not valid JSON: /],
  ['{"value":1}\n\n[1]', /^Line 3 is not a record/],
  ["\n", /^Enter at least one record/],
])("invalid input reports its line and error: %j", (text, message) =>
  expect(readEnvelopes(text, [])).toEqual({ ok: false, message: expect.stringMatching(message) }),
);
