import * as fc from "fast-check";
import { expect, test } from "vitest";
import { InvalidValue } from "../schema.ts";
import { parseJsonSchema } from "./json-schema.ts";
import { compilePattern } from "./pattern.ts";

const DRAFT_4 = "http://json-schema.org/draft-04/schema#";
const DRAFT_2019 = "https://json-schema.org/draft/2019-09/schema";
const DRAFT_2020 = "https://json-schema.org/draft/2020-12/schema";

function parse(schema: unknown, references: Readonly<Record<string, object>> = {}) {
  const resolved = Object.entries(references).map(([name, of]) => ({ name, text: JSON.stringify(of) }));
  const parsed = parseJsonSchema(typeof schema === "string" ? schema : JSON.stringify(schema), resolved);
  if (typeof parsed === "string") throw new Error(parsed);
  return parsed;
}

/** The stored text, or the error. */
function write(schema: unknown, json: string, references: Readonly<Record<string, object>> = {}): string {
  const bytes = parse(schema, references).encodeText(json);
  return bytes instanceof InvalidValue ? bytes.detail : Buffer.from(bytes).toString();
}

const twoPatterns = { properties: { country: { pattern: "^[A-Z]{2}$" }, zip: { pattern: "^[0-9]{5}$" } } };
const wide = { properties: Object.fromEntries(Array.from({ length: 2_000 }, (_, at) => [`f${at}`, { type: "null" }])) };

test.each<[string, unknown, string, string, string]>([
  [
    "each pattern",
    twoPatterns,
    '{"country":"DE","zip":"10115"}',
    '{"country":"DE","zip":"XX"}',
    "/zip must match pattern",
  ],
  [
    "a tree",
    { type: "object", properties: { kids: { items: { $ref: "#" } } } },
    '{"kids":[{}]}',
    '{"kids":[1]}',
    "/kids/0 must be object",
  ],
  ["2,000 properties", wide, '{"f1999":null}', '{"f1999":1}', "/f1999 must be null"],
  [
    "constructor",
    { properties: { constructor: { type: "string" } } },
    "{}",
    '{"constructor":1}',
    "/constructor must be string",
  ],
  ["__proto__", { required: ["__proto__"] }, '{"__proto__":1}', "{}", "required property '__proto__'"],
  ["cents", { multipleOf: 0.01 }, "19.99", "19.991", "must be multiple of 0.01"],
  ["a huge exponent", { multipleOf: 0.8 }, "1e999999999", "1e-999999999", "must be multiple"],
  [
    "64 bits",
    '{"maximum":9223372036854775807}',
    "9223372036854775807",
    "9223372036854775808",
    "<= 9223372036854775807",
  ],
  ["a long fraction", { type: "integer" }, "1.00000000000000000000", "1.00000000000000000001", "must be integer"],
  [
    "equal numbers",
    { uniqueItems: true },
    "[9007199254740992,9007199254740993]",
    "[1e23,100000000000000000000000]",
    "duplicate",
  ],
  ["nullable", { type: "string", nullable: true }, '"a"', "null", "must be string"],
  ["$async", { $async: true, type: "string", id: "x", discriminator: 1 }, '"a"', "1", "must be string"],
  ["$data", { const: { $data: "#" } }, '{"$data":"#"}', "1", "must be equal"],
  [
    "beside $ref in draft 7",
    { $ref: "#/definitions/n", minimum: 5, definitions: { n: { type: "number" } } },
    "1",
    '"a"',
    "number",
  ],
  ["beside $ref later", { $schema: DRAFT_2019, $ref: "#/$defs/n", minimum: 5, $defs: { n: {} } }, "5", "1", ">= 5"],
  ["const in draft 4", { $schema: DRAFT_4, oneOf: [{ const: 1 }, { const: 2 }] }, "1", "3", "must be equal to 2"],
  ["dependencies later", { $schema: DRAFT_2020, dependencies: { a: ["b"] } }, "{}", '{"a":1}', "property 'b'"],
  [
    "a missing reference",
    { items: { $ref: "gone.json" } },
    "[]",
    "[1]",
    'schema itself cannot be used: $ref "gone.json"',
  ],
  ["an invalid pattern", { pattern: "(" }, "1", '"a"', "schema itself cannot be used: the pattern"],
  ["a meta-schema", { $ref: DRAFT_2020 }, '{"items":{}}', '{"items":{"minimum":"a"}}', "/items/minimum must be number"],
])("SR43 %s", (_what, schema, valid, invalid, error) => {
  expect(write(schema, valid)).toBe(valid);
  expect(write(schema, invalid)).toContain(error);
});

