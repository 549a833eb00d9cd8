/** Recognizes Debezium's change events. */
import { isMembers } from "../../values/json-value.ts";
import type { SchemaAndValue } from "../../plugin/schema.ts";
import { fieldSchema } from "../members.ts";

/** A named schema decides by its name, as in Debezium. Without one, the value's shape decides (CN56). */
export function isEnvelope({ schema, value }: SchemaAndValue): boolean {
  if (!isMembers(value)) return false;
  if (schema?.name !== undefined) return schema.name.endsWith(".Envelope");
  return (
    typeof value["op"] === "string" && isMembers(value["source"] ?? null) && ("after" in value || "before" in value)
  );
}

export function hasField({ schema, value }: SchemaAndValue, name: string): boolean {
  if (schema?.type === "struct") return fieldSchema(schema, name) !== null;
  return isMembers(value) && Object.hasOwn(value, name);
}
