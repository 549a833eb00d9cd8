/** The column types of connectors that an earlier release started. Their schemas and keys must not change (IO54a). */
import type { ConnectValue } from "@vitrine/connect/plugin";
import type { PostgresSourceConfig } from "../settings.ts";
import { type ColumnType, type ValueKind, logical, textKind } from "./value-kind.ts";

/** Arrays of other types are text. */
const ARRAY_ELEMENTS = new Set(
  "bool bytea int2 int4 int8 float4 float8 numeric text varchar bpchar json jsonb uuid date time timestamp timestamptz".split(
    " ",
  ),
);

/** `kind` is the type's current mapping. */
export function legacyKind(
  { name, isDomain, element, labels }: ColumnType,
  kind: ValueKind,
  config: PostgresSourceConfig,
): ValueKind {
  if (isDomain || labels !== undefined || (element !== undefined && !ARRAY_ELEMENTS.has(element.name)))
    return textKind();
  switch (element?.name ?? name) {
    case "timestamptz":
      return { ...kind, read: (text) => withoutTrailingZeros(kind.read(text)) };
    case "timetz":
      return { ...textKind(kind.schema), zero: kind.zero };
    case "interval":
      return { ...textKind(logical("string", "time.Interval")), zero: "PT0S" };
    case "hstore":
      return config["hstore.handling.mode"] === "map" ? kind : textKind();
    case "money":
    case "bit":
    case "point":
    case "ltree":
    case "tsvector":
      return textKind();
    default:
      return kind;
  }
}

function withoutTrailingZeros(value: ConnectValue): ConnectValue {
  if (Array.isArray(value)) return value.map(withoutTrailingZeros);
  return typeof value === "string" ? value.replace(/(?:(\.\d*[1-9])|\.)0*Z$/, "$1Z") : value;
}
