/** Recognizes Debezium's placeholder for an unchanged TOAST value, in the form that it has for each column type. */
import type { ConnectValue } from "@vitrine/connect/plugin";
import { isMembers } from "@vitrine/connect/plugin";
import { ownValue, sameItems } from "@vitrine/core";
import { unavailableValue } from "../../unavailable-value.ts";

export function placeholderTest(placeholder: string): (value: ConnectValue) => boolean {
  const bytes = Buffer.from(placeholder);
  // As itself, as bytes in each `binary.handling.mode`, as an hstore, and as a UUID.
  const encoded = (["base64", "base64url", "hex"] as const).map((encoding) => bytes.toString(encoding));
  const uuid = unavailableValue({ type: "string", name: "io.debezium.data.Uuid" }, placeholder);
  const texts = [placeholder, ...encoded, JSON.stringify({ [placeholder]: placeholder }), uuid];
  const isUnavailable = (value: ConnectValue): boolean => {
    if (typeof value === "string") return texts.includes(value);
    if (value === null || typeof value !== "object") return false;
    if (value instanceof Uint8Array) return bytes.equals(value);
    if (isMembers(value)) {
      const isDecimal = Object.hasOwn(value, "scale");
      return isDecimal ? isUnavailable(value["value"] ?? null) : ownValue(value, placeholder) === placeholder;
    }
    if (value.length === 1) return isUnavailable(value[0]!);
    return sameItems(value, bytes);
  };
  return isUnavailable;
}
