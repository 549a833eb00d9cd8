/**
 * Columns for records without a schema (IO83). A type that was inferred for each object would differ between objects,
 * so the first task that sees a field records its type in the bucket, and all others use that one.
 */
import { createHash } from "node:crypto";
import {
  type ConnectValue,
  exactDigits,
  isMembers,
  jsonOf,
  parseJson,
  type SchemaAndValue,
} from "@vitrine/connect/plugin";
import { ownValue } from "@vitrine/core";
import type { ObjectStore } from "./object-store.ts";
import { type Column, schemalessColumn } from "./parquet-types.ts";

const TYPES = ["boolean", "float64", "int64", "string", "bytes", "json"] as const;
type ColumnType = (typeof TYPES)[number];

interface Field {
  readonly name: string;
  readonly type: ColumnType;
}

export type Row = Readonly<Record<string, ConnectValue>>;

/** A JSON object with the fields of a record that have no column, or do not fit theirs. */
const RESCUED = "_rescued_data";
/** Per topic. Objects that are used as maps have any number of field names. */
const COLUMNS_MAX = 1_000;
const NAME_LENGTH_MAX = 128;
const TOPICS_MAX = 1_000;

/** A value that is not an object is the field `value`. */
export function rowOf(data: SchemaAndValue): Row {
  if (isMembers(data.value)) return data.value;
  const digits = exactDigits(data, "value");
  return digits === undefined ? { value: data.value } : (parseJson(`{"value":${digits}}`) as Row);
}

export class SchemalessColumns {
  readonly #store: ObjectStore;
  readonly #warn: (message: string) => void;
  /** By the topic's prefix and the field's name in lower case: query engines do not tell `id` from `ID`. */
  readonly #topics = new Map<string, Map<string, Field>>();

  constructor(store: ObjectStore, warn: (message: string) => void) {
    this.#store = store;
    this.#warn = warn;
  }

  /** The columns of these values, each with its cells. */
  async tableOf(rows: readonly Row[], prefix: string): Promise<[Column, unknown[]][]> {
    const fields = await this.#fieldsFor(rows, prefix);
    const types = new Map(fields.map(({ name, type }) => [name, type]));
    const table = fields.map(({ name, type }): [Column, unknown[]] => {
      const column = schemalessColumn(name, type);
      const cells = rows.map((row) => ownValue(row, name) ?? null);
      return [column, cells.map((value) => (fits(value, type) ? column.cell(value) : null))];
    });
    const rescued = rows.map((row) => {
      const misfits = Object.entries(row).flatMap(([name, value]) => {
        // A number with more digits than a double holds is in both places: its column has the nearest double.
        const digits = typeof value === "number" ? exactDigits(row, name) : undefined;
        const isExact = digits === undefined && (value === null || fits(value, types.get(name)));
        return isExact ? [] : [`${JSON.stringify(name)}:${digits ?? jsonOf(value)}`];
      });
      return misfits.length === 0 ? null : `{${misfits.join(",")}}`;
    });
    const count = rescued.filter((cell) => cell !== null).length;
    if (count > 0) this.#warn(`${count} records for ${prefix} have fields that fit no column; they are in ${RESCUED}`);
    return [...table, [schemalessColumn(RESCUED, "json"), rescued]];
  }

  async #fieldsFor(rows: readonly Row[], prefix: string): Promise<Field[]> {
    if (this.#topics.size > TOPICS_MAX) this.#topics.clear();
    const known = this.#topics.get(prefix) ?? new Map<string, Field>();
    this.#topics.set(prefix, known);
    const unknown = new Map<string, ConnectValue[]>();
    for (const row of rows)
      for (const [name, value] of Object.entries(row)) {
        if (value === null || known.has(name.toLowerCase())) continue;
        const samples = unknown.get(name);
        if (samples !== undefined) samples.push(value);
        else if (isColumnName(name) && known.size + unknown.size < COLUMNS_MAX) unknown.set(name, [value]);
      }
    for (const [name, samples] of unknown) {
      if (known.has(name.toLowerCase())) continue;
      const type = TYPES.find((one) => samples.every((value) => fits(value, one)))!;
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
    const type = TYPES.find((one) => one === stored);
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

/** Numbers are doubles, because 10 may be followed by 10.5. Only integers beyond 2^53 make a column int64. */
function fits(value: ConnectValue, type: ColumnType | undefined): boolean {
  switch (type) {
    case undefined:
      return false;
    case "boolean":
      return typeof value === "boolean";
    case "float64":
      return typeof value === "number";
    case "int64":
      return typeof value === "bigint" ? BigInt.asIntN(64, value) === value : Number.isSafeInteger(value);
    case "string":
      return typeof value === "string" && value.isWellFormed();
    case "bytes":
      return value instanceof Uint8Array;
    case "json":
      return true;
  }
}