test.each([
  [DRAFT_2019, { $recursiveAnchor: true }, { $recursiveRef: "#" }],
  [DRAFT_2020, { $dynamicAnchor: "node" }, { $dynamicRef: "#node" }],
])("SR42 a dynamic reference leads to the outermost schema with its anchor: %s", ($schema, anchor, reference) => {
  const tree = { ...anchor, properties: { kids: { items: reference } } };
  const strict = { $schema, ...anchor, $ref: "tree.json", unevaluatedProperties: false };
  expect(write(strict, '{"kids":[{"kids":[]}]}', { "tree.json": tree })).toBe('{"kids":[{"kids":[]}]}');
  expect(write(strict, '{"kids":[{"x":1}]}', { "tree.json": tree })).toMatch(/^\/kids\/0 must NOT have unevaluated/);
});

test("SR43 SR62 nested alternatives take linear time, and the error names the closest one", () => {
  const node = (op: string) => ({ type: "object", properties: { args: { items: { $ref: "#" } }, op: { const: op } } });
  const schema = { oneOf: [node("and"), node("or"), node("not"), { type: "number" }] };
  const nest = (leaf: string) => '{"args":['.repeat(60) + leaf + '],"op":"or"}'.repeat(60);
  expect(write(schema, nest("1"))).toBe(nest("1"));
  expect(write(schema, nest('"x"'))).toMatch(/^(?:\/args\/0){60} must be number, or /);
});

test("SR44 numbers are stored and read as they were written", () => {
  const text = '{"b":[1234567890.123456789012,1.50,-0.0,1e400,12345678901234567890123],"1":"é \\" :"}';
  expect(write({}, ` ${text.replaceAll(",", " ,\r\n\t").replace("é", "\\u00e9")}`)).toBe(text);
  expect(parse({}).decodeText(Buffer.from(text))).toBe(text);
  expect(parse('{"minimum":0.10000000000000000001,"maximum":1e400}').normalized()).toBe(
    '{"maximum":1e400,"minimum":0.10000000000000000001}',
  );
});

test("SR3 numbers that earlier releases normalized correctly keep their normal form, and their schemas their ids", () => {
  expect(parse('{"enum":[3.4028235E38,1.50,1E2,100000000000000000000000]}').normalized()).toBe(
    '{"enum":[3.4028235e+38,1.5,100,100000000000000000000000]}',
  );
});

test("SR44 ambiguous JSON is not stored, and invalid UTF-8 is not decoded", () => {
  expect(write({ additionalProperties: { type: "number" } }, '{"a":"unchecked","a":1}')).toBe('{"a":1}');
  expect(write({ $schema: DRAFT_4, type: "integer" }, "1.0")).toBe("1");
  expect(write({ $schema: DRAFT_4, type: "integer" }, "1.00000000000000000000")).toBe("1");
  expect(parse({}).decodeText(Uint8Array.of(0x22, 0xff, 0x22))).toBeInstanceOf(InvalidValue);
});

test("SR45 a pattern matches what JavaScript's own engine matches", async () => {
  const atoms = String.raw`a . \s \S \d \w \W \b ^ $ \u00e9 \u{1F600} \uD83D\uDE00 😀 \p{L} \p{Letter} \cJ \0 \. \/ \x41
    [^a] [^] [] [\s] [^\s] [\S] [.] [[] [\]] [\b] [a\-z] [+--] [^\W] [\u0020-\u007e] (a|\n) (?=a) (?<!a) (.)\1`.split(
    /\s+/,
  );
  const piece = fc.tuple(fc.constantFrom(...atoms), fc.constantFrom("", "", "*", "+?", "{2}", "{1,1001}"));
  const unit = fc.constantFrom(...Array.from("aAz1_ .-,[]/é😀\n\r\v\b\0\u00a0\u2028\ufeff"));
  await fc.assert(
    fc.property(fc.array(piece, { maxLength: 3 }), fc.array(fc.string({ unit, maxLength: 3 })), (pieces, texts) => {
      const source = pieces.map(([atom, repeat]) => `(?:${atom})${repeat}`).join("");
      const [ours, native] = [compilePattern(source)!, new RegExp(source, "u")];
      expect(texts.filter((text) => ours(text))).toEqual(texts.filter((text) => native.test(text)));
    }),
    { numRuns: 500 },
  );
});

test.each([
  ["^(a+)+$", "a".repeat(100), `${"a".repeat(100)}b`],
  ["^(?=a)\\w\\-\\_$", "a-_", "b-_"],
  ["(?i)\\Aab\\z", "AB", "AAB"],
  ["^[[:alpha:]]+$", "ab", "a]"],
  ["^(?!b)[\\w-.]{$", "a{", "b{"],
])("SR45 %s, which backtracks or is of another dialect", (source, matching, other) => {
  expect([matching, other].map((text) => compilePattern(source)!(text))).toEqual([true, false]);
});
