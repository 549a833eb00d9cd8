/** Reports a topic whose JSON keys are read as text, so that the key EU is stored as `"EU"` (IO145b). */
import type { SinkRecord } from "@vitrine/connect/plugin";
import { quoted } from "../database.ts";
import type { RowChange } from "./row-change.ts";

const JSON_STRING = /^"(?:[^"\\]|\\.)*"$/;

export class QuotedKeys {
  /** By topic. Null once a key had no quotes: quotes in other keys are then part of their text. */
  readonly #problems = new Map<string, string | null>();
  readonly #onChange: () => void;

  constructor(onChange: () => void) {
    this.#onChange = onChange;
  }

  get problems(): string[] {
    return [...this.#problems.values()].filter((line) => line !== null);
  }

  check({ key, original: { topic } }: SinkRecord, { keyText, keys: [column], table }: RowChange): void {
    const known = this.#problems.get(topic);
    // A key from JsonConverter has no schema, and has already lost its JSON quotes.
    if (known === null || key.schema?.type !== "string" || keyText === null || column === undefined) return;
    const isQuoted = JSON_STRING.test(keyText);
    if (isQuoted && known !== undefined) return;
    this.#problems.set(topic, isQuoted ? problemOf(topic, table, column.name) : null);
    if (isQuoted || known !== undefined) this.#onChange();
  }
}

function problemOf(topic: string, table: string, column: string): string {
  return (
    `The keys of ${topic} are JSON strings, so ${quoted(table)}.${quoted(column)} gets them with their quotes; set ` +
    "key.converter=org.apache.kafka.connect.json.JsonConverter and key.converter.schemas.enable=false, then stop " +
    "the connector, delete its offsets, empty the table and resume it"
  );
}
