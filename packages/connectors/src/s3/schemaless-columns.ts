/**
 * Columns for records without a schema (IO83). A type that was inferred for each object would differ between objects,
 * so the first task that sees a field records its type in the bucket, and all others use that one.
 */
import { createHash } from "node:crypto";
import {
  type ConnectValue,
  DECIMAL,
  exactDigits,
  isMembers,
  jsonOf,
  keepDigits,
  type SchemaAndValue,
} from "@vitrine/connect/plugin";
import { ownValue } from "@vitrine/core";
import { parseDecimal, rescaled } from "@vitrine/formats/decimal";
import { roundedDigits } from "../exact-bytes.ts";
import type { ObjectStore } from "./object-store.ts";
import { type Column, columnOf, PRECISION_MAX, schemalessColumn } from "./parquet-types.ts";

/** In the order of preference. `digits` are numbers as text. */
const TYPES = ["boolean", "float64", "int64", "digits", "string", "bytes", "json"] as const;
type ColumnType = (typeof TYPES)[number] | `decimal:${number}`;

interface Field {
  readonly name: string;
  readonly type: ColumnType;
}

type Members = Readonly<Record<string, ConnectValue>>;

export interface Row {
  readonly members: Members;
  /** The type header of a database source. */
  readonly labels: string | null;
}

interface Cell {
  readonly value: ConnectValue;
  /** The text of a number. */
  readonly digits: string | null;
  /** A double would change the number. */
  readonly isLong: boolean;
}

/** A JSON object with the fields of a record that have no column, or do not fit theirs. */
const RESCUED = "_rescued_data";
/** Per topic. Objects that are used as maps have any number of field names. */
const COLUMNS_MAX = 1_000;
const NAME_LENGTH_MAX = 128;
const TOPICS_MAX = 1_000;
/** A header has no precision. With more decimal places, too few digits would remain before the point. */
const SCALE_MAX = 18;
const DECIMAL_LIMIT = 10n ** BigInt(PRECISION_MAX);

/** A value that is not an object is the field `value`. */
export function rowOf(data: SchemaAndValue, labels: string | null): Row {
  if (isMembers(data.value)) return { members: data.value, labels };
  return { members: keepDigits({ value: data.value }, "value", exactDigits(data, "value")), labels: null };
}

function cellOf({ members }: Row, name: string): Cell {
  const value = ownValue(members, name) ?? null;
  const isNumber = typeof value === "number" || typeof value === "bigint";
  return {
    value,
    digits: isNumber ? (exactDigits(members, name) ?? String(value)) : null,
    isLong: typeof value === "bigint" || (isNumber && roundedDigits(members, name) !== undefined),
  };
}

export class SchemalessColumns {
  readonly #store: ObjectStore;
  readonly #warn: (message: string) => void;
  /** By the topic's prefix and the field's name in lower case: query engines do not tell `id` from `ID`. */
  readonly #topics = new Map<string, Map<string, Field>>();

  /** With 0.6's defaults, a long fraction is rounded in its column, and exact among the rescued fields. */
  readonly #rounds: boolean;

  constructor(store: ObjectStore, warn: (message: string) => void, rounds: boolean) {
    this.#rounds = rounds;
    this.#store = store;
    this.#warn = warn;
  }

