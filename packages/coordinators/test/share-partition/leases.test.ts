import type { SettleAction } from "@vitrine/protocol/types";
import { describe, expect, it } from "vitest";
import {
  ARCHIVING_RECORDS_MAX,
  ARCHIVING_RUNS_MAX,
  OPEN_RECORDS_MAX,
  RECENT_FAILURES_MAX,
  RUNS_MAX,
} from "../../src/share-partition/limits.ts";
import { ACCEPT, Harness, type Receipt, REJECT } from "./harness.ts";

const accept: SettleAction = { type: "accept" };
const reject: SettleAction = { type: "reject", reason: "no such customer" };
const release = (delayMs: number | null = null): SettleAction => ({ type: "release", delayMs, reason: null });
const extend = (lockMs: number | null = null): SettleAction => ({ type: "extend", lockMs });
const offsets = (receipts: readonly Receipt[]): number[] => receipts.map(({ offset }) => offset);
const twice = (h: Harness, receipt: Receipt | undefined, action: SettleAction): string =>
  `${h.settle(receipt, action).status} ${h.settle(receipt, action).status}`;

describe("receiving", () => {
  it("SP20 a lease gets exactly its maximum, for its own duration", () => {
    const h = new Harness([2, 10]);
    expect([offsets(h.receive(3, 1_000)), offsets(h.receive(1))]).toEqual([[0, 1, 2], [3]]);
    h.pass(1_000);
    expect(offsets(h.receive(4))).toEqual([0, 1, 2, 4]);
  });

  it("SP21 SP53 a slow job and a delayed job stall nothing, and the state stays small", () => {
    const h = new Harness([1_000], { recordLocksMax: 10 });
    h.settle(h.receive(2)[1], release(3_600_000));
    expect(h.receive(500).map((receipt) => h.settle(receipt, accept))).toHaveLength(9);
    for (let round = 0; round < 110; round++) for (const receipt of h.receive(500)) h.settle(receipt, accept);
    h.write();
    expect(h.status()).toMatchObject({ startOffset: 0, waiting: 0, inFlight: 1, delayed: 1 });
    expect(h.stored.ranges).toHaveLength(3);
  });

  it("SP22 delayed records count towards the bound on open records", () => {
    const h = new Harness([3 * OPEN_RECORDS_MAX], { backoffMs: 60_000, recordLocksMax: 7_000 });
    const lease = { type: "lease", leaseId: "l", worker: "", lockMs: 1 } as const;
    while (h.acquire(lease, 7_000).length > 0) h.pass(1);
    expect(h.status().delayed).toBe(OPEN_RECORDS_MAX);
    expect([h.partition.nextFetchOffset("lease"), h.partition.nextFetchOffset("session")]).toEqual([null, null]);
    h.settle({ offset: 5, leaseId: "l", deliveryCount: 1, stateEpoch: 7 }, accept);
    expect(offsets(h.receive(10))).toEqual([OPEN_RECORDS_MAX]);
  });

  it("SP23 markers, aborted records and compacted offsets are completed, even after the maximum", () => {
    const h = new Harness([3]);
    h.log = [];
    for (const kind of ["aborted", "control", "data", "control", "data"] as const) h.append(1, kind);
    const jobs = h.receive(1);
    expect(offsets(jobs)).toEqual([5]);
    h.settle(jobs[0], accept);
    expect(h.status()).toMatchObject({ startOffset: 7, waiting: 1, totals: { accepted: 1, failed: 0, lost: 0 } });
  });

  it.each([2, 3, 5])("SP24 a job that crashes its workers fails alone, with a limit of %i", (deliveryCountLimit) => {
    const h = new Harness([20], { deliveryCountLimit, hasDeadLetterTopic: true });
    for (let jobs = h.receive(8); jobs.length > 0; jobs = h.receive(8)) {
      if (offsets(jobs).includes(3)) h.pass(30_000);
      else for (const job of jobs) h.settle(job, accept);
    }
    h.write();
    expect(h.partition.deadLetters(10)).toMatchObject([{ offset: 3, deliveryCount: deliveryCountLimit }]);
    expect(h.status().totals).toEqual({
      accepted: 19,
      failed: 1,
      lost: 0,
      failedAttempts: 8 * (deliveryCountLimit - 1) + 1,
    });
  });

  it("SP24 a last attempt does not join the records of another partition", () => {
    const h = new Harness([2], { deliveryCountLimit: 2 });
    h.settle(h.receive(1)[0], release());
    const acquirer = { type: "lease", leaseId: "l", worker: "", lockMs: null } as const;
    const acquisition = { acquirer, maxRecords: 5, fetchOffset: 0, batches: h.log, hasOtherRecords: true };
    expect(h.partition.acquire(acquisition, h.now)).toEqual([]);
  });

  it("SP4 SP51 the backoff doubles up to its maximum and survives a leader change", () => {
    const h = new Harness([1], { backoffMs: 1_000, backoffMaxMs: 3_000 });
    for (const delayMs of [1_000, 2_000, 3_000]) {
      h.settle(h.receive(1)[0], release());
      h.write();
      h.pass(delayMs - 1);
      h.changeLeader();
      expect(h.receive(1)).toEqual([]);
      h.pass(1);
    }
    expect(h.receive(1)).toMatchObject([{ deliveryCount: 4 }]);
  });

  it("SP1 SP60 a session and a lease with the same id share a partition but not their locks", () => {
    const h = new Harness([4]);
    h.receive(2);
    expect(h.fetch("lease-1")).toEqual([[2, 3, 1]]);
    expect(h.ack("lease-1", [0, 0, ACCEPT])).toBe("INVALID_RECORD_STATE");
    expect(h.settle({ offset: 2, leaseId: "lease-1", deliveryCount: 1, stateEpoch: 7 }, accept).status).toBe(
      "redelivered",
    );
    expect(h.status("in_flight", 3).records.map(({ holder }) => holder)).toEqual(["worker", "worker", "lease-1"]);
    expect(h.status("in_flight", 1).records[0]?.untilMs).toBe(h.now.wallMs + 30_000);
  });
});

