/** The columns of a table over change events: their inference, and how a row's fields fill them (XD2 to XD5, XD10). */
import { errorMessageOf, LruMap, ownValue } from "@vitrine/core";
import { matchNames, withoutSystemNames, withUpperCaseNames } from "../formats/field-names.ts";
import { inferJsonType } from "../formats/infer-json.ts";
import { decimalOfScale } from "../formats/infer-labelled.ts";
import { jsonReaderFor } from "../formats/json-reader.ts";
import { type Label, placesOf } from "../formats/type-header.ts";
import { ValueError } from "../language/errors.ts";
import { formatName } from "../language/names.ts";
import {
  arrayType,
  BIGINT,
  BOOLEAN,
  BYTES,
  DATE,
  DOUBLE,
  type Field,
  mapType,
  type SqlType,
  STRING,
  TIME,
  TIMESTAMP,
} from "../language/types.ts";
import type { StepOf } from "../planner/plan.ts";
import type { Row, Value } from "../values/value.ts";
import type { FieldTypes, Members } from "./envelope.ts";
import { type Fields, type FieldType, isPlaceholder, type Plain, plainValue } from "./field-values.ts";
import type { SourceRow } from "./large-values.ts";
import type { Flaw } from "./table-state.ts";

/** A `numeric` without a scale gets at least this one, because later values may have more digits than the sample. */
const VARIABLE_SCALE_MIN = 10;
/** As milliseconds this is the year 5138, and as microseconds 1973. */
const MICROSECONDS_MIN = 1e14;
const MATCHES_CACHED_MAX = 16;

const LABEL_TYPES: readonly (readonly [RegExp, SqlType])[] = [
  [/^(?:int\d+|MicroDuration|NanoDuration|Year)$/, BIGINT],
  [/^float/, DOUBLE],
  [/^boolean$/, BOOLEAN],
  [/^(?:bytes|Bits)$/, BYTES],
  [/Date$/, DATE],
  [/Time$/, TIME],
  [/Timestamp$/, TIMESTAMP],
  [/^map$/, mapType(STRING, STRING)],
];

function typeOfLabel({ name, scale, dimensions }: Label, samples: readonly unknown[]): SqlType {
  let type = LABEL_TYPES.find(([pattern]) => pattern.test(name))?.[1] ?? STRING;
  if (name === "Decimal") type = decimalOfScale(scale);
  if (name === "VariableScaleDecimal")
    type = decimalOfScale(
      samples.flat(dimensions).reduce<number>((max, json) => Math.max(max, placesOf(json)), VARIABLE_SCALE_MIN),
    );
  return Array.from({ length: dimensions }).reduce<SqlType>(arrayType, type);
}

/** The key's fields and the row's, of one event. */
export interface SampledRow {
  readonly members: Members;
  readonly types: FieldTypes;
}

/** A value that its type cannot hold, such as a NaN decimal, makes the field a string in that event only. */
function hidesType({ name, dimensions }: Label, json: unknown): boolean {
  if (name !== "string" || dimensions > 0 || typeof json !== "string") return false;
  return isPlaceholder(json) || /^(?:\{.*)?(?:NaN|-?[Ii]nfinity)(?:.*\})?$/.test(json);
}

const isFinerThanMs = (type: SqlType, value: Plain) =>
  type.kind.startsWith("TIME") && typeof value === "string" && /\.\d{3}0*[1-9]/.test(value);

/** `rows` begin with the newest event, whose fields become the columns. */
export function inferColumns(rows: readonly SampledRow[], keyNames: readonly string[]): Field[] {
  const fields = Object.keys(rows[0]!.members).map((name): Field => {
    const cells = rows.map(({ members, types }) => ({ json: ownValue(members, name) ?? null, label: types.get(name) }));
    const samples = cells.map(({ json }) => json).filter((json) => !isPlaceholder(json));
    const typed = cells.filter(({ label }) => label !== undefined);
    const label = (typed.find((cell) => !hidesType(cell.label!, cell.json)) ?? typed[0])?.label;
    const type = label ? typeOfLabel(label, samples) : { ...inferJsonType(samples) };
    // As a time, such a key would lose digits, and its event would be skipped (XD5).
    const losesDigits =
      keyNames.includes(name) && cells.some((cell) => isFinerThanMs(type, plainValue(cell.json, cell.label)));
    return { name, type: losesDigits ? STRING : type };
  });
  return withoutSystemNames(withUpperCaseNames(fields));
}

