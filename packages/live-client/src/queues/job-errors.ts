/** The errors with which a handler chooses what happens to its job. */
import { checkedDelayMs } from "./options.ts";

/** Fails the job without further deliveries. It goes to the dead-letter topic, with the message as its reason. */
export class RejectError extends Error {
  override readonly name: string = "RejectError";
}

/** Releases the job with a delay of up to seven days, instead of the queue's backoff. The delivery still counts. */
export class RetryError extends Error {
  override readonly name: string = "RetryError";
  readonly delayMs: number;

  constructor(message: string, options: { readonly delayMs: number; readonly cause?: unknown }) {
    super(message, options);
    this.delayMs = checkedDelayMs("delayMs", options.delayMs);
  }
}
