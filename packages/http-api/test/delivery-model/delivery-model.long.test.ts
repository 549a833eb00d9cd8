import * as fc from "fast-check";
import { expect, test } from "vitest";
import { ModelRun } from "./run.ts";
import { startSite } from "./site.ts";

const SEEDS = Array.from({ length: 6 }, (_, run) => fc.readConfigureGlobal().seed! + run);

async function play(seed: number): Promise<void> {
  const run = new ModelRun(await startSite(), seed);
  await run.start({ hasSharedGroup: seed % 2 === 0 });
  for (const round of run.randomRounds()) await run.play(round);
  await run.expectCommitted();
}

// The seeds run together, because each spends most of its time in the clients' backoffs.
test("PC2 every kind of reader gets each record once and in order, or a gap", async () => {
  const failures = await Promise.all(
    SEEDS.map((seed) => play(seed).catch((error: Error) => `seed ${seed}: ${error.message}`)),
  );
  expect(failures.filter(Boolean).join("\n")).toBe("");
}, 300_000);
