/** Filters records and writes them to standard output, at the pace of its reader. */
import { FilteredRecord, parseRecordFilter, type RecordFilter } from "@vitrine/api";
import { CommandError, EXIT } from "@vitrine/app-server/command-error";
import { warn, write } from "../run-command.ts";
import { type ConsumedRecord, filterSource } from "./consumed-record.ts";
import { type FormatOptions, formatRecord } from "./format-record.ts";

export interface PrintOptions extends FormatOptions {
  readonly filter?: string;
  readonly maxMessages?: number;
  readonly decode?: boolean;
}

/** Offsets advance per write, so this is about the most that an interrupted group member prints twice. */
const WRITE_BYTES = 16 * 1024;
const PAGE_RECORDS = 5_000;

export class RecordPrinter {
  readonly #topic: string;
  readonly #options: PrintOptions;
  readonly #signal: AbortSignal;
  readonly #matches: RecordFilter | null;
  #remaining: number;
  #hasWarned = false;

  constructor(topic: string, options: PrintOptions, signal: AbortSignal) {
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

  /** Query parameters for the next read. */
  get query(): { readonly limit: number; readonly value_format: string } {
    const limit = this.#matches === null ? Math.min(PAGE_RECORDS, this.#remaining) : PAGE_RECORDS;
    return { limit, value_format: this.#options.decode ? "schema" : "base64" };
  }

  /** Calls `onHandled` for each record, in order, once it has been written out or filtered out. */
  async print(
    records: readonly ConsumedRecord[],
    onHandled: (record: ConsumedRecord) => void = () => {},
  ): Promise<void> {
    for (let at = 0; at < records.length && !this.isDone;) {
      const from = at;
      const lines: Buffer[] = [];
      for (let bytes = 0; at < records.length && bytes < WRITE_BYTES && !this.isDone; at++) {
        const record = records[at]!;
        this.#checkSchema(record);
        if (this.#matches?.(new FilteredRecord(filterSource(record))) === false) continue;
        const line = formatRecord(this.#topic, record, this.#options, process.stdout.isTTY);
        lines.push(line);
        bytes += line.length;
        this.#remaining--;
      }
      if (lines.length > 0) await write(Buffer.concat(lines), this.#signal);
      for (const record of records.slice(from, at)) onHandled(record);
    }
  }

  #checkSchema({ partition, offset, value, schema_fault, key_schema_fault }: ConsumedRecord): void {
    if (this.#hasWarned) return;
    const error = schema_fault ?? key_schema_fault;
    const isFramed = !this.#options.decode && value !== null && value.length >= 5 && value.readUInt16BE() === 0;
    if (error !== undefined) {
      warn(`Cannot decode partition ${partition}, offset ${offset}: ${error}. Such records are printed undecoded.`);
      process.exitCode = EXIT.failed;
    } else if (isFramed && (process.stdout.isTTY || this.#matches !== null))
      warn("These values appear to use a registered schema. Pass --decode to see and filter them as JSON.");
    else return;
    this.#hasWarned = true;
  }
}