describe("settling", () => {
  it("SP33 SP34 a repeated action succeeds and counts once", () => {
    const h = new Harness([6]);
    const jobs = h.receive(6);
    const actions = [accept, reject, release(500), extend(), { type: "return" }, { type: "gap" }] as const;
    expect(actions.map((action, at) => twice(h, jobs[at], action))).toEqual(Array(6).fill("ok ok"));
    expect(h.status()).toMatchObject({ delayed: 1, inFlight: 1, totals: { accepted: 1, failed: 1 } });
    expect(h.receive(6)).toMatchObject([{ offset: 4, deliveryCount: 1 }]);
    expect([h.settle(jobs[0], reject).status, h.settle(jobs[1], accept).status]).toEqual(["completed", "completed"]);
  });

  it("SP31 a late settlement succeeds until the record is delivered again", () => {
    const h = new Harness([3]);
    const jobs = h.receive(3, 2_000);
    h.pass(2_000);
    h.receive(1);
    expect(h.settle(jobs[0], accept).status).toBe("redelivered");
    expect(h.settle(jobs[1], accept).status).toBe("ok");
    expect(h.settle(jobs[2], extend())).toEqual({ status: "ok", lockMs: 2_000 });
    expect(h.receive(3)).toEqual([]);
  });

  it("SP31 SP32 a new leader settles offsets beyond everything it has acquired", () => {
    const h = new Harness([6]);
    const jobs = h.receive(6);
    h.changeLeader();
    h.receive(1);
    const results = [accept, accept, extend(5_000), release()].map((action, at) =>
      h.settle(jobs[[0, 5, 3, 2][at]!], action),
    );
    expect(results.map(({ status }) => status)).toEqual(["redelivered", "ok", "ok", "ok"]);
    expect(h.receive(6).map(({ offset, deliveryCount }) => `${offset}:${deliveryCount}`)).toEqual([
      "1:1",
      "2:2",
      "4:1",
    ]);
  });

  it("SP32 an extension that a release overtook does not cancel the delay", () => {
    const h = new Harness([2]);
    const jobs = h.receive(2);
    h.settle(jobs[0], release(9_000));
    expect(h.settle(jobs[0], extend()).status).toBe("completed");
    h.configure({ isRenewEnabled: false });
    expect(h.settle(jobs[1], extend()).status).toBe("renewal_disabled");
    expect(h.status().delayed).toBe(1);
  });

  it.each([{ stateEpoch: 6 }, { offset: 1 }, { offset: -1 }, { deliveryCount: 0 }, { deliveryCount: 2 ** 15 }])(
    "SP30 a receipt with %o is stale",
    (change) => {
      const h = new Harness([1]);
      expect(h.settle({ ...h.receive(1)[0]!, ...change }, accept).status).toBe("stale");
    },
  );

  it("SP33 only the latest failures are remembered", () => {
    const h = new Harness([RECENT_FAILURES_MAX + 1], { recordLocksMax: RECENT_FAILURES_MAX + 1 });
    const jobs = h.receive(RECENT_FAILURES_MAX + 1);
    for (const job of jobs) h.settle(job, reject);
    expect([h.settle(jobs[0], accept).status, h.settle(jobs[1], accept).status]).toEqual(["ok", "completed"]);
  });

  it("SP35 receipts for unread offsets cannot grow the state without bound", () => {
    const h = new Harness([2 * RUNS_MAX]);
    const receipt = { leaseId: "l", deliveryCount: 1, stateEpoch: 7 };
    let offset = 1;
    while (h.settle({ ...receipt, offset }, accept).status === "ok") offset += 2;
    expect(offset).toBe(RUNS_MAX + 1);
  });

  it("SP35 failure reasons are bounded while the dead-letter topic is unavailable", () => {
    const h = new Harness([2 * ARCHIVING_RUNS_MAX], { hasDeadLetterTopic: true });
    const receipt = { leaseId: "l", deliveryCount: 1, stateEpoch: 7 };
    let offset = 0;
    while (h.settle({ ...receipt, offset }, { type: "reject", reason: `job ${offset}` }).status === "ok") offset++;
    expect(offset).toBe(ARCHIVING_RUNS_MAX);
    expect(h.settle({ ...receipt, offset }, accept).status).toBe("ok");
  });

  it("SP6 a locked job that retention removed can be accepted, and is lost if it is not", () => {
    const h = new Harness([5]);
    const jobs = h.receive(3);
    h.settle(jobs[2], release(9_000));
    h.partition.advanceLogStart(4);
    expect(h.partition.nextFetchOffset("lease")).toBe(4);
    h.settle(jobs[0], accept);
    h.pass(30_000);
    expect(h.status()).toMatchObject({ startOffset: 4, totals: { accepted: 1, lost: 3 } });
  });
});

