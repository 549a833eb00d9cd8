/**
 * A clock for tests that mostly wait for the product's periodic work, such as a check once a second. It follows the
 * real clock while the thread has work, and runs up to ten times as fast while it has none.
 *
 * It does not move within a turn of the event loop, and a thread that waits for another thread or process looks idle.
 * So use it only where everything runs in the test's thread.
 */
import { vi } from "vitest";
import { afterFile } from "../../../e2e/tools/runner/file-cleanup.ts";

const IDLE_STEP_MS = 10;

/** Call it before anything sets a timer that matters, usually at the top of a file. It lasts until the file ends. */
export function skipWaits(): void {
  const realNowMs = performance.now.bind(performance);
  let lastMs = realNowMs();
  const ticker = setInterval(() => {
    if (!vi.isFakeTimers()) return;
    const isBusy = process.getActiveResourcesInfo().includes("Immediate");
    const elapsedMs = Math.round(realNowMs() - lastMs);
    lastMs += elapsedMs;
    vi.advanceTimersByTime(isBusy ? elapsedMs : Math.max(elapsedMs, IDLE_STEP_MS));
  }, 1);
  vi.useFakeTimers({ toFake: ["setTimeout", "clearTimeout", "setInterval", "clearInterval", "performance", "Date"] });
  afterFile(() => clearInterval(ticker));
}
