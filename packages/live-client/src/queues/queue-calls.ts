/** The queue requests that a worker sends, over either transport. */
import type { Acknowledgement, AcknowledgementResult, ReceiveFrame } from "@vitrine/api";

export type ReceiveRequest = Omit<ReceiveFrame, "t" | "id" | "queue">;

/** Added to a request's wait. It exceeds the server's own timeouts, whose errors are more specific. */
export const RESPONSE_MS = 40_000;

export interface QueueCalls {
  readonly queue: string;
  /** Whether an accept reaches the server no later than a receive that is called after it. */
  readonly isOrdered: boolean;
  /** Resolves with JSON text that has `jobs`. After the signal it ends soon, possibly still with jobs. */
  receive(request: ReceiveRequest, signal: AbortSignal): Promise<string>;
  acknowledge(acknowledgements: Acknowledgement[]): Promise<readonly AcknowledgementResult[]>;
  /** Fails the calls in progress and all later ones. */
  close(): void;
}
