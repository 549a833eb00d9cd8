/** Appends records to a file as lines, NDJSON or CSV. */
import type {
  SchemaAndValue,
  SinkContext,
  SinkRecord,
  SinkTask,
  TopicOffset,
  TopicPartition,
  ValueForms,
} from "@vitrine/connect/plugin";
import { defineSink, isMembers } from "@vitrine/connect/plugin";
import { cellsOf } from "@vitrine/formats/csv";
import { withoutMark } from "@vitrine/formats/files";
import { Deletions, NULL_VALUES_SETTING, rejectTruncate } from "../deletions.ts";
import { exactValue } from "../exact-bytes.ts";
import { FORM_SETTINGS, type FormConfig, formsOf, sinkJson } from "../value-forms.ts";
import { partitionRuns } from "../partition-runs.ts";
import { RetriableError } from "../retriable-error.ts";
import { AppendLog } from "./append-log.ts";
import { AppendedFile } from "./appended-file.ts";
import { headerRow, valueRow } from "./csv-row.ts";
import { characterOf } from "./file-source-settings.ts";
import { isTransient } from "./found-files.ts";

const HEADER_BYTES_MAX = 64 * 1024;
const LINE_FEED = 0x0a;

interface FileSinkConfig extends FormConfig {
  readonly file: string;
  readonly format: "lines" | "ndjson" | "csv";
  readonly "csv.separator.char": string;
  readonly "csv.columns": readonly string[];
  readonly "behavior.on.null.values": string | null;
}

class FileSinkTask implements SinkTask {
  readonly #config: FileSinkConfig;
  readonly #file: AppendedFile;
  readonly #separator: string;
  readonly #forms: ValueForms;
  readonly #deletions: Deletions;
  /** Set by `start`. */
  #log!: AppendLog;
  #context: SinkContext | null = null;
  /** The columns of the open CSV file, or null if they must be read again. */
  #header: readonly string[] | null = null;
  /** Its first `#sizeBytes` are the lines of the current `put`. It is reused, because new memory causes page faults. */
  #lines = Buffer.alloc(0);
  #sizeBytes = 0;

  constructor(config: FileSinkConfig) {
    this.#config = config;
    this.#separator = characterOf(config["csv.separator.char"])!;
    this.#forms = formsOf(config);
    this.#file = new AppendedFile(config.file);
    this.#deletions = new Deletions(config["behavior.on.null.values"], "write (a line with null) or ignore");
  }

  start(context: SinkContext): void {
    this.#context = context;
    this.#log = new AppendLog(this.#config.file, context.connector, (message) => context.log("warn", message));
  }

  open(partitions: readonly TopicPartition[]): void {
    this.#deletions.forget(partitions);
  }

