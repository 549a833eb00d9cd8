/** The handlers that ignore their timeout. JavaScript cannot end them, so a worker can only limit them (WK12). */
import { clientProblem } from "@vitrine/api";
import { ProblemError } from "../problem-error.ts";
import { jobKey } from "./job-json.ts";
import type { Job } from "./queue-types.ts";

const HUNG_MAX = 100;

export class HungHandlers {
  readonly #keys = new Set<string>();

  has(job: Job): boolean {
    return this.#keys.size > 0 && this.#keys.has(jobKey(job));
  }

  add(job: Job, handled: Promise<void>): void {
    const key = jobKey(job);
    this.#keys.add(key);
    void handled.then(() => this.#keys.delete(key));
  }

  /** The limit allows every slot to hang once, as they do when a service stops responding. */
  throwIfTooMany(concurrency: number): void {
    if (this.#keys.size <= Math.max(HUNG_MAX, concurrency)) return;
    const detail =
      `${this.#keys.size} handlers are still running after jobTimeoutMs; ` +
      "restart the process, and make the handler end when job.signal fires";
    throw new ProblemError(clientProblem("hung-handlers", detail));
  }
}
