/** Values for targets that take strings or bytes. Anything else becomes JSON, and nothing is replaced silently. */
import { isUtf8 } from "node:buffer";
import { type ConnectValue, jsonOf } from "@vitrine/connect/plugin";

/** Throws for a string that UTF-8 cannot encode. */
export function wellFormed(text: string): string {
  if (text.isWellFormed()) return text;
  throw new Error(`${JSON.stringify(text.slice(0, 100))} has an unpaired surrogate, which UTF-8 cannot encode`);
}

/** Null gives no bytes. */
export function exactBytes(value: ConnectValue): Buffer {
  if (value === null) return Buffer.alloc(0);
  if (value instanceof Uint8Array) return Buffer.from(value);
  return Buffer.from(typeof value === "string" ? wellFormed(value) : jsonOf(value));
}

/** A string if the bytes are UTF-8, otherwise the bytes. */
export function textOrBytes(bytes: Buffer): string | Buffer {
  return isUtf8(bytes) ? bytes.toString("utf8") : bytes;
}
