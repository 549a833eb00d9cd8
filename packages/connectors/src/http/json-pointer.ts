/** JSON Pointers (RFC 6901), such as `/data/items`. `/` selects the whole document. */
import type { ConnectValue } from "@vitrine/connect/plugin";
import { ownValue } from "@vitrine/core";

export function checkPointer(pointer: string): string | null {
  return pointer.startsWith("/") ? null : "must be a JSON pointer, for example /data/items";
}

/** Returns undefined if the pointer matches nothing. */
export function valueAt(document: ConnectValue, pointer: string): ConnectValue | undefined {
  if (pointer === "/") return document;
  let value: ConnectValue | undefined = document;
  for (const piece of pointer.slice(1).split("/")) {
    if (typeof value !== "object" || value === null) return undefined;
    value = ownValue(value as Record<string, ConnectValue>, piece.replaceAll("~1", "/").replaceAll("~0", "~"));
  }
  return value;
}
