/** Gives the inferred columns of a database's rows the types that their header names (XF20). */
import { DECIMAL_PRECISION_MAX } from "../language/limits.ts";
import {
  arrayType,
  BIGINT,
  BOOLEAN,
  DATE,
  decimalType,
  DOUBLE,
  type SqlType,
  structType,
  TIME,
  TIMESTAMP,
} from "../language/types.ts";
import { matchNames } from "./field-names.ts";
import { isJsonObject, UNSAMPLED } from "./infer-json.ts";
import { ENVELOPE_ROWS, type Label, placesOf } from "./type-header.ts";

/** The header has no precision. */
const INTEGER_DIGITS = 38;

export function decimalOfScale(given: number): SqlType {
  const scale = Math.min(Math.max(0, given), DECIMAL_PRECISION_MAX - INTEGER_DIGITS);
  return decimalType(INTEGER_DIGITS + scale, scale);
}

function scalarTypeOf({ name, scale }: Label, values: readonly unknown[], inferred: SqlType): SqlType | null {
  if (name === "Decimal") return decimalOfScale(scale);
  if (name === "VariableScaleDecimal")
    return decimalOfScale(values.reduce<number>((max, json) => Math.max(max, placesOf(json)), 0));
  if (name === "Date") return DATE;
  if (/^(?:Micro|Nano)?Time(?:stamp)?$/.test(name)) return name.endsWith("stamp") ? TIMESTAMP : TIME;
  if (name.startsWith("float")) return DOUBLE;
  if (inferred !== UNSAMPLED) return null;
  return name.startsWith("int") ? BIGINT : name === "boolean" ? BOOLEAN : null;
}

/** `type` was inferred from `samples`. Of several labels for a field, that with the largest scale counts. */
export function withLabelledTypes(
  type: SqlType,
  samples: readonly unknown[],
  labels: readonly Label[],
  rows = ENVELOPE_ROWS,
): SqlType {
  if (type.kind !== "STRUCT" || labels.length === 0) return type;
  const objects = samples.filter(isJsonObject);
  const names = [...new Set(objects.flatMap((object) => Object.keys(object)))];
  const matches = matchNames(type.fields, names);
  const byField = Map.groupBy(
    labels.toSorted((a, b) => b.scale - a.scale),
    ({ field }) => field,
  );
  const isEnvelope = rows.length > 0 && [...rows, "op"].every((name) => names.includes(name));
  const typeOf = (inferred: SqlType, name: string): SqlType => {
    const values = objects.map((object): unknown => Reflect.get(object, name));
    if (names.join() === "schema,payload")
      return name === "payload" ? withLabelledTypes(inferred, values, labels) : inferred;
    if (isEnvelope) return rows.includes(name) ? withLabelledTypes(inferred, values, labels, []) : inferred;
    for (const label of byField.get(name) ?? []) {
      const scalar = scalarTypeOf(label, values.flat(label.dimensions), inferred);
      if (scalar !== null) return Array.from({ length: label.dimensions }).reduce<SqlType>(arrayType, scalar);
    }
    return inferred;
  };
  return structType(
    type.fields.map((field, at) => ({ ...field, type: typeOf(field.type, names[matches[at]!] ?? "") })),
  );
}
