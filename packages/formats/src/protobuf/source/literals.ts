/** Scalar literals of defaults and options, read and printed. */
import { isUtf8 } from "node:buffer";
import { FieldDescriptorProto_Type as Type } from "@bufbuild/protobuf/wkt";
import { INTEGER_RANGES } from "../descriptors.ts";
import type { TokenCursor } from "./token-cursor.ts";
import { integerOf } from "./tokens.ts";

/** `isTextFormat`: inside the braces of an option, where the spellings differ. */
export function readFloat(cursor: TokenCursor, isTextFormat: boolean): number {
  const sign = cursor.take("-") ? -1 : 1;
  const { kind, value } = cursor.next;
  const word = kind !== "word" ? "" : isTextFormat ? value.toLowerCase().replace(/^infinity$/, "inf") : value;
  const isNumber = kind === "number" && !(isTextFormat && /^0[\dx]/i.test(value));
  if (!isNumber && word !== "inf" && word !== "nan") throw cursor.unexpected("a number");
  const size = isNumber ? Number(integerOf(cursor.next) ?? value) : word === "inf" ? Infinity : Number.NaN;
  cursor.at++;
  return sign * size;
}

export function readBool(cursor: TokenCursor, isTextFormat: boolean): boolean {
  if (isTextFormat && cursor.next.kind === "number") return cursor.integer(0, 1) === 1;
  if (cursor.take("true") || (isTextFormat && (cursor.take("True") || cursor.take("t")))) return true;
  if (cursor.take("false") || (isTextFormat && (cursor.take("False") || cursor.take("f")))) return false;
  throw cursor.unexpected("true or false");
}

/** A default value as descriptors store it. `type` is undefined for an enum or message. */
export function readDefault(cursor: TokenCursor, type: Type | undefined): string {
  if (type === undefined) return cursor.word();
  const range = INTEGER_RANGES.get(type);
  if (range !== undefined) return String(cursor.bigInteger(...range));
  if (type === Type.BOOL) return String(readBool(cursor, false));
  if (type === Type.BYTES) return escapeBytes(cursor.bytes());
  if (type !== Type.STRING) return printFloat(readFloat(cursor, false), type === Type.FLOAT);
  const bytes = cursor.bytes();
  if (!isUtf8(bytes)) throw cursor.error("the default is not valid UTF-8; use the type bytes");
  return bytes.toString();
}

/** Like protoc: C's %g with the lower of two precisions that gives the value back. */
export function printFloat(exact: number, isSingle: boolean): string {
  const round = isSingle ? Math.fround : Number;
  const value = round(exact);
  if (!Number.isFinite(value)) return Number.isNaN(value) ? "nan" : value > 0 ? "inf" : "-inf";
  if (value === 0) return Object.is(value, -0) ? "-0" : "0";
  const [few, many] = isSingle ? [6, 9] : [15, 17];
  const digits = round(Number(value.toPrecision(few))) === value ? few : many;
  const [mantissa, power] = value.toExponential(digits - 1).split("e") as [string, string];
  const trimmed = (text: string) => (text.includes(".") ? text.replace(/\.?0*$/, "") : text);
  const exponent = Number(power);
  if (exponent >= -4 && exponent < digits) return trimmed(value.toFixed(digits - 1 - exponent));
  return `${trimmed(mantissa)}e${power[0]}${power.slice(1).padStart(2, "0")}`;
}

const SHORT_ESCAPES: ReadonlyMap<string, string> = new Map(
  Object.entries({ "\n": "n", "\r": "r", "\t": "t", '"': '"', "'": "'", "\\": "\\" }),
);

/** C escapes, without the quotes. */
function escapeBytes(bytes: Uint8Array): string {
  return Buffer.from(bytes)
    .toString("latin1")
    .replaceAll(
      /[^ !#-&(-[\]-~]/g,
      (byte) => `\\${SHORT_ESCAPES.get(byte) ?? byte.charCodeAt(0).toString(8).padStart(3, "0")}`,
    );
}

/** Every escape of JSON is also one of Protobuf. */
export function quote(text: string | Uint8Array): string {
  if (typeof text === "string") return JSON.stringify(text);
  return isUtf8(text) ? JSON.stringify(Buffer.from(text).toString()) : `"${escapeBytes(text)}"`;
}
