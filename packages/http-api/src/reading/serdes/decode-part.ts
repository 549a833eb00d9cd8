/** Decodes a key or value with a serde (RS1, RS2). */
import { isUtf8 } from "node:buffer";
import { numberJson, splitWindow, type TopicSerdes, type WindowBounds } from "@vitrine/api";
import { valueText } from "../records/format.ts";
import type { ReadValue, RecordPart, SchemaOfValue } from "../../schemas/schema-values.ts";

export type DecodedPart =
  | { readonly json: string; readonly schema?: SchemaOfValue; readonly window?: WindowBounds }
  | Extract<ReadValue, { fault: string }>;

export interface SplitPart {
  /** Without the window. */
  readonly bytes: Uint8Array;
  readonly window: WindowBounds | null;
  /** Null unless the bytes are a number of the serde. */
  readonly number: string | null;
}

export function hasSerde({ key, window, value }: TopicSerdes, part: RecordPart): boolean {
  return part === "key" ? key !== "auto" || window !== "none" : value !== "auto";
}

export function splitPart(stored: Uint8Array, serdes: TopicSerdes, part: RecordPart): SplitPart {
  const windowed = part === "key" ? splitWindow(stored, serdes.window) : null;
  const bytes = windowed?.key ?? stored;
  const number = numberJson(bytes, part === "key" ? serdes.key : serdes.value);
  return { bytes, window: windowed?.window ?? null, number };
}

/** `withSchema` is the registry's result for the bytes, if any. Returns null if there was nothing to decode. */
export function decodedPart({ bytes, window, number }: SplitPart, withSchema: ReadValue | null): DecodedPart | null {
  const read = number === null ? withSchema : { json: number };
  if (window === null) return read;
  if (read !== null) return "fault" in read ? read : { ...read, window };
  return isUtf8(bytes) ? { json: valueText(bytes, "auto").json, window } : null;
}
