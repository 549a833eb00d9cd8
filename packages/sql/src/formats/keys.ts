/**
 * Key serdes. Streams compares and partitions keys by their bytes, so equal keys must have equal bytes (XF9).
 *
 * The bytes of a registry format begin with a schema id, which depends on `topic`'s subject, and writing registers
 * that subject. Stores and repartition topics should therefore use a format without ids, such as JSON, and an input
 * whose key has an id is co-partitioned with another one only after both are repartitioned (XF10).
 */
import type { Serde, Windowed } from "@vitrine/streams";
import { sessionWindowed, timeWindowed } from "@vitrine/streams/shared-serdes";
import type { KeyWindow } from "../catalog/definitions.ts";
import { type SqlType, structType } from "../language/types.ts";
import { calendarWindowsOf } from "../planner/calendar-windows.ts";
import type { KeyLayout } from "../planner/plan.ts";
import type { Row, Value } from "../values/value.ts";
import { createCodec } from "./create-codec.ts";
import type { RegistryAccess } from "./registry/connection.ts";

type Normalizer = (value: Value) => Value;

/** Replaces -0.0, which equals 0.0 but has other bytes. Null if the type has no DOUBLE. */
export function normalizerFor(type: SqlType): Normalizer | null {
  if (type.kind === "DOUBLE") return (value) => (value === 0 ? 0 : value);
  if (type.kind === "ARRAY") {
    const normalize = normalizerFor(type.item);
    return normalize && ((value) => (value as Row | null)?.map(normalize) ?? null);
  }
  if (type.kind !== "STRUCT") return null;
  const parts = type.fields.map((field) => normalizerFor(field.type));
  if (parts.every((part) => part === null)) return null;
  const normalizeField = (item: Value, index: number) => parts[index]?.(item) ?? item;
  return (value) => (value as Row | null)?.map(normalizeField) ?? null;
}

/** Ignores the layout's window. A single NULL column, and a key without columns, are serialized as null. */
export function keySerde({ columns, format }: KeyLayout, topic: string, registry: RegistryAccess): Serde<Row> {
  const codec = createCodec({ format, columns, topic, isKey: true, registry });
  const normalize = normalizerFor(structType(columns));
  const { toBinaryString, fromBinaryString } = codec;
  return {
    serialize: (row) => codec.encode(normalize === null ? row : (normalize(row) as Row)),
    deserialize: (bytes, { headers }) => codec.decode(bytes, headers),
    ...(toBinaryString && {
      toBinaryString: normalize === null ? toBinaryString : (row: Row) => toBinaryString(normalize(row) as Row),
    }),
    ...(fromBinaryString && { fromBinaryString }),
  };
}

/** The key's bytes and then the window's, as Kafka Streams writes them. The layout must have a window. */
export function windowedKeySerde(layout: KeyLayout, topic: string, registry: RegistryAccess): Serde<Windowed<Row>> {
  return withWindow(keySerde(layout, topic, registry), layout.window!);
}

export function withWindow(inner: Serde<Row>, { sizeMs, calendar }: KeyWindow): Serde<Windowed<Row>> {
  if (sizeMs === null) return sessionWindowed(inner);
  return timeWindowed(inner, calendar === undefined ? sizeMs : calendarWindowsOf(calendar));
}
