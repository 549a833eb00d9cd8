/** Keeps one node's copy of the fault rules current, and decides its claims. It polls only while there is work. */
import type { FaultClaim, FaultDecision, FaultSync } from "@vitrine/core";
import type { FaultLedger } from "./fault-ledger.ts";

/** "down": the process is gone. "rejected": it accepts no rules from this caller (FI9). */
export type PollResult = readonly FaultClaim[] | "down" | "no-response" | "rejected";

export interface LinkHost {
  readonly ownerId: string;
  readonly ledger: FaultLedger;
  /** Never rejects. Aborting the signal ends the wait. */
  send(poll: FaultSync, signal: AbortSignal): Promise<PollResult>;
  /** The node is still part of the cluster, and the gateway is not closing. */
  isWanted(): boolean;
  /** A poll has ended, which may have changed the ledger or the link's state. */
  onPolled(): void;
}

/** Short, so that a restarted broker has the rules before it has registered and accepts clients. */
const RETRY_MS = 25;
const REJECTED_RETRY_MS = 1_000;

export class NodeLink {
  /** Why the latest poll failed; null if it succeeded. */
  failure: Extract<PollResult, string> | null = null;
  /** The ledger's version that the node has confirmed. */
  confirmedVersion = 0;
  readonly #host: LinkHost;
  /** Resent until a response shows that they have arrived. */
  #decisions: readonly FaultDecision[] = [];
  #sequence = 0;
  #inFlight: { readonly version: number; readonly abort: AbortController } | null = null;
  #isRunning = false;

  constructor(host: LinkHost) {
    this.#host = host;
  }

  /** Call it after every change of the ledger. A poll that waits with an older version is abandoned. */
  update(): void {
    const sentVersion = this.#inFlight?.version;
    // A poll with an unconfirmed version returns at once, and abandoning each of them could starve the link.
    if (sentVersion === this.confirmedVersion && sentVersion !== this.#host.ledger.version)
      this.#inFlight?.abort.abort();
    if (!this.#isRunning && this.#hasWork()) void this.#run();
  }

  #hasWork(): boolean {
    const { ledger } = this.#host;
    if (!this.#host.isWanted()) return false;
    if (ledger.activeRules().length > 0 || ledger.holdingCount() > 0) return true;
    if (this.failure === "down" || this.failure === "rejected") return false;
    // A frozen or isolated node would otherwise return with removed rules, and apply them until its lease ends.
    return this.confirmedVersion !== ledger.version || this.#decisions.length > 0;
  }

  async #run(): Promise<void> {
    this.#isRunning = true;
    while (this.#hasWork()) {
      await this.#poll();
      this.#host.onPolled();
      if (this.failure === null) continue;
      const retryMs = this.failure === "rejected" ? REJECTED_RETRY_MS : RETRY_MS;
      await new Promise((resolve) => setTimeout(resolve, retryMs).unref());
    }
    // The node may be back before the next rule is added.
    if (this.failure !== null) this.confirmedVersion = this.#host.ledger.version;
    this.failure = null;
    this.#isRunning = false;
  }

  async #poll(): Promise<void> {
    const { ownerId, ledger } = this.#host;
    const { version } = ledger;
    const abort = new AbortController();
    this.#inFlight = { version, abort };
    const poll = {
      ownerId,
      sequence: ++this.#sequence,
      version,
      rules: ledger.activeRules(),
      retainedIds: ledger.list().flatMap(({ id, state }) => (state === "expired" ? [] : id)),
      holdingCount: ledger.holdingCount(),
      droppedUpToId: ledger.droppedUpToId,
      decisions: this.#decisions,
    };
    const result = await this.#host.send(poll, abort.signal);
    this.#inFlight = null;
    if (abort.signal.aborted) return;
    this.failure = typeof result === "string" ? result : null;
    if (typeof result === "string") return;
    this.confirmedVersion = version;
    this.#decisions = result.map(({ id, matches }) => ({ claimId: id, rule: ledger.decide(matches, Date.now()) }));
  }
}
