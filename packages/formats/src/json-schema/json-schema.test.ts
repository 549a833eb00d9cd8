import { expect, test } from "vitest";
import { type JsonSchemaText, parseJsonSchema } from "./json-schema.ts";

function parse(schema: unknown, references: Parameters<typeof parseJsonSchema>[1] = []): JsonSchemaText {
  const parsed = parseJsonSchema(typeof schema === "string" ? schema : JSON.stringify(schema), references);
  if (typeof parsed === "string") throw new Error(parsed);
  return parsed;
}

const rulesOf = (reader: unknown, writer: unknown, compatibilityPolicy: "STRICT" | "LENIENT" = "STRICT") =>
  parse(reader)
    .differencesFrom(parse(writer), { compatibilityPolicy })
    .map(({ rule }) => rule);

const open = (properties: object, more: object = {}) => ({ type: "object", properties, ...more });
const closed = (properties: object, more: object = {}) => open(properties, { additionalProperties: false, ...more });
const a = { a: { type: "string" } };
const ab = { ...a, b: { type: "integer" } };

test("SR40 the stored text only loses white space, and the normalized text has sorted members", () => {
  const schema = parse('{ "type": "object", "maxProperties": 12345678901234567890 }');
  expect(schema.text).toBe('{"type":"object","maxProperties":12345678901234567890}');
  expect(schema.normalized()).toBe('{"maxProperties":12345678901234567890,"type":"object"}');
  expect(parseJsonSchema('{"type": "wort"}', [])).toMatch(/not a valid JSON Schema: \/type /);
  expect(parseJsonSchema("[1]", [])).toMatch(/an object, true or false/);
});