describe("dead letters", () => {
  it("SP41 a dead letter is offered once its state is written, also by the next leader", () => {
    const h = new Harness([1], { hasDeadLetterTopic: true });
    const [job] = h.receive(1);
    h.settle(job, reject);
    expect(h.partition.deadLetters(5)).toEqual([]);
    h.write();
    h.changeLeader();
    expect(h.partition.deadLetters(5)).toEqual([{ offset: 0, deliveryCount: 1, reason: "no such customer" }]);
    h.partition.markDeadLettered([0, 0, 9]);
    expect([h.partition.startOffset, h.settle(job, accept).status]).toEqual([1, "completed"]);
  });

  it("SP40 SP42 acquisition stops while too many records are archiving, until the topic is unset", () => {
    const h = new Harness([ARCHIVING_RECORDS_MAX, 1], { hasDeadLetterTopic: true });
    h.fetch("a");
    h.ack("a", [0, ARCHIVING_RECORDS_MAX - 1, REJECT]);
    expect([h.fetch("a"), h.receive(1)]).toEqual([[], []]);
    h.configure({ hasDeadLetterTopic: false });
    expect(offsets(h.receive(1))).toEqual([ARCHIVING_RECORDS_MAX]);
  });
});

it("SP30 a stored lease can be settled while a new leader's end offset is still below it", () => {
  const h = new Harness([3]);
  const jobs = h.receive(2);
  h.write();
  h.changeLeader();
  h.endOffset = 1;
  expect([h.settle(jobs[1], accept).status, h.settle({ ...jobs[1]!, offset: 2 }, accept).status]).toEqual([
    "ok",
    "stale",
  ]);
});

it("SP52 a new state is written at once, and a loaded one is not", () => {
  const h = new Harness([]);
  h.write();
  h.changeLeader();
  expect([h.stored.sequence, h.partition.takeUpdate()]).toEqual([1, null]);
});
