import { expect, test } from "vitest";
import { DiskMonitor, type DiskSample } from "./disk-monitor.ts";

const IDLE: DiskSample = { oldestWrite: null, oldestRead: null, failedReads: 0, isNearlyFull: false };
const stuck = () => ({ oldestWrite: 7 });

/** Returns a function that samples for a while, and returns the fault afterwards. */
function start(monitor = new DiskMonitor(5_000, 0)) {
  let nowMs = 0;
  return (forMs: number, sample: (nowMs: number) => Partial<DiskSample> = () => ({}), stepMs = 500) => {
    for (let passedMs = 0; passedMs < forMs; passedMs += stepMs) {
      nowMs += stepMs;
      monitor.sample({ ...IDLE, ...sample(nowMs) }, nowMs);
    }
    return monitor.fault;
  };
}

test("DH1 only a disk without progress is stalled", () => {
  const run = start();
  expect(run(60_000, (nowMs) => ({ oldestWrite: Math.floor(nowMs / 4_000) }))).toBeNull();
  expect([run(5_000, stuck), run(500, stuck)]).toEqual([null, "stalled"]);
});

test("DH2 a paused process does not blame its disk", () => {
  expect(start()(300_000, stuck, 60_000)).toBeNull();
});

test("DH2 waiting for a CPU is starvation and not a fault, but does not hide one for ever", () => {
  const monitor = new DiskMonitor(5_000, 0, () => 500);
  const run = start(monitor);
  expect([run(60_000, () => ({ oldestRead: 1 })), monitor.isStarved]).toEqual([null, true]);
  expect([run(45_000, stuck), monitor.isStarved]).toEqual([null, true]);
  expect([run(6_000, stuck), monitor.isStarved]).toEqual(["stalled", false]);
});

test("DH2 the CPU is measured only during a slow operation, and later load does not end a fault", () => {
  let [calls, waitedMs] = [0, 0];
  const monitor = new DiskMonitor(5_000, 0, () => (calls++, waitedMs));
  const run = start(monitor);
  run(60_000, (nowMs) => ({ oldestWrite: nowMs }));
  expect([calls, run(5_500, stuck)]).toEqual([0, "stalled"]);
  waitedMs = 2_000;
  run(2_000, stuck);
  expect([monitor.activeFault, monitor.isStarved]).toEqual(["stalled", false]);
});

test("DH3 reads that hang or keep failing are a fault, and occasional failures are not", () => {
  expect(start()(11_000, () => ({ oldestRead: 1 }))).toBe("unreadable");
  expect(start()(60_000, (nowMs) => ({ failedReads: nowMs % 2_000 }))).toBeNull();
  expect(start()(60_000, () => ({ failedReads: 100 }))).toBeNull();
  const run = start();
  expect(run(11_000, (nowMs) => ({ failedReads: nowMs }))).toBe("unreadable");
  expect(run(16_000, () => ({ failedReads: 11_000 }))).toBeNull();
});

test("DH4 the recovery period doubles with each relapse, up to a limit, and resets after a long time", () => {
  const run = start();
  const stallAndRecover = (periodMs: number) =>
    expect([run(6_000, stuck), run(periodMs - 500), run(500)]).toEqual(["stalled", "stalled", null]);
  for (const periodMs of [10_000, 20_000, 40_000, 80_000, 80_000]) stallAndRecover(periodMs);
  run(600_000);
  stallAndRecover(10_000);
});
