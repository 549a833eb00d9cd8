/** The type that holds every one of some JSON values (XF15). */
import { COLUMNS_MAX } from "../language/limits.ts";
import { arrayType, BIGINT, BOOLEAN, DOUBLE, mapType, type SqlType, STRING, structType } from "../language/types.ts";
import { isInteger64 } from "../values/bigint.ts";
import { DATE_TEXT, isDateText } from "../values/time.ts";
import { fitsDouble, isIntegerText } from "./double-digits.ts";
import { withUpperCaseNames } from "./field-names.ts";

/** Deeper values are read as JSON text. */
const DEPTH_MAX = 32;
/** A nested object with more names than this probably has data in them. */
const NESTED_FIELDS_MAX = 200;

/** The STRING that stands in where the sample has only nulls or empty collections. It is compared by identity. */
export const UNSAMPLED: SqlType = { kind: "STRING" };

export function isJsonObject(json: unknown): json is object {
  return typeof json === "object" && json !== null && !Array.isArray(json) && !JSON.isRawJSON(json);
}

function numberType(values: readonly unknown[]): SqlType {
  const texts = values.map((json) => JSON.stringify(json));
  if (texts.every((text) => isIntegerText(text) && text.length <= 20 && isInteger64(BigInt(text)))) return BIGINT;
  return texts.every(fitsDouble) ? DOUBLE : STRING;
}

function objectType(objects: readonly object[], depth: number): SqlType {
  // Spellings of a name are one field, unless an object has several of them.
  const ambiguous = new Set<string>();
  for (const object of objects)
    for (const [name, spellings] of Map.groupBy(Object.keys(object), (key) => key.toUpperCase()))
      if (spellings.length > 1) ambiguous.add(name);
  const entries = objects.flatMap((object): [string, unknown][] => Object.entries(object));
  const groups = Map.groupBy(entries, ([name]) => (ambiguous.has(name.toUpperCase()) ? name : name.toUpperCase()));
  groups.delete("");
  const typeOf = (group: readonly [string, unknown][]) =>
    inferJsonType(
      group.map(([, json]) => json),
      depth + 1,
    );
  // The key needs a column too.
  if (groups.size === 0 || groups.size > (depth === 0 ? COLUMNS_MAX - 1 : NESTED_FIELDS_MAX))
    return mapType(STRING, typeOf(entries));
  return structType(withUpperCaseNames(Array.from(groups, ([name, group]) => ({ name, type: typeOf(group) }))));
}

/** `samples` come from `parseWithSource`, so that `1.0` is not taken for an integer. */
export function inferJsonType(samples: readonly unknown[], depth = 0): SqlType {
  const values = samples.filter((json) => json !== null);
  if (depth > DEPTH_MAX) return STRING;
  if (values.length === 0) return UNSAMPLED;
  if (values.every((json) => typeof json === "boolean")) return BOOLEAN;
  if (values.every((json) => typeof json === "number" || JSON.isRawJSON(json))) return numberType(values);
  if (values.every((json) => Array.isArray(json))) return arrayType(inferJsonType(values.flat(), depth + 1));
  if (values.every(isDateText)) return DATE_TEXT;
  return values.every(isJsonObject) ? objectType(values, depth) : STRING;
}
