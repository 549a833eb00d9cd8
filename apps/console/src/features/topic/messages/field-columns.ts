/** JSON fields of keys and values as columns of the record table: `?cols=key.id,value.customer.name`. */
import {
  closeTruncated,
  fieldAt,
  isJson,
  listFields,
  PATH_PATTERN,
  TRUNCATION_MARK,
} from "../../../format/json-fields.ts";
import type { TailRecord } from "../../../live/tail-record.ts";

/** As many as fit a laptop's screen. */
export const FIELD_COLUMNS_MAX = 8;
const SAMPLED_RECORDS = 200;
const COLUMN = new RegExp(`(?<=^|,)(?:key|value)${PATH_PATTERN}(?=,|$)`, "gu");

type Source = Pick<TailRecord, "key" | "keyBase64" | "keyJson" | "value" | "encoding" | "fullBytes">;
type Documents = Readonly<Record<"key" | "value", string | null>>;

/** Invalid entries are ignored. */
export function parseFieldColumns(cols: string | undefined): string[] {
  return [...new Set(cols?.match(COLUMN) ?? [])].slice(0, FIELD_COLUMNS_MAX);
}

/** The columns that a sample from both ends of the list could fill. */
export function availableFields(records: readonly Source[]): string[] {
  const half = SAMPLED_RECORDS / 2;
  const sample = records.length <= SAMPLED_RECORDS ? records : [...records.slice(-half), ...records.slice(0, half)];
  return (["key", "value"] as const).flatMap((part) =>
    listFields(sample.flatMap((record) => documentsOf(record)[part] ?? [])).map((path) => part + path),
  );
}

/** `truncated`: the field may be in the part of the value that is not loaded. */
export function fieldCell(record: Source, column: string): { readonly json: string } | "missing" | "truncated" {
  const part = column.startsWith("key") ? "key" : "value";
  const document = documentsOf(record)[part];
  const json = document === null ? undefined : fieldAt(document, column.slice(part.length));
  const isTruncated = part === "value" && record.fullBytes !== null && record.encoding !== "base64";
  if (json === undefined) return isTruncated ? "truncated" : "missing";
  return isTruncated && json.includes(TRUNCATION_MARK) ? "truncated" : { json };
}

const cache = new WeakMap<Source, Documents>();

function documentsOf(record: Source): Documents {
  const { key, keyBase64, keyJson, value, encoding, fullBytes } = record;
  const documents = cache.get(record) ?? {
    key: documentOf(keyJson ?? (keyBase64 ? null : key), false),
    value: documentOf(encoding === "base64" ? null : value, fullBytes !== null),
  };
  cache.set(record, documents);
  return documents;
}

function documentOf(text: string | null, isTruncated: boolean): string | null {
  if (text === null || !/^\s*[{[]/.test(text)) return null;
  const json = isTruncated ? closeTruncated(text) : text;
  return isJson(json) ? json : null;
}
