/** What the workers of a queue reported, and the two guarantees that it must satisfy. A job is named by its value. */

/** Times are wall-clock times of one host. */
export type QueueEvent =
  /** The request for these jobs was sent at or after `requestedAtMs`. */
  | { readonly event: "delivered"; readonly jobs: readonly string[]; readonly requestedAtMs: number }
  /** Reported before the accepts are sent. Without a later event, their outcome is unknown. */
  | { readonly event: "accepting"; readonly jobs: readonly string[] }
  | { readonly event: "confirmed"; readonly jobs: readonly string[]; readonly atMs: number }
  | { readonly event: "denied"; readonly jobs: readonly string[] };

interface JobHistory {
  lastRequestedAtMs: number;
  firstConfirmedAtMs: number;
  /** Accepts that were confirmed or have an unknown outcome. */
  accepts: number;
}

export class QueueHistory {
  readonly #jobs = new Map<string, JobHistory>();
  deliveries = 0;

  get deliveredJobs(): number {
    return this.#jobs.size;
  }

  add(event: QueueEvent): void {
    if (event.event === "delivered") this.deliveries += event.jobs.length;
    for (const name of event.jobs) {
      const job = this.#jobs.getOrInsertComputed(name, () => ({
        lastRequestedAtMs: -Infinity,
        firstConfirmedAtMs: Infinity,
        accepts: 0,
      }));
      if (event.event === "delivered") job.lastRequestedAtMs = Math.max(job.lastRequestedAtMs, event.requestedAtMs);
      else if (event.event === "confirmed") job.firstConfirmedAtMs = Math.min(job.firstConfirmedAtMs, event.atMs);
      else job.accepts += event.event === "accepting" ? 1 : -1;
    }
  }

  /** `written` and `dead` are the contents of the queue's topic and of its dead-letter topic. */
  problems(written: ReadonlySet<string>, dead: ReadonlySet<string>): string[] {
    const problems: string[] = [];
    for (const name of written)
      if (!dead.has(name) && !this.#jobs.get(name)?.accepts)
        problems.push(`job "${name}" was neither accepted nor dead-lettered`);
    for (const [name, { lastRequestedAtMs, firstConfirmedAtMs }] of this.#jobs) {
      const lateMs = lastRequestedAtMs - firstConfirmedAtMs;
      if (lateMs > 0) problems.push(`job "${name}" was delivered to a request sent ${lateMs} ms after its accept`);
      if (!written.has(name)) problems.push(`job "${name}" was delivered, but is not in the topic`);
    }
    return problems;
  }
}
