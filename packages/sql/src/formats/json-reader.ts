/**
 * Reads JSON text as a value of a type (XF1 to XF4). The native parser rounds numbers and forgets their spelling, so
 * the text is parsed again, with each number's source, only if a column depends on that and the text has such a number.
 */
import { MAY_BE_ROUNDED, parseWithSource } from "@vitrine/formats/json";
import { ValueError } from "../language/errors.ts";
import { BIGINT, type Field, formatType, type SqlType, type TypeOf } from "../language/types.ts";
import { abbreviate } from "../values/invalid-value.ts";
import type { Value } from "../values/value.ts";
import { noteAbsentColumn } from "./absent-columns.ts";
import { inField, matchNames } from "./field-names.ts";
import { exactDecimal, integerReaderFor, isIntegral, textParserFor } from "./scalars.ts";
import type { Shape } from "./shape.ts";
import type { JsonDecoder } from "./type-header.ts";

/** Never called with null. */
type Reader = (json: unknown) => Value;

const MAY_BE_RESPELLED = /(?:^|[:,[\s])(?:-0(?![.\d])|-?(?:\d[\d.]{15}|[\d.]+[eE]|\d+\.\d*0(?!\d)|0\.0{6}))/;
/** How many property positions of an object cache their last match. */
const POSITIONS_MAX = 4_096;
const BYTE_ORDER_MARK = 0xfeff;

/** Set by the readers of the current text: if the text matches, their results may be wrong. */
let reparsePattern: RegExp | null = null;

const NO_SUCH_FIELD = -2;
let unknownColumn: string | undefined;
let unknownField: string | undefined;

/** The first JSON property since the last call that a reader skipped because its type lacks it. */
export function takeUnknownProperty(includesColumns: boolean): string | undefined {
  const name = (includesColumns ? unknownColumn : undefined) ?? unknownField;
  unknownColumn = unknownField = undefined;
  return name;
}

let mayHaveParsedString = false;

/** Whether a reader may have converted a JSON string to another type since the last call. */
export function takeParsedString(): boolean {
  const result = mayHaveParsedString;
  mayHaveParsedString = false;
  return result;
}

/** `wanted` selects fields of a struct; `shape` is the writer's JSON Schema, if there is one. */
export function jsonReaderFor(
  type: SqlType,
  wanted?: readonly boolean[],
  shape?: Shape,
): (text: string, decode?: JsonDecoder | null) => Value {
  const read = type.kind === "STRUCT" ? structReader(type, wanted, shape) : readerFor(type, shape);
  const readExactly = (text: string, decode: JsonDecoder | null) => {
    const json: unknown = JSON.parse(text);
    if (json === null) return null;
    if (decode !== null) [reparsePattern, mayHaveParsedString] = [MAY_BE_ROUNDED, true];
    try {
      const value = read(decode === null ? json : decode(json));
      if (!needsReparse(text)) return value;
    } catch (error) {
      if (!needsReparse(text)) throw error;
    }
    const exact = parseWithSource(text);
    return read(decode === null ? exact : decode(exact));
  };
  return (text, decode = null) => {
    reparsePattern = null;
    try {
      return readExactly(text.charCodeAt(0) === BYTE_ORDER_MARK ? text.slice(1) : text, decode);
    } catch (error) {
      throw error instanceof ValueError ? error : new ValueError(`invalid JSON: ${(error as Error).message}`);
    }
  };
}

function needsReparse(text: string): boolean {
  return reparsePattern !== null && reparsePattern.test(text);
}

function mismatch(type: SqlType, json: unknown): ValueError {
  const expected = type.kind === "STRUCT" ? "a JSON object" : formatType(type);
  return new ValueError(`expected ${expected}, found ${abbreviate(JSON.stringify(json))}`);
}

function isObject(json: unknown): json is object {
  // A raw number has no prototype, and so no constructor; that test is much faster than `isRawJSON`.
  if (typeof json !== "object" || Array.isArray(json)) return false;
  return (json as object).constructor !== undefined || !JSON.isRawJSON(json);
}

function readerFor(type: SqlType, shape: Shape | undefined): Reader {
  if (type.kind === "STRUCT") return structReader(type, undefined, shape);
  if (type.kind === "MAP") return mapReader(type, shape?.kind === "map" ? shape.value : undefined);
  if (type.kind === "ARRAY") {
    const read = readerFor(type.item, shape?.kind === "array" ? shape.item : undefined);
    const readItem = (item: unknown) => (item === null ? null : read(item));
    return (json) => {
      if (!Array.isArray(json)) throw mismatch(type, json);
      return json.map(readItem);
    };
  }
  if (type.kind === "DECIMAL" && shape?.kind === "scalar" && shape.isBinary === true)
    return (json) => exactDecimal(shape.read(json as never) as never, type);
  const time = shape?.isDatabaseTime ? shape.alternative : undefined;
  if (time?.kind !== "scalar" || time.type.kind !== type.kind) return scalarReader(type);
  const readCount = scalarReader(BIGINT);
  return (json) => time.read(readCount(json) as never);
}

function readString(json: unknown): string {
  if (typeof json === "string") return json;
  if (typeof json !== "boolean") reparsePattern = MAY_BE_RESPELLED;
  return JSON.stringify(json);
}

function scalarReader(type: SqlType): Reader {
  if (type.kind === "STRING") return readString;
  const parse = textParserFor(type);
  const isNumber = type.kind !== "BOOLEAN" && type.kind !== "BYTES";
  const readOther: Reader = (json) => {
    mayHaveParsedString ||= typeof json === "string";
    if (typeof json === "string") return parse(json);
    if (isNumber && JSON.isRawJSON(json)) return parse(json.rawJSON);
    if (!isNumber || typeof json !== "number") throw mismatch(type, json);
    reparsePattern ??= MAY_BE_ROUNDED;
    return parse(String(json));
  };
  if (type.kind === "BOOLEAN") return (json) => (typeof json === "boolean" ? json : readOther(json));
  if (type.kind === "DOUBLE") return (json) => (typeof json === "number" ? json : readOther(json));
  if (!isIntegral(type)) return readOther;
  // Adding 0 turns -0 into 0.
  if (type.kind === "BIGINT" || type.kind === "TIMESTAMP")
    return (json) => (Number.isSafeInteger(json) ? (json as number) + 0 : readOther(json));
  const readInteger = integerReaderFor(type);
  return (json) => (Number.isSafeInteger(json) ? readInteger((json as number) + 0) : readOther(json));
}

function mapReader(type: TypeOf<"MAP">, valueShape: Shape | undefined): Reader {
  const readKey = textParserFor(type.key);
  const readValue = readerFor(type.value, valueShape);
  return (json) => {
    if (!isObject(json)) throw mismatch(type, json);
    const map = new Map<Value, Value>();
    for (const [key, item] of Object.entries(json)) map.set(readKey(key), item === null ? null : readValue(item));
    return map;
  };
}

function fieldShapes(fields: readonly Field[], shape: Shape | undefined): (Shape | undefined)[] {
  const known = shape?.kind === "struct" ? shape.fields() : [];
  const names = known.map((field) => field.name);
  return matchNames(fields, names).map((index) => known[index]?.shape);
}

const INLINE_KINDS: readonly SqlType["kind"][] = ["STRING", "DOUBLE", "BIGINT", "INTEGER"];

/** Whether the JSON value needs no conversion. `kind` is an index into `INLINE_KINDS`. This saves a call per field. */
function isValueOf(kind: number, json: unknown): boolean {
  if (typeof json !== "number") return kind === 0 && typeof json === "string";
  if (kind === 1) return true;
  // 0 may be -0.
  return json !== 0 && (kind === 2 ? Number.isSafeInteger(json) : kind === 3 && (json | 0) === json);
}

function structReader(
  type: TypeOf<"STRUCT">,
  wanted: readonly boolean[] | undefined,
  shape: Shape | undefined,
): Reader {
  const { fields } = type;
  const shapes = fieldShapes(fields, shape);
  const readers = fields.map((field, index) => readerFor(field.type, shapes[index]));
  const kinds = fields.map((field) => INLINE_KINDS.indexOf(field.type.kind));
  const exact = new Map(fields.map((field, index) => [field.name, index]));
  const folded = new Map(fields.map((field, index) => [field.name.toUpperCase(), index] as const).toReversed());
  const empty: unknown[] = fields.map(() => undefined);
  /** Twice the field's index, plus 1 for an exact match; negative if no wanted field matches. */
  const matchOf = (name: string) => {
    const index = exact.get(name) ?? folded.get(name.toUpperCase());
    if (index === undefined) return NO_SUCH_FIELD;
    return wanted?.[index] === false ? -1 : 2 * index + Number(exact.has(name));
  };
  // Records of a topic have their properties in the same order, and comparing two property names is a pointer check.
  const lastNames: string[] = [];
  const lastMatches: number[] = [];
  return (json) => {
    if (!isObject(json)) throw mismatch(type, json);
    const row = empty.slice();
    // They have the order of the names, and cost less than a lookup by each name.
    const members = Object.values(json);
    let position = 0;
    for (const name in json) {
      const isKnown = position < lastNames.length && lastNames[position] === name;
      const match = isKnown ? lastMatches[position]! : matchOf(name);
      if (!isKnown && position < POSITIONS_MAX) {
        lastNames[position] = name;
        lastMatches[position] = match;
      }
      // Only the reader of a row has `wanted`. No column can have the empty name.
      if (match === NO_SUCH_FIELD && name !== "") {
        if (wanted === undefined) unknownField ??= name;
        else unknownColumn ??= name;
      }
      if (match >= 0 && ((match & 1) === 1 || row[match >> 1] === undefined)) row[match >> 1] = members[position];
      position++;
    }
    let index = 0;
    try {
      for (; index < row.length; index++) {
        const item = row[index];
        if (item === undefined) {
          row[index] = null;
          if (wanted?.[index]) noteAbsentColumn(index);
        } else if (item !== null && !isValueOf(kinds[index]!, item)) row[index] = readers[index]!(item);
      }
    } catch (error) {
      throw inField(fields[index]!.name, error);
    }
    return row as Value[];
  };
}
