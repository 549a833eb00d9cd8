/** Converts tuples to structs. A value that does not fit its field changes the schema of that record only (IO55). */
import type { ConnectValue, Schema } from "@vitrine/connect/plugin";
import { LruMap, objectFactory } from "@vitrine/core";
import { labelOf } from "../../jdbc/field-type.ts";
import { unavailableValue } from "../../unavailable-value.ts";
import { type Tuple, UNCHANGED } from "../database/pgoutput.ts";
import { UnrepresentableValue } from "../types/value-kind.ts";

export interface Field {
  readonly name: string;
  /** `schema.table.column`, for messages. */
  readonly column: string;
  /** Its position in a tuple. */
  readonly index: number;
  readonly schema: Schema;
  /** Its column is `json` or `json[]`, which has the same schema as `jsonb`. */
  readonly isJsonText: boolean;
  readonly read: (text: string) => ConnectValue;
  /** Used instead of `read` if the schema cannot hold a value. */
  readonly readText: (text: string) => ConnectValue;
  /** Whether `read` loses part of this value; null: never, or on purpose, as with a mask. */
  readonly isAltered: ((text: string) => boolean) | null;
  readonly ifNull: ConnectValue;
  readonly ifNotLogged: ConnectValue;
  /** null: the schema has no room for the placeholder. */
  readonly ifUnchanged: ConnectValue;
}

export type Row = Readonly<Record<string, ConnectValue>>;

export interface RowOptions {
  readonly name: string;
  readonly isOptional: boolean;
  /** What to do with a value that its schema cannot hold; null: send PostgreSQL's text. */
  readonly onFailure: "fail" | "warn" | "skip" | null;
  readonly placeholder: string;
  readonly warn: (message: string) => void;
}

const VARIANTS_MAX = 64;
const SHOWN_LENGTH_MAX = 100;

export class RowFormat {
  readonly #fields: readonly Field[];
  readonly #options: RowOptions;
  readonly #schema: Schema;
  readonly #newRow: ReturnType<typeof objectFactory>;
  /** By the fields that differ, so that converters see the same schema object again. */
  readonly #variants = new LruMap<string, RowFormat>(VARIANTS_MAX);
  readonly #hiddenTypes = new WeakMap<Schema, readonly string[]>();

  constructor(fields: readonly Field[], options: RowOptions) {
    this.#fields = fields;
    this.#options = options;
    this.#newRow = objectFactory(fields.map(({ name }) => name));
    this.#schema = {
      type: "struct",
      name: options.name,
      ...(options.isOptional ? { optional: true } : {}),
      fields: fields.map(({ name, schema }) => ({ field: name, schema })),
    };
  }

  /** Converts both rows with the same schema. */
  convert(before: Tuple | null, after: Tuple | null): { schema: Schema; before: Row | null; after: Row | null } {
    try {
      return { schema: this.#schema, before: this.#row(before), after: this.#row(after) };
    } catch (error) {
      if (!(error instanceof UnrepresentableValue)) throw error;
      const variant = this.#variant([before, after].filter((tuple) => tuple !== null));
      return { schema: variant.#schema, before: variant.#row(before), after: variant.#row(after) };
    }
  }

  /** `price=Decimal:2` for each field whose column's type does not show in `schema`, a result of `convert`. */
  hiddenTypes(schema: Schema): readonly string[] {
    return this.#hiddenTypes.getOrInsertComputed(schema, () =>
      this.#fields.flatMap((field, at) => {
        const own = labelOf(field.schema);
        const label = field.isJsonText ? own.replace("Json", "JsonText") : own;
        return label === labelOf(schema.fields![at]!.schema) ? [] : `${encodeURIComponent(field.name)}=${label}`;
      }),
    );
  }

  #row(tuple: Tuple | null): Row | null {
    const fields = this.#fields;
    return tuple && this.#newRow((at) => valueOf(fields[at]!, tuple[fields[at]!.index]));
  }

  #variant(tuples: readonly Tuple[]): RowFormat {
    const problems = this.#fields.map((field) => tuples.map((tuple) => problemOf(field, tuple)).find(Boolean));
    const needs = this.#fields.map(({ index, schema, ifUnchanged, ifNotLogged }, at) => {
      const values = tuples.map((tuple) => tuple[index]);
      if (ifUnchanged === null && values.includes(UNCHANGED)) return "text";
      if (problems[at]) return "tolerant";
      const hasNull = values.includes(null) || (ifNotLogged === null && values.includes(undefined));
      return schema.optional !== true && hasNull ? "nullable" : "";
    });
    const signature = needs.join();
    let variant = this.#variants.get(signature);
    if (variant === undefined) {
      const fields = this.#fields.map((field, at) => {
        if (needs[at] === "text") return this.#asText(field);
        if (needs[at] === "tolerant") return this.#tolerant(field, problems[at]!);
        return needs[at] === "nullable" ? nullable(field) : field;
      });
      this.#variants.set(signature, (variant = new RowFormat(fields, this.#options)));
    }
    return variant;
  }

  #tolerant(field: Field, problem: string): Field {
    const { onFailure, warn } = this.#options;
    if (onFailure === "fail")
      throw new Error(`${problem}; remove event.converting.failure.handling.mode=fail to send such values as text`);
    if (onFailure !== "skip") warn(`${problem}; such values are sent as ${onFailure === null ? "text" : "null"}`);
    if (onFailure === null) return this.#asText(field);
    return { ...nullable(field), read: (text) => (readProblem(field, text) === null ? field.read(text) : null) };
  }

  #asText(field: Field): Field {
    const schema: Schema = { type: "string", optional: true };
    const ifUnchanged = unavailableValue(schema, this.#options.placeholder);
    return { ...field, schema, read: field.readText, ifNotLogged: null, ifUnchanged };
  }
}

function valueOf(field: Field, value: Tuple[number]): ConnectValue {
  if (typeof value === "string") return field.read(value);
  if (value === UNCHANGED) {
    if (field.ifUnchanged === null) throw new UnrepresentableValue("it has no placeholder");
    return field.ifUnchanged;
  }
  const substitute = value === null ? field.ifNull : field.ifNotLogged;
  // The column became NOT NULL after this change, or is a key that was not logged.
  if (substitute === null && field.schema.optional !== true) throw new UnrepresentableValue("it is null");
  return substitute;
}

export function nullable(field: Field): Field {
  const { default: _default, ...schema } = field.schema;
  return { ...field, schema: { ...schema, optional: true } };
}

function problemOf(field: Field, tuple: Tuple): string | null {
  const value = tuple[field.index];
  return typeof value === "string" ? readProblem(field, value) : null;
}

function readProblem(field: Field, text: string): string | null {
  try {
    field.read(text);
    return null;
  } catch (error) {
    if (!(error instanceof UnrepresentableValue)) throw error;
    return `the value ${text.slice(0, SHOWN_LENGTH_MAX)} of ${field.column} does not fit its schema: ${error.message}`;
  }
}
