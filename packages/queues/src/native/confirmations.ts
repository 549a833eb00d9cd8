/**
 * Tells the leaders which jobs have left this process for a worker (QU23). Every lock starts as a reserved one, whose
 * expiry uses no attempt (SP25), so a response that is lost with a broker or with this process costs its jobs nothing.
 *
 * The worker is not asked: one that crashes on a job could never confirm it, and the job would return forever.
 */
import type { ReceivedJob } from "../backend.ts";
import { decodeReceipt } from "./receipt.ts";
import type { Settler } from "./settler.ts";

/** Most jobs are acknowledged sooner, and need no confirmation. The rest of the lock is the time to store one. */
const DELAY_MAX_MS = 1_000;
const DELAY_SHARE_OF_LOCK = 0.1;
const CONFIRMATION = { type: "extend", lockMs: null, isConfirmation: true } as const;

export class Confirmations {
  readonly #settler: Settler;
  /** The receipts of at most the last second. */
  readonly #pending = new Set<string>();

  constructor(settler: Settler) {
    this.#settler = settler;
  }

  add(queue: string, jobs: readonly ReceivedJob[]): void {
    const receipts = jobs.flatMap(({ receipt, isReserved }) => (isReserved === true ? receipt : []));
    if (receipts.length === 0) return;
    for (const receipt of receipts) this.#pending.add(receipt);
    const delayMs = Math.min(DELAY_MAX_MS, DELAY_SHARE_OF_LOCK * jobs[0]!.lockMs);
    setTimeout(() => this.#confirm(queue, receipts), delayMs).unref();
  }

  /** Call it when an acknowledgement has told the leader of the delivery. */
  delete(receipt: string): void {
    this.#pending.delete(receipt);
  }

  /** The responses that this process sent last may not reach their workers. */
  close(): void {
    this.#pending.clear();
  }

  #confirm(queue: string, receipts: readonly string[]): void {
    for (const receipt of receipts)
      if (this.#pending.delete(receipt))
        this.#settler.settle(queue, decodeReceipt(queue, receipt)!, CONFIRMATION).catch(() => {});
  }
}
