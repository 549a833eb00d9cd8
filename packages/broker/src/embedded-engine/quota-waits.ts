import type { NodeId } from "@vitrine/core";

export type QuotaKind = "produce" | "fetch";

/**
 * Tracks how long each broker has throttled each HTTP user. A broker responds at once and the client waits (KIP-219).
 */
export class QuotaWaits {
  /**
   * The end of the throttle time, by quota kind and user, then by broker. Holds only users that were just throttled.
   */
  readonly #untilMs = new Map<string, Map<NodeId, number>>();

  get isEmpty(): boolean {
    return this.#untilMs.size === 0;
  }

  record(kind: QuotaKind, user: string, node: NodeId, untilMs: number, nowMs: number): void {
    const key = `${kind}/${user}`;
    const known = this.#untilMs.get(key);
    if (known) return void known.set(node, untilMs);
    for (const [other, byNode] of this.#untilMs) if (Math.max(...byNode.values()) <= nowMs) this.#untilMs.delete(other);
    this.#untilMs.set(key, new Map([[node, untilMs]]));
  }

  leftMs(kind: QuotaKind, user: string, node: NodeId, nowMs: number): number {
    return Math.max(0, (this.#untilMs.get(`${kind}/${user}`)?.get(node) ?? 0) - nowMs);
  }

  /** The longest remaining throttle time of any broker. */
  longestMs(kind: QuotaKind, user: string, nowMs: number): number {
    return Math.max(nowMs, ...(this.#untilMs.get(`${kind}/${user}`)?.values() ?? [])) - nowMs;
  }
}
