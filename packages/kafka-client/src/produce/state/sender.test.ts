import { errorCode, type ErrorName, randomBelow, seededRandom } from "@vitrine/core";
import { readBatchMetadata } from "@vitrine/protocol/batch";
import {
  CONDITIONS_TAG,
  jsonTag,
  newProduceResponsePartitionProduceResponse as newPartitionResponse,
} from "@vitrine/protocol/types";
import { expect, test } from "vitest";
import { Harness, partitionsOf, responseOf } from "../../../test/sender-harness.ts";
import type { SenderRequest } from "./sender.ts";

const bytesOf = ({ batches }: SenderRequest) => Array.from(batches.values(), ({ bytes }) => bytes);
const identity = (baseSequence: number) => ({ producerId: 7, producerEpoch: 0, baseSequence });

test.each([{}, { identity: identity(0), isAtomic: true }])(
  "PR2 24 partitions on 3 brokers take 3 requests: %j",
  (more) => {
    const harness = new Harness(24);
    for (let partition = 0; partition < 24; partition++) harness.submit(partition, 1, more);
    expect(harness.poll().map(({ node, batches }) => `${node}: ${batches.size}`)).toEqual(["1: 8", "2: 8", "3: 8"]);
  },
);

test("PR2 requests are bounded, and separate batches of one partition, other acks and much shorter timeouts", () => {
  const harness = new Harness(24);
  for (const partition of [0, 3, 6, 9, 12]) harness.submit(partition, 1, { size: 1_000_000 });
  harness.submit(15, 1, { acks: "1" });
  harness.submit(18, 1, { timeoutMs: 10 });
  for (const sequence of [0, 1]) harness.submit(21, 1, { identity: identity(sequence), isAtomic: true });
  expect(harness.poll().map(partitionsOf)).toEqual([[0, 3, 6, 9], [12, 21], [15], [18], [21]]);
});

test("PR3 a broker's own partitions share a request only if they wait for the same followers", () => {
  const harness = new Harness(9, {}, 1);
  for (const partition of [3, 4]) harness.partitions[partition] = { ...harness.partitions[partition]!, isr: [1, 2] };
  for (const partition of [0, 3, 6, 1, 4]) harness.submit(partition);
  expect(harness.poll().map(partitionsOf)).toEqual([[0, 6], [3], [1, 4]]);
});

test("PR2 PR6 each partition of a request has its own outcome", () => {
  const harness = new Harness(9);
  for (const partition of [0, 3, 6]) harness.submit(partition);
  const errors: Record<number, ErrorName> = { 3: "REQUEST_TIMED_OUT", 6: "NOT_ENOUGH_REPLICAS" };
  harness.respond(harness.poll()[0]!, (partition) => errors[partition] ?? "NONE");
  expect(harness.poll(10).map(partitionsOf)).toEqual([[3]]);
  expect(harness.results()).toEqual(["ok", "pending", "NOT_ENOUGH_REPLICAS none"]);
});

test("PR7 a batch follows its new leader at once, and the rest of its request keeps waiting", () => {
  const harness = new Harness(6);
  for (const partition of [0, 3]) harness.submit(partition);
  const [first] = harness.poll();
  const [sent] = bytesOf(first!);
  harness.setLeader(0, 2, 1);
  const [second] = harness.poll();
  expect([second!.node, bytesOf(second!)]).toEqual([2, [sent]]);
  harness.respond(first!);
  harness.poll();
  expect(harness.results()).toEqual(["pending", "ok"]);
});

test("PR5 a rejection after a lost response has an unknown outcome", () => {
  const harness = new Harness(1);
  harness.submit(0, 2);
  harness.sender.onResponse(harness.poll()[0]!, { ok: false, reason: "disconnected" }, 0);
  harness.respond(harness.poll(10)[0]!, () => "MESSAGE_TOO_LARGE");
  expect(harness.poll()).toEqual([]);
  expect(harness.results()).toEqual(["MESSAGE_TOO_LARGE possible", "MESSAGE_TOO_LARGE possible"]);
});

test("PR4 PR8 without a leader, records fail at their deadline with nothing written", () => {
  const harness = new Harness(1);
  harness.setLeader(0, -1, 1);
  harness.submit(0);
  expect([...harness.poll(), ...harness.poll(999)]).toEqual([]);
  expect(harness.results()).toEqual(["pending"]);
  harness.poll(1);
  expect(harness.results()).toEqual(["LEADER_NOT_AVAILABLE none"]);
  expect(harness.sender.isIdle).toBe(true);
});

