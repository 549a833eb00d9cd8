/** Repeats a read on demand, so that an idle server sends no requests, and a busy one at most one a second. */
import { sleep } from "@vitrine/kafka-client";

const AGE_MAX_MS = 1_000;
/** The read only adds notices to a result, so tables stay readable while the broker that it needs is unavailable. */
const WAIT_MS = { first: 2_000, later: 100 };

export class RecentRead {
  #waited: Promise<unknown> | undefined;
  #freshUntilMs = 0;

  /** Starts `read` unless one is recent or in progress, and waits briefly for it. `read` must not reject. */
  async refresh(read: () => Promise<void>): Promise<void> {
    if (performance.now() >= this.#freshUntilMs) {
      this.#freshUntilMs = Infinity;
      const done = new AbortController();
      this.#waited = sleep(this.#waited === undefined ? WAIT_MS.first : WAIT_MS.later, done.signal);
      void read().then(() => {
        this.#freshUntilMs = performance.now() + AGE_MAX_MS;
        return done.abort();
      });
    }
    await this.#waited;
  }
}
