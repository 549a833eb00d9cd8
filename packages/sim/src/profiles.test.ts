import { expect, test } from "vitest";
import { PROFILES } from "./faults/profiles.ts";
import { runSeed } from "./run.ts";

test.each(PROFILES)("S6 profile %s: a seed passes and acknowledges records", (profile) => {
  const report = runSeed({ seed: 1, profile });
  expect(report.failure).toBeNull();
  expect(report.acknowledged).toBeGreaterThan(0);
});
