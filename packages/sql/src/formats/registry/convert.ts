/** Compiles the conversions between a schema's data and the values of a declared type (XF12, XF13). */
import { objectOf, ownValue } from "@vitrine/core";
import { ValueError } from "../../language/errors.ts";
import { COLUMNS_MAX } from "../../language/limits.ts";
import { formatName } from "../../language/names.ts";
import { arrayType, formatType, mapType, type SqlType, structType, type TypeOf } from "../../language/types.ts";
import { isNumeric } from "../../values/cast.ts";
import { isCompound, isPrimitive } from "../../values/compare.ts";
import { jsonWriterFor } from "../../values/json-text.ts";
import { textFormatterFor } from "../../values/text.ts";
import type { Row, Value } from "../../values/value.ts";
import { noteAbsentColumn } from "../absent-columns.ts";
import { inField, matchNames, withUpperCaseNames } from "../field-names.ts";
import { exactDecimal, integerReaderFor, isIntegral, textParserFor } from "../scalars.ts";
import type { Entry, Shape, StructShape } from "../shape.ts";

type Reader = (data: unknown) => Value;
type Writer = (value: Value) => unknown;
type Members = Readonly<Record<string, unknown>>;

/** Bounds type inference, because types that refer to each other several times expand exponentially. */
const INFERRED_TYPES_MAX = 50_000;
const INFERRED_DEPTH_MAX = 100;

/** Null if SQL has no such type. A field without one, such as a recursive field, is omitted. `hasTimes`: XF24. */
export function typeOfShape(root: Shape, isUpperCase: boolean, hasTimes = false): SqlType | null {
  const enclosing = new Set<object>();
  let count = 0;
  const typeOf = (shape: Shape, depth: number): SqlType | null => {
    if (++count > INFERRED_TYPES_MAX)
      throw new ValueError(`the schema expands to more than ${INFERRED_TYPES_MAX} fields; declare the columns`);
    if (hasTimes && shape.isDatabaseTime) return typeOf(shape.alternative!, depth);
    if (shape.kind === "scalar") return shape.type;
    if (shape.kind === "unsupported" || depth > INFERRED_DEPTH_MAX) return null;
    if (shape.kind === "array") {
      const item = typeOf(shape.item, depth + 1);
      return item && arrayType(item);
    }
    if (shape.kind === "map") {
      const [key, value] = [typeOf(shape.key, depth + 1), typeOf(shape.value, depth + 1)];
      return key && value && isPrimitive(key) ? mapType(key, value) : null;
    }
    if (enclosing.has(shape.id)) return null;
    enclosing.add(shape.id);
    const fields = shape.fields().flatMap(({ name, shape: inner }) => {
      const type = typeOf(inner, depth + 1);
      return type === null || name === "" ? [] : [{ name, type }];
    });
    enclosing.delete(shape.id);
    if (fields.length > COLUMNS_MAX)
      throw new ValueError(`the schema has a type with more than ${COLUMNS_MAX} fields; declare the columns`);
    return structType(isUpperCase ? withUpperCaseNames(fields) : fields);
  };
  return typeOf(root, 0);
}

function kindOf(shape: Shape): string {
  return shape.kind === "scalar" ? shape.type.kind : shape.kind.toUpperCase();
}

function chosen(shape: Shape, type: SqlType): Shape {
  return shape.alternative !== undefined && kindOf(shape.alternative) === type.kind ? shape.alternative : shape;
}

function mismatch(shape: Shape, type: SqlType): ValueError {
  const actual = shape.kind === "unsupported" ? "a type that SQL lacks" : kindOf(shape);
  return new ValueError(`the schema has ${actual}, but the declared type is ${type.kind}`);
}

/** The conversion between two scalar types, or null if no value of `from` can be converted. */
function coercionFor(from: SqlType, to: SqlType): ((value: never) => Value) | null {
  if (from.kind === "DECIMAL" && to.kind === "DECIMAL") return (value) => exactDecimal(value, to);
  if (from.kind === to.kind) return (value) => value;
  if (to.kind === "STRING") return textFormatterFor(from);
  if (from.kind === "STRING") return isCompound(to) ? null : textParserFor(to);
  if (isIntegral(from) && isIntegral(to)) return isNumeric(from) || isNumeric(to) ? integerReaderFor(to) : null;
  if (!isNumeric(from) || !isNumeric(to)) return null;
  const parse = textParserFor(to);
  return (value) => parse(String(value));
}

/** Null and absent data become NULL. Data of another type fails only where it occurs. */
export function readerFor(given: Shape, type: SqlType, wanted?: readonly boolean[]): Reader {
  const shape = chosen(given, type);
  const read = nonNullReaderFor(shape, type, wanted);
  return (data) => {
    if (data === null || data === undefined) return null;
    if (read === null) throw mismatch(shape, type);
    return read(data as never);
  };
}

