import { Big } from "big.js";
import { SqlError, ValueError } from "../../language/errors.ts";
import { isCompound } from "../../values/compare.ts";
import { abbreviate } from "../../values/invalid-value.ts";
import { jsonWriterFor } from "../../values/json-text.ts";
import type { Value } from "../../values/value.ts";
import { boundedCache } from "../bounded-cache.ts";
import type { ScalarOverload } from "../definition.ts";
import { acceptingNull, checkingLiteral, declare, fixed } from "./declare.ts";
import { isJson, type Json, readFirstJson, readJson, writeJson } from "./json-tree.ts";
import { checkLength } from "../../values/limits.ts";

const STEP = /\.([^.[*]+)|\[(\d+)\]|\['([^']*)'\]|\["([^"]*)"\]/y;

const stepsOf = boundedCache((path) => {
  const text = path.startsWith("$") ? path.slice(1) : `.${path}`;
  const steps: (string | number)[] = [];
  for (STEP.lastIndex = 0; STEP.lastIndex < text.length;) {
    const match = STEP.exec(text);
    if (match === null)
      throw new ValueError(`'${abbreviate(path)}' does not select one value; use a path such as '$.items[0].name'`);
    steps.push(match[2] === undefined ? (match[1] ?? match[3] ?? match[4]!) : Number(match[2]));
  }
  return steps;
});

function extractField(text: string, path: string): Value {
  let json = readFirstJson(text);
  for (const step of stepsOf(path))
    if (typeof step === "number") json = Array.isArray(json) ? json[step] : undefined;
    else json = json instanceof Map ? json.get(step) : undefined;
  return json === undefined || json === "null" ? null : unquoted(json);
}

function unquoted(json: Json): string {
  return typeof json === "string" && json.startsWith('"') ? (JSON.parse(json) as string) : writeJson(json);
}

function concat(...texts: string[]): Value {
  checkLength(texts.reduce((sum, text) => sum + text.length, 0));
  const values = texts.map(readJson).filter((json) => json !== undefined);
  if (values.length < texts.length) return null;
  if (values.every((json) => json instanceof Map)) return writeJson(new Map(values.flatMap((members) => [...members])));
  return writeJson(values.flatMap((json) => (Array.isArray(json) ? json : [json])));
}

function isSameScalar(first: string, second: string): boolean {
  if ([first, second].every((text) => /^-?\d/.test(text))) return new Big(first).eq(second);
  return first === second || (first.startsWith('"') && JSON.parse(first) === JSON.parse(second));
}

const ofArray = (returns: string, run: (items: Json[]) => Value): ScalarOverload =>
  fixed("json STRING", returns, (text: string) => {
    const json = readJson(text);
    return Array.isArray(json) ? run(json) : null;
  });

const ofObject = (returns: string, run: (members: Map<string, Json>) => Value): ScalarOverload =>
  fixed("json STRING", returns, (text: string) => {
    const json = readJson(text);
    return json instanceof Map ? run(json) : null;
  });

export const JSON_FUNCTIONS = declare("JSON", [
  [
    "EXTRACTJSONFIELD",
    "The value at a path, as a string. NULL if there is none.",
    [`EXTRACTJSONFIELD('{"a": [{"b": 2.50}]}', '$.a[0].b')`, '"2.50"'],
    checkingLiteral(fixed("json STRING, path STRING", "STRING", extractField), 1, stepsOf),
  ],
  [
    "IS_JSON_STRING",
    "Whether the text is valid JSON. FALSE for NULL.",
    ["IS_JSON_STRING('{')", "false"],
    acceptingNull(fixed("text STRING", "BOOLEAN", (text: string | null) => text !== null && isJson(text))),
  ],
  [
    "JSON_ARRAY_CONTAINS",
    "Whether the text is a JSON array with this item.",
    ["JSON_ARRAY_CONTAINS('[1, 2]', 2)", "true"],
    {
      parameters: "json STRING, item T",
      returns: "BOOLEAN",
      acceptsNull: true,
      implement({ types }) {
        if (isCompound(types[1]!))
          throw new SqlError(`the item cannot be of type ${types[1]!.kind}; search for a string, number or boolean`);
        const write = jsonWriterFor(types[1]!);
        return (text: string | null, item: Value) => {
          const [json, wanted] = [readJson(text ?? ""), write(item)];
          return Array.isArray(json) && json.some((one) => typeof one === "string" && isSameScalar(one, wanted));
        };
      },
    },
  ],
  [
    "JSON_ARRAY_LENGTH",
    "The number of items. NULL unless the text is a JSON array.",
    ["JSON_ARRAY_LENGTH('[1, [2, 3]]')", "2"],
    ofArray("INTEGER", (items) => items.length),
  ],
  [
    "JSON_CONCAT",
    "Merges objects, or joins other values into one array. NULL if an argument is not JSON.",
    ["JSON_CONCAT('[1]', '2')", '"[1,2]"'],
    fixed("first STRING, ...rest STRING", "STRING", concat),
  ],
  [
    "JSON_ITEMS",
    "The JSON text of each item. NULL unless the text is a JSON array.",
    ["JSON_ITEMS('[1, [2]]')", '["1","[2]"]'],
    ofArray("ARRAY<STRING>", (items) => items.map(writeJson)),
  ],
  [
    "JSON_KEYS",
    "The names of the members. NULL unless the text is a JSON object.",
    [`JSON_KEYS('{"b": 1, "a": 2}')`, '["b","a"]'],
    ofObject("ARRAY<STRING>", (members) => [...members.keys()]),
  ],
  [
    "JSON_RECORDS",
    "The JSON text of each member, with strings unquoted. NULL unless the text is a JSON object.",
    [`JSON_RECORDS('{"a": [1]}')`, '{"a":"[1]"}'],
    ofObject(
      "MAP<STRING, STRING>",
      (members) => new Map(Array.from(members, ([name, member]) => [name, unquoted(member)])),
    ),
  ],
  [
    "TO_JSON_STRING",
    "Any value as JSON text.",
    ["TO_JSON_STRING(ARRAY[1, NULL])", '"[1,null]"'],
    { parameters: "value T", returns: "STRING", acceptsNull: true, implement: ({ types }) => jsonWriterFor(types[0]!) },
  ],
]);
