import { expect, test } from "vitest";
import { ProblemError } from "@vitrine/api";
import { jsonValue, parseRecordLine, parseRecordsBody } from "./envelope.ts";

const NOW = 1_763_631_000_000;

function read(text: string) {
  return parseRecordsBody(Buffer.from(text), NOW).map(({ record, partition }) => ({
    key: record.key === null ? null : Buffer.from(record.key).toString(),
    value: record.value === null ? null : Buffer.from(record.value).toString(),
    headers: record.headers.map(({ key, value }) => [key, value === null ? null : Buffer.from(value).toString()]),
    ...(record.timestampMs === NOW ? {} : { ts: record.timestampMs }),
    ...(partition === null ? {} : { partition }),
  }));
}

function rejection(text: string) {
  try {
    read(text);
  } catch (error) {
    if (error instanceof ProblemError) return error.problem;
  }
  return expect.unreachable();
}

const plain = { key: null, value: "1", headers: [] };

test.each([
  [
    "a value is the bytes that were sent",
    '{"value": {"id" : 12345678901234567890} }',
    [{ ...plain, value: '{"id" : 12345678901234567890}' }],
  ],
  ["null is a tombstone", '{"value":null}', [{ ...plain, value: null }]],
  ["a tombstone has a null value", '{"key":"k","value":null,"tombstone":true}', [{ ...plain, key: "k", value: null }]],
  ["a tombstone needs no value", '{"key":"k","tombstone":true}', [{ ...plain, key: "k", value: null }]],
  ["text", '{"value_text":"h\\u00e9\\n"}', [{ ...plain, value: "hé\n" }]],
  ["base64", '{"value_b64":"aGk=","key_b64":"aw=="}', [{ ...plain, key: "k", value: "hi" }]],
  ["a string key has no quotes", '{"key":"7","value":1}', [{ ...plain, key: "7" }]],
  ["a non-string key is its JSON text", '{"key":{"a":1},"value":1}', [{ ...plain, key: '{"a":1}' }]],
  ["a null key is none", '{"key":null,"value":1}', [plain]],
  [
    "headers as an object",
    '{"headers":{"a":"b","n":null},"value":1}',
    [
      {
        ...plain,
        headers: [
          ["a", "b"],
          ["n", null],
        ],
      },
    ],
  ],
  [
    "headers as pairs may repeat",
    '{"headers":[["a","b"],["a","c"]],"value":1}',
    [
      {
        ...plain,
        headers: [
          ["a", "b"],
          ["a", "c"],
        ],
      },
    ],
  ],
  [
    "timestamps in both forms",
    '[{"timestamp":5,"value":1},{"timestamp":"2026-11-20T09:00:00Z","value":1}]',
    [
      { ...plain, ts: 5 },
      { ...plain, ts: 1_795_165_200_000 },
    ],
  ],
  ["a partition", '{"partition":3,"value":1}', [{ ...plain, partition: 3 }]],
  ["wrapped", '{"records":[{"value":1},{"value":1}]}', [plain, plain]],
  ["nothing", "[]", []],
])("%s", (_name, text, wanted) => expect(read(text)).toEqual(wanted));

test.each([
  ['{"valeu":1}', 422, "/valeu is not an envelope field", "did you mean value?"],
  ['{"offset":3,"value":1}', 422, "/offset is not an envelope field", "search?order=oldest&download=ndjson"],
  ['{"id":7}', 422, "/id is not an envelope field", "did you mean /values"],
  ['{"__proto__":{"a":1},"value":1}', 422, "/__proto__ is not an envelope field", ""],
  ['[{"value":1},{"vlaue":1}]', 422, "/1/vlaue is not an envelope field", ""],
  ["7", 422, "the body must be an envelope object", "did you mean /values?"],
  ["[7]", 422, "/0 must be an envelope object", "did you mean /values?"],
  ['{"key":"a"}', 422, "the body has no value", '"tombstone": true'],
  ['{"value":1,"value":2}', 422, "/value is specified twice", ""],
  ['{"value":1,"value_text":"a"}', 422, "/value_text cannot be combined with value", ""],
  ['{"value":1,"tombstone":true}', 422, "/tombstone cannot be true for a record with a value", ""],
  ['{"value_b64":"?"}', 422, "/value_b64 is not valid base64", ""],
  ['{"headers":{"a":1},"value":1}', 422, "/headers/a must be a string or null", "send JSON as a string"],
  ['{"headers":[["a","b","hex"]],"value":1}', 422, "/headers/0 must be", ""],
  ['{"headers":[["a","?","base64"]],"value":1}', 422, "/headers/0 is not valid base64", ""],
  ['{"headers":7,"value":1}', 422, "/headers must be an object or an array of pairs", ""],
  ['{"timestamp":-1,"value":1}', 422, "/timestamp must be milliseconds", ""],
  ['{"timestamp":"2024-02-30T10:00:00Z","value":1}', 422, "/timestamp must be milliseconds", ""],
  ['{"partition":"0","value":1}', 422, "/partition must be a partition number", ""],
  ['{"records":[],"topic":"x"}', 422, "the body has other fields besides records", ""],
  ['{"value_text":"\\ud800"}', 400, "an unpaired surrogate", ""],
  ['{"value":01}', 400, "(byte 10, line 1, column 11)", ""],
  ['{\n "value":tru}', 400, "line 2, column 13", ""],
])("%s is rejected", (text, status, detail, hint) => {
  const problem = rejection(text);
  expect(problem.status).toBe(status);
  expect(problem.detail).toContain(detail);
  expect(problem.hint ?? "").toContain(hint);
  expect(problem.side_effects).toBe("none");
});

