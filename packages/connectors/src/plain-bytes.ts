/** Values for systems that take texts and bytes: what is neither becomes JSON. */
import { isUtf8 } from "node:buffer";
import { type ConnectValue, jsonOf } from "@vitrine/connect/plugin";

export function textOf(value: ConnectValue): string {
  if (typeof value === "string") return value;
  if (!(value instanceof Uint8Array)) return jsonOf(value);
  if (isUtf8(value)) return Buffer.from(value).toString();
  const start = Buffer.from(value.subarray(0, 16)).toString("hex");
  throw new Error(
    `the bytes 0x${start} are needed as text but are not UTF-8; use a converter for their format, or Cast`,
  );
}
