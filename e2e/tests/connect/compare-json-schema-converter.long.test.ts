/** Connect's JSON Schema converter against Confluent's Python serializer and deserializer. */
import { execFile } from "node:child_process";
import { join } from "node:path";
import { promisify } from "node:util";
import { checked, jsonOf, parseJson } from "@vitrine/connect/plugin";
import { afterAll, beforeAll, expect, test } from "vitest";
import converters from "../../../packages/connectors/src/registry-converters/index.ts";
import { sampleRecords } from "../../../packages/connectors/test/any-record.ts";
import { type RegistryServer, serveRegistry } from "../../../packages/connectors/test/registry-server.ts";
import { findPython } from "../../references/clients/python.ts";
import { describeWith } from "../../fixtures/system/prerequisite.ts";
import { ROOT } from "../../tools/run-command.ts";

const SEED = Number(process.env["VITRINE_TEST_SEED"] ?? 1);
const RECORDS = 150;

const objectOf = (properties: object, more: object = {}) => ({ title: "T", type: "object", properties, ...more });
const [text, number, integer] = [{ type: "string" }, { type: "number" }, { type: "integer" }];

/** Schemas that people write, each with values that a sink must get unchanged. */
const FOREIGN: readonly (readonly [schema: object, ...jsons: string[]])[] = [
  [objectOf({ a: integer }), '{"a":9223372036854775807}', '{"a":18446744073709551616}', '{"a":1,"extra":{"b":[]}}'],
  [objectOf({ a: number }), '{"a":-0.0}', '{"a":5e-324}', '{"a":1.7976931348623157e308}', '{"a":9007199254740993}'],
  [
    objectOf({ a: text, constructor: text }),
    '{"a":"é😀\\u0000\\ud800","constructor":"c"}',
    '{"a":"","constructor":"","__proto__":1}',
  ],
  [objectOf({ a: { type: ["string", "integer", "null"] } }), '{"a":"1"}', '{"a":1}', '{"a":null}'],
  [objectOf({ a: text }, { allOf: [objectOf({ b: integer })] }), '{"a":"x","b":2}'],
  [objectOf({ a: text }, { patternProperties: { "^x-": number } }), '{"a":"x","x-y":1.5}'],
  [objectOf({ a: { type: "array", items: { $ref: "#" } } }), '{"a":[{"a":[]},{}]}'],
  [objectOf({ a: { type: "array", prefixItems: [text, integer] } }), '{"a":["x",1,null]}'],
  [objectOf({ a: { type: "object", additionalProperties: integer } }), '{"a":{"2":2,"1":1,"":0}}'],
  [objectOf({ a: { enum: ["x", 1, null] }, b: { type: "string", default: 0 } }), '{"a":1,"b":"x"}'],
  [{ title: "T", type: "array", items: { oneOf: [{ type: "null" }, number] } }, "[null,0.1,3]"],
];

describeWith(findPython(), "the JSON Schema converter with Python", ({ program }) => {
  let server: RegistryServer;
  beforeAll(async () => void (server = await serveRegistry()));
  afterAll(() => server[Symbol.asyncDispose]());

  const open = (settings: Readonly<Record<string, string>> = {}) =>
    converters
      .find(({ aliases }) => aliases?.includes("JsonSchema"))!
      .create(new Map(Object.entries({ "schema.registry.url": server.url, ...settings })), "value");

  async function serialized(cases: readonly object[]): Promise<readonly Buffer[]> {
    const script = join(ROOT, "e2e/references/comparisons/json-schema/serializers.py");
    const running = promisify(execFile)(program, [script, server.url], { maxBuffer: 64 * 1024 * 1024 });
    running.child.stdin!.end(cases.map((one) => JSON.stringify(one)).join("\n"));
    const lines = (await running).stdout.trim().split("\n");
    expect(lines).toHaveLength(cases.length);
    return lines.map((line) => Buffer.from(line, "base64"));
  }

  test("IO93 Python validates and reads what a source wrote, and a sink gets it back from Python", async () => {
    const [converter, records] = [open(), await sampleRecords(RECORDS, SEED)];
    const cases = [];
    for (const [at, record] of records.entries()) {
      const bytes = await converter.fromConnect(`own-${at}`, record);
      cases.push({ topic: `own-${at}`, record: Buffer.from(bytes!).toString("base64") });
    }
    for (const [at, bytes] of (await serialized(cases)).entries()) {
      const { schema } = records[at]!;
      // As in Java, a float32 is written with its shortest digits.
      const value = checked(schema, records[at]!.value);
      expect(JSON.parse(bytes.toString("utf8", 5))).toEqual(JSON.parse(jsonOf(value)));
      expect(await converter.toConnect(`own-${at}`, bytes)).toEqual({ schema, value });
    }
  });

  test("IO97 a sink gets what Python wrote, and Python reads it when a source writes it again", async () => {
    const cases = FOREIGN.flatMap(([schema, ...jsons], at) =>
      jsons.map((json) => ({ topic: `foreign-${at}`, schema: JSON.stringify(schema), json })),
    );
    const converter = open({ "use.latest.version": "true" });
    const written = await serialized(cases);
    const copies = [];
    for (const [at, { topic, json }] of cases.entries()) {
      const read = await converter.toConnect(topic, written[at]!);
      expect(read.value, json).toEqual(parseJson(json));
      copies.push({ topic, record: Buffer.from((await converter.fromConnect(topic, read))!).toString("base64") });
    }
    const valueOf = (bytes: Buffer) => parseJson(bytes.toString("utf8", 5));
    expect((await serialized(copies)).map(valueOf)).toEqual(written.map(valueOf));
  });
});
