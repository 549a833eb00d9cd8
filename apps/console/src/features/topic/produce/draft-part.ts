/** Edit state of a key, a value or a header value. An unedited part is sent as its original bytes. */
import type { DecodeReply } from "@vitrine/api";
import { prettyJson } from "../../../format/pretty-json.ts";
import { bytesOf } from "../../../format/read-bytes.ts";

export type PartFormat = "null" | "text" | "json" | "base64" | "schema";

export interface SchemaChoice {
  readonly id: number;
  readonly type: string;
  readonly subject: string;
  readonly version: number;
  /** Protobuf: the message's full name; empty: the first of the file. */
  readonly message: string;
}

interface Content {
  readonly format: PartFormat;
  readonly text: string;
  /** Used by the format `schema`; null: none is chosen. */
  readonly schema: SchemaChoice | null;
}

export interface Part extends Content {
  /** The content of the source record; null for a new part. */
  readonly original: (Content & { readonly base64: string | null; readonly warning: string | null }) | null;
}

export function newPart(format: PartFormat, text = ""): Part {
  return { format, text, schema: null, original: null };
}

/** Picks the most readable format that preserves the bytes. `decoded` is their result from `/decode`. */
export function storedPart(base64: string | null, decoded: DecodeReply["items"][number] = null): Part {
  const stored = (content: Content, warning: string | null = null) => ({
    ...content,
    original: { ...content, base64, warning },
  });
  if (base64 === null) return stored({ format: "null", text: "", schema: null });
  if (decoded === null) {
    const text = printableText(base64);
    return stored({ format: text === null ? "base64" : "text", text: text ?? base64, schema: null });
  }
  if ("fault" in decoded)
    return stored({ format: "base64", text: base64, schema: null }, `Shown as bytes: ${decoded.fault}.`);
  const { schema, message, text, exact } = decoded;
  return stored(
    {
      format: "schema",
      text: schema.type === "JSON" ? text : prettyJson(text),
      schema: { ...schema, message: message ?? "" },
    },
    exact ? null : "An edit also changes other bytes, such as the order of fields or map entries, or invalid UTF-8.",
  );
}

/** null for binary data, which includes a number whose bytes happen to be valid UTF-8. */
function printableText(base64: string): string | null {
  try {
    const text = new TextDecoder("utf-8", { fatal: true, ignoreBOM: true }).decode(bytesOf(base64));
    return /[^\P{Cc}\t\r\n]/u.test(text) ? null : text;
  } catch {
    return null;
  }
}

export function isUntouched({ format, text, schema, original }: Part): boolean {
  if (original?.format !== format || original.text !== text) return false;
  return schema?.id === original.schema?.id && schema?.message === original.schema?.message;
}

/** Keeps edited text. An unedited part switches between its text and base64 forms, so its bytes are preserved. */
export function withFormat(part: Part, format: PartFormat): Part {
  const { original } = part;
  if (original === null || original.base64 === null) return { ...part, format };
  if (format === "base64" && part.text === original.text) return { ...part, format, text: original.base64 };
  if (format !== "null" && part.text === original.base64) return { ...part, format, text: original.text };
  return { ...part, format };
}

/** The text as a text area reports it: browsers convert CR LF and CR to LF. */
export function shownText(text: string): string {
  return text.replaceAll(/\r\n?/g, "\n");
}

/** Applies a text area's edit to the original text, preserving the line endings outside the edit. */
export function withTyped(part: Part, typed: string): Part {
  const { text } = part;
  if (!text.includes("\r")) return { ...part, text: typed };
  const shown = shownText(text);
  const common = Math.min(shown.length, typed.length);
  let [head, tail] = [0, 0];
  while (head < common && shown[head] === typed[head]) head++;
  while (tail < common - head && shown.at(-1 - tail) === typed.at(-1 - tail)) tail++;
  const indexOf = (shownIndex: number) => {
    let at = 0;
    for (let left = shownIndex; left > 0; left--) at += text.startsWith("\r\n", at) ? 2 : 1;
    return at;
  };
  const isCrLf = text.includes("\r\n") && !/(?<!\r)\n/.test(text);
  const pieces = [
    text.slice(0, indexOf(head)),
    typed.slice(head, typed.length - tail).replaceAll("\n", isCrLf ? "\r\n" : "\n"),
    text.slice(indexOf(shown.length - tail)),
  ];
  // A lone CR that ends up before an LF would merge two line breaks into one.
  const joined = pieces.reduce(
    (all, piece) => all + (all.endsWith("\r") && piece.startsWith("\n") ? "\n" : "") + piece,
  );
  return { ...part, text: joined };
}

/** The part's validation error, or null. The server validates it against its schema. */
export function partError(part: Part): string | null {
  const { format, text, schema } = part;
  if (isUntouched(part)) return null;
  if (format === "base64")
    return /^[A-Za-z0-9+/]*={0,2}$/.test(text) && text.length % 4 === 0 ? null : "This is not valid base64.";
  if (format === "schema" && schema === null) return "Select a schema.";
  return format === "json" || format === "schema" ? jsonError(text) : null;
}

/** Null if the text is valid JSON. */
export function jsonError(text: string): string | null {
  if (text.trim() === "") return "An empty value is not valid JSON. Enter null for a JSON null.";
  try {
    JSON.parse(text);
    return null;
  } catch (error) {
    return `Invalid JSON${error instanceof Error ? `: ${error.message.replace(/^JSON\.parse: /, "")}` : ""}.`;
  }
}
