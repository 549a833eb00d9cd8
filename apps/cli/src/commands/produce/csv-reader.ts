/** `--format csv`. Rows are read here, so a column has one type in all batches, and errors name input lines. */
import { csvLine, CsvReader, type CsvRecord } from "@vitrine/formats/csv";
import type { CsvForm } from "./batch.ts";
import { type InputReader, inputReader } from "./input-reader.ts";
import type { InputOptions } from "./input-record.ts";

export interface CsvInputOptions extends InputOptions {
  /** The character, not its name. */
  readonly separator?: string;
  readonly headerLine?: number;
  readonly headerAbsent?: boolean;
  readonly types?: string;
}

/** Leaves room for JSON in the HTTP API's limit of 16 MiB for one request body. */
const ROW_BYTES_MAX = 8 * 1024 * 1024;

export function csvReader(options: CsvInputOptions): InputReader {
  const hasHeader = options.headerAbsent !== true;
  let reader: CsvReader;
  let csv: CsvForm | undefined;
  const open = () =>
    (reader = new CsvReader({
      charset: options.charset ?? null,
      recordBytesMax: ROW_BYTES_MAX,
      separator: options.separator ?? null,
      headerLine: options.headerLine ?? null,
      hasHeader,
      key: options.key ?? null,
      types: options.types ?? null,
      hasSchema: options.schema !== undefined,
    }));
  return inputReader(open, ({ line, lastLine, key, json, cells }: CsvRecord) => {
    if ((options.schema ?? options.keySchema) === undefined) {
      const envelope = JSON.stringify({ key, value_text: json, headers: options.header });
      return { line, lastLine, form: "envelope", bytes: Buffer.from(envelope) };
    }
    // Only the server can convert cells to the schema's types, and it does so only for CSV bodies.
    const table = reader.table!;
    csv ??= { head: `sep=,\n${hasHeader ? `${csvLine(table.names)}\n` : ""}`, hasHeader, types: () => table.types };
    return { line, lastLine, form: csv, bytes: Buffer.from(csvLine(cells)) };
  });
}
