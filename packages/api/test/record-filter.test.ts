import { seededRandom } from "@vitrine/core";
import { formatDecimal } from "@vitrine/formats/decimal";
import { expect, test } from "vitest";
import { FilteredRecord, type FilterSource, parseRecordFilter, requiredKey, quoteOperand } from "../src/index.ts";

const order = {
  partition: 2,
  offset: 41,
  key: () => "customer-7",
  value: () =>
    '{"id":9223372036854775807,"total":12.50,"paid":true,"note":null,"name":"Alice Li","items":[{"sku":"A-1"}],"a b":"x","constructor":1,' +
    '"price":0.12345678901234567891,"huge":1e30,"nested":{"n":12345678901234567890},"city":"Z\\u00fcrich","note2":"the \\"old\\" town"}',
  headers: () => [
    ["region", "EU"],
    ["empty", null],
  ],
} satisfies FilterSource;

function finds(text: string, source: FilterSource = order): boolean | string {
  const filter = parseRecordFilter(text);
  return filter.ok ? filter.matches(new FilteredRecord(source)) : `${filter.detail} (at ${filter.at})`;
}

test.each([
  ["", true],
  ["alice", true],
  ["ALICE region", true],
  ['"alice li"', true],
  ['"li alice"', false],
  ["alice bob", false],
  ["alice or bob", true],
  ["not bob", true],
  ["not (alice or bob)", false],
  ["value.total > 12", true],
  ["value.total > 12.5", false],
  ["value.total >= 12.5 and value.paid = true", true],
  ["value.id = 9223372036854775807", true],
  ["value.id = 9223372036854775806", false],
  ["value.id > 9223372036854775806", true],
  ['value.items[0].sku == "A-1"', true],
  ['value["a b"] = x', true],
  ["value.name contains li", true],
  ["value.name startswith alice", true],
  ["value.name endswith alice", false],
  ["value.note = null", true],
  ["value.missing = null", true],
  ["value.note exists", false],
  ["value.paid exists", true],
  ["value.constructor = 1", true],
  ["value.toString exists", false],
  ["value.name != alice", true],
  ['value.total = "12.5"', false],
  ["value.price = 0.12345678901234567891", true],
  ["value.price = 0.12345678901234567892", false],
  ["value.price < 0.12345678901234567892", true],
  ["value.price > -0.12345678901234567892", true],
  ["value.huge = 1000000000000000000000000000000", true],
  ["value.nested contains 12345678901234567890", true],
  ["value.nested.n.text exists", false],
  ["value.city = Zürich", true],
  ["value.name = 'Alice Li'", true],
  ["O'Neil", false],
  ["zürich", true],
  ['"the \\"old\\" town"', true],
  ["key = customer-7", true],
  ["key != customer-7", false],
  ["headers.region = EU", true],
  ["headers.region = eu", false],
  ["headers.empty exists", false],
  ["partition = 2 offset < 42", true],
  // Quoted keywords, and field names without a comparison, are search text.
  ['"not"', true],
  ["value", false],
  ["order", false],
])("%s: %s (FL1 FL2 FL3 FL4)", (text, found) => expect(finds(text)).toBe(found));

test("FL3 non-JSON data has no properties, and a tombstone has no value", () => {
  const text = { ...order, value: () => "plain alice" };
  expect([finds("alice", text), finds("value.total exists", text), finds("value contains plain", text)]).toEqual([
    true,
    false,
    true,
  ]);
  const jsonText = { ...order, value: () => '"plain alice"' };
  expect([finds("value = 'plain alice'", jsonText), finds("value startswith plain", jsonText)]).toEqual([true, true]);
  const tombstone = { ...order, value: () => null };
  expect([finds("value = null", tombstone), finds("customer", tombstone), finds("alice", tombstone)]).toEqual([
    true,
    true,
    false,
  ]);
});

test.each([
  "customer-7",
  "42",
  'a "b" \\ c',
  '"in quotes"',
  '"with \\"quotes\\" and \\n"',
  "",
  "null",
  "x or y",
  '{"id":7}',
])("FL3 the key %j matches its quoted form", (key) => {
  const filter = `key = ${quoteOperand(key)}`;
  expect([finds(filter, { ...order, key: () => key }), finds(filter)]).toEqual([true, key === "customer-7"]);
});

