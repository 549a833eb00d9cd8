import { RetriableError } from "../../api/errors.ts";

/**
 * A source's serde cannot read a record yet. Its task waits without blocking the thread, and reads the record again.
 */
export class PendingError extends RetriableError {
  /** Resolves within a bounded time, and never rejects. */
  readonly ready: Promise<unknown>;

  constructor(message: string, ready: Promise<unknown>) {
    super(message);
    this.ready = ready;
  }
}
