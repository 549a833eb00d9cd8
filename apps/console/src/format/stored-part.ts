/** Keys and values as their stored bytes, and the text that shows them. */
import { numberJson, type SerdeName, splitWindow, type TopicSerdes, type WindowBounds } from "@vitrine/api";
import type { TailRecord } from "@vitrine/live-client";
import { isJson } from "./json-fields.ts";
import { base64Of, bytesOf } from "./read-bytes.ts";
import { formatDateTime, type TimeZoneChoice } from "./time.ts";

type StoredKey = Pick<TailRecord, "key" | "keyBase64">;

export interface PartText {
  readonly text: string;
  readonly encoding: TailRecord["encoding"] | Exclude<SerdeName, "auto">;
}

export function storedBytes(text: string, isBase64: boolean): Uint8Array {
  return isBase64 ? bytesOf(text) : new TextEncoder().encode(text);
}

/** Text keeps its line breaks and byte-order mark. */
export function partText(bytes: Uint8Array, serde: SerdeName): PartText {
  const number = numberJson(bytes, serde);
  if (number !== null && serde !== "auto") return { text: number, encoding: serde };
  try {
    const text = new TextDecoder("utf-8", { fatal: true, ignoreBOM: true }).decode(bytes);
    return { text, encoding: isJson(text) ? "json" : "text" };
  } catch {
    return { text: base64Of(bytes), encoding: "base64" };
  }
}

export function windowOf({ key, keyBase64 }: StoredKey, { window }: TopicSerdes): WindowBounds | null {
  return key === null || window === "none" ? null : (splitWindow(storedBytes(key, keyBase64), window)?.window ?? null);
}

export function windowText({ start, end }: WindowBounds, zone: TimeZoneChoice): string {
  return formatDateTime(start, zone) + (end === undefined ? "" : ` to ${formatDateTime(end, zone)}`);
}

/** Escapes the control characters that fonts draw as boxes. */
export function visibleText(text: string): string {
  return text.replaceAll(/[^\P{Cc}\t\r\n]/gu, (control) => `\\x${control.charCodeAt(0).toString(16).padStart(2, "0")}`);
}