function nonNullReaderFor(shape: Shape, type: SqlType, wanted?: readonly boolean[]): ((data: never) => Value) | null {
  if (shape.kind === "scalar") {
    const coerce = coercionFor(shape.type, type);
    return coerce && ((data) => coerce(shape.read(data) as never));
  }
  if (shape.kind === "struct" && type.kind === "STRUCT") return structReader(shape, type, wanted);
  if (shape.kind === "struct" && shape.isUnion === true) {
    const branches = new Map(shape.fields().map((field) => [field.member, readerFor(field.shape, type)]));
    return (data: Members) => {
      const [member, item] = Object.entries(data)[0]!;
      return branches.get(member)!(item);
    };
  }
  if (shape.kind === "array" && type.kind === "ARRAY") {
    const readItem = readerFor(shape.item, type.item);
    return (data: readonly unknown[]) => data.map(readItem);
  }
  if (shape.kind === "map" && type.kind === "MAP") {
    const [readKey, readValue] = [readerFor(shape.key, type.key), readerFor(shape.value, type.value)];
    const readEntry = ([key, value]: Entry) => [readKey(key), readValue(value)] as const;
    return (data) => new Map(shape.entries(data).map(readEntry));
  }
  const own = type.kind === "STRING" ? typeOfShape(shape, false) : null;
  if (own === null) return null;
  const [read, write] = [readerFor(shape, own), jsonWriterFor(own, { times: "number" })];
  return (data) => write(read(data));
}

function structReader(shape: StructShape, type: TypeOf<"STRUCT">, wanted?: readonly boolean[]): (data: Members) => Row {
  const known = shape.fields();
  const names = known.map((field) => field.name);
  const readers = matchNames(type.fields, names).map((match, index): ((data: Members) => Value) => {
    const field = known[match];
    if (field === undefined && wanted?.[index])
      return () => {
        noteAbsentColumn(index);
        return null;
      };
    if (field === undefined || wanted?.[index] === false) return () => null;
    const read = readerFor(field.shape, type.fields[index]!.type);
    return (data) => read(ownValue(data, field.member));
  });
  return (data) => {
    const row: Value[] = [];
    try {
      for (const read of readers) row.push(read(data));
    } catch (error) {
      throw inField(type.fields[row.length]!.name, error);
    }
    return row;
  };
}

/** Throws a `ValueError` if the schema cannot hold the type. */
export function writerFor(given: Shape, type: SqlType): Writer {
  const write = nonNullWriterFor(chosen(given, type), type);
  return (value) => (value === null ? null : write(value as never));
}

function nonNullWriterFor(shape: Shape, type: SqlType): (value: never) => unknown {
  if (shape.kind === "struct" && type.kind === "STRUCT") return structWriter(shape, type);
  if (shape.kind === "array" && type.kind === "ARRAY") {
    const writeItem = writerFor(shape.item, type.item);
    return (items: Row) => items.map(writeItem);
  }
  if (shape.kind === "map" && type.kind === "MAP") {
    const [writeKey, writeValue] = [writerFor(shape.key, type.key), writerFor(shape.value, type.value)];
    const writeEntry = ([key, value]: [Value, Value]): Entry => [writeKey(key), writeValue(value)];
    return (map: ReadonlyMap<Value, Value>) => shape.build(Array.from(map, writeEntry));
  }
  if (shape.kind !== "scalar") throw mismatch(shape, type);
  const isAllowed =
    shape.type.kind === type.kind ||
    (isIntegral(shape.type) ? isIntegral(type) : isNumeric(shape.type) && isNumeric(type));
  const coerce = isAllowed ? coercionFor(type, shape.type) : null;
  if (coerce === null) throw mismatch(shape, type);
  return (value) => shape.write(coerce(value) as never);
}

function structWriter(shape: StructShape, type: TypeOf<"STRUCT">): (row: Row) => unknown {
  const known = shape.fields();
  const names = known.map((field) => field.name);
  const matches = matchNames(type.fields, names);
  const unmatched = type.fields[matches.indexOf(-1)];
  if (unmatched !== undefined)
    throw new ValueError(`the schema has no field for ${formatName(unmatched.name)} ${formatType(unmatched.type)}`);
  const parts = known.map((field, match) => {
    const index = matches.indexOf(match);
    if (index === -1 && field.isRequired) throw new ValueError(`the schema requires the field ${field.name}`);
    try {
      return { field, index, write: index === -1 ? null : writerFor(field.shape, type.fields[index]!.type) };
    } catch (error) {
      throw inField(field.name, error);
    }
  });
  return (row) => {
    const members: [string, unknown][] = [];
    for (const { field, index, write } of parts) {
      const data = write === null ? null : write(row[index] ?? null);
      if (data !== null || field.isNullable) members.push([field.member, data]);
      else if (field.isRequired)
        throw new ValueError(`the schema requires the field ${field.name}, which is NULL; replace NULL with IFNULL`);
    }
    return shape.isUnion === true && members.length === 0 ? null : objectOf(members);
  };
}
