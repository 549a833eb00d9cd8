/** Values without a schema as Confluent's `Anything` record, which has one optional field per type. */
import type { ConnectValue } from "@vitrine/connect/plugin";
import type { AvroInput } from "@vitrine/formats/codecs";
import { roundedDigits } from "../exact-bytes.ts";

const optional = (name: string, type: unknown) => ({ name, type: ["null", type], default: null });

const ENTRY = {
  type: "record",
  name: "MapEntry",
  fields: ["key", "value"].map((name) => ({ name, type: "Anything" })),
};

export const ANYTHING = JSON.stringify({
  type: "record",
  name: "Anything",
  namespace: "io.confluent.connect.avro",
  fields: [
    ...["boolean", "bytes", "double", "float", "int", "long", "string"].map((type) => optional(type, type)),
    optional("array", { type: "array", items: "Anything" }),
    optional("map", { type: "array", items: ENTRY }),
  ],
});

/** A number that neither a long nor a double holds exactly becomes a string. */
export function anything(value: ConnectValue): AvroInput {
  if (value === null) return {};
  if (typeof value === "boolean") return { boolean: value };
  if (typeof value === "string") return { string: value };
  if (typeof value === "bigint") return BigInt.asIntN(64, value) === value ? { long: value } : { string: `${value}` };
  if (typeof value === "number") return Number.isSafeInteger(value) ? { long: value } : { double: value };
  if (value instanceof Uint8Array) return { bytes: value };
  const entries = Object.entries(value).map(([name, member]: [string, ConnectValue]) => ({
    key: anything(name),
    value: anything(typeof member === "number" ? (roundedDigits(value, name) ?? member) : member),
  }));
  return Array.isArray(value) ? { array: entries.map((entry) => entry.value) } : { map: entries };
}
