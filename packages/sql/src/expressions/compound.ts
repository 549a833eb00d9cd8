/** Constructors of arrays, maps and structs, and access to their elements (XE17, XE18). */
import { closest } from "@vitrine/core";
import { type Position, SqlError, ValueError } from "../language/errors.ts";
import { formatName } from "../language/names.ts";
import { arrayType, BIGINT, formatType, mapType, type SqlType, structType, type TypeOf } from "../language/types.ts";
import { isPrimitive } from "../values/compare.ts";
import { SIZE_MAX, sizeOf, tooLarge } from "../values/size.ts";
import type { Evaluator, Row, Value } from "../values/value.ts";
import { coerce, tryCoerce, unify } from "./coercion.ts";
import { type Compiled, derive, deriveBinary, deriveUnary, NULL_LITERAL } from "./compiled.ts";

const FIELD_NAMES_SHOWN_MAX = 20;

export function evaluateAll(evaluators: readonly Evaluator[], row: Row): Value[] {
  const values: Value[] = [];
  let size = 0;
  for (const evaluate of evaluators) {
    const value = evaluate(row);
    size += sizeOf(value);
    if (size > SIZE_MAX) throw tooLarge("a list of elements or arguments");
    values.push(value);
  }
  return values;
}

function listOf(type: SqlType, items: readonly Compiled[]): Compiled {
  const evaluators = items.map((item) => item.evaluate);
  return derive(type, items, (row) => evaluateAll(evaluators, row));
}

function coerceAll(items: readonly Compiled[], type: SqlType): Compiled[] | null {
  const coerced = items.map((item) => tryCoerce(item, type));
  return coerced.every((item) => item !== null) ? coerced : null;
}

export function compileArray(operands: readonly Compiled[], at: Position | undefined): Compiled {
  const { type, items } = unify(operands, "each element of ARRAY", at);
  const coerceLiteral = (target: SqlType): Compiled | null => {
    const coerced = target.kind === "ARRAY" ? coerceAll(operands, target.item) : null;
    return coerced && listOf(target, coerced);
  };
  return { ...listOf(arrayType(type), items), coerceLiteral };
}

export function checkMapKey(type: SqlType, at: Position | undefined): void {
  if (!isPrimitive(type)) throw new SqlError(`a map key cannot be ${formatType(type)}; convert it to STRING`, at);
}

function mapOf(type: SqlType, keys: readonly Compiled[], values: readonly Compiled[]): Compiled {
  const entries = keys.map((key, index) => ({ readKey: key.evaluate, readValue: values[index]?.evaluate }));
  return derive(type, [...keys, ...values], (row) => {
    const map = new Map<Value, Value>();
    let size = 0;
    for (const { readKey, readValue } of entries) {
      const key = readKey(row);
      if (key === null) throw new ValueError("a map key is NULL; replace it with COALESCE");
      const value = readValue?.(row) ?? null;
      size += sizeOf(key) + sizeOf(value);
      if (size > SIZE_MAX) throw tooLarge("the map");
      map.set(key, value);
    }
    return map;
  });
}

export function compileMap(keys: readonly Compiled[], values: readonly Compiled[], at: Position | undefined): Compiled {
  const key = unify(keys, "each key of MAP", at);
  const value = unify(values, "each value of MAP", at);
  checkMapKey(key.type, at);
  const coerceLiteral = (target: SqlType): Compiled | null => {
    if (target.kind !== "MAP") return null;
    const coercedKeys = coerceAll(keys, target.key);
    const coercedValues = coerceAll(values, target.value);
    return coercedKeys && coercedValues && mapOf(target, coercedKeys, coercedValues);
  };
  return { ...mapOf(mapType(key.type, value.type), key.items, value.items), coerceLiteral };
}

export function compileStruct(fields: readonly { readonly name: string; readonly value: Compiled }[]): Compiled {
  const values = new Map(fields.map(({ name, value }) => [name, value]));
  const coerceLiteral = (target: SqlType): Compiled | null => {
    if (target.kind !== "STRUCT") return null;
    const coerced = target.fields.map((field) => tryCoerce(values.get(field.name) ?? NULL_LITERAL, field.type));
    return coerced.every((value) => value !== null) ? listOf(target, coerced) : null;
  };
  const type = structType(fields.map(({ name, value }) => ({ name, type: value.type })));
  return { ...listOf(type, [...values.values()]), coerceLiteral };
}

export function findField(type: TypeOf<"STRUCT">, name: string, at: Position | undefined): [number, SqlType] {
  for (const [index, field] of type.fields.entries()) if (field.name === name) return [index, field.type];
  const names = type.fields.map((field) => field.name);
  const similar = closest(name, names);
  const shown = names.slice(0, FIELD_NAMES_SHOWN_MAX).map((candidate) => formatName(candidate));
  const fix = similar === undefined ? `its fields include ${shown.join(", ")}` : `did you mean ${formatName(similar)}?`;
  throw new SqlError(`the struct has no field ${formatName(name)}; ${fix}`, at);
}

export function compileField(operand: Compiled, name: string, at: Position | undefined): Compiled {
  if (operand.type.kind !== "STRUCT") {
    const fix = operand.type.kind === "STRING" ? "use EXTRACTJSONFIELD for JSON text" : "use [...] for a map or array";
    throw new SqlError(`->${formatName(name)} needs a STRUCT, but follows ${formatType(operand.type)}; ${fix}`, at);
  }
  const [index, type] = findField(operand.type, name, at);
  return deriveUnary(type, operand, (struct: Row) => struct[index] ?? null);
}

function elementAt(items: Row, position: number | bigint): Value {
  if (typeof position === "bigint" || position === 0) return null;
  return items.at(position > 0 ? position - 1 : position) ?? null;
}

export function compileSubscript(operand: Compiled, index: Compiled, at: Position | undefined): Compiled {
  const { type } = operand;
  if (type.kind === "ARRAY") {
    return deriveBinary(type.item, operand, coerce(index, BIGINT, "an array index", at), elementAt);
  }
  if (type.kind !== "MAP") {
    const fix = type.kind === "STRUCT" ? "use -> for a field" : "remove the subscript";
    throw new SqlError(`[...] needs an ARRAY or MAP, but follows ${formatType(type)}; ${fix}`, at);
  }
  const key = coerce(index, type.key.kind === "INTEGER" ? BIGINT : type.key, "the map key", at);
  return deriveBinary(type.value, operand, key, (map: ReadonlyMap<Value, Value>, name: Value) => map.get(name) ?? null);
}
