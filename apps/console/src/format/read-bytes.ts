/** Renders binary values as hex, base64, text, numbers, gzip or MessagePack. */
import { decode, ExtData } from "@msgpack/msgpack";

export type BytesFormat = "hex" | "base64" | "text" | "numbers" | "gzip" | "messagepack";

export interface BytesText {
  readonly text: string;
  /** A decoding error or truncation warning. */
  readonly error: string | null;
}

/** The display limit. A small compressed value can expand to gigabytes. */
const textMax = 262_144;
const rowBytes = 16;

export function detectBytesFormat(bytes: Uint8Array): BytesFormat {
  if (bytes[0] === 0x1f && bytes[1] === 0x8b) return "gzip";
  return "hex";
}

export async function readBytes(bytes: Uint8Array<ArrayBuffer>, format: BytesFormat): Promise<BytesText> {
  const { text, error } = await readAs(bytes, format);
  if (text.length <= textMax) return { text, error };
  return { text: text.slice(0, textMax), error: "The output is truncated." };
}

async function readAs(bytes: Uint8Array<ArrayBuffer>, format: BytesFormat): Promise<BytesText> {
  switch (format) {
    case "hex":
      return success(hexRows(bytes.subarray(0, textMax / 4)));
    case "base64":
      return success(base64Of(bytes.subarray(0, textMax)));
    case "text":
      return success(new TextDecoder("utf-8", { ignoreBOM: true }).decode(bytes));
    case "numbers":
      return numbers(bytes);
    case "gzip":
      return decompress(bytes);
    case "messagepack":
      return messagePack(bytes);
  }
}

export function bytesOf(base64: string): Uint8Array<ArrayBuffer> {
  const binary = atob(base64);
  const bytes = new Uint8Array(binary.length);
  // `Uint8Array.from` iterates, which is too slow for values of megabytes.
  for (let at = 0; at < bytes.length; at++) bytes[at] = binary.charCodeAt(at);
  return bytes;
}

export function base64Of(bytes: Uint8Array): string {
  return btoa(Array.from(bytes, (byte) => String.fromCharCode(byte)).join(""));
}

function success(text: string): BytesText {
  return { text, error: null };
}

/** A hex dump with offsets and ASCII. */
function hexRows(bytes: Uint8Array): string {
  const rows: string[] = [];
  for (let at = 0; at < bytes.length; at += rowBytes) {
    const row = [...bytes.subarray(at, at + rowBytes)];
    const hex = row.map((byte) => byte.toString(16).padStart(2, "0")).join(" ");
    const ascii = row.map((byte) => (byte >= 0x20 && byte < 0x7f ? String.fromCharCode(byte) : ".")).join("");
    rows.push(`${at.toString(16).padStart(6, "0")}  ${hex.padEnd(rowBytes * 3 - 1)}  ${ascii}`);
  }
  return rows.join("\n");
}

/** Big-endian, like Kafka's serializers. */
function numbers(bytes: Uint8Array<ArrayBuffer>): BytesText {
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength);
  switch (bytes.length) {
    case 2:
      return success(`short   ${view.getInt16(0)}`);
    case 4:
      return success(`integer ${view.getInt32(0)}\nfloat   ${view.getFloat32(0)}`);
    case 8:
      return success(`long    ${view.getBigInt64(0)}\ndouble  ${view.getFloat64(0)}`);
    default:
      return { text: "", error: `A number has 2, 4 or 8 bytes; this value has ${bytes.length}.` };
  }
}

async function decompress(bytes: Uint8Array<ArrayBuffer>): Promise<BytesText> {
  const decoder = new TextDecoder("utf-8", { ignoreBOM: true });
  let text = "";
  try {
    for await (const piece of new Blob([bytes]).stream().pipeThrough(new DecompressionStream("gzip"))) {
      text += decoder.decode(piece, { stream: true });
      if (text.length > textMax) break;
    }
    return success(text);
  } catch {
    return {
      text,
      error: text === "" ? "The value is not valid gzip." : "The gzip data is truncated or corrupt after this point.",
    };
  }
}

function messagePack(bytes: Uint8Array): BytesText {
  try {
    return success(JSON.stringify(decode(bytes, { useBigInt64: true }), plain, 2));
  } catch (error) {
    return {
      text: "",
      error: `The value is not a single MessagePack value: ${error instanceof Error ? error.message : "unreadable"}.`,
    };
  }
}

/** Replaces values that JSON cannot represent. Large integers become strings, to keep their precision. */
function plain(_name: string, value: unknown): unknown {
  if (typeof value === "bigint") return Number.isSafeInteger(Number(value)) ? Number(value) : String(value);
  if (value instanceof Uint8Array) return base64Of(value);
  if (value instanceof ExtData) return { extension: value.type };
  return value;
}
