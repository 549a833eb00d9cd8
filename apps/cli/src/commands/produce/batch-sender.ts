/**
 * Sends records in bounded batches, and counts what happened to each record.
 *
 * Only one request is in flight, so records keep their order, and nothing is sent after a failure. The records that are
 * added meanwhile become the next batch. No timer delays a record.
 *
 * A stream cannot have an idempotency key. So during an outage, a batch is sent again only if none of it was written.
 */
import type { ProduceReply, ReceiptLine } from "@vitrine/api";
import { isLoopback } from "@vitrine/core";
import { type CallOptions, receiptsOfFailure, recordsUpToFailure } from "@vitrine/live-client";
import { ApiError, type ClusterApi, problemText, retrying, topicPath } from "@vitrine/app-server/cluster-api";
import { isAbort, warnOfRetry } from "../run-command.ts";
import { Batch, type InputRecord, LINE_BYTES_MAX } from "./batch.ts";

/**
 * The server idles between two requests, so on this host a batch grows to what can be written in `BATCH_MS`. On a
 * network it stays at `LINE_BYTES_MAX`, because a proxy may limit a body to 1 MiB.
 */
const LOCAL_BATCH_BYTES_MAX = 8_000_000;
const BATCH_MS = 5_000;
const ERRORS_MAX = 10;
/** One summary instead of a receipt for each record, and no further line after an invalid one. */
const PREFER = { prefer: "return=minimal, handling=strict" };

export interface InputError {
  readonly line: number;
  readonly message: string;
}

export interface ProduceTotals {
  written: number;
  rejected: number;
  /** Records that may or may not have been written. */
  unconfirmed: number;
  /** The last input line that the server may have read. */
  last_line: number;
  readonly errors: InputError[];
}

interface Summary extends ProduceReply {
  /** Absent for a JSON body. */
  readonly taken?: number;
  /** Only a server of 0.6.0 responds with a summary although records have failed. */
  readonly errors?: readonly { readonly n: number; readonly problem: NonNullable<ReceiptLine["error"]> }[];
}

interface SenderOptions {
  readonly query: NonNullable<CallOptions["query"]>;
  /** The request in flight is completed, and no other is sent. */
  readonly signal: AbortSignal;
  /** Called after each batch that was written. */
  readonly onWritten: () => void;
}

export class BatchSender {
  readonly totals: ProduceTotals = { written: 0, rejected: 0, unconfirmed: 0, last_line: 0, errors: [] };
  /** Offset of the last record written to each partition. */
  readonly lastOffsets = new Map<number, number>();
  /** Aborted by a failure too. */
  readonly stopped: AbortSignal;
  readonly #api: ClusterApi;
  readonly #path: string;
  readonly #options: SenderOptions;
  readonly #failure = new AbortController();
  readonly #bufferBytes: number;
  /** The buffer of the last written batch. Fresh memory is slow to fill, and causes garbage collections. */
  #spare: Buffer<ArrayBuffer> | null = null;
  #next: Batch | null = null;
  #inFlight: Promise<void> | null = null;
  #batchBytesMax = LINE_BYTES_MAX;

  constructor(api: ClusterApi, topic: string, options: SenderOptions) {
    this.#api = api;
    this.#path = topicPath(topic);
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
    const { totals } = this;
    const before = { ...totals };
    const startMs = performance.now();
    let count = batch.lines.length;
    try {
      await this.#deliver(batch).then(
        ({ taken = count, offsets, errors = [] }) => {
          totals.written += taken;
          for (const { partition, last_offset } of offsets) this.lastOffsets.set(partition, last_offset);
          for (const { n, problem } of errors) this.#count({ n, error: problem }, batch);
        },
        (error: unknown) => {
          // The server stops at an invalid record, and has not read those after it.
          count = recordsUpToFailure(error, count);
          for (const line of receiptsOfFailure(error, count).trimEnd().split("\n"))
            this.#count(JSON.parse(line) as ReceiptLine, batch);
        },
      );
    } catch (error) {
      if (error instanceof ApiError && error.problem.side_effects === "none") totals.rejected += count;
      throw error;
    } finally {
      totals.last_line = batch.lastLines[count - 1]!;
      totals.unconfirmed += count - (totals.written - before.written) - (totals.rejected - before.rejected);
    }
    this.#batchBytesMax = Math.max(LINE_BYTES_MAX, (batch.body.length * BATCH_MS) / (performance.now() - startMs));
    if (batch.buffer.length === this.#bufferBytes) this.#spare = batch.buffer;
    return totals.written - before.written === batch.lines.length;
  }

  /** An interruption between two attempts leaves the batch with the error of the first. */
  async #deliver(batch: Batch): Promise<Summary> {
    let outage: unknown;
    const onRetry = (error: ApiError) => warnOfRetry((outage = error));
    try {
      return await retrying(() => this.#post(batch), { signal: this.#options.signal, onRetry, isIdempotent: false });
    } catch (error) {
      throw isAbort(error) ? outage : error;
    }
  }

  #post({ form, isLarge, body }: Batch): Promise<Summary> {
    const post = (route: string, contentType: string, query: CallOptions["query"] = {}) =>
      this.#api.json<Summary>("POST", `${this.#path}/${route}`, {
        body,
        contentType,
        headers: PREFER,
        awaitsContinue: true,
        query: { ...this.#options.query, ...query },
      });
    if (form === "value") return post("values", "application/octet-stream", { split: "lines" });
    if (form === "envelope") return post("records", isLarge ? "application/json" : "application/x-ndjson");
    const types = form.types() ?? undefined;
    return post("records", `text/csv; header=${form.hasHeader ? "present" : "absent"}`, { types });
  }

  #count({ n = 0, error, records = 1, partition, offset, last_offset }: ReceiptLine, { lines }: Batch): void {
    const { totals } = this;
    if (error !== undefined) {
      if (error.side_effects === "none") totals.rejected += records;
      // The server counts the lines of the request, not those of the input.
      const message = problemText(error).replace(/^line \d+/, "the record");
      if (totals.errors.length < ERRORS_MAX) totals.errors.push({ line: lines[n]!, message });
    } else if (partition !== undefined && offset !== undefined) {
      totals.written += records;
      this.lastOffsets.set(partition, last_offset ?? offset);
    }
  }
}