  async put(given: readonly SinkRecord[]): Promise<void> {
    const runs = partitionRuns(given);
    this.#deletions.observe(given, runs);
    const unwritten = await this.#onFile(() => this.#log.unwritten(runs));
    const records = ([] as SinkRecord[]).concat(...unwritten);
    if (records.every((record) => this.#deletions.isOmitted(record))) return;
    const { isEmpty, isOther } = await this.#onFile(() => this.#file.prepare());
    const known = isEmpty || isOther ? null : this.#header;
    const columns = this.#config.format === "csv" ? (known ?? (await this.#columns(isEmpty, records))) : [];
    // If the write fails, the file may have a partial header row.
    this.#header = null;
    this.#sizeBytes = 0;
    if (isEmpty && columns.length > 0) this.#add(headerRow(columns, this.#separator));
    for (const record of records) {
      if (this.#deletions.isOmitted(record)) continue;
      try {
        // Without a key, a null value deletes nothing.
        if (record.key.value !== null) this.#deletions.check(record);
        else if (record.value.value === null) rejectTruncate(record);
        this.#add(this.#line(record.value, columns));
      } catch (error) {
        await this.#context!.report(record, error as Error);
      }
    }
    const bytes = this.#lines.subarray(0, this.#sizeBytes);
    if (bytes.length > 0) await this.#onFile(() => this.#log.append(this.#file, unwritten, bytes));
    this.#header = columns;
  }

  async commit(offsets: readonly TopicOffset[]): Promise<readonly TopicOffset[]> {
    await this.#onFile(() => this.#file.sync());
    return this.#deletions.committable(offsets);
  }

  async committed(offsets: readonly TopicOffset[]): Promise<void> {
    await this.#onFile(() => this.#log.committed(offsets));
  }

  stop(): Promise<void> {
    return this.#file.close();
  }

  /** The existing file's header row, else `csv.columns`, else the fields of the first record. */
  async #columns(isEmpty: boolean, records: readonly SinkRecord[]): Promise<readonly string[]> {
    if (!isEmpty) {
      const header = withoutMark(await this.#file.firstLine(HEADER_BYTES_MAX));
      const names =
        header === "" ? [] : cellsOf(header, { separator: this.#separator, quote: '"', isSpaced: false }, 1);
      // The header row was written with the same protection against formulas as any other row.
      return names.map((name) => name.replace(/^'(?=[=+\-@])/, ""));
    }
    if (this.#config["csv.columns"].length > 0) return this.#config["csv.columns"];
    const first = records.find(({ value }) => isMembers(value.value))?.value.value;
    return first === undefined || !isMembers(first) ? [] : Object.keys(first);
  }

  #line(data: SchemaAndValue, columns: readonly string[]): string | Uint8Array {
    const forms = this.#forms;
    switch (this.#config.format) {
      case "lines":
        return exactValue(data, forms);
      case "ndjson":
        return sinkJson(data, forms);
      case "csv":
        return valueRow(data, columns, this.#separator, forms);
    }
  }

  /** Lines are encoded separately: one character beyond Latin-1 would double the size of a joined string. */
  #add(line: string | Uint8Array): void {
    const at = this.#sizeBytes;
    // A UTF-16 unit takes at most 3 bytes.
    const endMax = at + line.length * (typeof line === "string" ? 3 : 1) + 1;
    if (endMax > this.#lines.length) this.#lines = Buffer.concat([this.#lines], at + endMax);
    if (typeof line !== "string") this.#lines.set(line, at);
    this.#sizeBytes += typeof line === "string" ? this.#lines.write(line, at) : line.length;
    this.#lines[this.#sizeBytes++] = LINE_FEED;
  }

  async #onFile<T>(work: () => Promise<T>): Promise<T> {
    try {
      return await work();
    } catch (error) {
      const message = `${this.#config.file} cannot be written: ${(error as Error).message}`;
      throw isTransient(error) ? new RetriableError(message) : new Error(message);
    }
  }
}

export const fileSink = defineSink({
  name: "FileStreamSink",
  aliases: ["FileStreamSinkConnector", "org.apache.kafka.connect.file.FileStreamSinkConnector"],
  version: "1.0",
  type: "sink",
  doc: "Writes records to a file, one per line.",
  config: {
    file: { type: "string", doc: "The file to append to; existing content is kept.", importance: "high" },
    format: {
      type: "string",
      doc: "lines: each value unchanged; ndjson: each value as JSON; csv: objects as rows.",
      default: "lines",
      oneOf: ["lines", "ndjson", "csv"],
      importance: "high",
    },
    "csv.separator.char": {
      type: "string",
      doc: "The character between cells, or its code (9 for a tab).",
      default: ",",
      keepsWhiteSpace: true,
      check: (value) =>
        (characterOf(value) ?? '"') === '"' ? "must be one character or its code (9 for a tab)" : null,
    },
    "behavior.on.null.values": NULL_VALUES_SETTING,
    "csv.columns": {
      type: "list",
      doc: "The columns of a new file; by default the fields of the first record.",
      default: [],
    },
    ...FORM_SETTINGS,
  },
  takesTextAsBytes: ({ format }) => format === "lines",
  // One task only, because the writes of several would interleave.
  plan: () => [{}],
  task: (config) => new FileSinkTask(config),
});
