/** Recognizes Debezium's placeholder for an unchanged TOAST value, in the form that it has for each column type. */
import { hash } from "node:crypto";
import type { ConnectValue } from "@vitrine/connect/plugin";
import { isMembers } from "@vitrine/connect/plugin";
import { ownValue } from "@vitrine/core";

/** Java's `UUID.nameUUIDFromBytes`. */
function nameUuid(bytes: Uint8Array): string {
  const digest = hash("md5", bytes, "buffer");
  digest[6] = (digest[6]! & 0x0f) | 0x30;
  digest[8] = (digest[8]! & 0x3f) | 0x80;
  return digest.toString("hex").replace(/^(.{8})(.{4})(.{4})(.{4})/, "$1-$2-$3-$4-");
}

export function placeholderTest(placeholder: string): (value: ConnectValue) => boolean {
  const bytes = Buffer.from(placeholder);
  // As itself, as bytes in each `binary.handling.mode`, as an hstore, and as a UUID.
  const encoded = (["base64", "base64url", "hex"] as const).map((encoding) => bytes.toString(encoding));
  const texts = [placeholder, ...encoded, JSON.stringify({ [placeholder]: placeholder }), nameUuid(bytes)];
  const isUnavailable = (value: ConnectValue): boolean => {
    if (typeof value === "string") return texts.includes(value);
    if (value === null || typeof value !== "object") return false;
    if (value instanceof Uint8Array) return bytes.equals(value);
    if (isMembers(value)) {
      const isDecimal = Object.hasOwn(value, "scale");
      return isDecimal ? isUnavailable(value["value"] ?? null) : ownValue(value, placeholder) === placeholder;
    }
    if (value.length === 1) return isUnavailable(value[0]!);
    return value.length === bytes.length && value.every((item, index) => item === bytes[index]);
  };
  return isUnavailable;
}
