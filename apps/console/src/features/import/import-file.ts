/** Checks a file, then produces it batch by batch and accounts for every record (IM5 to IM7). */
import type { Problem } from "@vitrine/api";
import { MixedColumns } from "@vitrine/formats/csv";
import { type CallOptions, ProblemError, receiptsOfFailure } from "@vitrine/live-client";
import { explain, problemText } from "../../rest/problem-error.ts";
import { type Item, readItems, type ReadOptions } from "./read-items.ts";
import { csvLine, type FileRecord, type RecordOptions, toRecord } from "./to-record.ts";

const BATCH_RECORDS = 1_000;
const BATCH_CHARACTERS = 1_000_000;
const REJECTIONS_MAX = 1_000;

export interface ImportOptions extends ReadOptions, RecordOptions {
  /** Schema and type parameters of the produce request. */
  readonly query: Readonly<Record<string, string>>;
}

export interface Failure {
  readonly line: number;
  readonly reason: string;
  /** False: the record may have been written. */
  readonly isRejected: boolean;
}

export interface ImportReport {
  readonly phase: "checking" | "writing" | "done" | "stopped" | "failed";
  /** Progress of the current phase, from 0 to 1. */
  readonly progress: number;
  /** Records in the file; complete once the check has finished. */
  readonly total: number;
  readonly written: number;
  readonly failures: readonly Failure[];
  /** Where the last processed record starts; 0 before the first batch. */
  readonly lastLine: number;
  /** Why the phase is `failed`. */
  readonly error: string | null;
  /** The first warning about the file. */
  readonly warning: string | null;
}

/** Posts one body to the topic's `/records` route and returns the response's text. */
export type Produce = (request: CallOptions) => Promise<string>;

interface ImportRun {
  readonly produce: Produce;
  readonly onProgress: (report: ImportReport) => void;
  /** Stops the import before the next batch. */
  readonly signal: AbortSignal;
}

/** Never rejects: the returned report has the outcome. */
export async function importFile(
  file: Blob,
  options: ImportOptions,
  { produce, onProgress, signal }: ImportRun,
): Promise<ImportReport> {
  let report: ImportReport = {
    phase: "checking",
    progress: 0,
    total: 0,
    written: 0,
    failures: [],
    lastLine: 0,
    error: null,
    warning: null,
  };
  const update = (change: Partial<ImportReport>) => {
    report = { ...report, ...change };
    onProgress(report);
    return report;
  };
  try {
    update({});
    // The server sees one batch at a time, so it would miss a column whose type changes between batches.
    const findMixedTypes = mixedTypeFinder(options);
    for await (const { items, columns, readBytes } of readItems(file, options)) {
      if (signal.aborted) return update({ phase: "stopped" });
      const found = findMixedTypes(items, columns);
      const warning = found && `${found} A second import does not replace the records that were written.`;
      update({ total: report.total + items.length, progress: readBytes / file.size, warning });
    }
    update({ phase: "writing", progress: 0 });
    for await (const { records, columns } of batches(file, options)) {
      if (signal.aborted) return update({ phase: "stopped" });
      const outcome = await writeBatch(records, columns, options, produce);
      const written = report.written + outcome.written;
      const failures = [...report.failures, ...outcome.failures];
      const progress = (written + failures.length) / report.total;
      update({
        written,
        failures,
        progress,
        lastLine: records.at(-1)!.line,
      });
      if (outcome.error !== null) throw new Error(outcome.error);
      if (failures.length >= REJECTIONS_MAX && progress < 1)
        throw new Error("Too many records were rejected. Check the format, the key field and the schema.");
    }
    return update({ phase: "done", progress: 1 });
  } catch (error) {
    return update({ phase: "failed", error: explain(error).text });
  }
}

