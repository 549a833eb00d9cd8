import { expect, test } from "vitest";
import { MemorySite } from "../../test/move/memory-site.ts";
import { type ModelOptions, runModel, SOURCE_RETENTION_MS } from "../../test/move/model.ts";

const KINDS = ["plain", "compacted", "compacted-deleted", "append-time", "expiring"] as const;
const SEEDS = Number(process.env["MOVE_MODEL_SEEDS"] ?? 20);

const run = (options: Omit<ModelOptions, "source" | "target" | "burst">) => {
  const source = new MemorySite("source", { "retention.ms": SOURCE_RETENTION_MS });
  return runModel({ source, target: new MemorySite("target"), burst: 70, ...options });
};

test.each(KINDS)("%s topic: after random changes and kills, a successful move leaves the same data", async (kind) => {
  let [killed, verified] = [0, 0];
  for (let seed = 1; seed <= SEEDS; seed++) {
    const outcome = await run({ seed, kind, rounds: 8 });
    killed += outcome.killed;
    verified += outcome.verified;
  }
  expect(killed).toBeGreaterThan(4 * SEEDS);
  expect(verified).toBeGreaterThan(4 * SEEDS);
});

test.each(KINDS)("%s topic: the same holds for a kill before or after each single write", async (kind) => {
  for (let seed = 1; seed <= SEEDS / 10; seed++) {
    let killAt = 0;
    while ((await run({ seed, kind, rounds: 3, killAt })).killed > 0) killAt += 1;
    expect(killAt).toBeGreaterThan(4);
  }
});
