import { jsonOf } from "@vitrine/connect/plugin";
import { startSource } from "@vitrine/connect/testing";
import { seededRandom } from "@vitrine/core";
import { expect, test } from "vitest";
import { avroRecordSet } from "./avro-generator.ts";
import { datagenSource } from "./datagen-source.ts";

const schemaWith = (type: unknown) => JSON.stringify({ type: "record", name: "r", fields: [{ name: "f", type }] });
const typed = (type: string, args: unknown, more = {}) => ({ type, "arg.properties": args, ...more });

function values(type: unknown, count = 200) {
  const { make } = avroRecordSet(schemaWith(type));
  const random = seededRandom(1);
  return Array.from({ length: count }, (_, iteration) => make(random, { iteration, nowMs: 0 })["f"]!);
}

test.each([
  [typed("int", { iteration: { start: 1, restart: 4 } }), [1, 2, 3, 1, 2]],
  [typed("long", { iteration: { start: 10, restart: 0, step: -4, initial: 6 } }), [6, 2, 8, 4, 10]],
  [typed("double", { iteration: { start: 0.5, step: 0.25 } }), [0.5, 0.75, 1]],
  [typed("boolean", { iteration: { start: false } }), [false, true, false]],
  [typed("string", { iteration: { start: 7 }, prefix: "n-", suffix: "!" }), ["n-7!", "n-8!"]],
])("IO21 iteration: %j", (type, expected) => expect(values(type, expected.length)).toEqual(expected));

test.each([
  [typed("int", { range: { min: -1, max: 2 } }), ["-1", "0", "1"]],
  [typed("boolean", { odds: 1 }), ["true"]],
  [
    ["null", typed("string", { options: ["a", "b"] })],
    ['"a"', '"b"', "null"],
  ],
  [
    [typed("int", { options: [1] }), typed("string", { options: ["a"] })],
    ['{"int":1,"string":null}', '{"int":null,"string":"a"}'],
  ],
  [typed("array", { length: { min: 1, max: 3 } }, { items: typed("int", { options: [0] }) }), ["[0,0]", "[0]"]],
  [typed("map", { length: 1, keys: { options: ["k"] } }, { values: "null" }), ['{"k":null}']],
  [typed("record", { options: [{ a: 1 }] }, { name: "s", fields: [{ name: "a", type: "long" }] }), ['{"a":1}']],
  [
    typed("bytes", { range: { min: 12.5, max: 12.501 } }, { logicalType: "decimal", precision: 4, scale: 2 }),
    ['"BOI="'],
  ],
  [["null", "r"], ["null"]],
])("IO21 exactly the allowed values: %j", (type, expected) => {
  expect([...new Set(values(type).map(jsonOf))].toSorted()).toEqual(expected);
});

test.each([
  "User_[1-9]{0,1}",
  "[A-Z]{2}\\d{6}",
  "(ab|c+)*\\.[^a-y]?",
  "^\\[[\\w-]{3,}\\]$",
  "https://www[.]a[.]b/(?:x|é).",
])("IO21 strings match the regex %s", (regex) => {
  const texts = values(typed("string", { regex })) as string[];
  expect(texts.filter((text) => !new RegExp(`^(?:${regex})$`).test(text))).toEqual([]);
  expect(new Set(texts).size).toBeGreaterThan(5);
});

test.each([
  [typed("int", { range: { min: 5, max: 5 } }), "field f: the min of range must be less than its max"],
  [typed("int", { range: { max: 3e9 } }), "max 3000000000 does not fit into 32 bits"],
  [typed("int", { options: ["a"] }), 'the option "a" is not a valid int'],
  [typed("string", { options: { file: "x" } }), "option files are not supported"],
  [typed("string", { regexp: "a" }), "does not support regexp"],
  [typed("string", { regex: "(a{1000}){1000}" }), "more than 100000 characters"],
  [typed("string", { regex: "(?=a)" }), "has an unsupported (?="],
  [typed("array", { length: 9999 }, { items: typed("string", { length: 9999 }) }), "more than 1000000 values"],
  ["r", "r contains itself"],
])("IO21 %j is rejected", (type, message) => expect(() => values(type)).toThrow(message));

test("IO21 schema.string with a key field and comments; quickstart names in any case", async () => {
  const common = { "kafka.topic": "t", "max.interval": "0", iterations: "1" };
  const schema = `// a comment\n${schemaWith(typed("string", { options: ["http://a"] }))}`;
  const source = await startSource(datagenSource, { ...common, "schema.string": schema, "schema.keyfield": "f" });
  expect(await source.next(1)).toMatchObject([{ key: { value: "http://a" }, value: { value: { f: "http://a" } } }]);
  const users = await startSource(datagenSource, { ...common, quickstart: "Users", "schema.keyfield": "gender" });
  expect((await users.next(1))[0]!.key!.value).toMatch(/MALE|OTHER/);
  await expect(startSource(datagenSource, common)).rejects.toThrow("set exactly one of quickstart");
  await expect(startSource(datagenSource, { ...common, quickstart: "users", "schema.keyfield": "x" })).rejects.toThrow(
    "no field x",
  );
});
