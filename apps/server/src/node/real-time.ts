/** The broker's clock, scheduler and randomness in production. */
import { randomBytes } from "node:crypto";
import type { Clock, Scheduler } from "@vitrine/broker";
import { TIMER_EARLY_MS, type Random, randomUuid, seededRandom, type Uuid } from "@vitrine/core";

export const realClock: Clock = {
  nowMs: () => performance.now(),
  wallMs: () => Date.now(),
  originMs: performance.timeOrigin,
};

/** A longer wait ends slightly late, because ending early would wake the process a second time. */
const LONG_WAIT_MS = 100;

export interface HaltableScheduler extends Scheduler {
  /** Stops all callbacks, so that the broker's store can be closed while the process keeps running. */
  halt(): void;
}

/**
 * A scheduler with one pending Node timer. Deadlines change often, so a later deadline does not reset the timer; it is
 * checked when the timer fires.
 */
export function realScheduler(): HaltableScheduler {
  let isHalted = false;
  let timer: NodeJS.Timeout | null = null;
  let firesAtMs = Infinity;
  let wanted: { deadlineMs: number; run: () => void } | null = null;
  const arm = (deadlineMs: number) => {
    if (timer) clearTimeout(timer);
    firesAtMs = deadlineMs;
    // Timer delays are integers below 2^31. A timer that fires early is rearmed.
    const inMs = Math.max(0, Math.ceil(deadlineMs - performance.now()));
    timer = setTimeout(fire, Math.min(2 ** 31 - 1, inMs < LONG_WAIT_MS ? inMs : inMs + TIMER_EARLY_MS));
  };
  const fire = () => {
    timer = null;
    firesAtMs = Infinity;
    if (!wanted || isHalted) return;
    const { deadlineMs, run } = wanted;
    if (performance.now() + 0.5 < deadlineMs) return arm(deadlineMs);
    wanted = null;
    run();
  };
  const runUnlessHalted = (run: () => void) => {
    if (!isHalted) run();
  };
  return {
    halt: () => void (isHalted = true),
    soon: (run) => void setImmediate(runUnlessHalted, run),
    wakeAt(deadlineMs, run) {
      wanted = deadlineMs === null ? null : { deadlineMs, run };
      if (deadlineMs !== null && deadlineMs < firesAtMs) arm(deadlineMs);
    },
  };
}

/** Randomness for jitter and IDs, different for nodes that start simultaneously. Not for secrets. */
export function realRandom(): Random {
  return seededRandom(randomBytes(4).readUInt32BE());
}

export function uniqueUuid(): Uuid {
  return randomUuid({ nextUint32: () => randomBytes(4).readUInt32BE() });
}
