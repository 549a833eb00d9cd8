/** Parses an outbox payload and infers its schema, for `table.expand.json.payload`. */
import { entriesOf, exactDigits, fromEntries, keepDigits } from "../../values/exact-digits.ts";
import { isList, isMembers, parseJson } from "../../values/json-value.ts";
import { integerOfType } from "../../values/numbers.ts";
import type { ConnectValue, Schema, SchemaAndValue, SchemaType } from "../../plugin/schema.ts";

/** The type of null until a value shows a better one. */
const UNKNOWN: Schema = { type: "bytes", optional: true };
/** From narrow to wide. */
const NUMBERS: readonly SchemaType[] = ["int32", "int64", "float64"];

class NoSchemaError extends Error {}

/** Null if the text is not a JSON object or array, or if no Connect schema describes it, as for `[1,"a"]`. */
export function expandJson(
  text: string,
  name: string,
  keepsNulls: boolean,
  needsSchema: boolean,
): SchemaAndValue | null {
  if (!/^\s*[[{]/.test(text)) return null;
  try {
    const parsed = parseJson(text);
    const value = keepsNulls ? parsed : withoutNulls(parsed);
    return { schema: needsSchema ? infer(value, name, false) : null, value };
  } catch (error) {
    if (error instanceof SyntaxError || error instanceof NoSchemaError) return null;
    throw error;
  }
}

function withoutNulls(value: ConnectValue): ConnectValue {
  if (isMembers(value)) {
    const entries = entriesOf(value).filter(([, member]) => member !== null);
    return fromEntries(entries.map(([name, member, digits]) => [name, withoutNulls(member), digits]));
  }
  if (value === null || typeof value !== "object" || !isList(value)) return value;
  const list = value.map(withoutNulls);
  for (const at of list.keys()) keepDigits(list, String(at), exactDigits(value, String(at)));
  return list;
}

function infer(value: ConnectValue, name: string, isRounded: boolean): Schema {
  if (value === null) return UNKNOWN;
  if (isMembers(value)) {
    const fields = entriesOf(value).map(([field, member, digits]) => ({
      field,
      schema: infer(member, name === "" ? field : `${name}.${field}`, digits !== undefined),
    }));
    return { type: "struct", optional: true, ...(name !== "" && { name }), fields };
  }
  if (typeof value === "object") {
    const list = value as readonly ConnectValue[];
    // Debezium does not name the structs in an array of arrays.
    const items = list.map((item, at) =>
      infer(item, isMembers(item) ? name : "", exactDigits(list, String(at)) !== undefined),
    );
    return { type: "array", optional: true, items: items.reduce(merge, UNKNOWN) };
  }
  if (typeof value === "string") return { type: "string", optional: true };
  if (typeof value === "boolean") return { type: "boolean", optional: true };
  if (typeof value === "number" && (isRounded || !Number.isSafeInteger(value))) {
    if (!Number.isFinite(value)) throw new NoSchemaError();
    return { type: "float64", optional: true };
  }
  const type = (["int32", "int64"] as const).find((candidate) => integerOfType(candidate, BigInt(value)) !== null);
  if (type === undefined) throw new NoSchemaError();
  return { type, optional: true };
}

function merge(left: Schema, right: Schema): Schema {
  if (left === UNKNOWN || right === UNKNOWN) return left === UNKNOWN ? right : left;
  const types = [left.type, right.type];
  // A double cannot hold every int64.
  if (types.every((type) => NUMBERS.includes(type)) && !(types.includes("int64") && types.includes("float64")))
    return NUMBERS.indexOf(left.type) > NUMBERS.indexOf(right.type) ? left : right;
  if (left.type !== right.type) throw new NoSchemaError();
  if (left.type === "array") return { ...left, items: merge(left.items!, right.items!) };
  if (left.type !== "struct") return left;
  const fields = new Map(left.fields!.map(({ field, schema }) => [field, schema]));
  for (const { field, schema } of right.fields!) fields.set(field, merge(fields.get(field) ?? UNKNOWN, schema));
  return { ...left, fields: Array.from(fields, ([field, schema]) => ({ field, schema })) };
}
