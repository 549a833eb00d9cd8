/** Turns the rows and changes of one table into records (IO53). */
import { isDeepStrictEqual } from "node:util";
import type { ConnectHeader, Position, Schema, SchemaAndValue, SourceRecord } from "@vitrine/connect/plugin";
import { qualifiedName } from "./capture-rules.ts";
import type { EnvelopeFormat, EventSource } from "./envelope.ts";
import { type RowChange, type Tuple, UNCHANGED } from "./pgoutput.ts";
import { RowFormat } from "./row-format.ts";
import type { PostgresSourceConfig } from "./settings.ts";
import type { TableShape } from "./table-shape.ts";

export interface RecordContext {
  readonly config: PostgresSourceConfig;
  readonly envelope: EnvelopeFormat;
  readonly sourcePartition: Position;
  /** Every record has these. */
  readonly headers: readonly ConnectHeader[];
  readonly warn: (message: string) => void;
}

const NOTHING: SchemaAndValue = { value: null };

export class ChangeRecords {
  readonly shape: TableShape;
  readonly #context: RecordContext;
  readonly #keys: RowFormat;
  readonly #values: RowFormat;
  readonly #envelopes = new WeakMap<Schema, Schema>();
  #hasWarned = false;

  constructor(shape: TableShape, context: RecordContext) {
    this.shape = shape;
    this.#context = context;
    const { config, warn } = context;
    const common = { warn, placeholder: config["unavailable.value.placeholder"] };
    const onFailure = config["event.converting.failure.handling.mode"];
    const name = shape.schemaPrefix;
    this.#keys = new RowFormat(shape.key, { ...common, name: `${name}.Key`, isOptional: false, onFailure: null });
    this.#values = new RowFormat(shape.value, { ...common, name: `${name}.Value`, isOptional: true, onFailure });
  }

  /** A row of a snapshot. */
  read(row: Tuple, source: EventSource, offset: Position): SourceRecord {
    return this.#record(this.#key(row) ?? NOTHING, this.#value("r", null, row, source), source, offset);
  }

  of({ op, before, after, lsn, transaction }: RowChange, offset: Position): SourceRecord[] {
    const { config, headers } = this.#context;
    const skipped = config["skipped.operations"];
    const source: EventSource = { lsn, timeUs: transaction.commitTimeUs, transaction, snapshot: null };
    const [oldKey, newKey] = [before && this.#key(before), after && this.#key(after)];
    if (oldKey !== null && newKey !== null && !isDeepStrictEqual(oldKey.value, newKey.value)) {
      const deleted = [{ key: "__debezium.newkey", ...newKey }, ...headers];
      const created = [{ key: "__debezium.oldkey", ...oldKey }, ...headers];
      return [
        ...(skipped.includes("d") ? [] : this.#deletion(oldKey, before, source, offset, deleted)),
        ...(skipped.includes("c")
          ? []
          : [this.#record(newKey, this.#value("c", null, after, source), source, offset, created)]),
      ];
    }
    if (skipped.includes(op)) return [];
    if (op === "d") return this.#deletion(oldKey, before, source, offset, headers);
    if (op === "u" && config["skip.messages.without.change"] && this.#isUnchanged(before, after)) return [];
    if (op === "u" && newKey === null) this.#warnOfMissingKey();
    return [this.#record(newKey ?? NOTHING, this.#value(op, before, after, source), source, offset)];
  }

  #deletion(
    key: SchemaAndValue | null,
    row: Tuple | null,
    source: EventSource,
    offset: Position,
    headers: readonly ConnectHeader[],
  ): SourceRecord[] {
    const deletion = this.#record(key ?? NOTHING, this.#value("d", row, null, source), source, offset, headers);
    if (key === null) this.#warnOfMissingKey();
    const hasTombstone = key !== null && this.#context.config["tombstones.on.delete"];
    return hasTombstone ? [deletion, { ...deletion, value: NOTHING }] : [deletion];
  }

  #isUnchanged(before: Tuple | null, after: Tuple | null): boolean {
    if (before === null || before.includes(undefined)) return false;
    const rows = this.#values.convert(before, after);
    return isDeepStrictEqual(rows.before, rows.after);
  }

  /** null: PostgreSQL did not log the key. An invented one would address another row. */
  #key(tuple: Tuple): SchemaAndValue | null {
    const { key } = this.shape;
    if (key.length === 0) return NOTHING;
    if (key.some(({ index }) => tuple[index] === undefined || tuple[index] === UNCHANGED)) return null;
    const { schema, after } = this.#keys.convert(null, tuple);
    return { schema, value: after };
  }

  #value(op: string, before: Tuple | null, after: Tuple | null, source: EventSource): SchemaAndValue {
    const { envelope } = this.#context;
    const rows = this.#values.convert(before, after);
    let schema = this.#envelopes.get(rows.schema);
    if (schema === undefined)
      this.#envelopes.set(rows.schema, (schema = envelope.schema(`${this.shape.schemaPrefix}.Envelope`, rows.schema)));
    return { schema, value: envelope.value(this.shape.table, op, rows.before, rows.after, source) };
  }

  #record(
    key: SchemaAndValue,
    value: SchemaAndValue,
    { timeUs }: EventSource,
    sourceOffset: Position,
    headers = this.#context.headers,
  ): SourceRecord {
    const { sourcePartition } = this.#context;
    const timestampMs = Math.floor(timeUs / 1000);
    return { topic: this.shape.topic, key, value, headers, timestampMs, sourcePartition, sourceOffset };
  }

  #warnOfMissingKey(): void {
    if (this.#hasWarned) return;
    this.#hasWarned = true;
    this.#context.warn(
      `a change of ${qualifiedName(this.shape.table)} is sent without a key, because its replica identity lacks a key column; set REPLICA IDENTITY FULL`,
    );
  }
}
