/** Confluent's serializers can put the schema's GUID or id into a record header instead of a prefix. */

export const SCHEMA_ID_HEADERS = { key: "__key_schema_id", value: "__value_schema_id" } as const;

/** Where JSON has no schema, the database sources name the types of its fields in these headers. */
export const TYPE_HEADERS = { key: "__vitrine.key.types", value: "__vitrine.value.types" } as const;

/**
 * Marks a truncate event, of which each partition of the topic has a copy: `table=public.orders&id=ID`. All copies have
 * the same ID, and no other truncate has it.
 */
export const TRUNCATE_HEADER = "__vitrine.truncate";

/**
 * What a sink still needs of a change event that was unwrapped: `OP:TS_MS:SCHEMA.TABLE`, such as
 * `u:1700000000000:public.orders`. A part that the event lacks is empty.
 */
export const CHANGE_HEADER = "__vitrine.change";

/** If the header is repeated, the last one wins, as in Confluent's Java deserializers. */
export function schemaIdHeader(
  headers: readonly { readonly key: string; readonly value: Uint8Array | null }[],
  part: "key" | "value",
): Uint8Array | null {
  if (headers.length === 0) return null;
  const name = part === "key" ? SCHEMA_ID_HEADERS.key : SCHEMA_ID_HEADERS.value;
  return headers.findLast(({ key }) => key === name)?.value ?? null;
}
