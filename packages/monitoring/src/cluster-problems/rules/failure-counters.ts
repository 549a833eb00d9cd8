/** Turns cumulative counters into episodes of failures, which have a start and an end (PB20). */
import { SUSTAINED_MS } from "./finding.ts";
import type { SavedCounter } from "./saved-state.ts";

interface Reading {
  readonly failed: number;
  readonly succeeded: number;
  /** At the first reading, how many of the failures are old news. */
  readonly settled?: number;
  /** How long an episode lasts if nothing succeeds. */
  readonly retainedMs?: number;
}

export interface Episode {
  readonly sinceMs: number;
  failed: number;
  succeeded: number;
  lastFailureMs: number;
  hasRecovered: boolean;
  /** Nothing has succeeded since the first failure. */
  isTotal: boolean;
  /** The successes of the first reading, which may have preceded the first failure. */
  readonly initialSucceeded: number;
  readonly dismiss: () => void;
}

interface Counter {
  last: Reading;
  episode: Episode | null;
}

const RETAINED_MS = 3_600_000;

export class FailureCounters {
  readonly #counters = new Map<string, Counter>();

  constructor(saved: readonly SavedCounter[] = []) {
    for (const { name, episode, ...last } of saved) {
      const counter: Counter = { last, episode: null };
      if (episode) counter.episode = { ...episode, dismiss: () => void (counter.episode = null) };
      this.#counters.set(name, counter);
    }
  }

  /** Successes are saved only during an episode, so that a healthy pipeline causes no writes. */
  saved(): SavedCounter[] {
    return [...this.#counters].flatMap(([name, { last, episode }]): SavedCounter[] => {
      if (episode === null) return last.failed > 0 ? [{ name, failed: last.failed, succeeded: 0 }] : [];
      const { dismiss: _, ...fields } = episode;
      return [{ name, failed: last.failed, succeeded: last.succeeded, episode: fields }];
    });
  }

  /** The episode as the last reading left it. */
  episodeOf(name: string): Episode | null {
    return this.#counters.get(name)?.episode ?? null;
  }

  read(name: string, reading: Reading, nowMs: number): Episode | null {
    const counter = this.#counters.getOrInsertComputed(name, () => ({
      last: { failed: reading.settled ?? 0, succeeded: 0 },
      episode: null,
    }));
    const failed = Math.max(0, reading.failed - counter.last.failed);
    // After a restart, the counters begin at zero.
    const hasRestarted = reading.failed === 0 && counter.last.failed > 0;
    const succeeded = Math.max(0, reading.succeeded - (hasRestarted ? 0 : counter.last.succeeded));
    counter.last = reading;
    const dismiss = () => void (counter.episode = null);
    if (failed > 0)
      counter.episode ??= {
        sinceMs: nowMs,
        failed: 0,
        succeeded: 0,
        lastFailureMs: nowMs,
        hasRecovered: false,
        isTotal: succeeded === 0,
        initialSucceeded: succeeded,
        dismiss,
      };
    const { episode } = counter;
    if (episode === null) return null;
    episode.failed += failed;
    episode.succeeded += succeeded;
    if (succeeded > 0) episode.isTotal = false;
    else if (failed > 0) episode.isTotal = episode.succeeded === episode.initialSucceeded;
    episode.hasRecovered = failed === 0 && (episode.hasRecovered || succeeded > 0);
    if (failed > 0) episode.lastFailureMs = nowMs;
    if (nowMs - episode.lastFailureMs >= (episode.hasRecovered ? SUSTAINED_MS : (reading.retainedMs ?? RETAINED_MS)))
      dismiss();
    return counter.episode;
  }
}
