/**
 * JSON for state, where a value must come back with its type (SS13). Plain JSON turns 1n into a number and 1e16 into a
 * bigint. Here they are written as `1E0` and `1e+16`, which any JSON parser reads. All other values keep their bytes.
 */
import { parseExact, parseWithNumbers } from "@vitrine/formats/json";
import type { Serde } from "../api/serde.ts";
import { checkJson, JSON_TEXT, jsonSerde } from "./text.ts";

/** `JSON.stringify` never writes a capital E. */
const BIGINT_SUFFIX = "E0";
const MARKED_BIGINT = /\dE0(?:[,\]}]|$)/;

function stringify(value: unknown): string {
  if (!checkJson(value)) return JSON.stringify(value);
  return JSON.stringify(value, (_name, part: unknown) => {
    if (typeof part === "bigint") return JSON.rawJSON(part + (Number.isSafeInteger(Number(part)) ? BIGINT_SUFFIX : ""));
    const isLarge = typeof part === "number" && Math.abs(part) > Number.MAX_SAFE_INTEGER;
    return isLarge ? JSON.rawJSON(part.toExponential()) : part;
  });
}

function parse(text: string): unknown {
  if (!text.includes(BIGINT_SUFFIX) || !MARKED_BIGINT.test(text)) return parseExact(text);
  return parseWithNumbers(text, (source, double) =>
    Number.isSafeInteger(double) && source.endsWith(BIGINT_SUFFIX) ? BigInt(double) : parseExact(source),
  );
}

const STORED_JSON = jsonSerde(stringify, parse);

/** The serde for values that only the application reads back. */
export function storedSerde<T>(serde: Serde<T>): Serde<T> {
  return serde === JSON_TEXT ? (STORED_JSON as Serde<T>) : serde;
}
