/** An independent Avro library writes the input and reads the result. */
import avsc from "avsc";
import { expect, test } from "vitest";
import { parseAvroSchema } from "./avro-schema.ts";
import { resolveAvro } from "./resolve.ts";

const recordOf = (fields: readonly object[]) => JSON.stringify({ type: "record", name: "Order", fields });
const int = (name: string, ...aliases: string[]) => ({ name, aliases, type: "int" });

function rootOf(text: string) {
  const parsed = parseAvroSchema(text, []);
  if (typeof parsed === "string") throw new Error(parsed);
  return parsed.root;
}

test.each([
  ["by name, in any order", [int("c"), int("a")], { c: 3, a: 1 }],
  ["by an alias", [int("x", "c"), int("y", "unknown", "a"), int("b")], { x: 3, y: 1, b: 2 }],
  ["by name before an alias", [int("b", "a")], { b: 2 }],
  [
    "by an alias before its default",
    [
      { ...int("x", "b"), default: 8 },
      { ...int("y"), default: 9 },
    ],
    { x: 2, y: 9 },
  ],
])("a reader's field gets the writer's value %s", (_name, fields, expected) => {
  const [reader, writer] = [recordOf(fields), recordOf([int("a"), int("b"), int("c")])];
  const written = avsc.parse(writer).toBuffer({ a: 1, b: 2, c: 3 });
  const resolved = resolveAvro(rootOf(reader), rootOf(writer), written);
  expect(avsc.parse(reader).fromBuffer(Buffer.from(resolved))).toEqual(expected);
});
