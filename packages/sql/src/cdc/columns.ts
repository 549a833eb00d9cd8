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
import { decoded, guessedDecoding, statedDecoding } from "./encodings.ts";
import type { FieldTypes, Members } from "./envelope.ts";
import { type Fields, isPlaceholder, type Plain, plainValue } from "./field-values.ts";
import type { SourceRow } from "./large-values.ts";
import type { Flaw } from "./table-state.ts";

/** A `numeric` without a scale gets at least this one, because later values may have more digits than the sample. */
const VARIABLE_SCALE_MIN = 10;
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

/** `rows` begin with the newest event. */
export function inferColumns(
  rows: readonly SampledRow[],
  keyNames: readonly string[],
  names: readonly string[],
): Field[] {
  const fields = names.map((name): Field => {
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

/** Only a step with a revision has `isStrict`. */
function valueReader(column: Field, { encodings, revision }: StepOf<"changes">) {
  const { name, type } = column;
  const read = jsonReaderFor(type);
  const decoding = revision === undefined ? guessedDecoding : statedDecoding(column, new Map(encodings).get(name));
  return (value: Plain, isTyped: boolean): Value => {
    if (value === null || (type.kind === "STRING" && typeof value === "string")) return value;
    return read(JSON.stringify(isTyped ? value : decoded(value, type, decoding)));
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
export function keyReader(step: StepOf<"changes">): (fields: Fields, isTyped: boolean) => Row {
  const { columns } = step.key;
  const [match, readers] = [matcher(columns), columns.map((column) => valueReader(column, step))];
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
 * The reader returns the columns other than the key's, and passes an example of each flaw to `onFlaw`. It returns
 * null for a row with an unknown value, except for a stored plan of release 0.6.0, which has NULL there.
 *
 * The newest event at the time of the statement tells which side is out of date. If an earlier row has another field,
 * the source has dropped that column, and the table is right to omit it. If an earlier row lacks one of that event's
 * fields, the source has added the column since. Only a later row shows that the table's columns are outdated.
 */
export function rowReader(
  step: StepOf<"changes">,
  onFlaw: (flaw: Flaw, example: string) => void,
): (row: SourceRow) => { values: Row | null; flaws: Flaw[] } {
  const { key, values: valueColumns, columnOrigin, newestEvent, revision } = step;
  const [columns, keyCount] = [[...key.columns, ...valueColumns], key.columns.length];
  const [match, readers] = [matcher(columns), columns.map((column) => valueReader(column, step))];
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
      if (name === undefined) {
        if (!isEarlier || !inNewest[keyCount + index]!) return flawed("dropped", formatName(column.name));
        // Vitrine's connector sends the rows again, or lists a problem, unless the added column is NULL in all of them.
        return newestEvent.isFromVitrine ? null : flawed("absent", formatName(column.name));
      }
      const { isKnown = true, awaits } = ownValue(unsent, name) ?? {};
      if (!isKnown || awaits !== undefined) return flawed("unknown", formatName(column.name));
      try {
        return readers[keyCount + index]!(ownValue(fields, name)!, isTyped);
      } catch (error) {
        return flawed("unfit", `${formatName(column.name)}: ${errorMessageOf(error)}`);
      }
    });
    const isWithheld = revision !== undefined && flaws.size > 0;
    const all = Object.keys(fields);
    const mayHaveMore =
      columnOrigin !== "list" && !isEarlier && (all.length > names.length || names.includes(undefined));
    const extra = mayHaveMore ? all.find((name) => !names.includes(name)) : undefined;
    if (extra !== undefined) flawed("extra", extra);
    return { values: isWithheld ? null : values, flaws: [...flaws] };
  };
}