/** Without a schema, only the declared type tells how a value is encoded (XD3). */
function assumedType(value: Plain, type: SqlType): FieldType | undefined {
  if (type.kind === "DECIMAL") {
    if (typeof value === "object") return { name: "VariableScaleDecimal", scale: 0 };
    if (typeof value !== "string" || !/^(?:[\w+/]{4})*[\w+/]{2}[\w+/=]{2}$/.test(value)) return undefined;
    if (type.scale > 0 || /\D/.test(value)) return { name: "Decimal", scale: type.scale };
    throw new ValueError(`'${value}' may be digits or base64, and the event has no schema`);
  }
  if (type.kind === "TIME") return { name: "MicroTime", scale: 0 };
  if (type.kind !== "TIMESTAMP") return undefined;
  return { name: Math.abs(Number(value)) < MICROSECONDS_MIN ? "Timestamp" : "MicroTimestamp", scale: 0 };
}

function withAssumedType(value: Plain, type: SqlType): Plain {
  if (type.kind === "ARRAY" && Array.isArray(value))
    return value.map((item: Plain) => withAssumedType(item, type.item));
  return value === null ? null : plainValue(value, assumedType(value, type));
}

function valueReader(type: SqlType): (value: Plain, isTyped: boolean) => Value {
  const read = jsonReaderFor(type);
  return (value, isTyped) => {
    if (value === null || (type.kind === "STRING" && typeof value === "string")) return value;
    return read(JSON.stringify(isTyped ? value : withAssumedType(value, type)));
  };
}

/** Returns the field of each column. */
function matcher(columns: readonly Field[]): (fields: Fields) => readonly (string | undefined)[] {
  const known = new LruMap<string, (string | undefined)[]>(MATCHES_CACHED_MAX);
  return (fields) => {
    const names = Object.keys(fields);
    const id = names.join("\0");
    return (
      known.get(id) ??
      known.put(
        id,
        matchNames(columns, names).map((at) => names[at]),
      )
    );
  };
}

/** The event is from before or after a change of the source's primary key (XD22). */
export class OtherKeyError extends ValueError {}

/** The reader throws a `ValueError` if two keys of the source could become one (XD5). */
export function keyReader(columns: readonly Field[]): (fields: Fields, isTyped: boolean) => Row {
  const [match, readers] = [matcher(columns), columns.map(({ type }) => valueReader(type))];
  return (fields, isTyped) => {
    const names = match(fields);
    if (names.includes(undefined) || Object.keys(fields).length > names.length)
      throw new OtherKeyError(
        `the key has the fields (${Object.keys(fields).join(", ")}), which are not the table's primary key`,
      );
    return columns.map(({ name, type }, at) => {
      const value = ownValue(fields, names[at]!)!;
      if (isFinerThanMs(type, value))
        throw new ValueError(
          `the key ${value as string} is finer than a millisecond; declare ${formatName(name)} as STRING`,
        );
      return readers[at]!(value, isTyped);
    });
  };
}

/**
 * The reader returns the columns other than the key's, and passes an example of each flaw to `onFlaw`.
 *
 * The newest event at the time of the statement tells which side is out of date. If an earlier row has another field,
 * the source has dropped that column, and the table is right to omit it. If an earlier row lacks one of that event's
 * fields, the source has added the column since. Only a later row shows that the table's columns are outdated.
 */
export function rowReader(
  { key, values: valueColumns, columnOrigin, newestEvent }: StepOf<"changes">,
  onFlaw: (flaw: Flaw, example: string) => void,
): (row: SourceRow) => { values: Row; flaws: Flaw[] } {
  const [columns, keyCount] = [[...key.columns, ...valueColumns], key.columns.length];
  const [match, readers] = [matcher(columns), columns.map(({ type }) => valueReader(type))];
  const inNewest = matchNames(columns, newestEvent?.fields ?? []).map((at) => at >= 0);
  return ({ fields, unsent, isTyped, order }) => {
    const isEarlier = newestEvent !== undefined && order.sentMs <= newestEvent.sentMs;
    const flaws = new Set<Flaw>();
    const flawed = (flaw: Flaw, example: string) => {
      flaws.add(flaw);
      onFlaw(flaw, example);
      return null;
    };
    const names = match(fields);
    const values = columns.slice(keyCount).map((column, index) => {
      const name = names[keyCount + index];
      if (name === undefined)
        return flawed(isEarlier && inNewest[keyCount + index]! ? "absent" : "dropped", formatName(column.name));
      const { isKnown = true, awaits } = ownValue(unsent, name) ?? {};
      if (!isKnown || awaits !== undefined) return flawed("unknown", formatName(column.name));
      try {
        return readers[keyCount + index]!(ownValue(fields, name)!, isTyped);
      } catch (error) {
        return flawed("unfit", `${formatName(column.name)}: ${errorMessageOf(error)}`);
      }
    });
    const all = Object.keys(fields);
    const mayHaveMore =
      columnOrigin !== "list" && !isEarlier && (all.length > names.length || names.includes(undefined));
    const extra = mayHaveMore ? all.find((name) => !names.includes(name)) : undefined;
    if (extra !== undefined) flawed("extra", extra);
    return { values, flaws: [...flaws] };
  };
}
