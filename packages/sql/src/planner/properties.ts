/** Reads WITH clauses (XP21). */
import { checkTopicName } from "@vitrine/core";
import { type Position, SqlError } from "../language/errors.ts";
import { formatName, formatString } from "../language/names.ts";
import type { Property } from "../language/statement.ts";
import { suggestion } from "./sources.ts";

const SIDE_PROPERTIES = ["FORMAT", "DELIMITER", "SCHEMA_ID", "SCHEMA_FULL_NAME", "PROTOBUF_NULLABLE_REPRESENTATION"];
const LAYOUT_PROPERTIES = [
  "KAFKA_TOPIC",
  "PARTITIONS",
  "REPLICAS",
  "RETENTION_MS",
  "FORMAT",
  ...SIDE_PROPERTIES.flatMap((name) => [`KEY_${name}`, `VALUE_${name}`]),
  "VALUE_AVRO_SCHEMA_FULL_NAME",
  "WRAP_SINGLE_VALUE",
  "TIMESTAMP",
  "TIMESTAMP_FORMAT",
];
const ALLOWED = {
  CREATE: [...LAYOUT_PROPERTIES, "WINDOW_TYPE", "WINDOW_SIZE", "WINDOW_TIME_ZONE", "ENVELOPE"],
  "CREATE TABLE with an ENVELOPE": [
    "KAFKA_TOPIC",
    "ENVELOPE",
    "ENCODING",
    "PARTITIONS",
    "REPLICAS",
    "FORMAT",
    "KEY_FORMAT",
    "VALUE_FORMAT",
  ],
  "CREATE ... AS SELECT": LAYOUT_PROPERTIES,
  "INSERT INTO": ["QUERY_ID"],
};

export const INT32_MAX = 2 ** 31 - 1;

export class Properties {
  readonly #byName = new Map<string, Property>();
  readonly #at: Position;

  /** `at` is the position for errors about a missing property. */
  constructor(properties: readonly Property[], statement: keyof typeof ALLOWED, at: Position) {
    this.#at = at;
    const allowed = ALLOWED[statement];
    for (const property of properties) {
      const name = property.name.toUpperCase();
      if (!allowed.includes(name)) {
        const fix = suggestion(name, allowed, `remove it; the properties are ${allowed.join(", ")}`);
        throw new SqlError(`${formatName(property.name)} is not a property of ${statement}; ${fix}`, property.at);
      }
      if (this.#byName.has(name)) throw new SqlError(`${name} is set twice; remove one`, property.at);
      this.#byName.set(name, property);
    }
  }

  has(name: string): boolean {
    return this.#byName.has(name);
  }

  text(name: string): string | null {
    return this.#byName.get(name)?.value ?? null;
  }

  /** The position of the first of these properties that is set. */
  positionOf(...names: string[]): Position {
    return names.map((name) => this.#byName.get(name)?.at).find((at) => at !== undefined) ?? this.#at;
  }

  error(name: string, reason: string): SqlError {
    return new SqlError(reason, this.positionOf(name));
  }

  invalid(name: string, fix: string): SqlError {
    return this.error(name, `${formatString(this.text(name) ?? "")} is not a valid ${name}; ${fix}`);
  }

  integer(name: string, min: number, max: number): number | null {
    const text = this.text(name);
    if (text === null) return null;
    const value = Number(text);
    if (/^-?\d+$/.test(text) && value >= min && value <= max) return value;
    throw this.invalid(name, `use an integer from ${min} to ${max}`);
  }

  /** Ignores case. */
  choice<Choice extends string>(name: string, choices: readonly Choice[]): Choice | null {
    const text = this.text(name)?.toUpperCase();
    if (text === undefined) return null;
    const choice = choices.find((candidate) => candidate === text);
    if (choice !== undefined) return choice;
    throw this.invalid(name, suggestion(text, choices, `use one of ${choices.join(", ")}`));
  }

  /** KAFKA_TOPIC, or else `fallback`. */
  topic(fallback: string | null): string {
    const topic = this.text("KAFKA_TOPIC") ?? fallback;
    if (topic === null) throw this.error("KAFKA_TOPIC", "the topic is missing; add WITH (KAFKA_TOPIC = 'name')");
    const problem = checkTopicName(topic);
    if (problem === null) return topic;
    throw this.error("KAFKA_TOPIC", `${problem}; set KAFKA_TOPIC to a valid name`);
  }
}
