/** Axis ticks for durations, at round numbers of seconds, minutes, hours and days (200 s would read as 3 min 20 s). */
import { formatRetention } from "../../format/time.ts";

const steps = [1, 2, 5, 10, 20, 30].flatMap((step) => [step, step * 60]).toSorted((a, b) => a - b);
const longSteps = [1, 2, 4, 8, 24, 48].map((hours) => hours * 3_600);
const intervals = 3;

/** Ticks from zero to at least the given maximum. */
export function secondTicks(max: number): readonly number[] {
  let step = [...steps, ...longSteps].find((one) => one * intervals >= max) ?? 96 * 3_600;
  while (step * intervals < max) step *= 2;
  return Array.from({ length: intervals + 1 }, (_, at) => at * step);
}

export function secondTickText(seconds: number): string {
  return seconds === 0 ? "0 s" : formatRetention(seconds * 1_000);
}
