/** Decides how long the compared systems warm up. Performs no I/O. */
import { median } from "./percentiles.ts";

/** A JVM improves in steps, so one or two rounds without a gain prove nothing. */
const LEVEL_ROUNDS = 3;
const GAIN_MAX = 0.05;
/** Wider than the gain, because disturbances only ever slow a round down. */
const LOSS_MAX = 0.2;

export interface WarmUp {
  readonly workload: string;
  readonly system: string;
  /** One per round: records per second, or the reciprocal of an open loop's cost, such as its median latency. */
  readonly rates: readonly number[];
  readonly isLevel: boolean;
}

/** Whether the last rounds neither beat the best earlier round nor fall behind the rounds just before them. */
export function hasLevelledOff(rates: readonly number[]): boolean {
  if (rates.length <= LEVEL_ROUNDS) return false;
  const [earlier, last] = [rates.slice(0, -LEVEL_ROUNDS), rates.slice(-LEVEL_ROUNDS)];
  return (
    Math.max(...last) <= Math.max(...earlier) * (1 + GAIN_MAX) &&
    median(last) > median(earlier.slice(-LEVEL_ROUNDS)) * (1 - LOSS_MAX)
  );
}

/** The warm-ups of one benchmark. Its workloads share a time limit, and pass on the time that they do not need. */
export class WarmUps {
  readonly results: WarmUp[] = [];
  readonly #nowMs: () => number;
  #remainingMs: number;
  #remainingWorkloads: number;

  constructor(limitSeconds: number, workloads: number, nowMs = () => performance.now()) {
    this.#remainingMs = limitSeconds * 1_000;
    this.#remainingWorkloads = workloads;
    this.#nowMs = nowMs;
  }

  /** Alternates between the systems whose rate has not levelled off. Each gets at least one round. */
  async run<System extends { readonly name: string }>(
    workload: string,
    systems: readonly System[],
    measureRate: (system: System) => Promise<number>,
  ): Promise<void> {
    const startedAtMs = this.#nowMs();
    const deadlineMs = startedAtMs + this.#remainingMs / this.#remainingWorkloads--;
    const all = systems.map((system) => ({ system, rates: [] as number[] }));
    let pending = all;
    do {
      for (const { system, rates } of pending) rates.push(await measureRate(system));
      pending = pending.filter(({ rates }) => !hasLevelledOff(rates));
    } while (pending.length > 0 && this.#nowMs() < deadlineMs);
    this.#remainingMs -= this.#nowMs() - startedAtMs;
    for (const { system, rates } of all)
      this.results.push({ workload, system: system.name, rates, isLevel: hasLevelledOff(rates) });
  }
}

export function describeWarmUps(warmUps: readonly WarmUp[]): string {
  const unfinished = warmUps.filter(({ isLevel }) => !isLevel);
  if (unfinished.length === 0) return "Every rate levelled off during the warm-up.";
  const items = unfinished.map(({ workload, system, rates }) => `- ${workload}: ${system} (rounds: ${rates.length})`);
  return `The warm-up reached its time limit before these rates levelled off:\n\n${items.join("\n")}`;
}
