import type { TestResult } from "./test-result.ts";

const INTERVAL_MS = 30_000;

/** Prints one line per interval, also while nothing finishes, and the name of each failure when it happens. */
export class Progress {
  readonly #running = new Set<string>();
  readonly #timer: NodeJS.Timeout;
  #finished = 0;
  #failed = 0;

  /** `unit` is a plural noun, such as "files". */
  constructor(total: number, unit: string) {
    this.#timer = setInterval(() => {
      const [oldest] = this.#running;
      const running = oldest === undefined ? "" : `; running ${oldest}`;
      console.log(`  ${this.#finished} of ${total} ${unit}, ${this.#failed} failed${running}`);
    }, INTERVAL_MS).unref();
  }

  started(name: string): void {
    this.#running.add(name);
  }

  finished(name: string, results: readonly TestResult[]): void {
    this.#running.delete(name);
    this.#finished += 1;
    const failure = results.find(({ status }) => status === "failed");
    if (failure === undefined) return;
    this.#failed += 1;
    console.log(`FAIL ${failure.name}\n  ${failure.detail?.slice(0, 1000)}`);
  }

  stop(): void {
    clearInterval(this.#timer);
  }
}
