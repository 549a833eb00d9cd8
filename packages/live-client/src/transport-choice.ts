/** Number of consecutive WebSocket connections that must fail before `welcome` for SSE to be tried. */
const SSE_AFTER_FAILURES = 2;
/** Where a WebSocket has worked, the cause is probably a restart, and SSE probes would double the new server's load. */
const SSE_AFTER_FAILURES_ONCE_CONNECTED = 7;

/**
 * Chooses between WebSocket and SSE. A failing WebSocket may mean a blocking proxy or a server outage. SSE has fewer
 * features, so it should not be used just because the server restarted. Once SSE connects, one more WebSocket attempt
 * determines the cause.
 */
export class TransportChoice {
  #failures = 0;
  #sseAfterFailures = SSE_AFTER_FAILURES;
  #finding: "none" | "reachable" | "blocked" = "none";

  /** A WebSocket failed right after SSE connected, so SSE can be used without a backoff. */
  get isBlocked(): boolean {
    return this.#finding === "blocked";
  }

  /** SSE has just connected, so a WebSocket that works responds soon. */
  get isReachable(): boolean {
    return this.#finding === "reachable";
  }

  /** The next connection replaces one that works, and uses the same transport. */
  keep(kind: "websocket" | "sse" | null): void {
    if (kind === "sse") this.#finding = "blocked";
  }

  /** `attempt` counts earlier failures of both transports. Every third attempt uses a WebSocket. */
  next(attempt: number): "websocket" | "sse" {
    if (this.#finding !== "none") return this.isBlocked ? "sse" : "websocket";
    return this.#failures >= this.#sseAfterFailures && attempt % 3 !== 0 ? "sse" : "websocket";
  }

  /** Returns false if the caller should reconnect immediately with the transport from `next`. */
  welcomed(kind: "websocket" | "sse"): boolean {
    const isAccepted = kind === "websocket" || this.isBlocked;
    if (kind === "websocket") [this.#failures, this.#sseAfterFailures] = [0, SSE_AFTER_FAILURES_ONCE_CONNECTED];
    this.#finding = isAccepted ? "none" : "reachable";
    return isAccepted;
  }

  /** Records a connection that ended before `welcome`. A timeout counts twice, because it took long. */
  failed(kind: "websocket" | "sse", isTimeout = false): void {
    if (kind === "websocket") this.#failures += isTimeout ? 2 : 1;
    this.#finding = kind === "websocket" && this.#finding === "reachable" ? "blocked" : "none";
  }
}
