import { expect, test } from "vitest";
import { PLANTED_BUGS, seedsFor } from "./faults/planted-bugs.ts";
import { runSeed } from "./run.ts";

test("S48 profile compact runs compactions", () => {
  const compactions = [1, 2, 3].map((seed) => runSeed({ seed, profile: "compact" }).compactions);
  expect(Math.min(...compactions)).toBeGreaterThan(0);
});

test("S80 profile disk-faults damages logs, and all are repaired", () => {
  const reports = [2, 3, 4].map((seed) => runSeed({ seed, profile: "disk-faults" }));
  expect(reports.map(({ failure }) => failure)).toEqual([null, null, null]);
  expect(Math.max(...reports.map(({ damagedLogs }) => damagedLogs))).toBeGreaterThan(1);
});

test("profile returning-disk injects its faults, and nothing is lost (S87 S88 S89)", () => {
  const reports = [2, 3, 4].map((seed) => runSeed({ seed, profile: "returning-disk" }));
  expect(reports.map(({ failure }) => failure)).toEqual([null, null, null]);
  expect(Math.max(...reports.map(({ returnedDisks }) => returnedDisks))).toBeGreaterThan(1);
});

test("S100 profile months compacts and commits for months", () => {
  const { failure, virtualMs, compactions, transactions, commits } = runSeed({ seed: 2, profile: "months" });
  expect(failure).toBeNull();
  expect(virtualMs).toBeGreaterThan(60 * 86_400_000);
  expect(Math.min(compactions, transactions, commits)).toBeGreaterThan(0);
});

test.each(["swarm", "disk", "months"] as const)("S1 profile %s: the same seed gives the same run", (profile) => {
  expect(runSeed({ seed: 3, profile })).toEqual(runSeed({ seed: 3, profile }));
});

test.each(PLANTED_BUGS)("S7 planted bug $bug is caught within $seeds seeds", { timeout: 300_000 }, (planted) => {
  const { bug, profile } = planted;
  let failure: string | null = null;
  for (const seed of seedsFor(planted)) failure ??= runSeed({ seed, profile, bugs: new Set([bug]) }).failure;
  expect(failure).toEqual(expect.stringContaining("rule" in planted ? planted.rule : ""));
});

test.each([
  [192, "returning-disk", "M150 a report from before a broker was fenced does not vouch for it"],
  [611, "returning-disk", "T14 a starting broker takes no role from an assignment whose change is still queued"],
  [1098, "returning-disk", "L55 a leader that copied a compacted log knows where its epochs end"],
  [1334, "new-disk", "a second disk is not lost before the first broker has registered again"],
  [1538, "months", "the disk reports a log's size after a group commit in which an earlier write moved its start"],
  [1804, "months", "a follower shows a batch that its leader committed and deleted in one turn"],
  [4282, "hangs", "healing ends a disk's hang"],
  [7137, "returning-disk", "L111 a range that was repaired from a less compacted copy is compacted again"],
  [7603, "returning-disk", "L111 the same, and the repaired directory is rolled back"],
  [9325, "disk-faults", "R64 a voter discards its corrupt log while its acknowledgement is being committed"],
  [9331, "returning-disk", "R67 the only complete voter still follows a leader whose directory was rolled back"],
  [9433, "groups", "GC17 a static leader rejoins while its coordinator has not learned of a new partition"],
] as const)("seed %i of %s: %s", (seed, profile, _what) => {
  expect(runSeed({ seed, profile }).failure).toBeNull();
});