test.each([
  ["a property added to an open model", open(ab), open(a), ["PROPERTY_ADDED_TO_OPEN_CONTENT_MODEL"]],
  ["one that may be anything", open({ ...a, b: {} }), open(a), []],
  ["a property added to a closed model", closed(ab), closed(a), []],
  ["a required one", closed(ab, { required: ["b"] }), closed(a), ["REQUIRED_PROPERTY_ADDED"]],
  ["a required one with a default", closed({ ...a, b: { default: 1 } }, { required: ["b"] }), closed(a), []],
  ["a property removed from an open model", open(a), open(ab), []],
  ["a property removed from a closed one", closed(a), closed(ab), ["PROPERTY_REMOVED_FROM_CLOSED_CONTENT_MODEL"]],
  ["an open model closed", closed(a), open(a), ["ADDITIONAL_PROPERTIES_REMOVED"]],
  ["a closed model opened", open(a), closed(a), []],
  ["a type widened", { type: ["string", "null"] }, { type: "string" }, []],
  ["a type narrowed", { type: "string" }, { type: ["string", "null"] }, ["TYPE_NARROWED"]],
  ["integer to number", { type: "number" }, { type: "integer" }, []],
  ["an enum extended", { enum: ["A", "B"] }, { enum: ["A"] }, []],
  ["an enum narrowed", { enum: ["A"] }, { enum: ["A", "B"] }, ["ENUM_ARRAY_NARROWED"]],
  ["a length relaxed", { type: "string", maxLength: 9 }, { type: "string", maxLength: 5 }, []],
  ["a length narrowed", { type: "string", maxLength: 5 }, { type: "string", maxLength: 9 }, ["MAX_LENGTH_DECREASED"]],
  ["a maximum added", { type: "number", maximum: 5 }, { type: "number" }, ["MAXIMUM_ADDED"]],
  [
    "a maximum without itself",
    { type: "number", exclusiveMaximum: 5 },
    { type: "number", maximum: 5 },
    ["MAXIMUM_DECREASED"],
  ],
  ["a sum extended", { anyOf: [{ type: "string" }, { type: "null" }] }, { type: "string" }, []],
  [
    "a sum narrowed",
    { anyOf: [{ type: "string" }] },
    { anyOf: [{ type: "string" }, { type: "null" }] },
    ["SUM_TYPE_NARROWED"],
  ],
  ["a product narrowed", { allOf: [{ type: "object" }] }, { allOf: [{ type: "object" }, open(a)] }, []],
  ["a dependency added", closed(ab, { dependencies: { a: ["b"] } }), closed(ab), ["DEPENDENCY_ARRAY_ADDED"]],
  ["a dependency removed", closed(ab), closed(ab, { dependencies: { a: ["b"] } }), []],
  [
    "a dependency on what is required",
    closed(ab, { dependentRequired: { a: ["b"] } }),
    closed(ab, { required: ["b"] }),
    [],
  ],
  [
    "one dependency of two",
    closed(ab, { dependencies: { a: ["b"] } }),
    closed(ab, { dependentRequired: { a: ["b"], b: ["a"] } }),
    [],
  ],
  [
    "a dependency that asks for more",
    closed(ab, { dependentSchemas: { a: { minProperties: 2 } } }),
    closed(ab, { dependentSchemas: { a: { minProperties: 1 } } }),
    ["DEPENDENCY_SCHEMA_ADDED"],
  ],
  [
    "a dependency that asks for less",
    closed(ab, { dependentSchemas: { a: { minProperties: 1 } } }),
    closed(ab, { dependentSchemas: { a: { minProperties: 2 } } }),
    [],
  ],
  [
    "fewer items of a kind",
    { type: "array", contains: { type: "number" }, minContains: 1 },
    { type: "array", contains: { type: "number" }, minContains: 2 },
    [],
  ],
  [
    "more items of a kind",
    { type: "array", contains: { type: "number" }, minContains: 2 },
    { type: "array", contains: { type: "number" } },
    ["MIN_CONTAINS_INCREASED"],
  ],
  [
    "values that two lists share",
    { enum: [1] },
    { allOf: [{ enum: [{ x: 1 }, 1] }, { enum: [{ x: 1 }] }] },
    ["TYPE_NARROWED"],
  ],
  ["items", { items: { type: "string" } }, { type: "array", items: { type: "integer" } }, ["TYPE_NARROWED"]],
  ["a property no longer required", open(a), open(a, { required: ["a"] }), []],
  ["a bound dropped", { type: "number" }, { type: "number", minimum: 1, multipleOf: 2 }, []],
  ["a bound that is wider", { type: "number", minimum: 0 }, { type: "number", minimum: 1 }, []],
  ["a minimum raised", { type: "number", minimum: 2 }, { type: "number", minimum: 1 }, ["MINIMUM_INCREASED"]],
  ["a step that others share", { type: "number", multipleOf: 2 }, { type: "number", multipleOf: 4 }, []],
  ["a decimal step", { type: "number", multipleOf: 0.01 }, { type: "number", multipleOf: 0.07 }, []],
  ["a step added", { type: "integer", multipleOf: 2 }, { type: "integer" }, ["MULTIPLE_OF_CHANGED"]],
  ["a length added", { type: "string", minLength: 1 }, { type: "string" }, ["MIN_LENGTH_ADDED"]],
  ["a pattern added", { type: "string", pattern: "^x" }, { type: "string" }, ["PATTERN_CHANGED"]],
  ["a pattern dropped", { type: "string" }, { type: "string", pattern: "^x" }, []],
  ["values listed", { enum: ["A"] }, { type: "string" }, ["ENUM_ARRAY_ADDED"]],
  ["one value of a list", { enum: ["A", "B"] }, { const: "A" }, []],
  ["nothing at all", false, { type: "string" }, ["NOT_ALLOWED"]],
  ["anything", true, { type: "string" }, []],
  ["fewer items", { type: "array", maxItems: 1 }, { type: "array", maxItems: 2 }, ["MAX_ITEMS_DECREASED"]],
  ["no item twice", { type: "array", uniqueItems: true }, { type: "array" }, ["UNIQUE_ITEMS_ADDED"]],
  [
    "a first item changed",
    { prefixItems: [{ type: "string" }] },
    { type: "array", prefixItems: [{}] },
    ["TYPE_NARROWED"],
  ],
  ["more properties needed", open({}, { minProperties: 1 }), open({}), ["MIN_PROPERTIES_ADDED"]],
  ["a product extended", { allOf: [open(a), open(ab)] }, open(a), ["PROPERTY_ADDED_TO_OPEN_CONTENT_MODEL"]],
  ["what it must not be", { type: "string", not: { const: "A" } }, { type: "string" }, ["KEYWORD_CHANGED"]],
])("SR41 reading: %s", (_what, reader, writer, rules) => {
  expect(rulesOf(reader, writer)).toEqual(rules);
});

test("SR41 LENIENT allows adding properties to an open content model", () => {
  expect(rulesOf(open(ab), open(a), "LENIENT")).toEqual([]);
});