async function* batches(file: Blob, options: ImportOptions) {
  let records: FileRecord[] = [];
  let characters = 0;
  let columns: readonly string[] = [];
  for await (const chunk of readItems(file, options)) {
    columns = chunk.columns;
    for (const item of chunk.items) {
      const record = toRecord(item, columns, options);
      records.push(record);
      characters += "body" in record ? record.body.length : 0;
      if (records.length < BATCH_RECORDS && characters < BATCH_CHARACTERS) continue;
      yield { records, columns };
      records = [];
      characters = 0;
    }
  }
  if (records.length > 0) yield { records, columns };
}

/** One line of the response. Batches are small enough that the server returns a receipt per record. */
interface Receipt {
  /** Absent: the error ended the request. */
  readonly n?: number;
  readonly error?: Problem;
}

async function writeBatch(
  records: readonly FileRecord[],
  columns: readonly string[],
  options: ImportOptions,
  produce: Produce,
): Promise<{ written: number; failures: Failure[]; error: string | null }> {
  const sent = records.filter((record) => "body" in record);
  const failures = records.flatMap((record) =>
    "error" in record ? { line: record.line, reason: record.error, isRejected: true } : [],
  );
  let receipts = new Map<number | undefined, Receipt>();
  /** Applies to records without a receipt. */
  let requestFailure = { reason: "The response ended early.", isRejected: false };
  try {
    const bodies = sent.map(({ body }) => body);
    const recover = (failure: unknown) => receiptsOfFailure(failure, sent.length);
    const response = sent.length === 0 ? "" : await produce(requestOf(bodies, columns, options)).catch(recover);
    const lines = response.split("\n").filter((line) => line !== "");
    receipts = new Map(lines.map((line) => JSON.parse(line) as Receipt).map((receipt) => [receipt.n, receipt]));
    const ended = receipts.get(undefined)?.error;
    if (ended !== undefined) requestFailure = { reason: problemText(ended), isRejected: false };
  } catch (error) {
    // A 5xx may come from a proxy that had already forwarded the request.
    const isRejected = error instanceof ProblemError && error.problem.status < 500 && wroteNothing(error.problem);
    requestFailure = { reason: explain(error).text, isRejected };
  }
  let error: string | null = null;
  for (const [n, { line }] of sent.entries()) {
    const receipt = receipts.get(n);
    const problem = receipt?.error;
    if (receipt !== undefined && problem === undefined) continue;
    const failure =
      problem === undefined ? requestFailure : { reason: problemText(problem), isRejected: wroteNothing(problem) };
    failures.push({ line, ...failure });
    // Later batches would fail too, or overtake these records.
    if (problem === undefined || problem.retriable || !failure.isRejected) error ??= failure.reason;
  }
  return {
    written: records.length - failures.length,
    failures: failures.toSorted((a, b) => a.line - b.line),
    error,
  };
}

function wroteNothing({ side_effects: effects }: Problem): boolean {
  return effects !== "possible" && effects !== "applied";
}

function requestOf(bodies: readonly string[], columns: readonly string[], options: ImportOptions): CallOptions {
  const { format, keyField, query } = options;
  if (format !== "csv") return { body: `${bodies.join("\n")}\n`, contentType: "application/x-ndjson", query };
  return {
    body: `${[csvLine(columns), ...bodies].join("\n")}\n`,
    contentType: "text/csv",
    query: { ...query, separator: "comma", ...(keyField !== "" && { key: keyField }) },
  };
}

/** The result returns a warning about all items that it has been given, or null. */
export function mixedTypeFinder({ query }: ImportOptions) {
  let mixed: MixedColumns | undefined;
  return (items: readonly Item[], columns: readonly string[]): string | null => {
    if (query["types"] !== "infer" || "schema" in query) return null;
    for (const item of items) {
      if (!("cells" in item)) continue;
      mixed ??= new MixedColumns(item.separator);
      for (const [at, cell] of item.cells.entries()) mixed.infer(cell, at);
    }
    const thousands = mixed?.describeThousands(columns);
    const kinds = [mixed?.describe(columns), thousands && `points that may separate thousands: ${thousands}`];
    const found = kinds.filter(Boolean).join("; and ") || null;
    return found && `The file has ${found}. Clear "Detect numbers and booleans" to store only strings.`;
  };
}