test.each([
  ["key = k7", "k7"],
  ["value.total > 5 and key == 'k 7' not headers.a = b", "k 7"],
  ["(alice or bob) key = 7", "7"],
  ['key = "null"', "null"],
  ["key = null", null],
  ["key = a or key = b", null],
  ["(key = a)", null],
  ["not key = a", null],
  ["key.id = 7", null],
  ["value = key", null],
  ["key contains a", null],
  ["alice", null],
  ['"', null],
])("FL6 %s needs the key %s", (text, key) => expect(requiredKey(text)).toBe(key));

test.each([
  ["value.total >", "expected a value to compare value.total with (at 13)"],
  [
    "total > 5",
    'unknown field "total"; use key, value, headers, partition, offset or headers.NAME. ' +
      "If the JSON value has a field named total, use value.total (at 0)",
  ],
  ["> 5", "expected a field or search text before > (at 0)"],
  ["(alice", "missing closing parenthesis (at 0)"],
  ["alice)", "unexpected ) (at 5)"],
  ['"alice', "missing closing quotation mark (at 0)"],
  ["and alice", "expected a field or search text before and (at 0)"],
  ["alice and or bob", "expected a field or search text before or (at 10)"],
  ["alice or", "unexpected end of filter (at 8)"],
  ["(".repeat(60), "parentheses are nested too deeply (at 60)"],
  ["x".repeat(2_001), "a filter can have at most 2000 characters (at 2000)"],
])("FL5 %s", (text, error) => expect(finds(text)).toBe(error));

test("FL2 &&, || and ! mean and, or and not in every combination, with or without spaces", () => {
  const terms = [
    ["value.paid == true", true],
    ["value.total<>12.5", false],
    ["key === customer-7", true],
    ["partition!==2", false],
    ["alice", true],
    ['"bob"', false],
  ] as const;
  for (const [a, isA] of terms)
    for (const [b, isB] of terms)
      for (const [c, isC] of terms)
        for (const gap of ["", " "]) {
          const [and, or, not] = [`${gap}&&${gap}`, `${gap}||${gap}`, `!${gap}`];
          const texts = [`${a}${or}${b}${and}${not}${c}`, `${not}(${a}${or}${b})${or}${c}`, `${a}${and}${b} or ${c}`];
          expect(
            texts.map((text) => finds(text)),
            texts.join("\n"),
          ).toEqual([isA || (isB && !isC), !(isA || isB) || isC, (isA && isB) || isC]);
        }
});

test.each(["hello!", "a&b", "a|b", '"a&b || c"', "value contains hello!", "key = !k", '"value.total"'])(
  "FL1 %s is text, not an operator",
  (text) =>
    expect(finds(text, { ...order, key: () => "!k", value: () => "hello! a&b || c a|b value.total" })).toBe(true),
);

test.each([
  ["key = a || key = b", null],
  ["key = a||alice", null],
  ["!key = a", null],
  ["key === a && !alice", "a"],
])("FL6 %s needs the key %s", (text, key) => expect(requiredKey(text)).toBe(key));

test.each([
  ["value.a = 1 & value.b = 2", "& is not an operator"],
  ["alice | bob", "| is not an operator"],
  ["alice &&& bob", "& is not an operator"],
  ["value.name =~ /li/", "=~ is not an operator"],
  ["value.name !~li", "!~ is not an operator"],
  ["value.total > 1 + 2", "+ is not an operator"],
  ["value.a = 1 xor value.b = 2", "xor is not an operator"],
  ["key like 'c%'", "like is not an operator"],
  ["partition in (1, 2)", "in is not an operator"],
  ["value.a is null", "is is not an operator"],
  ["value.a in (1, 2)", "in is not an operator"],
  ["value.a like b", "like is not an operator"],
  ["value.total between 1 and 20", "between is not an operator"],
  ["value.name not contains bob", "value.name needs a comparison"],
  ['value.name.startsWith("A")', "value.name.startsWith needs a comparison"],
  ["value.a = 1, value.b = 2", "1, ends with a separator"],
  ["key = && alice", "expected a value to compare key with"],
  ["&& alice", "expected a field or search text before &&"],
  ["alice ||", "unexpected end of filter"],
])("FL5 %s is rejected instead of matching nothing", (text, error) => expect(finds(text)).toContain(error));