test("PR6 PR8 without a deadline, a batch is retried unchanged for as long as shouldRetry agrees", () => {
  const retryChecks: ErrorName[] = [];
  const harness = new Harness(1, { shouldRetry: ({ error }) => retryChecks.push(error) < 3 });
  harness.submit(0, 1, { timeoutMs: Infinity });
  const [first] = harness.poll();
  harness.respond(first!, () => "NOT_ENOUGH_REPLICAS");
  const [second] = harness.poll(200);
  expect(bytesOf(second!)).toEqual(bytesOf(first!));
  harness.sender.onResponse(second!, { ok: false, reason: "timeout" }, harness.nowMs);
  harness.poll(30_000);
  expect(harness.results()).toEqual(["pending"]);
  harness.poll(30_000);
  expect(retryChecks).toEqual(["NOT_ENOUGH_REPLICAS", "REQUEST_TIMED_OUT", "REQUEST_TIMED_OUT"]);
  expect(harness.results()).toEqual(["REQUEST_TIMED_OUT possible"]);
});

test("PR11 a failure stops the later records of its partition, but not the earlier ones", () => {
  const harness = new Harness(1, { stopsPartition: () => true });
  harness.submit(0, 3);
  harness.submit(0);
  const recordErrors = [{ batchIndex: 1, batchIndexErrorMessage: null }];
  const rejection = newPartitionResponse({ errorCode: errorCode("INVALID_RECORD"), baseOffset: -1, recordErrors });
  harness.sender.onResponse(harness.poll()[0]!, responseOf([rejection]), 0);
  harness.respond(harness.poll()[0]!);
  harness.poll();
  expect(harness.results()).toEqual(["ok", ...Array.from({ length: 3 }, () => "INVALID_RECORD none")]);
});

test("PR12 small batches linger together, and only while many calls are in progress", () => {
  const harness = new Harness(9);
  harness.submit(0);
  expect(harness.poll(0, 15)).toHaveLength(1);
  harness.submit(3);
  expect(harness.poll(0, 16)).toEqual([]);
  harness.submit(6);
  expect(harness.poll(2, 1)).toEqual([]);
  expect(harness.poll(1, 1).map(partitionsOf)).toEqual([[3, 6]]);
});

test("PR12 whatever their order, new batches linger unless one is full, and those with an identity never do", () => {
  const random = seededRandom(1);
  const kinds = ["small", "small", "small", "full", "identified", "retrying"] as const;
  const sent = (requests: readonly SenderRequest[]) => new Set(requests.flatMap(partitionsOf));
  for (let round = 0; round < 60; round++) {
    const queues = Array.from({ length: 5 }, () => kinds[randomBelow(random, kinds.length)]!);
    const partitionsWith = (...wanted: (typeof kinds)[number][]) =>
      new Set(queues.keys().filter((partition) => wanted.includes(queues[partition]!)));
    const harness = new Harness(queues.length + 1);
    // This batch stays in flight, so the others are a small share of the pending bytes.
    harness.submit(queues.length, 1, { size: 200_000 });
    harness.poll();
    const retried = new Map<number, SenderRequest>();
    for (const partition of partitionsWith("retrying")) {
      harness.submit(partition);
      retried.set(partition, harness.poll()[0]!);
    }
    for (const [partition, kind] of queues.entries()) {
      if (kind === "retrying") harness.respond(retried.get(partition)!, () => "NOT_ENOUGH_REPLICAS");
      else if (kind === "identified") harness.submit(partition, 1, { identity: identity(0), isAtomic: true });
      else harness.submit(partition, 1, { size: kind === "full" ? 20_000 : 4 });
    }
    expect([sent(harness.poll(0, 16)), sent(harness.poll(3, 16))], queues.join()).toEqual(
      queues.includes("full")
        ? [partitionsWith("identified", "small", "full"), new Set()]
        : [partitionsWith("identified"), partitionsWith("small")],
    );
  }
});

test("PR12 lingering ends when most of the usual writers are back", () => {
  const harness = new Harness(1);
  harness.submit(0, 30);
  harness.respond(harness.poll(0, 30)[0]!);
  harness.submit(0, 15);
  expect(harness.poll(1, 15)).toEqual([]);
  harness.submit(0, 6);
  harness.respond(harness.poll(0, 21)[0]!);
  // The peak decays when the load does.
  harness.poll(1_000, 0);
  harness.submit(0, 16);
  expect(harness.poll(0, 16)).toHaveLength(1);
});

const [WAITS, GONE] = [{ timeoutMs: 30_000 }, { timeoutMs: 30_000, shouldWithdraw: () => true }];
const WITHDRAWN = "REQUEST_TIMED_OUT none";

/** Acknowledges everything that is still sent. */
function finalResults(harness: Harness): string[] {
  for (let [request] = harness.poll(); request !== undefined; [request] = harness.poll()) harness.respond(request);
  expect(harness.sender.isIdle).toBe(true);
  return harness.results();
}

