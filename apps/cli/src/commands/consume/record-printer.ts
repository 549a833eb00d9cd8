/** Filters records and writes them to standard output, at the pace of its reader. */
import { FilteredRecord, parseRecordFilter, type RecordFilter } from "@vitrine/api";
import type { ClusterApi } from "@vitrine/app-server/cluster-api";
import { CommandError, EXIT } from "@vitrine/app-server/command-error";
import { warn, write } from "../run-command.ts";
import { type ConsumedRecord, type Content, filterSource } from "./consumed-record.ts";
import { type FormatOptions, formatRecord, joined } from "./format-record.ts";
import { storedForms } from "./stored-records.ts";

export interface PrintOptions extends FormatOptions {
  readonly filter?: string;
  readonly maxMessages?: number;
}

/** Offsets advance per write, so this is about the most that an interrupted group member prints twice. */
const WRITE_LENGTH = 16 * 1024;
const PAGE_RECORDS = 5_000;

/** The `value_format` of the output. `json` never decodes: `--json` and `--raw` are for copying the stored bytes. */
export function printedFormat({ decode, json, raw }: PrintOptions): "auto" | "schema" | "json" {
  if (decode === undefined) return json || raw ? "json" : "auto";
  return decode ? "schema" : "json";
}

export class RecordPrinter {
  readonly #api: ClusterApi;
  readonly #topic: string;
  readonly #options: PrintOptions;
  readonly #signal: AbortSignal;
  readonly #matches: RecordFilter | null;
  #remaining: number;
  #hasWarned = false;
  #hasFailed = false;

  constructor(api: ClusterApi, topic: string, options: PrintOptions, signal: AbortSignal) {
    this.#api = api;
    this.#topic = topic;
    this.#options = options;
    this.#signal = signal;
    this.#remaining = options.maxMessages ?? Infinity;
    const filter = options.filter === undefined ? null : parseRecordFilter(options.filter);
    if (filter?.ok === false)
      throw new CommandError(`Invalid --filter at character ${filter.at + 1}: ${filter.detail}`);
    this.#matches = filter?.matches ?? null;
  }

  get isDone(): boolean {
    return this.#remaining === 0;
  }

  mayEndWith(records: readonly ConsumedRecord[]): boolean {
    return records.length >= this.#remaining;
  }

  /** Query parameters for the next read. A filter needs the decoded records, even if they are printed as stored. */
  get query(): { readonly limit: number; readonly value_format: string } {
    const limit = this.#matches === null ? Math.min(PAGE_RECORDS, this.#remaining) : PAGE_RECORDS;
    return { limit, value_format: this.#matches === null ? printedFormat(this.#options) : "schema" };
  }

  /** Query parameters with which a read of values has exactly the output; null if that needs the records. */
  get valuesQuery(): { readonly raw: boolean; readonly value_format: string } | null {
    const { json, verbose, keySeparator, filter, maxMessages, raw = false } = this.#options;
    if (process.stdout.isTTY || (json ?? verbose ?? keySeparator ?? filter ?? maxMessages) !== undefined) return null;
    return { raw, value_format: printedFormat(this.#options) };
  }

  /** Calls `onHandled` for each record, in order, once it has been written out or filtered out. */
  async print(
    records: readonly ConsumedRecord[],
    onHandled: (record: ConsumedRecord) => void = () => {},
  ): Promise<void> {
    const selected = await this.#select(records);
    for (let at = 0; at < records.length && !this.isDone;) {
      const from = at;
      const lines: Content[] = [];
      for (let length = 0; at < records.length && length < WRITE_LENGTH && !this.isDone; at++) {
        const record = selected ? selected.get(records[at]!) : records[at];
        if (record === undefined) continue;
        this.#checkSchema(record);
        const line = formatRecord(this.#topic, record, this.#options, process.stdout.isTTY);
        lines.push(line);
        length += line.length;
        this.#remaining--;
      }
      if (lines.length > 0) await write(joined(lines), this.#signal);
      for (const record of records.slice(from, at)) onHandled(record);
    }
  }

  /** Maps the matching records to the form in which they are printed. Null without a filter. */
  async #select(records: readonly ConsumedRecord[]): Promise<Map<ConsumedRecord, ConsumedRecord> | null> {
    if (this.#matches === null) return null;
    const matching: ConsumedRecord[] = [];
    for (const record of records) {
      if (matching.length === this.#remaining) break;
      const source = filterSource(record);
      // A binary number can look like a schema id, which does no harm to a filter on another part of the record.
      const key = () => (this.#reportUndecoded(record, record.key_schema_fault), source.key());
      const value = () => (this.#reportUndecoded(record, record.schema_fault), source.value());
      if (this.#matches(new FilteredRecord({ ...source, key, value }))) matching.push(record);
    }
    const format = printedFormat(this.#options);
    if (format === "schema") return new Map(matching.map((record) => [record, record]));
    return storedForms({ api: this.#api, topic: this.#topic, signal: this.#signal, format }, matching);
  }

  #checkSchema(record: ConsumedRecord): void {
    const { value, schema_fault, key_schema_fault } = record;
    this.#reportUndecoded(record, schema_fault ?? key_schema_fault);
    if (this.#hasWarned || this.#options.decode !== undefined || !process.stdout.isTTY) return;
    if (value === null || value.length < 5 || !value.toString().startsWith("\0\0")) return;
    this.#hasWarned = true;
    warn("These values appear to use a registered schema. Pass --decode to see them as JSON.");
  }

  #reportUndecoded({ partition, offset }: ConsumedRecord, error: string | undefined): void {
    if (error === undefined || this.#hasFailed) return;
    this.#hasFailed = true;
    warn(`Cannot decode partition ${partition}, offset ${offset}: ${error}. Such records are printed undecoded.`);
    process.exitCode = EXIT.failed;
  }
}
