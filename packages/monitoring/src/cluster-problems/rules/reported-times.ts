import { isInFuture } from "@vitrine/core";

/** Another process dates its reports by its own clock, which may be ahead, or may have been when it did (PB112). */
export class ReportedTimes {
  #seen = new Map<string, { readonly reportedMs: number; readonly localMs: number }>();

  /** Replaces the reports. A time in the future counts as the moment at which it was first seen. */
  update(reports: Iterable<readonly [key: string, reportedMs: number]>, nowMs: number): void {
    const before = this.#seen;
    this.#seen = new Map();
    for (const [key, reportedMs] of reports) {
      const known = before.get(key);
      const localMs = known?.reportedMs === reportedMs ? known.localMs : reportedMs;
      this.#seen.set(key, { reportedMs, localMs: isInFuture(localMs, nowMs) ? nowMs : localMs });
    }
  }

  /** The key must be among the last reports. */
  localMs(key: string): number {
    return this.#seen.get(key)!.localMs;
  }
}
