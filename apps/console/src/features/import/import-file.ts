/** Checks a file, then produces it batch by batch and accounts for every record (IM5 to IM7). */
import type { Problem } from "@vitrine/api";
import { csvLine, type CsvTable } from "@vitrine/formats/csv";
import { type CallOptions, ProblemError, receiptsOfFailure, recordsUpToFailure } from "@vitrine/live-client";
import { explain, problemText } from "../../rest/problem-error.ts";
import { readItems, type ReadOptions } from "./read-items.ts";
import { type RecordOptions, sendsCsv, toRecord } from "./to-record.ts";

const BATCH_RECORDS = 1_000;
const BATCH_CHARACTERS = 1_000_000;

export interface ImportOptions extends ReadOptions, RecordOptions {
  /** The records at the start of the file that are not sent (IM8). */
  readonly skip: number;
}

interface ValidRecord {
  readonly line: number;
  readonly body: string;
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
  /** Records in the file, except skipped ones; complete once the check has finished. */
  readonly total: number;
  readonly skipped: number;
  readonly written: number;
  readonly failures: readonly Failure[];
  /** Where the last processed record starts; 0 before the first batch. */
  readonly lastLine: number;
  /** How many records the next import must skip to write none twice (IM8). */
  readonly resumeAt: number;
  /** Why the phase is `failed`. */
  readonly error: string | null;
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
    skipped: options.skip,
    written: 0,
    failures: [],
    lastLine: 0,
    resumeAt: options.skip,
    error: null,
  };
  const update = (change: Partial<ImportReport>) => {
    report = { ...report, ...change };
    onProgress(report);
    return report;
  };
  try {
    update({});
    for await (const { records, readBytes } of batches(file, options)) {
      if (signal.aborted) return update({ phase: "stopped" });
      update({ total: report.total + records.length, progress: readBytes / file.size });
    }
    update({ phase: "writing", progress: 0 });
    for await (const { records, table } of batches(file, options)) {
      if (signal.aborted) return update({ phase: "stopped" });
      const { count, kept, failures } = await writeBatch(records, table, options, produce);
      const written = report.written + count - failures.length;
      const [lastLine, resumeAt] = [records[count - 1]!.line, report.resumeAt + kept];
      update({ written, failures, progress: written / report.total, lastLine, resumeAt });
      if (failures.length > 0) return update({ phase: "failed" });
    }
    return update({ phase: "done", progress: 1 });
  } catch (error) {
    return update({ phase: "failed", error: explain(error).text });
  }
}

/** Throws at the first invalid record. */
async function* batches(file: Blob, options: ImportOptions) {
  let records: ValidRecord[] = [];
  let characters = 0;
  let skipped = 0;
  let table: CsvTable | null = null;
  for await (const chunk of readItems(file, options)) {
    table = chunk.table;
    for (const item of chunk.items) {
      const record = toRecord(item, table, options);
      if ("error" in record) throw new Error(`Line ${record.line}: ${record.error}`);
      if (skipped++ < options.skip) continue;
      records.push(record);
      characters += record.body.length;
      if (records.length < BATCH_RECORDS && characters < BATCH_CHARACTERS) continue;
      yield { records, table, readBytes: chunk.readBytes };
      records = [];
      characters = 0;
    }
  }
  if (records.length > 0) yield { records, table, readBytes: file.size };
}

/** One line of the response. Batches are small enough that the server returns a receipt per record. */
interface Receipt {
  /** Absent: the error ended the request. */
  readonly n?: number;
  readonly error?: Problem;
}

/**
 * The server stops at an invalid record. `count` is the number of records up to there, and `kept` the number up to the
 * last one that may have been written.
 */
async function writeBatch(
  records: readonly ValidRecord[],
  table: CsvTable | null,
  options: ImportOptions,
  produce: Produce,
): Promise<{ count: number; kept: number; failures: Failure[] }> {
  let count = records.length;
  let receipts = new Map<number | undefined, Receipt>();
  /** Applies to records without a receipt. */
  let requestFailure = { reason: "The response ended early.", isRejected: false };
  try {
    const response = await produce(requestOf(records, table, options)).catch((failure: unknown) => {
      count = recordsUpToFailure(failure, count);
      return receiptsOfFailure(failure, count);
    });
    const lines = response.split("\n").filter((line) => line !== "");
    receipts = new Map(lines.map((line) => JSON.parse(line) as Receipt).map((receipt) => [receipt.n, receipt]));
    const ended = receipts.get(undefined)?.error;
    if (ended !== undefined) requestFailure = { reason: problemText(ended), isRejected: false };
  } catch (error) {
    // A 5xx may come from a proxy that had already forwarded the request.
    const isRejected = error instanceof ProblemError && error.problem.status < 500 && wroteNothing(error.problem);
    requestFailure = { reason: explain(error).text, isRejected };
  }
  const outcomes = records.slice(0, count).map(({ line }, n) => {
    const problem = receipts.get(n)?.error;
    if (problem !== undefined) return { line, reason: problemText(problem), isRejected: wroteNothing(problem) };
    return receipts.has(n) ? null : { line, ...requestFailure };
  });
  const kept = outcomes.findLastIndex((failure) => failure?.isRejected !== true) + 1;
  return { count, kept, failures: outcomes.filter((failure) => failure !== null) };
}

function wroteNothing({ side_effects: effects }: Problem): boolean {
  return effects !== "possible" && effects !== "applied";
}

function requestOf(records: readonly ValidRecord[], table: CsvTable | null, options: ImportOptions): CallOptions {
  const { keyField, query } = options;
  const body = records.map((record) => `${record.body}\n`).join("");
  if (!sendsCsv(options)) return { body, contentType: "application/x-ndjson", query };
  return {
    body: `${csvLine(table!.names)}\n${body}`,
    contentType: "text/csv",
    query: { ...query, separator: "comma", types: table!.types ?? undefined, key: keyField || undefined },
  };
}
