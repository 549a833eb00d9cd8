/**
 * The header in which a database source names the types of a record without a schema: `id=int32&total=Decimal:2`. A
 * sink decodes values by it, so a transform that converts a field must change its label too (CN59).
 */
import { TYPE_HEADERS } from "@vitrine/core";
import type { ConnectHeader, ConnectRecord } from "../plugin/record.ts";

export type Part = "key" | "value";

function textOf({ value }: ConnectHeader): string {
  return value instanceof Uint8Array ? Buffer.from(value).toString() : typeof value === "string" ? value : "";
}

/** A key or value that has no fields has the empty name. */
export function labelOf({ headers }: ConnectRecord, of: Part, field: string): string | null {
  const header = headers.findLast(({ key }) => key === TYPE_HEADERS[of]);
  return header === undefined ? null : new URLSearchParams(textOf(header)).get(field);
}

/** `relabel` returns a field's new label, or null to keep it. */
export function relabelled(
  { headers }: ConnectRecord,
  of: Part,
  relabel: (field: string, label: string) => string | null,
): readonly ConnectHeader[] {
  return headers.map((header) => {
    if (header.key !== TYPE_HEADERS[of]) return header;
    const entries = [...new URLSearchParams(textOf(header))].map(
      ([field, label]) => `${encodeURIComponent(field)}=${relabel(field, label) ?? label}`,
    );
    return { key: header.key, schema: { type: "string" }, value: entries.join("&") };
  });
}
