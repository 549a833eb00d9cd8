/** Decides the status of a streamed upload, and when it is due (SPEC.md). */
import type { Problem } from "@vitrine/api";
import { incompleteWrite, isOutage } from "./incomplete-write.ts";

export const TICK_MS = 100;
/** A body is unproductive if it has begun, but has no record so far. */
const WAIT_MS = { chunked: 1_000, unproductive: 5_000, withLength: 30_000 };
/** A sender that delivers this much in a tick is probably limited by its network, not by its source. */
const BUSY_BYTES = 4_000;

export interface UploadProgress {
  readonly records: number;
  readonly bytes: number;
  readonly isWaitingForSender: boolean;
}

export class UploadStatus {
  /** Records written. */
  taken = 0;
  /** The first failure that was not the record's fault. */
  outage: Problem | null = null;
  failed = 0;
  #firstFailure: Problem | null = null;
  #sideEffects: Problem["side_effects"] = "none";
  #waitedMs = 0;
  /** How long the sender has sent nothing. */
  #silentMs = 0;
  #bytes = 0;
  /** How many records decide the status of an endless upload; 0 until it counts as one. */
  #deciding = 0;
  readonly #mayAwaitHeaders: boolean;

  /** `mayAwaitHeaders`: the sender might not send a record before it has the response's headers. */
  constructor(mayAwaitHeaders = false) {
    this.#mayAwaitHeaders = mayAwaitHeaders;
  }

  rejected(problem: Problem): void {
    this.failed += 1;
    this.#firstFailure ??= problem;
    if (this.#sideEffects === "none") this.#sideEffects = problem.side_effects;
    if (isOutage(problem)) this.outage ??= problem;
  }

  /** UP5. Call it every TICK_MS while the body is arriving. Returns whether the status is due. */
  tick({ records, bytes, isWaitingForSender }: UploadProgress, hasLength: boolean): boolean {
    if (isWaitingForSender) this.#waitedMs += bytes - this.#bytes < BUSY_BYTES ? TICK_MS : TICK_MS / 10;
    this.#silentMs = isWaitingForSender && bytes === this.#bytes ? this.#silentMs + TICK_MS : 0;
    this.#bytes = bytes;
    const isUnproductive = bytes > 0 && records === 0;
    const kind = hasLength ? "withLength" : isUnproductive ? "unproductive" : "chunked";
    if (records === 0) return this.#mayAwaitHeaders && this.#silentMs >= WAIT_MS[kind];
    if (this.#waitedMs < WAIT_MS[kind]) return false;
    this.#deciding ||= records;
    return this.taken + this.failed >= this.#deciding;
  }

  /** UP2 to UP4. Null stands for 200. */
  problem(streamError: Problem | null): Problem | null {
    const failure = this.outage ?? (streamError === null ? this.#firstFailure : null);
    const problem = failure === null ? streamError : incompleteWrite(failure, this.taken);
    return problem && { ...problem, side_effects: this.taken > 0 ? "applied" : this.#sideEffects };
  }
}
