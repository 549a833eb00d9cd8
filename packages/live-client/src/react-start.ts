/** Keeps a start such as `Date.now() - 3_600_000`, which differs in every render, from restarting a hook (CS9). */
import { useEffect, useState } from "react";

/** Milliseconds since 1970 or ISO 8601, in JSON. */
const TIME = /\d{12,}|\d{4}-\d\d-\d\dT[^"]+/g;
/** How long a render may take between reading the clock and calling the hook. */
const DRIFT_MAX_MS = 1_000;
/** Longer than a tick of the coarsest browser clock. */
const PROBE_MS = 120;

interface Held {
  readonly text: string;
  readonly atMs: number;
  /** The start at the time that an extra render was requested. */
  readonly probed?: string;
}

/** Returns a string that changes when `from` does, unless it only moves with the clock. */
export function useStartKey(from: unknown): string {
  const text = JSON.stringify(from ?? null);
  const [held, setHeld] = useState<Held>({ text, atMs: Date.now() });
  const isChanged = text !== held.text;
  // A button that stores `Date.now()` also moves with the clock, but its time is the same in the next render.
  if (isChanged && (text === held.probed || !movesWithClock(held, text))) setHeld({ text, atMs: Date.now() });
  useEffect(() => {
    if (!isChanged || held.probed !== undefined) return undefined;
    const timer = setTimeout(() => setHeld({ ...held, probed: text }), PROBE_MS);
    return () => clearTimeout(timer);
  }, [text, held]);
  return held.text;
}

function movesWithClock(held: Held, text: string): boolean {
  if (text.replace(TIME, "") !== held.text.replace(TIME, "")) return false;
  const [before, elapsedMs] = [timesMs(held.text), Date.now() - held.atMs];
  return timesMs(text).every((ms, at) => ms === before[at] || Math.abs(ms - before[at]! - elapsedMs) < DRIFT_MAX_MS);
}

function timesMs(text: string): number[] {
  return (text.match(TIME) ?? []).map((time) => Number(time) || Date.parse(time));
}
