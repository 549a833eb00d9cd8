/** Passes receipts on, and starts the response or stops the upload if that is due before the body ends. */
import type { Problem } from "@vitrine/api";
import type { FastifyRequest } from "fastify";
import { countError } from "@vitrine/http-server";
import { rejectBody } from "../body/read-body.ts";
import { ReceiptSummary } from "../writing/produce/receipt-summary.ts";
import type { RecordMetadata } from "../writing/produce/receipts.ts";
import type { StreamReceipts } from "../writing/produce/stream-run.ts";
import { UploadStatus } from "../writing/produce/upload-status.ts";

interface Output extends StreamReceipts {
  readonly isFull?: boolean;
  /** Sends status 200 and the receipts so far. */
  start?(): unknown;
}

export class HeldReceipts implements StreamReceipts {
  readonly status: UploadStatus;
  /** The receipts for an error response. */
  readonly summary = new ReceiptSummary();
  /** The status is no longer held, so the next failure stops the upload (UP6). */
  isDecided = false;
  /** Status 200 was sent. */
  isLive = false;
  /** The upload was stopped because a record failed. */
  isStopped = false;
  readonly #request: FastifyRequest;
  readonly #output: Output;

  constructor(request: FastifyRequest, output: Output) {
    // A sender with `Expect`, such as curl, starts its body after the 100 Continue.
    this.status = new UploadStatus(output.start !== undefined && request.headers.expect === undefined);
    this.#request = request;
    this.#output = output;
  }

  written(n: number, metadata: RecordMetadata): void {
    this.status.taken += 1;
    if (!this.isLive) this.summary.written(n, metadata);
    this.#output.written(n, metadata);
  }

  rejected(n: number, problem: Problem): void {
    this.status.rejected(problem);
    countError(this.#request, problem);
    if (!this.isLive) this.summary.rejected(n, problem);
    this.#output.rejected(n, problem);
  }

  flush(): void {
    if (this.isDecided || this.status.outage !== null || this.summary.hasManyErrors) this.decide();
    this.#output.flush?.();
  }

  async room(): Promise<void> {
    if (this.#output.isFull === true) this.decide();
    await this.#output.room?.();
  }

  /** Stops the upload if a record has failed so far, and otherwise starts its response. */
  decide(): void {
    if (this.isStopped) return;
    const problem = this.status.problem(null);
    if (problem !== null) {
      this.isStopped = true;
      rejectBody(this.#request.raw, problem);
    } else if (!this.isDecided && this.#output.start !== undefined) {
      this.isLive = true;
      this.#output.start();
    }
    this.isDecided = true;
  }
}
