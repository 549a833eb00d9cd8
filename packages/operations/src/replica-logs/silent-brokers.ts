/**
 * Keeps a broker that does not respond from slowing every snapshot. A frozen process accepts connections and sends
 * nothing, which at first looks like being busy. So a broker gets a generous time once. After it has missed that, it
 * has one request at a time, for which no snapshot waits long, until it responds again.
 */
import type { NodeId } from "@vitrine/core";
import { waitAtMost } from "@vitrine/kafka-client";

/** Enough for a broker that has recovered, and too short to be seen as a pause. */
const PROBE_WAIT_MS = 100;

export class SilentBrokers {
  readonly #timeoutMs: number;
  /** The number of each silent broker's unfinished requests that no snapshot waits for any more, or its probe. */
  readonly #silent = new Map<NodeId, { pending: number }>();

  constructor(timeoutMs: number) {
    this.#timeoutMs = timeoutMs;
  }

  /** Null if the broker is silent. `request` must time out, and resolve with null if it gets no response. */
  async ask<Report>(broker: NodeId, request: () => Promise<Report | null>): Promise<Report | null> {
    const silent = this.#silent.get(broker);
    if (silent && silent.pending > 0) return null;
    const finished = request().then((report) => {
      if (report !== null) this.#silent.delete(broker);
      return { report };
    });
    if (silent) this.#track(broker, finished);
    const outcome = await waitAtMost(silent ? PROBE_WAIT_MS : this.#timeoutMs, finished);
    if (outcome === null && !silent) this.#track(broker, finished);
    return outcome?.report ?? null;
  }

  #track(broker: NodeId, request: Promise<unknown>): void {
    const silent = this.#silent.getOrInsertComputed(broker, () => ({ pending: 0 }));
    silent.pending++;
    const onEnd = () => silent.pending--;
    request.then(onEnd, onEnd);
  }
}