test.each([
  ["value.type = key.created", '{"type":"key.created"}'],
  ["value.a = value.b", '{"a":"value.b","b":1}'],
  ["key.pem", "cannot open key.pem"],
  ["key.pem is missing", "key.pem is missing"],
  ["value.total:12", "value.total:12"],
  ["value in stock", "value in stock"],
  ["key is missing", "the key is missing"],
  ["value is null", "value is null"],
  ["value contains hello,", "hello, world"],
  ["value contains 1 - 2", "1 - 2"],
  ["value contains !x", "a !x"],
  ["value STARTSWITH !cmd", "!cmd"],
  ["value endswith !", "hello!"],
  ["value contains !~", "a !~ b"],
  ["contains !zebra", "contains"],
])("FL1 %s needs no quotes to match %s", (text, value) => {
  expect(finds(text, { ...order, value: () => value })).toBe(true);
  expect(finds(text, { ...order, value: () => "other" })).toBe(false);
});

test("a text is found within one part of a record, in any case and behind escapes (FL1)", () => {
  const random = seededRandom(2);
  const units = ["a", "B", "ß", "Σ", "\u212a", "İ", "é", "É", "😀", "/", "\0"];
  const anyText = (length: number) => Array.from({ length }, () => units[random.nextUint32() % units.length]).join("");
  const escaped = (text: string) =>
    text.replaceAll(/[^ -~]/g, (unit) => `\\u${unit.charCodeAt(0).toString(16).padStart(4, "0")}`);
  for (let round = 0; round < 2_000; round++) {
    const [key, value, name, header, text] = [anyText(3), anyText(9), anyText(2), anyText(3), anyText(2)];
    const stored = round % 2 === 0 ? value : escaped(value);
    const source = { ...order, key: () => key, value: () => stored, headers: () => [[name, header] as const] };
    const isFound = [key, value, stored, name, header].some((part) => part.toLowerCase().includes(text.toLowerCase()));
    expect(finds(`"${text}"`, source), JSON.stringify({ key, stored, name, header, text })).toBe(isFound);
  }
});

test("numbers compare as the integers that their digits spell, however they round (FL4)", () => {
  const random = seededRandom(1);
  const pick = <Item>(items: readonly Item[]) => items[random.nextUint32() % items.length]!;
  /** In units of 10^-20. Many pairs round to the same double. */
  const anyUnits = () =>
    pick([1n, -1n]) * (pick([0n, 990n, 2n ** 53n, 10n ** 400n]) * 10n ** 20n + pick([0n, 1n, 10n ** 19n, 10n ** 20n]));
  const spell = (units: bigint) =>
    pick([
      formatDecimal({ unscaled: units, scale: 20 }),
      `${units}e-20`,
      ...(units % 10n ** 20n ? [] : [`${units / 10n ** 20n}`]),
    ]);
  for (let round = 0; round < 2_000; round++) {
    const [found, wanted] = [anyUnits(), anyUnits()];
    const text = spell(found);
    // The last of duplicate members counts, and a name may have escapes.
    const json = `{"n":${spell(anyUnits())},"id":"1e234","\\u006e":${text},"list":[${text}]}`;
    const source = { ...order, key: () => json, value: () => json, headers: () => [["h", json] as const] };
    const path = pick(["value.n", "key.n", "headers.h.n", "value.list[0]"]);
    const results = ["<", "=", ">"].map((operator) => finds(`${path} ${operator} ${spell(wanted)}`, source));
    expect(results, `${text} and ${wanted}`).toEqual([found < wanted, found === wanted, found > wanted]);
    if (text.length > 20)
      expect(finds(`${path} contains "${text}" and value.list contains "${text}"`, source)).toBe(true);
  }
});
