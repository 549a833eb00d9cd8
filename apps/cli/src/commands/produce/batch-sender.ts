/**
 * Sends records in bounded batches, and counts what happened to each record.
 *
 * Only one request is in flight, so records keep their order, and nothing is sent after a failure. The records that are
 * added meanwhile become the next batch. No timer delays a record.
 */
import type { Problem } from "@vitrine/api";
import { isLoopback } from "@vitrine/core";
import { recordsUpToFailure } from "@vitrine/live-client";
import { ApiError, type ClusterApi, problemText } from "@vitrine/app-server/cluster-api";
import { BatchOutcome, receiptsOf } from "./batch-outcome.ts";
import { BatchWriter, type WriterOptions } from "./batch-writer.ts";
import { Batch, type InputRecord, LINE_BYTES_MAX } from "./batch.ts";

/**
 * The server idles between two requests, so on this host a batch grows to what can be written in `BATCH_MS`. On a
 * network it stays at `LINE_BYTES_MAX`, because a proxy may limit a body to 1 MiB.
 */
const LOCAL_BATCH_BYTES_MAX = 8_000_000;
const BATCH_MS = 5_000;
const ERRORS_MAX = 10;

export interface InputError {
  readonly line: number;
  readonly message: string;
}

export type LineRange = readonly [first: number, last: number];

export interface ProduceTotals {
  written: number;
  rejected: number;
  /** Records that may or may not have been written. */
  unconfirmed: number;
  /** The last input line that the server may have read. */
  last_line: number;
  /** Up to `last_line`, all other lines were written. */
  readonly rejected_lines: LineRange[];
  readonly unconfirmed_lines: LineRange[];
  readonly errors: InputError[];
}

interface SenderOptions extends WriterOptions {
  /** Called after each batch that was written. */
  readonly onWritten: () => void;
}

export class BatchSender {
  readonly totals: ProduceTotals = {
    written: 0,
    rejected: 0,
    unconfirmed: 0,
    last_line: 0,
    rejected_lines: [],
    unconfirmed_lines: [],
    errors: [],
  };
  /** Offset of the last record written to each partition. */
  readonly lastOffsets = new Map<number, number>();
  /** Aborted by a failure too. */
  readonly stopped: AbortSignal;
  readonly writer: BatchWriter;
  readonly #options: SenderOptions;
  readonly #failure = new AbortController();
  readonly #bufferBytes: number;
  /** The buffer of the last written batch. Fresh memory is slow to fill, and causes garbage collections. */
  #spare: Buffer<ArrayBuffer> | null = null;
  #next: Batch | null = null;
  #inFlight: Promise<void> | null = null;
  #batchBytesMax = LINE_BYTES_MAX;

  constructor(api: ClusterApi, topic: string, options: SenderOptions) {
    this.writer = new BatchWriter(api, topic, options);
    this.#options = options;
    this.#bufferBytes = isLoopback(new URL(api.location.url).hostname) ? LOCAL_BATCH_BYTES_MAX : LINE_BYTES_MAX;
    this.stopped = AbortSignal.any([options.signal, this.#failure.signal]);
  }

  /** Returns false if the record must wait for `room`. */
  add(record: InputRecord): boolean {
    if (this.#next !== null) return this.#next.add(record, this.#batchBytesMax);
    this.#next = new Batch(record, this.#spare ?? Buffer.allocUnsafe(this.#bufferBytes));
    this.#spare = null;
    return true;
  }

  /** Sends the added records now, or after the request in flight. */
  send(): void {
    const batch = this.#next;
    if (batch === null || this.#inFlight !== null || this.stopped.aborted) return;
    this.#next = null;
    this.#inFlight = this.#write(batch)
      .then((isWritten) => (isWritten ? this.#options.onWritten() : this.#failure.abort()))
      .catch((error: unknown) => this.#failure.abort(error))
      .then(() => {
        this.#inFlight = null;
        this.send();
      });
  }

  /** Resolves when the added records have been sent. Rejects if they never will be. */
  async room(): Promise<void> {
    this.send();
    if (this.#next !== null) await this.#inFlight;
    this.stopped.throwIfAborted();
  }

  /**
   * Resolves when the added records have been written. Otherwise it rejects, once no request is in flight: with the
   * error of a request that failed as a whole, or else with an AbortError.
   */
  async flush(): Promise<void> {
    this.send();
    while (this.#inFlight !== null) await this.#inFlight;
    this.#failure.signal.throwIfAborted();
    if (this.#next !== null) this.stopped.throwIfAborted();
  }

  /** Returns false if any record was not written. Throws if the request as a whole failed. */
  async #write(batch: Batch): Promise<boolean> {
    const writtenBefore = this.totals.written;
    const startMs = performance.now();
    const outcome = new BatchOutcome(batch.lines.length);
    let count = batch.lines.length;
    try {
      const { errors = [] } = await this.writer.write(batch, outcome);
      for (const { n, problem } of errors) this.#addError(batch.lines[n]!, problem);
    } catch (error) {
      const receipts = error instanceof ApiError ? receiptsOf(error.problem) : [];
      if (receipts.length === 0) throw error;
      // The server stops at an invalid record, and has not read those after it.
      count = Math.max(recordsUpToFailure(error, count), outcome.reachedCount);
      const failed = receipts.filter((receipt) => receipt.error !== undefined);
      for (const receipt of failed) this.#addError(batch.lines[receipt.n!]!, receipt.error!);
      if (failed.length === 0) this.#addError(batch.lines[count - 1]!, (error as ApiError).problem);
    } finally {
      this.#count(batch, outcome, count);
    }
    this.#batchBytesMax = Math.max(LINE_BYTES_MAX, (batch.body.length * BATCH_MS) / (performance.now() - startMs));
    if (batch.buffer.length === this.#bufferBytes) this.#spare = batch.buffer;
    return this.totals.written - writtenBefore === batch.lines.length;
  }

  #count({ lines, lastLines }: Batch, outcome: BatchOutcome, count: number): void {
    const { totals } = this;
    totals.last_line = lastLines[count - 1]!;
    for (const [partition, offset] of outcome.lastOffsets) this.lastOffsets.set(partition, offset);
    for (const { state, first, last } of outcome.runs(count)) {
      totals[state] += last - first + 1;
      if (state !== "written") totals[`${state}_lines`].push([lines[first]!, lastLines[last]!]);
    }
  }

  #addError(line: number, problem: Pick<Problem, "detail" | "hint">): void {
    // The server counts the lines of the request, not those of the input.
    const message = problemText(problem).replace(/^line \d+/, "the record");
    if (this.totals.errors.length < ERRORS_MAX) this.totals.errors.push({ line, message });
  }
}
