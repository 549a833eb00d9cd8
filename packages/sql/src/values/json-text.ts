/** Writes values as JSON with their exact digits, which `JSON.stringify` cannot do. */
import type { Big } from "big.js";
import type { SqlType } from "../language/types.ts";
import { formatDouble } from "./double.ts";
import { textFormatterFor } from "./text.ts";
import type { Row, Value } from "./value.ts";

export interface JsonOptions {
  /** Result rows have DATE, TIME and TIMESTAMP values as ISO strings, which is the default. Topics have numbers. */
  readonly times?: "iso" | "number";
}

type Writer = (value: Value) => string;

const writePlain: Writer = (value) => `${value as number | bigint | boolean | null}`;
const writeString: Writer = (value) => JSON.stringify(value);

/** JSON has no NaN or infinity, so they become strings, as in Java's Jackson. */
const writeDouble: Writer = (value) => {
  if (value === null) return "null";
  return Number.isFinite(value) ? formatDouble(value as number) : `"${value as number}"`;
};

function quotedWriterFor(type: SqlType): Writer {
  const format = textFormatterFor(type);
  return (value) => (value === null ? "null" : `"${format(value)}"`);
}

export function jsonWriterFor(type: SqlType, options: JsonOptions = {}): Writer {
  switch (type.kind) {
    case "NULL":
    case "BOOLEAN":
    case "INTEGER":
    case "BIGINT":
      return writePlain;
    case "STRING":
      return writeString;
    case "DOUBLE":
      return writeDouble;
    case "DECIMAL":
      return (value) => (value === null ? "null" : (value as Big).toFixed(type.scale));
    case "BYTES":
      return quotedWriterFor(type);
    case "DATE":
    case "TIME":
    case "TIMESTAMP":
      return options.times === "number" ? writePlain : quotedWriterFor(type);
    case "ARRAY": {
      const writeItem = jsonWriterFor(type.item, options);
      return (value) => (value === null ? "null" : `[${(value as Row).map(writeItem).join(",")}]`);
    }
    case "MAP": {
      const writeKey = jsonWriterFor(type.key, options);
      const writeValue = jsonWriterFor(type.value, options);
      return (value) => {
        if (value === null) return "null";
        let text = "";
        for (const [key, item] of value as ReadonlyMap<Value, Value>) {
          const name = writeKey(key);
          text += `${text === "" ? "" : ","}${name.startsWith('"') ? name : `"${name}"`}:${writeValue(item)}`;
        }
        return `{${text}}`;
      };
    }
    case "STRUCT": {
      const fields = type.fields.map((field, index) => ({
        prefix: `${index === 0 ? "" : ","}${JSON.stringify(field.name)}:`,
        write: jsonWriterFor(field.type, options),
      }));
      return (value) => {
        if (value === null) return "null";
        let text = "{";
        let index = 0;
        for (const { prefix, write } of fields) text += prefix + write((value as Row)[index++] ?? null);
        return `${text}}`;
      };
    }
  }
}
