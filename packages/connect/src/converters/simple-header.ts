/** Headers as text whose type is inferred: `12`, `true` and `{"a":1}` are parsed, and anything else is a string. */
import { isUtf8 } from "node:buffer";
import { parseJson } from "../values/json-value.ts";
import { integerOfType } from "../values/numbers.ts";
import { converterForms, type ValueForms } from "../values/readable-text.ts";
import { valueText } from "../values/value-text.ts";
import type { Converter, ConverterPlugin } from "../plugin/converter.ts";
import { DATE, type Schema, type SchemaAndValue, TIME, TIMESTAMP } from "../plugin/schema.ts";

const STRING: Schema = { type: "string" };
const BOOLEAN: Schema = { type: "boolean" };
const BYTES: Schema = { type: "bytes" };
const FLOAT: Schema = { type: "float64" };
const INTEGERS: readonly Schema[] = [{ type: "int8" }, { type: "int16" }, { type: "int32" }, { type: "int64" }];
const CACHED_TEXTS_MAX = 16;

export const simpleHeaderConverter: ConverterPlugin = {
  type: "converter",
  name: "org.apache.kafka.connect.storage.SimpleHeaderConverter",
  aliases: ["SimpleHeaderConverter", "SimpleHeader"],
  version: "1.0",
  doc: "Text whose type is inferred when it is read. The default for headers.",
  create: (settings, of) => simpleHeaders(converterForms(settings, of)),
};

function simpleHeaders(forms: ValueForms): Converter {
  // Most headers have the same text in each record, such as the types of a table's columns.
  const encoded = new Map<string, Uint8Array>();
  return {
    toConnect(_topic, bytes) {
      if (bytes === null) return { schema: null, value: null };
      if (!isUtf8(bytes)) return { schema: BYTES, value: bytes };
      return inferValue(Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length).toString());
    },
    fromConnect(topic, data) {
      if (data.value === null) return null;
      // Kafka has its own text for these.
      const name = data.schema?.name;
      const text = name === DATE || name === TIME || name === TIMESTAMP ? valueText(data) : valueText(data, forms);
      const known = encoded.get(text);
      if (known !== undefined) return known;
      if (encoded.size === CACHED_TEXTS_MAX) encoded.clear();
      if (text.isWellFormed()) return encoded.getOrInsert(text, Buffer.from(text));
      throw new Error(`a header for ${topic} has an unpaired surrogate, which UTF-8 cannot encode; use JsonConverter`);
    },
  };
}

/** Text is a number only if the number prints as the same text, so `007` and `1.10` stay strings (CN53). */
export function inferValue(text: string): SchemaAndValue {
  if (text === "null") return { schema: null, value: null };
  if (text === "true" || text === "false") return { schema: BOOLEAN, value: text === "true" };
  if (/^(?:0|-?[1-9]\d{0,18})$/.test(text))
    for (const schema of INTEGERS) {
      const value = integerOfType(schema.type, BigInt(text));
      if (value !== null) return { schema, value };
    }
  if (/^-?\d+\.\d+$/.test(text) && String(Number(text)) === text) return { schema: FLOAT, value: Number(text) };
  if (/^[[{]/.test(text))
    try {
      return { schema: null, value: parseJson(text) };
    } catch {
      // Text that only starts like JSON.
    }
  return { schema: STRING, value: text };
}
