import { isUntouched, newPart, type Part, partError, type SchemaChoice } from "./draft-part.ts";

/** The raw input of the produce form. */
export interface Draft {
  readonly key: Part;
  readonly headers: readonly { readonly name: string; readonly value: Part }[];
  readonly value: Part;
  /** Empty: the partitioner decides. */
  readonly partition: string;
  /** The partition of the record that is being edited, until the user chooses one. */
  readonly sourcePartition?: string | null;
  /** The record that is being edited, `orders-2 at offset 17`; null: a new one. */
  readonly source: string | null;
}

export const blankDraft: Draft = {
  key: newPart("null"),
  headers: [],
  value: newPart("text"),
  partition: "",
  source: null,
};

/** A copy stays in its record's partition only while it has the same key. Another key has a partition of its own. */
export function withKey(draft: Draft, key: Part): Draft {
  const { sourcePartition = null } = draft;
  if (sourcePartition === null) return { ...draft, key };
  return { ...draft, key, partition: isUntouched(key) ? sourcePartition : "" };
}

/** A new draft starts with the topic's value schema, and a part in the format `schema` with the topic's own. */
export function withTopicSchemas(draft: Draft, topic: string, schemas: readonly SchemaChoice[]): Draft {
  const preselected = (name: "key" | "value"): Part => {
    const part = draft[name];
    const schema = schemas.find(({ subject }) => subject === `${topic}-${name}`);
    if (schema === undefined || part.schema !== null) return part;
    return part === blankDraft.value || part.format === "schema" ? { ...part, format: "schema", schema } : part;
  };
  return { ...draft, key: preselected("key"), value: preselected("value") };
}

export interface DraftErrors {
  readonly value: string | null;
  readonly key: string | null;
  readonly headers: string | null;
}

/** Validates edited parts. Parts read from a record are always valid. */
export function checkDraft({ key, headers, value }: Draft): DraftErrors {
  const deletesNothing = value.format === "null" && key.format === "null" && !(isUntouched(key) && isUntouched(value));
  const headerErrors = headers.map(({ name, value: part }, at) => {
    const error = name === "" && part.original === null ? "Enter a name." : partError(part);
    return error === null ? null : `Header ${at + 1}: ${error}`;
  });
  return {
    key: deletesNothing ? "A tombstone requires a key." : partError(key),
    headers: headerErrors.find((error) => error !== null) ?? null,
    value: partError(value),
  };
}

/** Whether the server has to encode the part before it can be sent. */
export function needsEncoding(part: Part): boolean {
  return part.format === "schema" && !isUntouched(part);
}

/** Whether the draft only repeats stored text, which the topic's schemas must then not encode. */
export function isCopy({ key, value }: Draft): boolean {
  const texts = [key, value].filter((part) => part.format !== "null" && !isBinary(part));
  return texts.length > 0 && texts.every(isUntouched);
}

/**
 * The body of `POST /topics/{t}/records` as text. The value is put in as it was typed and never parsed and printed
 * again: 9223372036854775807 keeps all its digits. Parts that need encoding must have been replaced by their bytes.
 */
export function envelopeText({ key, headers, value, partition }: Draft): string {
  const members: string[] = [];
  if (key.format !== "null")
    members.push(isBinary(key) ? `"key_b64":"${base64Of(key)}"` : `"key":${JSON.stringify(key.text)}`);
  if (headers.length > 0) members.push(`"headers":${headersText(headers)}`);
  if (partition !== "") members.push(`"partition":${Number(partition)}`);
  members.push(valueText(value));
  return `{${members.join(",")}}`;
}

function isBinary({ format }: Part): boolean {
  return format === "base64" || format === "schema";
}

function base64Of(part: Part): string {
  if (needsEncoding(part)) throw new Error("a part with a schema was not encoded");
  return part.format === "schema" ? (part.original?.base64 ?? "") : part.text;
}

/** An object if possible; pairs if names repeat or a value is binary. */
function headersText(headers: Draft["headers"]): string {
  const pairs = headers.map(({ name, value }) =>
    isBinary(value) ? [name, base64Of(value), "base64"] : [name, value.format === "null" ? null : value.text],
  );
  const isUnique = new Set(headers.map(({ name }) => name)).size === headers.length;
  if (!isUnique || pairs.some((pair) => pair.length > 2)) return JSON.stringify(pairs);
  // Not through an object, which would move names such as "1" to the front.
  return `{${pairs.map((pair) => pair.map((text) => JSON.stringify(text)).join(":")).join(",")}}`;
}

function valueText(value: Part): string {
  if (value.format === "null") return `"value":null,"tombstone":true`;
  if (isBinary(value)) return `"value_b64":"${base64Of(value)}"`;
  // `value` would lose the whitespace around the JSON, line breaks would split the curl command, and null would
  // be a tombstone.
  const isInline = value.format === "json" && !/^\s|\s$|[\r\n]|^null$/.test(value.text);
  return isInline ? `"value":${value.text}` : `"value_text":${JSON.stringify(value.text)}`;
}
