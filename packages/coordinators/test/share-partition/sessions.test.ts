import { describe, expect, it } from "vitest";
import { ACCEPT, GAP, Harness, REJECT, RELEASE, RENEW } from "./harness.ts";

const NOT_HELD = "INVALID_RECORD_STATE";

describe("results recorded from Apache Kafka 4.3.0", () => {
  it("SP11 SP15 a whole batch is acquired, and only its holder acknowledges it, all or nothing", () => {
    const h = new Harness([10]);
    expect(h.fetch("a", { max: 2 })).toEqual([[0, 9, 1]]);
    expect(h.fetch("b")).toEqual([]);
    expect(h.ack("b", [0, 0, ACCEPT])).toBe(NOT_HELD);
    expect([h.ack("a", [5, 5, ACCEPT]), h.ack("a", [5, 5, ACCEPT])]).toEqual([null, NOT_HELD]);
    expect([h.ack("a", [4, 4, ACCEPT], [5, 5, ACCEPT]), h.ack("a", [4, 4, REJECT])]).toEqual([NOT_HELD, null]);
    expect([h.ack("a", [0, 1, ACCEPT]), h.ack("a", [0, 1, ACCEPT])]).toEqual([null, null]);
    expect(h.ack("a", [9, 20, ACCEPT])).toBe("INVALID_REQUEST");
    expect(h.ack("a", [2, 2, RENEW])).toBeNull();
    h.partition.releaseMember("a", h.now);
    expect(h.fetch("b")).toEqual([
      [2, 3, 2],
      [6, 9, 2],
    ]);
  });

  it("SP11 record_limit acquires exactly its maximum", () => {
    const h = new Harness([10]);
    expect(h.fetch("a", { max: 2, mode: "record_limit" })).toEqual([[0, 1, 1]]);
    expect(h.fetch("b", { max: 2, mode: "record_limit" })).toEqual([[2, 3, 1]]);
  });

  it("SP13 deliveries shrink after repeated failures", () => {
    const h = new Harness([8]);
    const seen = Array.from({ length: 6 }, () => {
      const [range] = h.fetch("a");
      h.ack("a", [range![0], range![1], RELEASE]);
      return range!.join();
    });
    expect(seen).toEqual(["0,7,1", "0,7,2", "0,7,3", "0,3,4", "0,0,5", "1,1,5"]);
  });

  it("SP10 one open record holds the window", () => {
    const h = new Harness([100, 5], { recordLocksMax: 100 });
    expect(h.fetch("a")).toEqual([[0, 99, 1]]);
    h.ack("a", [1, 99, ACCEPT]);
    expect(h.partition.nextFetchOffset("session")).toBeNull();
    h.ack("a", [0, 0, ACCEPT]);
    expect(h.fetch("a")).toEqual([[100, 104, 1]]);
  });

  it("SP16 only the lock that was not renewed expires", () => {
    const h = new Harness([2], { lockDurationMs: 15_000 });
    h.fetch("a");
    h.pass(9_000);
    h.ack("a", [0, 0, RENEW]);
    h.pass(8_000);
    expect(h.ack("a", [1, 1, ACCEPT])).toBe(NOT_HELD);
    expect(h.fetch("a")).toEqual([[1, 1, 2]]);
  });

  it("SP6 deleted records are skipped", () => {
    const h = new Harness([5]);
    h.fetch("a");
    h.ack("a", [0, 4, RELEASE]);
    h.append(2);
    h.partition.advanceLogStart(5);
    expect(h.fetch("a")).toEqual([[5, 6, 1]]);
    expect(h.status().totals.lost).toBe(5);
  });

  it("SP14 markers are acquired and aborted records are not", () => {
    const h = new Harness([]);
    for (const kind of ["aborted", "data"] as const) {
      h.append(2, kind);
      h.append(1, "control");
    }
    expect(h.fetch("a")).toEqual([[2, 5, 1]]);
    expect(h.ack("a", [2, 5, GAP, ACCEPT, ACCEPT, GAP])).toBeNull();
    expect(h.status()).toMatchObject({ startOffset: 6, totals: { accepted: 2, failed: 0, lost: 0 } });
  });
});

