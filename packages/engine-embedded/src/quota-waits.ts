import type { NodeId } from "@vitrine/core";

export type QuotaKind = "produce" | "fetch";

/** Tracks how long each broker has throttled HTTP traffic. A broker responds at once and the client waits (KIP-219). */
export class QuotaWaits {
  /** The end of the throttle time, by quota kind and broker. Bounded by the number of brokers. */
  readonly #untilMs = new Map<string, number>();

  /** Records the throttle time of a response. */
  note(kind: QuotaKind, node: NodeId, throttleTimeMs: number, nowMs: number): void {
    if (throttleTimeMs > 0) this.#untilMs.set(`${kind}/${node}`, nowMs + throttleTimeMs);
  }

  leftMs(kind: QuotaKind, node: NodeId, nowMs: number): number {
    return Math.max(0, (this.#untilMs.get(`${kind}/${node}`) ?? 0) - nowMs);
  }

  /** The longest remaining throttle time of any broker. */
  longestMs(kind: QuotaKind, nowMs: number): number {
    let longest = 0;
    for (const [key, untilMs] of this.#untilMs) {
      if (untilMs <= nowMs) this.#untilMs.delete(key);
      else if (key.startsWith(`${kind}/`)) longest = Math.max(longest, untilMs - nowMs);
    }
    return longest;
  }
}
