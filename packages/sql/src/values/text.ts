/** The result of CAST to STRING. Compound values have the forms of Java's lists, maps and Connect's structs. */
import type { Big } from "big.js";
import { isoDateText } from "@vitrine/formats/epoch-days";
import type { SqlType } from "../language/types.ts";
import { formatDouble } from "./double.ts";
import { formatTime, formatTimestamp } from "./time.ts";
import type { Row, Value } from "./value.ts";

type Formatter = (value: Value) => string;

/** NULL becomes `null`, and BYTES become base64. */
export function textFormatterFor(type: SqlType): Formatter {
  const format = nonNullFormatterFor(type);
  return (value) => (value === null ? "null" : format(value as never));
}

function nonNullFormatterFor(type: SqlType): (value: never) => string {
  switch (type.kind) {
    case "NULL":
    case "BOOLEAN":
    case "INTEGER":
    case "BIGINT":
    case "STRING":
      return String;
    case "DOUBLE":
      return formatDouble;
    case "DECIMAL":
      return (value: Big) => value.toFixed(type.scale);
    case "BYTES":
      return (value: Uint8Array) => value.toBase64();
    case "DATE":
      return isoDateText;
    case "TIME":
      return formatTime;
    case "TIMESTAMP":
      return formatTimestamp;
    case "ARRAY": {
      const formatItem = textFormatterFor(type.item);
      return (items: Row) => `[${items.map(formatItem).join(", ")}]`;
    }
    case "MAP": {
      const formatKey = textFormatterFor(type.key);
      const formatValue = textFormatterFor(type.value);
      return (map: ReadonlyMap<Value, Value>) =>
        `{${Array.from(map, ([key, value]) => `${formatKey(key)}=${formatValue(value)}`).join(", ")}}`;
    }
    case "STRUCT": {
      const fields = type.fields.map((field, index) => ({ ...field, index, format: textFormatterFor(field.type) }));
      return (row: Row) => {
        const present = fields.filter(({ index }) => row[index] !== null);
        return `Struct{${present.map(({ name, index, format }) => `${name}=${format(row[index] ?? null)}`).join(",")}}`;
      };
    }
  }
}