test("SR42 references may be local, external or recursive", () => {
  const tree = { $ref: "#/definitions/node", definitions: { node: open({ next: { $ref: "#/definitions/node" } }) } };
  expect(rulesOf(tree, tree)).toEqual([]);
  const item = { name: "item.json", text: '{"type":"integer"}' };
  const order = { $id: "http://shop/order.json", ...open({ item: { $ref: "item.json" } }) };
  const schema = parse(order, [item]);
  expect(schema.encode({ item: 1 })).toEqual(Buffer.from('{"item":1}'));
  expect(schema.encode({ item: "x" })).toEqual({ detail: "/item must be integer" });
  expect(parse(order, [{ ...item, text: '{"type":"string"}' }]).differencesFrom(schema, {})).toMatchObject([
    { rule: "TYPE_NARROWED", path: "/properties/item" },
  ]);
});

test("SR41 an unchanged schema is compatible with any keywords, unless its references changed", () => {
  const base = (type: string) => ({
    name: "base.json",
    text: JSON.stringify({ properties: { id: { $ref: "#/definitions/id" } }, definitions: { id: { type } } }),
  });
  const when = (value: string, needed: string) => ({
    if: { properties: { kind: { const: value } }, required: ["kind"] },
    else: { not: { required: [needed] } },
  });
  const order = (note: object) => ({
    allOf: [{ $ref: "base.json" }, when("card", "number"), when("cash", "till")],
    ...closed({ kind: { type: "string" }, number: {}, till: {}, id: {}, ...note }),
  });
  const rules = (reader: object, writer: object, type = "string") =>
    parse(reader, [base(type)])
      .differencesFrom(parse(writer, [base("string")]), {})
      .map(({ rule }) => rule);
  expect(rules(order({}), order({}))).toEqual([]);
  expect(rules(order({ note: { type: "string" } }), order({}))).toEqual([]);
  expect(rules(order({}), order({}), "integer")).toEqual(["TYPE_NARROWED"]);
});

test("SR42 a name may have a percent sign", () => {
  const rate = (type: string) => ({
    ...closed({ rate: { $ref: "#/definitions/100%" } }),
    definitions: { "100%": { type } },
  });
  expect(rulesOf(rate("integer"), rate("string"))).toEqual(["TYPE_NARROWED"]);
});

test.each([
  "https://json-schema.org/draft-07/schema#",
  "http://json-schema.org/draft/2019-09/schema",
  "http://json-schema.org/draft-03/schema#",
  "http://shop.example/our-own",
])("SR43 every spelling of a draft is recognized, and the default is draft 7: %s", ($schema) => {
  const item = { name: "item.json", text: JSON.stringify({ $schema, type: "integer" }) };
  const schema = parse({ $schema, properties: { item: { $ref: "item.json" } } }, [item]);
  expect(schema.text).toContain($schema);
  expect(schema.encode({ item: 1 })).toEqual(Buffer.from('{"item":1}'));
  expect(schema.encode({ item: "x" })).toEqual({ detail: "/item must be integer" });
});

test("SR43 a value is checked by its draft, and keeps its digits", () => {
  const schema = parse({
    $schema: "http://json-schema.org/draft-04/schema#",
    type: "integer",
    maximum: 5,
    exclusiveMaximum: true,
  });
  expect(schema.encode(5)).toHaveProperty("detail");
  expect(parse({ type: "integer" }).encode(12345678901234567890n)).toEqual(Buffer.from("12345678901234567890"));
  expect(
    parse({ $schema: "https://json-schema.org/draft/2020-12/schema", prefixItems: [{ type: "string" }] }).encode([1]),
  ).toEqual({
    detail: "/0 must be string",
  });
  expect(parse({ pattern: "(?=a)" }).encode("a")).toEqual(Buffer.from('"a"'));
});

test.each<[string, (code: string, edition: string) => object]>([
  ["constants", (code) => ({ const: code })],
  ["constants whose titles change", (code, title) => ({ type: "string", enum: [code], title })],
  ["tagged objects", (code) => closed({ kind: { const: code } })],
])("SR41 a oneOf of thousands of %s may grow, but not shrink", (_, branch) => {
  const codes = Array.from({ length: 2_000 }, (_unused, at) => `C${at}`);
  const list = (all: string[], edition: string) => open({ code: { oneOf: all.map((code) => branch(code, edition)) } });
  const [before, after] = [list(codes, "first"), list(["new", ...codes.toReversed()], "second")];
  expect(rulesOf(after, before)).toEqual([]);
  expect(rulesOf(before, after)).toEqual(["SUM_TYPE_NARROWED"]);
});