describe("sessions", () => {
  it("SP11 SP12 the batch size splits ranges at log batches, and redeliveries keep those edges", () => {
    const h = new Harness([3, 3, 3, 3, 3]);
    expect(h.fetch("a", { max: 13, batchSize: 5 }).join(" ")).toBe("0,5,1 6,11,1 12,14,1");
    h.ack("a", [0, 14, RELEASE]);
    expect(h.fetch("a", { max: 7 }).join(" ")).toBe("0,5,2 6,11,2");
  });

  it("SP13 a suspect batch is not delivered with the batch before it", () => {
    const h = new Harness([2, 8]);
    h.fetch("a", { max: 1 });
    for (let attempt = 0; attempt < 3; attempt++) {
      h.fetch("b");
      h.ack("b", [2, 9, RELEASE]);
    }
    h.ack("a", [0, 1, RELEASE]);
    expect([h.fetch("a"), h.fetch("a")]).toEqual([[[0, 1, 2]], [[2, 5, 4]]]);
  });

  it("SP15 an offset that two batches of a request share is acknowledged once", () => {
    const h = new Harness([4]);
    expect(h.ack("a", [0, 0, ACCEPT])).toBe(NOT_HELD);
    h.fetch("a");
    expect(h.ack("a", [0, 1, ACCEPT], [1, 2, ACCEPT])).toBe(NOT_HELD);
    expect(h.ack("a", [0, 1, RENEW], [1, 2, ACCEPT])).toBeNull();
  });

  it("SP16 a disabled renewal fails the whole request", () => {
    const h = new Harness([2], { isRenewEnabled: false });
    h.fetch("a");
    expect(h.ack("a", [0, 1, ACCEPT, RENEW])).toBe(NOT_HELD);
    expect(h.status().inFlight).toBe(2);
  });

  it("SP17 locks below the log start last until a record there is lost", () => {
    const h = new Harness([4, 1]);
    h.fetch("a", { max: 1 });
    h.partition.advanceLogStart(4);
    expect([h.ack("b", [0, 0, ACCEPT]), h.ack("a", [0, 0, ACCEPT])]).toEqual([NOT_HELD, null]);
    h.ack("a", [1, 1, RELEASE]);
    expect(h.status()).toMatchObject({ startOffset: 4, totals: { accepted: 1, lost: 3 } });
    expect([h.ack("a", [2, 3, ACCEPT]), h.ack("a", [4, 4, ACCEPT])]).toEqual([null, "INVALID_REQUEST"]);
  });

  it("SP53 a range of any length is one range of an update", () => {
    const h = new Harness([1, 1e9]);
    h.fetch("a", { max: 1 });
    h.fetch("b");
    h.ack("b", [1, 1e9, ACCEPT]);
    expect(h.partition.takeUpdate()?.ranges).toMatchObject([{ firstOffset: 1, lastOffset: 1e9, state: "complete" }]);
  });
});

describe("bugs that Kafka had", () => {
  it("SP11 KAFKA-19632 KAFKA-19954 ranges do not overlap when stored ranges and log batches have other edges", () => {
    const h = new Harness([21, 10]);
    h.fetch("a");
    h.ack("a", [0, 4, ACCEPT], [12, 14, RELEASE], [18, 24, ACCEPT]);
    h.write();
    h.changeLeader();
    expect(h.fetch("b", { max: 1 })).toEqual([[5, 11, 1]]);
    expect(h.fetch("c").join(" ")).toBe("12,14,2 15,17,1 25,30,1");
  });

  it("SP10 KAFKA-19808 a short read with a full window acquires only what is sent", () => {
    const h = new Harness([50, 50, 50], { recordLocksMax: 100 });
    h.fetch("a");
    h.ack("a", [0, 99, RELEASE]);
    expect(h.fetch("a", { readMax: 1 })).toEqual([[0, 49, 2]]);
    expect(h.fetch("a")).toEqual([[50, 99, 2]]);
  });

  it("SP50 KAFKA-19436 KAFKA-19463 KAFKA-19476 KAFKA-19859 changes during a state write are in the next one", () => {
    const h = new Harness([6]);
    h.fetch("a");
    h.ack("a", [3, 3, ACCEPT], [4, 4, RELEASE]);
    const first = h.partition.takeUpdate();
    h.fetch("b");
    h.ack("b", [4, 4, ACCEPT]);
    h.pass(30_000);
    h.partition.advanceLogStart(2);
    expect(h.partition.takeUpdate()).toBeNull();
    expect(h.partition).toMatchObject({ writtenSequence: 0, requiredSequence: first!.sequence + 1 });
    h.partition.markWritten();
    h.write();
    h.changeLeader();
    expect(h.fetch("c").join(" ")).toBe("2,2,2 5,5,2");
    expect(h.status().totals).toEqual({ accepted: 2, failed: 0, lost: 2, failedAttempts: 5 });
  });

  it("SP3 KAFKA-19972 a record that crashes its consumers runs out of attempts", () => {
    const h = new Harness([1]);
    for (let attempt = 1; attempt <= 5; attempt++) {
      expect(h.fetch("a")).toEqual([[0, 0, attempt]]);
      h.partition.releaseMember("a", h.now);
    }
    expect(h.status()).toMatchObject({ startOffset: 1, totals: { failed: 1 } });
  });

  it("SP3 KAFKA-19953 the end of a session releases its records after those of another member", () => {
    const h = new Harness([6]);
    for (const memberId of ["a", "b", "a"]) h.fetch(memberId, { max: 2, mode: "record_limit" });
    h.partition.releaseMember("a", h.now);
    expect(h.fetch("c").join(" ")).toBe("0,1,2 4,5,2");
  });

  it("SP5 KAFKA-17351 a released batch that compaction removed becomes complete", () => {
    const h = new Harness([5, 5]);
    h.fetch("a", { max: 1 });
    h.ack("a", [0, 4, RELEASE]);
    h.log.shift();
    expect(h.fetch("a")).toEqual([[5, 9, 1]]);
    expect(h.partition.startOffset).toBe(5);
  });
});
