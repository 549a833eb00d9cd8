/** The default in a column's schema, from its DEFAULT expression. */
import type { ConnectValue } from "@vitrine/connect/plugin";
import { type ColumnType, UnrepresentableValue, type ValueKind } from "./value-kind.ts";

const INTEGER = /^-?\d+$/;
const NUMBER = /^-?(?:\d+(?:\.\d+)?(?:e[+-]?\d+)?|Infinity|NaN)$/;
const ANY = /^/;

/**
 * The types whose defaults Debezium reports: what it reports for a computed default such as `now()`, and which
 * constants need no cast, since a constant may have another type than its column.
 */
const DEFAULTS = new Map(
  (
    [
      [["bool"], "f", /^(?:true|false)$/],
      [["int2", "int4", "int8"], "0", INTEGER],
      [["float4", "float8", "numeric"], "0", NUMBER],
      [["text", "varchar", "bpchar", "xml"], "", ANY],
      [["json", "jsonb"], "{}", ANY],
      [["bit", "varbit"], "0", /^[01]*$/],
      [["uuid"], "00000000-0000-0000-0000-000000000000", ANY],
      [["date", "timestamp", "timestamptz"], "1970-01-01", ANY],
      [["time"], "00:00:00", /^[\d:.]+$/],
      [["interval"], "PT0S", ANY],
    ] as const
  ).flatMap(([names, computed, constant]) => names.map((name: string) => [name, { computed, constant }] as const)),
);

const QUOTED = /^'((?:[^']|'')*)'::[\w ."(),]+$/;
const BARE = /^(?:[\d.]+|true|false)$/;
const COMPUTED = /^(?:\(?[\w.]+\(|CURRENT_(?:DATE|TIME)|LOCALTIME)/;

/** undefined: the schema has no default. */
export function columnDefault(expression: string, type: ColumnType, kind: ValueKind): ConnectValue | undefined {
  if (type.isDomain || kind.schema.type === "struct") return undefined;
  const constant = BARE.test(expression) ? expression : QUOTED.exec(expression)?.[1]?.replaceAll("''", "'");
  if (type.labels !== undefined) return constant;
  const rule = DEFAULTS.get(type.name);
  const text = constant ?? (COMPUTED.test(expression) ? rule?.computed : undefined);
  if (rule === undefined || text === undefined) return undefined;
  if (constant !== undefined && !rule.constant.test(constant)) return undefined;
  try {
    return kind.read(text);
  } catch (error) {
    if (error instanceof UnrepresentableValue) return undefined;
    throw error;
  }
}
