import { expect, test } from "vitest";
import { parseIsoTime } from "@vitrine/app-server/iso-time";
import { escapeBytes, table } from "@vitrine/app-server/terminal-text";
import { fetchFor } from "./credentials.ts";
import { locateCluster } from "./locate-cluster.ts";
import { lineReader } from "./produce/input-reader.ts";
import { checkFirstLine, type InputOptions, toEnvelope } from "./produce/input-record.ts";

test("--url comes before VITRINE_URL, and so does --data-dir", () => {
  const env = { VITRINE_URL: "http://b/kafka/", VITRINE_TOKEN: "t" };
  expect(locateCluster({ url: "a:1", token: "u" }, env)).toEqual({
    ok: true,
    value: { url: "http://a:1", token: "u" },
  });
  expect(locateCluster({}, env)).toEqual({ ok: true, value: { url: "http://b/kafka", token: "t" } });
  expect(locateCluster({ dataDir: "nowhere" }, env)).toMatchObject({ message: expect.stringContaining("nowhere") });
  expect(locateCluster({ url: "kafka://a" }, env).ok).toBe(false);
});

test("passwords and API tokens are sent only over TLS or to this machine", async () => {
  const login = { username: "alice", password: "secret" };
  for (const credentials of [{ token: "vitrine_api_1" }, { token: null, login }]) {
    await expect(fetchFor({ url: "http://kafka.invalid", ...credentials })).rejects.toThrow("is not encrypted");
    for (const url of ["https://kafka.invalid", "http://localhost:1"])
      await expect(fetchFor({ url, ...credentials })).resolves.toBeTypeOf("function");
  }
  await expect(fetchFor({ url: "http://kafka.invalid", token: "start-up" })).resolves.toBeTypeOf("function");
});

test.each<[InputOptions, string, (string | RegExp)[]]>([
  [{}, "\xef\xbb\xbfa\r\n\nb", ["a", "", "b"]],
  [{}, "a\nZo\xeb\nb", ["a", /^line 2 is not valid UTF-8.*--charset windows-1252.*--format bytes$/]],
  [{ charset: "latin1" }, "Zo\xeb\r", ["Zo\xc3\xab"]],
  [{ format: "bytes" }, "\xff\r\n\0", ["\xff\r", "\0"]],
  [{ format: "ndjson" }, " 1\r\n\r\n{\n2", ["1", /not valid JSON/]],
  [{ format: "whole" }, "a\r\nb\n", ["a\r\nb\n"]],
  [{ format: "whole" }, "", [""]],
])("with %j, the input %j has the values %j", (options, input, expected) => {
  const reader = lineReader(options);
  const items = [...reader.read(Buffer.from(input, "latin1"))];
  if (!items.some((item) => "message" in item)) items.push(...reader.read("end"));
  const values = items.map((item) => {
    if ("message" in item) return item.message;
    const bytes = Buffer.from(item.bytes);
    if (item.form === "value") return bytes.toString("latin1");
    const { value_b64: base64 = "", value_text: text } = JSON.parse(String(bytes)) as Record<
      string,
      string | undefined
    >;
    return (text === undefined ? Buffer.from(base64, "base64") : Buffer.from(text)).toString("latin1");
  });
  expect(values).toEqual(expected.map((one): unknown => (typeof one === "string" ? one : expect.stringMatching(one))));
});

test.each(["lines", "whole"] as const)("a record of --format %s is bounded", (format) => {
  const items = [...lineReader({ format }).read(Buffer.alloc(2 ** 24 + 2, "x").fill("\n", 2 ** 24 + 1))];
  expect(items).toMatchObject([{ line: 1, message: expect.stringMatching(/16 MiB|16777216 bytes/) }]);
});

const envelopes: InputOptions = { format: "envelopes" };

test.each<[string, InputOptions, string]>([
  ["7=", { keySeparator: "=", keySchema: "1", tombstone: true }, '{"key":7,"tombstone":true}'],
  ['{"value": 9007199254740993}', envelopes, '{"value":9007199254740993}'],
  ['{"partition":1,"value":1}', envelopes, '{"partition":1,"value":1}'],
  ['{"partition":1,"offset":0,"value":1}', envelopes, '{"value_b64":"MQ=="}'],
  [
    '{"headers":{"a":null},"value":1}',
    { ...envelopes, header: [["b", "2"]] },
    '{"headers":[["a",null],["b","2"]],"value":1}',
  ],
  ['{"value":null}', envelopes, '{"value":null}'],
])("the line %j with %j", (line, options, envelope) => {
  expect(toEnvelope(Buffer.from(line), options)).toBe(envelope);
});

test.each([
  ['{"value":"\xff"}', "not valid UTF-8"],
  ['{"value":1', "one JSON object per line"],
  ['{"id":1}', 'unknown field "id"'],
  ['{"value":1,"schema":{}}', "pass --schema"],
])("the envelope %j is rejected", (line, message) => {
  expect(() => toEnvelope(Buffer.from(line, "latin1"), envelopes)).toThrow(message);
});

test("output of consume --json is not stored as values by accident", () => {
  const line = Buffer.from('{"topic":"a","partition":0,"offset":0,"timestamp":1,"value":1}');
  expect(() => checkFirstLine(line, {})).toThrow("--format envelopes");
  expect(() => checkFirstLine(line, { format: "lines" })).not.toThrow();
});

test("names and values cannot control the terminal", () => {
  expect(
    table([
      ["GROUP", "N"],
      ["a\u001b\n", null],
    ]),
  ).toBe("GROUP      N\na\\u001b\\n  -");
  expect(escapeBytes(Buffer.from([0x61, 0x9b, 0x1b]))).toBe("a\\x9b\\x1b");
});

test.each([
  ["2028-02-29", Date.UTC(2028, 1, 29)],
  ["2026-03-01T00:30:00+02:00", Date.UTC(2026, 1, 28, 22, 30)],
  ["2026-11-20 09:00", new Date(2026, 10, 20, 9).getTime()],
  ["2026-02-29", null],
  ["2026-13-01", null],
  ["2026-11-20T25:00", null],
  ["1969-01-01", null],
])("the time %s is %s", (text, ms) => {
  expect(parseIsoTime(text)).toBe(ms);
});