  /** The columns of these values, each with its cells. */
  async tableOf(rows: readonly Row[], prefix: string): Promise<[Column, unknown[]][]> {
    const fields = await this.#fieldsFor(rows, prefix);
    const types = new Map(fields.map(({ name, type }) => [name, type]));
    const table = fields.map(({ name, type }): [Column, unknown[]] => {
      const column = columnFor(name, type);
      const stored = (cell: Cell) => {
        if (this.#fits(cell, type))
          return cell.digits === null ? column.cell(cell.value) : numberIn(column, type, cell);
        // In the rescued fields, the number would be missing from every sum of the column.
        const isNumeric = type === "float64" || type === "int64" ? cell.isLong : type.startsWith("decimal");
        if (this.#rounds || cell.digits === null || !isNumeric) return null;
        throw new Error(
          `${cell.digits.slice(0, 100)} does not fit the ${type} column ${name} of ${prefix}; rename the field with ` +
            "ReplaceField, or change topics.dir, so that it gets a new column",
        );
      };
      return [column, rows.map((row) => stored(cellOf(row, name)))];
    });
    const rescued = rows.map((row) => {
      const misfits = Object.keys(row.members).flatMap((name) => {
        const cell = cellOf(row, name);
        if (cell.value === null || fits(cell, types.get(name))) return [];
        return `${JSON.stringify(name)}:${exactDigits(row.members, name) ?? jsonOf(cell.value)}`;
      });
      return misfits.length === 0 ? null : `{${misfits.join(",")}}`;
    });
    const count = rescued.filter((cell) => cell !== null).length;
    if (count > 0) this.#warn(`${count} records for ${prefix} have fields that fit no column; they are in ${RESCUED}`);
    return [...table, [schemalessColumn(RESCUED, "json"), rescued]];
  }

  #fits(cell: Cell, type: ColumnType): boolean {
    return fits(cell, type) || (this.#rounds && type === "float64" && typeof cell.value === "number");
  }

  async #fieldsFor(rows: readonly Row[], prefix: string): Promise<Field[]> {
    if (this.#topics.size > TOPICS_MAX) this.#topics.clear();
    const known = this.#topics.get(prefix) ?? new Map<string, Field>();
    this.#topics.set(prefix, known);
    const unknown = new Map<string, Row[]>();
    for (const row of rows)
      for (const [name, value] of Object.entries(row.members)) {
        if (value === null || known.has(name.toLowerCase())) continue;
        const samples = unknown.get(name);
        if (samples !== undefined) samples.push(row);
        else if (isColumnName(name) && known.size + unknown.size < COLUMNS_MAX) unknown.set(name, [row]);
      }
    for (const [name, samples] of unknown) {
      if (known.has(name.toLowerCase())) continue;
      const label = new URLSearchParams(samples.at(-1)!.labels ?? "").get(name) ?? "";
      const candidates = this.#rounds ? TYPES.filter((one) => one !== "digits") : [...typesOfLabel(label), ...TYPES];
      const type = candidates.find((one) => samples.every((row) => this.#fits(cellOf(row, name), one)))!;
      known.set(name.toLowerCase(), await this.#register({ name, type }, prefix));
    }
    return [...known.values()];
  }

  /** The field as it was first registered. Query engines skip objects whose names start with an underscore. */
  async #register(field: Field, prefix: string): Promise<Field> {
    const hash = createHash("sha256").update(field.name.toLowerCase()).digest("hex").slice(0, 16);
    const key = `${prefix}_column-${hash}`;
    const existing = await this.#store.create({
      key,
      body: Buffer.from(`${JSON.stringify(field)}\n`),
      contentType: "application/json",
      metadata: { "column-name": Buffer.from(field.name).toString("base64url"), "column-type": field.type },
    });
    if (existing === null || existing.isSame) return field;
    const { "column-name": name, "column-type": stored } = existing.metadata ?? {};
    const type = /^decimal:\d\d?$/.test(stored ?? "") ? (stored as ColumnType) : TYPES.find((one) => one === stored);
    if (name !== undefined && type !== undefined) return { name: Buffer.from(name, "base64url").toString(), type };
    this.#warn(
      `the metadata of ${key} cannot be read, so column ${field.name} may change its type; allow s3:GetObject`,
    );
    return field;
  }
}

function isColumnName(name: string): boolean {
  return name !== "" && name.length <= NAME_LENGTH_MAX && name.isWellFormed() && name.toLowerCase() !== RESCUED;
}

/** The types that hold every value of a database's column, not only the first ones. */
function typesOfLabel(label: string): ColumnType[] {
  if (/^int\d+$/.test(label)) return ["int64"];
  const scale = Math.max(0, Number(/^Decimal:(-?\d+)$/.exec(label)?.[1]));
  if (scale <= SCALE_MAX) return [`decimal:${scale}`, "digits"];
  return label.includes("Decimal") ? ["digits"] : [];
}

const scaleOf = (type: ColumnType) => type.slice("decimal:".length);

function columnFor(name: string, type: ColumnType): Column {
  const plain = TYPES.find((one) => one === type);
  if (plain !== undefined) return schemalessColumn(name, plain === "digits" ? "string" : plain);
  return columnOf(name, { type: "bytes", name: DECIMAL, parameters: { scale: scaleOf(type) } });
}

/** Null if the column cannot hold the number. */
function unscaledIn(type: ColumnType, digits: string | null): bigint | null {
  const decimal = digits === null ? null : parseDecimal(digits);
  const unscaled = decimal && rescaled(decimal, Number(scaleOf(type)));
  return unscaled !== null && unscaled < DECIMAL_LIMIT && unscaled > -DECIMAL_LIMIT ? unscaled : null;
}

/** A number that fits its column, as the writer takes it. */
function numberIn(column: Column, type: ColumnType, { value, digits, isLong }: Cell): unknown {
  if (type === "digits" || (type === "json" && isLong)) return digits;
  return type.startsWith("decimal") ? unscaledIn(type, digits) : column.cell(value);
}

/** Numbers are doubles, because 10 may be followed by 10.5. Only long ones, or a type header, choose another type. */
function fits({ value, digits, isLong }: Cell, type: ColumnType | undefined): boolean {
  switch (type) {
    case undefined:
      return false;
    case "boolean":
      return typeof value === "boolean";
    case "float64":
      return typeof value === "number" && !isLong;
    case "digits":
      return digits !== null;
    case "int64":
      return typeof value === "bigint" ? BigInt.asIntN(64, value) === value : Number.isSafeInteger(value) && !isLong;
    case "string":
      return typeof value === "string" && value.isWellFormed();
    case "bytes":
      return value instanceof Uint8Array;
    case "json":
      return true;
    default:
      return unscaledIn(type, digits) !== null;
  }
}
