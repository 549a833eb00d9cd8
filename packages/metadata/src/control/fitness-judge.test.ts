import type { FitnessReport } from "@vitrine/protocol/types";
import type { HostFault } from "@vitrine/core";
import { expect, test } from "vitest";
import { FitnessJudge } from "./fitness-judge.ts";

const SETTLE_MS = 9_000;
const CLEAN: FitnessReport = {
  clock: { type: "agrees" },
  canLoadCode: true,
  reached: [],
  unreachable: [],
  duplicates: [],
};
const FAST = { reason: "clock", aheadMs: 3_600_000 } as const;
const UNCONFIRMED = { reason: "clock-unconfirmed", behind: { id: 2, byMs: 3_600_000 } } as const;

function judged(reports: Record<number, Partial<FitnessReport>>): FitnessJudge {
  const judge = new FitnessJudge(SETTLE_MS);
  for (const [id, report] of Object.entries(reports)) judge.report(Number(id), { ...CLEAN, ...report }, 0);
  return judge;
}

test.each<[string, FitnessReport["clock"], HostFault[], HostFault[]]>([
  ["a wrong clock is recorded", { type: "fault", fault: FAST }, [], [FAST]],
  ["and cleared by a majority", { type: "agrees" }, [FAST], []],
  ["but not by a start", { type: "unknown" }, [FAST], [FAST]],
  ["or by the loss of the majority", { type: "fault", fault: UNCONFIRMED }, [FAST], [FAST]],
  ["a returning majority decides a dispute", { type: "fault", fault: FAST }, [UNCONFIRMED], [FAST]],
  [
    "a slightly different measurement is not recorded",
    { type: "fault", fault: { ...FAST, aheadMs: 3_600_009 } },
    [FAST],
    [FAST],
  ],
  ["a changed clock is", { type: "fault", fault: FAST }, [{ ...FAST, aheadMs: -3_600_000 }], [FAST]],
])("HF21 %s", (_what, clock, recorded, expected) => {
  expect(judged({ 1: { clock } }).faultsOf(1, recorded, 0)).toEqual(expected);
});

test.each<[string, Record<number, Partial<FitnessReport>>, number[]]>([
  ["all peers", { 2: { unreachable: [3] }, 1: { unreachable: [3] } }, [1, 2]],
  ["one of two peers", { 1: { unreachable: [3] }, 2: { reached: [3] } }, [1]],
  ["the only broker whose port is open", { 1: { unreachable: [2, 3] }, 2: { reached: [1] } }, [1]],
  ["not a broker that cannot connect to several", { 1: { unreachable: [2, 3] }, 4: { reached: [2, 3] } }, []],
])("HF22 a broker is unreachable for %s", (_what, reports, peers) => {
  expect(judged(reports).faultsOf(3, [], 0)).toEqual(peers.length === 0 ? [] : [{ reason: "unreachable", peers }]);
});

test("HF20 HF23 HF24 a witnessed fault outlasts its witness by one session", () => {
  const judge = judged({ 1: { duplicates: [{ id: 3, address: "10.0.0.9" }] } });
  const recorded = judge.faultsOf(3, [], 1_000);
  expect([recorded, judge.faultsOf(2, [], 1_000)]).toEqual([[{ reason: "duplicate-id", address: "10.0.0.9" }], []]);
  judge.forget(1);
  expect([judge.faultsOf(3, recorded, SETTLE_MS), judge.faultsOf(3, recorded, 1_000 + SETTLE_MS)]).toEqual([
    recorded,
    [],
  ]);
});

test("HF24 a new controller keeps recorded faults until it has evidence, or a session without any", () => {
  const recorded: HostFault[] = [FAST, { reason: "unreachable", peers: [1] }, { reason: "installation" }];
  const judge = judged({});
  expect(judge.faultsOf(3, recorded, 50_000)).toEqual(recorded);
  judge.report(3, CLEAN, 50_001);
  expect(judge.faultsOf(3, recorded, 50_001)).toEqual([recorded[1]]);
  expect(judge.faultsOf(3, recorded, 50_000 + SETTLE_MS)).toEqual([]);
});

test("HF27 only a replaced installation waits before leaderships move", () => {
  const judge = judged({ 1: { canLoadCode: false } });
  const replaced = judge.faultsOf(1, [], 0);
  expect([SETTLE_MS - 1, SETTLE_MS].map((nowMs) => judge.isMoveDue(1, replaced, nowMs))).toEqual([false, true]);
  judge.report(1, CLEAN, 1);
  judge.report(1, { ...CLEAN, canLoadCode: false }, SETTLE_MS);
  expect(judge.isMoveDue(1, replaced, SETTLE_MS + 1), "a second replacement waits again").toBe(false);
  expect(judge.isMoveDue(1, [FAST, ...replaced], 0)).toBe(true);
});

test("HF24 an unreachable broker is cleared only a session after every witness has reached it", () => {
  const recorded: HostFault[] = [{ reason: "unreachable", peers: [1] }];
  const judge = judged({ 1: {}, 2: { reached: [3] }, 4: { unreachable: [1, 2] } });
  expect([0, 5 * SETTLE_MS].map((nowMs) => judge.faultsOf(3, recorded, nowMs))).toEqual([recorded, recorded]);
  judge.report(1, { ...CLEAN, reached: [3] }, 5 * SETTLE_MS);
  expect([6 * SETTLE_MS - 1, 6 * SETTLE_MS].map((nowMs) => judge.faultsOf(3, recorded, nowMs))).toEqual([recorded, []]);
});
