/** Generates the sequence of faults from a seed. Deterministic and free of I/O. */
import { type Random, randomBelow } from "@vitrine/core";

export const WORKER_FAULTS = ["kill worker", "freeze worker", "replace worker"] as const;
export const BROKER_FAULTS = [
  "kill transaction coordinator",
  "kill group coordinator",
  "kill leader",
  "kill follower",
] as const;

export interface Fault {
  readonly kind: (typeof WORKER_FAULTS)[number] | (typeof BROKER_FAULTS)[number];
  /** The delay after the previous fault. */
  readonly afterMs: number;
  /** How long the worker is frozen or the broker is down. */
  readonly forMs: number;
  /** Selects the victim, modulo the number of candidates. */
  readonly pick: number;
}

export function* faultsOf(random: Random): Generator<Fault, never> {
  for (;;) {
    const kinds = randomBelow(random, 3) === 0 ? BROKER_FAULTS : WORKER_FAULTS;
    yield {
      kind: kinds[randomBelow(random, kinds.length)]!,
      afterMs: 300 + randomBelow(random, 2_700),
      forMs: 200 + randomBelow(random, 6_000),
      pick: randomBelow(random, 1_000),
    };
  }
}
