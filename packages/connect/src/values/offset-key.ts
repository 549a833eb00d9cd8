/** Serializes a source partition independently of member order, so that equal objects give the same key. */
import { objectOf, compareText } from "@vitrine/core";
import type { Position } from "../plugin/record.ts";
import type { ConnectValue } from "../plugin/schema.ts";
import { isList, jsonOf } from "./json-value.ts";

export function offsetKey(partition: Position): string {
  return jsonOf(sorted(partition));
}

function sorted(value: ConnectValue): ConnectValue {
  if (value === null || typeof value !== "object" || value instanceof Uint8Array) return value;
  if (isList(value)) return value.map(sorted);
  const members = Object.entries(value).toSorted(([a], [b]) => compareText(a, b));
  return objectOf(members.map(([name, member]) => [name, sorted(member)]));
}
