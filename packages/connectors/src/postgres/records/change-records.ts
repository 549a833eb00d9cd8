/** Turns the rows and changes of one table into records (IO53). */
import { randomUUID } from "node:crypto";
import { isDeepStrictEqual } from "node:util";
import type { ConnectHeader, Position, Schema, SchemaAndValue, SourceRecord } from "@vitrine/connect/plugin";
import { TRUNCATE_HEADER, ownValue } from "@vitrine/core";
import { type ExactValue, exactHeader } from "../../jdbc/exact-values.ts";
import { COLUMNS_HEADER, rowSchemaOf } from "../../jdbc/type-headers.ts";
import { qualifiedName } from "./capture-rules.ts";
import type { EnvelopeFormat, EventSource } from "./envelope.ts";
import { type RowChange, type Tuple, UNCHANGED } from "../database/pgoutput.ts";
import { type Field, type Row, RowFormat } from "./row-format.ts";
import { placeholderOf } from "../large-values/settings.ts";
import { type PostgresSourceConfig, hasEarlierDefaults } from "../settings.ts";
import type { TableShape } from "./table-shape.ts";

export interface RecordContext {
  readonly config: PostgresSourceConfig;
  readonly envelope: EnvelopeFormat;
  readonly sourcePartition: Position;
  /** Known once the task has connected. */
  readonly slotName: () => string;
  /** Every record has these. */
  readonly headers: readonly ConnectHeader[];
  readonly warn: (message: string) => void;
}

export type TableRecords = Pick<ChangeRecords, "shape" | "read" | "of">;

/** Stands for the truncate that precedes the rows of a read. */
export const READ_START: Tuple = [];

/** Names the fields of `after` whose large value may be a later one of that row, or is the placeholder (IO54b). */
const UNCERTAIN_HEADER = "__vitrine.value.uncertain";
const NOTHING: SchemaAndValue = { value: null };

export class ChangeRecords {
  readonly shape: TableShape;
  readonly #context: RecordContext;
  readonly #keys: RowFormat;
  readonly #values: RowFormat;
  readonly #envelopes = new WeakMap<Schema, Schema>();
  readonly #alterable: readonly Field[];
  #hasWarned = false;

  constructor(shape: TableShape, context: RecordContext) {
    this.shape = shape;
    this.#context = context;
    const { config, warn } = context;
    const common = { warn, placeholder: placeholderOf(config) };
    const onFailure = config["event.converting.failure.handling.mode"];
    const name = shape.schemaPrefix;
    this.#keys = new RowFormat(shape.key, { ...common, name: `${name}.Key`, isOptional: false, onFailure: null });
    this.#values = new RowFormat(shape.value, { ...common, name: `${name}.Value`, isOptional: true, onFailure });
    this.#alterable = shape.value.filter(({ isAltered }) => isAltered !== null);
  }

  /** A row of a snapshot. */
  read(row: Tuple, source: EventSource, offset: Position): SourceRecord {
    if (row === READ_START) return this.#truncate(source, offset);
    return this.#withRowHeaders(
      this.#record(this.#key(row) ?? NOTHING, this.#value("r", null, row, source), source, offset),
      row,
    );
  }

  of(change: RowChange, offset: Position): SourceRecord[] {
    const [records, { uncertain }] = [this.#recordsOf(change, offset), change];
    const fields = uncertain === undefined ? [] : this.shape.value.filter(({ index }) => uncertain.includes(index));
    const last = records.at(-1);
    if (fields.length === 0 || !(last?.value.value as Row | null | undefined)?.["after"]) return records;
    const header = { key: UNCERTAIN_HEADER, value: fields.map(({ name }) => name).join() };
    return records.with(-1, { ...last!, headers: [...last!.headers!, header] });
  }

  #recordsOf({ op, before, after, lsn, transaction }: RowChange, offset: Position): SourceRecord[] {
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
          : [
              this.#withRowHeaders(
                this.#record(newKey, this.#value("c", null, after, source), source, offset, created),
                after,
              ),
            ]),
      ];
    }
    if (skipped.includes(op)) return [];
    if (op === "t") return [this.#truncate(source, offset)];
    if (op === "d") return this.#deletion(oldKey, before, source, offset, headers);
    if (op === "u" && config["skip.messages.without.change"] && this.#isUnchanged(before, after)) return [];
    if (op === "u" && newKey === null) this.#warnOfMissingKey();
    return [
      this.#withRowHeaders(
        this.#record(newKey ?? NOTHING, this.#value(op, before, after, source), source, offset),
        after,
      ),
    ];
  }

  /** Adds what a copy needs, and the record's schemas cannot express. */
  #withRowHeaders(plain: SourceRecord, after: Tuple | null): SourceRecord {
    const record = this.#withExactValues(plain, after);
    const inKey = record.key?.schema ? this.#keys.hiddenTypes(record.key.schema) : [];
    const inRow = this.#values.hiddenTypes(rowSchemaOf(record.value.schema!)!);
    if (inKey.length + inRow.length === 0) return record;
    const value = [...new Set([...inKey, ...inRow])].join("&");
    return { ...record, headers: [...record.headers!, { key: COLUMNS_HEADER, value }] };
  }

  #withExactValues(record: SourceRecord, after: Tuple | null): SourceRecord {
    if (this.#alterable.length === 0 || after === null) return record;
    const row = (record.value.value as Row)["after"] as Row;
    const values: ExactValue[] = [];
    for (const { name, index, isAltered } of this.#alterable) {
      const [text, sent] = [after[index], ownValue(row, name)];
      // A value that its schema cannot hold is text already, or null on purpose.
      if (typeof text !== "string" || sent === text || sent === null || !isAltered!(text)) continue;
      values.push([name, text]);
    }
    return values.length === 0 ? record : { ...record, headers: [...record.headers!, exactHeader(row, values)] };
  }

  /**
   * The id is new even if the truncate is sent again after a crash: the changes before it are then repeated too, so a
   * reader that ignored it would retain their rows.
   */
  #truncate(source: EventSource, offset: Position): SourceRecord {
    const record = this.#record(NOTHING, this.#value("t", null, null, source), source, offset);
    if (hasEarlierDefaults(this.#context.config)) return record;
    const value = new URLSearchParams({ table: qualifiedName(this.shape.table), id: randomUUID() }).toString();
    return { ...record, toEveryPartition: true, headers: [...record.headers!, { key: TRUNCATE_HEADER, value }] };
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
    return (
      isDeepStrictEqual(rows.before, rows.after) &&
      this.#alterable.every(({ index }) => before[index] === after?.[index])
    );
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
