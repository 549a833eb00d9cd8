/** Schemas and values, as JSON text so that no digit is lost on the way to either side. */
import { randomBelow, seededRandom } from "@vitrine/core";
import { type Case, TYPED } from "./run-case.ts";

export type JsonSchema = Readonly<Record<string, unknown>>;

export interface Sample {
  readonly type: string;
  readonly schema: JsonSchema;
  readonly text: string;
}

const logical = (type: string, name: string) => ({ type, name: `org.apache.kafka.connect.data.${name}`, version: 1 });
const decimal = (scale: number) => ({ ...logical("bytes", "Decimal"), parameters: { scale: String(scale) } });
const quoted = (...texts: string[]) => texts.map((text) => JSON.stringify(text));
const POINT = {
  type: "struct",
  name: "Point",
  fields: [
    { field: "x", type: "int32" },
    { field: "y", type: "string", optional: true },
  ],
};

const TYPES: readonly (readonly [type: string, schema: JsonSchema, texts: readonly string[]])[] = [
  ["int8", { type: "int8" }, ["0", "-128", "127"]],
  ["int16", { type: "int16" }, ["1", "300", "-32768"]],
  ["int32", { type: "int32", doc: "A count" }, ["-1", "70000", "2147483647", "-2147483648"]],
  ["int64", { type: "int64" }, ["7", "-1500", "1710498600123", "9007199254740993", "-9223372036854775808"]],
  ["float32", { type: "float" }, ["0.1", "-2.5", "3.0", "16777216", "3.4028235e38"]],
  ["float64", { type: "double" }, ["0.1", "-12.75", "100.0", "1.5e10", "0.00001", "1.7976931348623157e308"]],
  ["boolean", { type: "boolean" }, ["true", "false"]],
  [
    "string",
    { type: "string" },
    quoted("", "42", "-7", "+5", "007", "3000000000", "12.5", "1e3", " 8 ", "1.5f", "0x1F"),
  ],
  [
    "string",
    { type: "string" },
    quoted("TRUE", "false", "yes", "NaN", "1e400", "9223372036854775807", 'é "😀"\n\u0000'),
  ],
  ["bytes", { type: "bytes" }, quoted("", "AAAAyA==", "/+8=")],
  ["Decimal", decimal(2), quoted("BOI=", "AA==", "+x4=", "AIA=", "AY7pD/bDc+DuTj8K0g==")],
  ["Decimal", decimal(10), quoted("AQ==", "AlQL5AA=")],
  ["Decimal", decimal(-2), quoted("DA==")],
  ["Date", logical("int32", "Date"), ["19000", "0", "-3653", "2932896"]],
  ["Time", logical("int32", "Time"), ["0", "37800123", "86399999"]],
  ["Timestamp", logical("int64", "Timestamp"), ["1710498600123", "1710460800000", "-1500", "1735560000007"]],
  ["array", { type: "array", items: { type: "int32", optional: true } }, ["[]", "[1,null,3]"]],
  ["array", { type: "array", items: decimal(2) }, ['["BOI="]']],
  ["array", { type: "array", items: POINT }, ['[{"x":1,"y":null}]']],
  [
    "map",
    { type: "map", keys: { type: "string" }, values: { type: "int64" } },
    ["{}", '{"__proto__":9007199254740993}'],
  ],
  ["pairs", { type: "map", keys: { type: "int32" }, values: { type: "string" } }, ["[]", '[[1,"a"],[2,"b"]]']],
  ["pairs", { type: "map", keys: POINT, values: decimal(2) }, ['[[{"x":1,"y":"k"},"BOI="]]']],
  ["pairs", { type: "map", keys: decimal(2), values: { type: "boolean" } }, ['[["BOI=",true]]']],
  ["struct", POINT, ['{"x":1,"y":"a"}', '{"x":2,"y":null}']],
];

export const SAMPLES: readonly Sample[] = TYPES.flatMap(([type, schema, texts]) =>
  texts.map((text) => ({ type, schema, text })),
);

export const SCHEMALESS: readonly string[] = [
  "null",
  "true",
  "0",
  "-7",
  "300",
  "9007199254740993",
  "0.1",
  "-12.75",
  "1.5e-7",
  "2.0",
  "0.1234567890123456789012",
  "123456789012345678901234567890",
  "[]",
  '[1,"a",null]',
  "{}",
  '{"x":{"y":[1]},"z":null}',
  ...quoted("", "42", "12.5", "true", "é😀"),
];

export function envelope(schema: JsonSchema | null, payload: string): string {
  return `{"schema":${JSON.stringify(schema)},"payload":${payload}}`;
}

/** Members whose text is undefined are left out. */
export function object(members: Readonly<Record<string, string | undefined>>): string {
  const present = Object.entries(members).filter(([, text]) => text !== undefined);
  return `{${present.map(([name, text]) => `${JSON.stringify(name)}:${text}`).join(",")}}`;
}

export function struct(fields: Readonly<Record<string, JsonSchema>>, more: JsonSchema = {}): JsonSchema {
  return { type: "struct", fields: Object.entries(fields).map(([field, schema]) => ({ ...schema, field })), ...more };
}

export function makeCase(group: string, parts: Partial<Case>): Case {
  const record = { topic: "orders", timestampMs: 1_710_498_600_123, key: null, value: null, headers: [] };
  return { group, read: TYPED, write: TYPED, ...record, type: "", text: "", ...parts };
}

export class Picker {
  readonly #random;

  constructor(seed: number) {
    this.#random = seededRandom(seed);
  }

  below(end: number): number {
    return randomBelow(this.#random, end);
  }

  one<Item>(items: readonly Item[]): Item {
    return items[this.below(items.length)]!;
  }

  /** Each setting is left out or gets one of its values. */
  settings(choices: Readonly<Record<string, readonly string[]>>): Record<string, string> {
    const chosen = Object.entries(choices).filter(() => this.below(2) === 0);
    return Object.fromEntries(chosen.map(([name, values]) => [name, this.one(values)]));
  }

  /** A required or optional field, with or without a default, that is set, null or missing. */
  field(samples: readonly Sample[] = SAMPLES): { type: string; schema: JsonSchema; text: string | undefined } {
    const { type, schema, text } = this.one(samples);
    if (this.below(3) === 0) return { type, schema, text };
    const hasDefault = this.below(2) === 0 && !/^[[{]/.test(text);
    const optional = { ...schema, optional: true, ...(hasDefault && { default: JSON.rawJSON(text) }) };
    return { type, schema: optional, text: this.one([text, text, "null", undefined]) };
  }
}