test.each([
  [999, "ok"],
  [1_000, WITHDRAWN],
])("after %d ms without a leader, abandoned records are %s and the others are written (PR30)", (outageMs, result) => {
  const harness = new Harness(1);
  harness.setLeader(0, -1, 1);
  for (const caller of [GONE, WAITS]) harness.submit(0, 1, caller);
  harness.poll(50);
  for (const caller of [WAITS, GONE]) harness.submit(0, 1, caller);
  harness.nowMs += outageMs;
  harness.setLeader(0, 1, 2);
  expect(finalResults(harness)).toEqual([result, "ok", "ok", result]);
  expect(harness.outcomes.get(1)).toMatchObject({ firstOffset: result === "ok" ? 1 : 0 });
});

test.each([
  [4_999, "ok"],
  [5_000, WITHDRAWN],
])("behind a batch that took %d ms, abandoned records are %s (PR30)", (responseMs, result) => {
  const harness = new Harness(1);
  harness.submit(0, 1, GONE);
  const [request] = harness.poll(50);
  harness.submit(0, 1, GONE);
  harness.nowMs += responseMs;
  harness.respond(request!);
  expect(finalResults(harness)).toEqual(["ok", result]);
});

test.each([
  { other: WAITS, results: ["ok", "ok"] },
  { other: GONE, results: ["REQUEST_TIMED_OUT possible", "REQUEST_TIMED_OUT possible"] },
])("a batch that may be in the log is resent whole or not at all: $results (PR30)", ({ other, results }) => {
  const harness = new Harness(1);
  for (const caller of [GONE, other]) harness.submit(0, 1, caller);
  harness.poll();
  harness.nowMs += 1_000;
  harness.setLeader(0, 2, 1);
  expect(finalResults(harness)).toEqual(results);
});

const CREATE = { condition: { expected: null, partitionCount: 1, text: "*" } };

function rejectFirstCondition({ sender, nowMs }: Harness, request: SenderRequest): void {
  const row = newPartitionResponse({ index: 0, errorCode: errorCode("OPERATION_NOT_ATTEMPTED"), baseOffset: -1 });
  const unknownTags = [jsonTag(CONDITIONS_TAG, { failed: [{ index: 0, reason: "mismatch", current: null }] })];
  sender.onResponse(request, responseOf([Object.assign(row, { unknownTags })]), nowMs);
}

test("the neighbours of a failed condition are resent with the same sequence, and alone (PR21 PR22)", () => {
  const h = new Harness(1);
  for (const more of [CREATE, {}, CREATE, CREATE]) h.submit(0, 1, more);
  const [conditional, plain] = h.poll();
  h.respond(plain!);
  h.submit(0, 1, CREATE);
  rejectFirstCondition(h, conditional!);
  h.respond(h.poll()[0]!, () => "OFFSET_NOT_AVAILABLE");
  const [resent] = h.poll(10);
  expect(readBatchMetadata(resent!.first.bytes)).toMatchObject({ producerId: 0, baseSequence: 0, recordCount: 2 });
  h.respond(resent!);
  h.poll();
  expect(h.results()).toEqual(["OPERATION_NOT_ATTEMPTED none", "ok", "ok", "ok", "pending"]);
});

test("a new leader's rejection of a condition resolves an unknown outcome (PR23)", () => {
  const h = new Harness(1);
  h.submit(0, 2, CREATE);
  h.poll();
  h.setLeader(0, 2, 1);
  rejectFirstCondition(h, h.poll()[0]!);
  h.respond(h.poll()[0]!);
  h.poll();
  expect(h.results()).toEqual(["OPERATION_NOT_ATTEMPTED none", "ok"]);
});

test.each([
  { waitedMs: 3_000, silentMs: 3_000, selfId: null, nodes: [2] },
  { waitedMs: 2_999, silentMs: 3_000, selfId: null, nodes: [2, 1] },
  { waitedMs: 3_000, silentMs: 2_999, selfId: null, nodes: [2, 1] },
  { waitedMs: 3_000, silentMs: 3_000, selfId: 3, nodes: [2, 1] },
])(
  "a retry is held back from a frozen broker's other partitions: %j (PR30)",
  ({ waitedMs, silentMs, selfId, nodes }) => {
    const harness = new Harness(4, {}, selfId);
    harness.submit(0, 1, GONE);
    const first = harness.poll();
    harness.silentMs = silentMs;
    for (const partition of [1, 3]) harness.submit(partition, 1, GONE);
    harness.submit(3, 1, WAITS);
    const later = harness.poll(waitedMs);
    expect(later.map(({ node }) => node)).toEqual(nodes);
    harness.nowMs += 1_000;
    for (const request of [...first, ...later]) harness.respond(request);
    expect(finalResults(harness)).toEqual(["ok", "ok", nodes.includes(1) ? "ok" : WITHDRAWN, "ok"]);
  },
);
