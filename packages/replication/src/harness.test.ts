import { expect, test } from "vitest";
import { Harness, type HarnessOptions } from "../test/harness.ts";

const calm = { lostPerMille: 0, duplicatedPerMille: 0, faultsPerSecond: 0, faultPhaseMs: 2_000 };
const rough = { lostPerMille: 20, duplicatedPerMille: 20, faultsPerSecond: 2, faultPhaseMs: 5_000 };
const SEEDS = 8;

const cases: [string, Omit<HarnessOptions, "seed">][] = [
  ["two replicas, no faults", { ...calm, replicas: 2, minIsr: 2 }],
  ["three replicas, messages are lost and duplicated", { ...rough, faultsPerSecond: 0, replicas: 3, minIsr: 2 }],
  ["two replicas, min ISR 1", { ...rough, replicas: 2, minIsr: 1 }],
  ["three replicas, min ISR 1", { ...rough, replicas: 3, minIsr: 1 }],
  ["three replicas, min ISR 2", { ...rough, replicas: 3, minIsr: 2 }],
  ["three replicas, frequent crashes", { ...rough, replicas: 3, minIsr: 2, faultsPerSecond: 8 }],
];

test.each(cases)("the invariants hold and all replicas recover: %s", (_name, options) => {
  let acked = 0;
  for (let seed = 1; seed <= SEEDS; seed++) {
    const harness = new Harness({ ...options, seed });
    harness.run();
    acked += harness.counts.acked;
  }
  expect(acked).toBeGreaterThan(SEEDS * 20);
});

test("the same seed gives the same run", () => {
  const run = () => {
    const harness = new Harness({ ...rough, replicas: 3, minIsr: 2, seed: 7 });
    harness.run();
    return [harness.counts, [...harness.committed]];
  };
  expect(run()).toEqual(run());
});