test("a line of a stream is one envelope, never a list", () => {
  expect(Buffer.from(parseRecordLine(Buffer.from(' {"value":1}\r'), NOW).record.value!).toString()).toBe("1");
  expect(() => parseRecordLine(Buffer.from("[]"), NOW)).toThrow(ProblemError);
  expect(({} as { a?: unknown }).a).toBeUndefined();
});

test("optional fields may be null, and numbers may have all their digits", () => {
  expect(read('{"value":1,"headers":null,"timestamp":null,"partition":null,"tombstone":false}')).toEqual([plain]);
  expect(read('[{"value":1,"timestamp":0,"partition":999999999},{"value":1,"timestamp":"9007199254740991"}]')).toEqual([
    { ...plain, ts: 0, partition: 999_999_999 },
    { ...plain, ts: Number.MAX_SAFE_INTEGER },
  ]);
});

test("an envelope notes its location, its key's JSON, and whether it has its own timestamp", () => {
  const records = [{ key: "k", timestamp: 1 }, { key_b64: "" }, { key: null }, {}].map((one) => ({ ...one, value: 1 }));
  const parsed = parseRecordsBody(Buffer.from(JSON.stringify({ records })), NOW);
  expect(parsed.map(({ pointer, keyJson, record }) => ({ pointer, keyJson, own: record.hasOwnTimestamp }))).toEqual([
    { pointer: "/records/0", keyJson: Buffer.from('"k"'), own: true },
    { pointer: "/records/1", keyJson: null },
    { pointer: "/records/2" },
    { pointer: "/records/3" },
  ]);
});

test.each([
  [{ records: {} }, "/records"],
  [{ key: "a", key_b64: "" }, "/key_b64"],
  [{ key_b64: 1234 }, "/key_b64"],
  [{ value_text: 1 }, "/value_text"],
  [{ value_text: "a", value_b64: "" }, "/value_b64"],
  [{ value_text: "a", tombstone: true }, "/tombstone"],
  [{ tombstone: "true" }, "/tombstone"],
  [{ value: 1, headers: ["ab"] }, "/headers/0"],
  [{ value: 1, headers: [["a"]] }, "/headers/0"],
  [{ value: 1, headers: [[1, "b"]] }, "/headers/0"],
  [{ value: 1, headers: [["a", "", "base64", ""]] }, "/headers/0"],
  [{ value: 1, timestamp: 2 ** 53 }, "/timestamp"],
  [{ value: 1, timestamp: "1969-12-31T23:59:59Z" }, "/timestamp"],
  [{ value: 1, timestamp: "0x10" }, "/timestamp"],
  [{ value: 1, partition: 1.5 }, "/partition"],
  [{ ["/~".padEnd(101, "x")]: 1 }, "/~1~0".padEnd(103, "x")],
])("the invalid field of %j is named by a JSON Pointer", (envelope, pointer) => {
  expect(rejection(JSON.stringify(envelope))).toMatchObject({
    type: "/problems/invalid-envelope",
    errors: [{ pointer }],
  });
});

test("a hint names the format that the body appears to have", () => {
  for (const name of ["encoding", "p", "o", "ts", "k", "h", "v", "enc"])
    expect(rejection(`{"${name}":1}`).errors?.[0]?.hint).toContain("download=ndjson");
  expect([rejection(" id,name").hint, rejection("{id}").hint]).toEqual([
    expect.stringContaining("text/csv"),
    undefined,
  ]);
});

test.each([" 1", "1\n"])("the value %j is stored without its whitespace", (text) => {
  expect(jsonValue(Buffer.from(text))).toEqual(Buffer.from("1"));
});

test("base64 needs no padding, but a last character that completes no byte is rejected", () => {
  const values = ["", "YQ", "YQ==", "YWI", "YWJj"].map((text) => read(`{"value_b64":"${text}"}`)[0]!.value);
  expect(values).toEqual(["", "a", "a", "ab", "abc"]);
  for (const text of ["Y", "hello", "YWJjZ=="]) expect(rejection(`{"value_b64":"${text}"}`).status).toBe(422);
});

test.each(["plain", '{"a":"顧\\""}', "\\", '\\\\"', '"then\nanother\u0001escape'])(
  "the text %j keeps its bytes",
  (text) => {
    const { record } = parseRecordLine(Buffer.from(JSON.stringify({ key: text, value_text: text })), NOW);
    expect([record.key, record.value]).toEqual([Buffer.from(text), Buffer.from(text)]);
  },
);
