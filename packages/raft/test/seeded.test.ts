import { expect, test } from "vitest";
import type { RaftBug } from "./planted-bugs.ts";
import { runSeed } from "./seeded-cluster.ts";

const PROFILES = ["uniform", "leader", "disks", "calm"] as const;

/** Set RAFT_SEED to replay one run with its trace. */
const replay = process.env["RAFT_SEED"];

if (replay !== undefined)
  test("replay", () => {
    const [profile, seed] = replay.split(":") as [(typeof PROFILES)[number], string];
    console.log(runSeed({ seed: Number(seed), profile, trace: (line) => console.log(line) }));
  });

test.each(PROFILES)("R31 to R40 hold under seeded faults, profile %s", (profile) => {
  let commits = 0;
  let snapshots = 0;
  for (let seed = 1; seed <= 60; seed++) {
    try {
      const report = runSeed({ seed, profile });
      commits += report.commits;
      snapshots += report.snapshots;
    } catch (error) {
      throw new Error(`RAFT_SEED=${profile}:${seed} vitest run packages/raft/test/seeded.test.ts`, { cause: error });
    }
  }
  expect(commits).toBeGreaterThan(1000);
  if (profile !== "calm") expect(snapshots).toBeGreaterThan(0);
});

test("R27 the same seed gives the same run", () => {
  expect(runSeed({ seed: 42 })).toEqual(runSeed({ seed: 42 }));
});

/** The number of seeds within which each bug must be detected. Scenario and rule tests cover the other bugs. */
const BUDGETS: readonly (readonly [RaftBug, number])[] = [
  ["no-divergence-check", 10],
  ["no-request-correlation", 10],
  ["leader-counts-before-commit", 10],
  ["voter-fetches-before-commit", 10],
  ["vote-not-persisted", 10],
  ["vote-compares-length-only", 40],
  ["progress-before-divergence-check", 40],
  ["high-watermark-from-diverging-response", 20],
  ["stale-votes-counted", 40],
];

test.each(BUDGETS)("the harness catches the planted bug %s within %i seeds", (bug, seeds) => {
  const caught = Array.from({ length: seeds }, (_, i) => i + 1).find((seed) => {
    try {
      runSeed({ seed, profile: "leader", bugs: new Set([bug]) });
      return false;
    } catch {
      return true;
    }
  });
  expect(caught).toBeDefined();
});
