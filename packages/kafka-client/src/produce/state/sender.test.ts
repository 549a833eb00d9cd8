import { errorCode, type ErrorName, randomBelow, seededRandom, type Uuid } from "@vitrine/core";
import type { BrokerInfo, CallResult, PartitionInfo, TopicInfo } from "@vitrine/kafka-client/engine";
import { isBatchError, readBatchMetadata } from "@vitrine/protocol/batch";
import {
  CONDITIONS_TAG,
  jsonTag,
  newProduceResponse,
  newProduceResponsePartitionProduceResponse as newPartitionResponse,
  type ProduceResponse,
} from "@vitrine/protocol/types";
import { expect, test } from "vitest";
import type { ClusterMetadata, Delivery, ProduceOutcome } from "../delivery.ts";
import type { NewRecord } from "../new-record.ts";
import { Sender, type SenderOptions, type SenderRequest, type Submission } from "./sender.ts";
import { SequencerPool } from "./sequencers.ts";

const TOPIC_ID = "orders-id" as Uuid;

/** A sender with a virtual clock and a topic whose partitions are spread over three brokers. */
class Harness {
  nowMs = 0;
  readonly partitions: PartitionInfo[];
  readonly topic: TopicInfo;
  readonly sender: Sender;
  /** By the record's value, which counts up from 0. */
  readonly outcomes = new Map<number, ProduceOutcome>();
  recordCount = 0;
  /** Since the last contact with broker 1. */
  silentMs = 0;

  constructor(count: number, options: Partial<SenderOptions> = {}, selfId: number | null = null) {
    this.partitions = Array.from({ length: count }, (_, partition) => {
      const replicas = [1, 2, 3];
      const epochs = { leaderEpoch: 0, partitionEpoch: 0 };
      return { partition, leader: 1 + (partition % 3), ...epochs, replicas, isr: replicas, elr: [] };
    });
    const { partitions } = this;
    const config = new Map<string, string>();
    this.topic = { topicId: TOPIC_ID, name: "orders", internal: false, partitions, config, minInsyncReplicas: 2 };
    const cluster: ClusterMetadata = {
      selfId,
      topic: () => this.topic,
      topicById: () => this.topic,
      broker: (id) => ({ id, fenced: id !== 1 }) as BrokerInfo,
      hasQuorum: () => true,
      ages: () => new Map([[1, this.silentMs]]),
    };
    let producerId = 0;
    this.sender = new Sender({
      cluster,
      random: seededRandom(1),
      sequencers: new SequencerPool(() => producerId++),
      isTransactional: false,
      shouldRetry: () => false,
      stopsPartition: () => false,
      cancellation: () => null,
      ...options,
    });
  }

  submit(
    partition: number,
    count = 1,
    more: Partial<Delivery & Submission & NewRecord> & { size?: number } = {},
  ): void {
    const { size = 4, acks = "all", timeoutMs = 1_000, isAtomic = false, identity, shouldWithdraw } = more;
    const first = this.recordCount;
    const records = Array.from({ length: count }, () => {
      const value = Buffer.alloc(size);
      value.writeUInt32BE(this.recordCount++);
      return { key: null, value, headers: [], timestampMs: 0, ...(more.condition && { condition: more.condition }) };
    });
    const onOutcome: Submission["onOutcome"] = (index, length, outcome) => {
      for (let at = 0; at < length; at++) {
        if (this.outcomes.has(first + index + at)) throw new Error("a record got two outcomes");
        this.outcomes.set(
          first + index + at,
          outcome.ok ? { ...outcome, firstOffset: outcome.firstOffset + at } : outcome,
        );
      }
    };
    const submission = { records, deadlineMs: this.nowMs + timeoutMs, isAtomic, onOutcome, identity };
    this.sender.submit({ topic: this.topic, partition, acks, timeoutMs, shouldWithdraw }, submission);
  }

  poll(afterMs = 0, concurrentCalls: number | null = null): readonly SenderRequest[] {
    this.nowMs += afterMs;
    const { requests } = this.sender.poll(this.nowMs, concurrentCalls);
    for (const { job, outcome } of this.sender.takeCompleted()) job.onOutcome(job.from, job.records.length, outcome);
    return requests;
  }

  respond(request: SenderRequest, errorOf: (partition: number) => ErrorName = () => "NONE"): void {
    const rows = partitionsOf(request).map((index) => {
      const error = errorOf(index);
      return newPartitionResponse({ index, errorCode: errorCode(error), baseOffset: error === "NONE" ? 0 : -1 });
    });
    this.sender.onResponse(request, responseOf(rows), this.nowMs);
  }

  setLeader(partition: number, leader: number, leaderEpoch: number): void {
    this.partitions[partition] = { ...this.partitions[partition]!, leader, leaderEpoch };
    this.sender.onMetadata(this.nowMs);
  }

  results(): string[] {
    return Array.from({ length: this.recordCount }, (_, value) => {
      const outcome = this.outcomes.get(value);
      if (outcome === undefined) return "pending";
      return outcome.ok ? "ok" : `${outcome.failure.error} ${outcome.failure.sideEffects}`;
    });
  }
}

function responseOf(rows: ProduceResponse["responses"][number]["partitionResponses"]): CallResult<ProduceResponse> {
  const body = newProduceResponse({ responses: [{ name: "", topicId: TOPIC_ID, partitionResponses: rows }] });
  return { ok: true, body, servedBy: 1 };
}

const partitionsOf = ({ batches }: SenderRequest) => Array.from(batches.values(), ({ delivery }) => delivery.partition);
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
  harness.submit(1, 1, { size: 20_000 });
  expect(harness.poll(0, 16)).toHaveLength(1);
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

/** A replicated partition with Kafka's duplicate detection: it remembers each producer's last five batches. */
class ModelPartition {
  leaderEpoch = 0;
  leader: number;
  readonly log: number[] = [];
  readonly #producers = new Map<number, { sequence: number; count: number; offset: number }[]>();

  constructor(leader: number) {
    this.leader = leader;
  }

  append(node: number, index: number, bytes: Uint8Array, values: readonly number[]) {
    const reject = (error: ErrorName, more = {}) =>
      newPartitionResponse({ index, errorCode: errorCode(error), baseOffset: -1, ...more });
    const currentLeader = { leaderId: this.leader, leaderEpoch: this.leaderEpoch };
    if (node !== this.leader) return reject("NOT_LEADER_OR_FOLLOWER", { currentLeader });
    if (values.some(isInvalid)) return reject("INVALID_RECORD");
    const meta = readBatchMetadata(bytes);
    if (isBatchError(meta)) throw new Error("the batch is malformed");
    const batches = this.#producers.get(meta.producerId) ?? [];
    const duplicate = batches.find(({ sequence, count }) => sequence === meta.baseSequence && count === values.length);
    if (duplicate !== undefined) return newPartitionResponse({ index, baseOffset: duplicate.offset });
    const last = batches.at(-1);
    if (last !== undefined && meta.baseSequence !== last.sequence + last.count)
      return reject("OUT_OF_ORDER_SEQUENCE_NUMBER");
    const offset = this.log.push(...values) - values.length;
    const batch = { sequence: meta.baseSequence, count: values.length, offset };
    this.#producers.set(meta.producerId, [...batches.slice(-4), batch]);
    return newPartitionResponse({ index, baseOffset: offset });
  }
}

const isInvalid = (value: number) => value % 53 === 52;

/** Writes while requests and responses are lost or delayed, and leaders move ahead of the metadata. */
function simulate(seed: number, timeoutMs: number) {
  const random = seededRandom(seed);
  const below = (end: number) => randomBelow(random, end);
  const harness = new Harness(6);
  const models = harness.partitions.map(({ leader }) => new ModelPartition(leader));
  const events = new Map<number, (() => void)[]>();
  const later = (delayMs: number, event: () => void) => {
    const atMs = harness.nowMs + 10 * (1 + Math.floor(delayMs / 10));
    events.set(atMs, [...(events.get(atMs) ?? []), event]);
  };
  const send = (request: SenderRequest) => {
    const batches = Array.from(request.batches.values(), ({ delivery, bytes, queue }) => {
      const values = queue.batch!.records.map(({ value }) => (value as Buffer).readUInt32BE());
      return { index: delivery.partition, bytes, values };
    });
    const arrive = () =>
      batches.map(({ index, bytes, values }) => models[index]!.append(request.node, index, bytes, values));
    const end = (result: CallResult<ProduceResponse>) => harness.sender.onResponse(request, result, harness.nowMs);
    const fault = below(10);
    if (fault === 0) return later(0, () => end({ ok: false, reason: "refused" }));
    if (fault > 3)
      return later(below(30), () => {
        const response = responseOf(arrive());
        later(below(10) === 0 ? 200 : 0, () => end(response));
      });
    // The request is lost, only its response is, or it arrives long after the connection has closed.
    if (fault > 1) later(fault === 2 ? 0 : below(400), arrive);
    later(below(40), () => end({ ok: false, reason: "disconnected" }));
  };
  for (let step = 0; step < 100 || !harness.sender.isIdle || events.size > 0; step++) {
    if (step > 10_000) throw new Error(`seed ${seed} makes no progress`);
    if (step < 100) harness.submit(below(6), 1 + below(4), { timeoutMs });
    if (step < 100 && below(8) === 0) {
      const partition = below(6);
      const model = models[partition]!;
      model.leader = 1 + below(3);
      model.leaderEpoch++;
      later(below(100), () => harness.setLeader(partition, model.leader, model.leaderEpoch));
    }
    harness.poll(0, below(20)).forEach(send);
    harness.nowMs += 10;
    for (const event of events.get(harness.nowMs) ?? []) event();
    events.delete(harness.nowMs);
  }
  harness.poll();
  return { results: harness.results(), outcomes: harness.outcomes, logs: models.map(({ log }) => log) };
}

test.each([
  { timeoutMs: 60_000, failures: ["INVALID_RECORD none", "INVALID_RECORD possible"] },
  { timeoutMs: 150, failures: ["REQUEST_TIMED_OUT none", "REQUEST_TIMED_OUT possible"] },
])(
  "PR1 PR5 no loss, duplicate or reordering under faults, with a timeout of $timeoutMs ms",
  ({ timeoutMs, failures }) => {
    const seen = new Set<string>();
    for (let seed = 1; seed <= 20; seed++) {
      const { results, outcomes, logs } = simulate(seed, timeoutMs);
      const offsets = new Map(logs.flatMap((log) => log.map((value, offset) => [value, offset] as const)));
      expect(offsets.size, `duplicates with seed ${seed}`).toBe(logs.flat().length);
      const problem = results.filter((result, value) => {
        const outcome = outcomes.get(value);
        if (outcome?.ok === true) return offsets.get(value) !== outcome.firstOffset;
        if (result === "INVALID_RECORD none") return !isInvalid(value);
        return outcome === undefined || (outcome.failure.sideEffects === "none" && offsets.has(value));
      });
      expect(problem, `wrong outcomes with seed ${seed}`).toEqual([]);
      for (const log of logs) {
        const acknowledged = log.filter((value) => results[value] === "ok");
        expect(acknowledged, `order with seed ${seed}`).toEqual(acknowledged.toSorted((a, b) => a - b));
      }
      for (const result of results) seen.add(result);
    }
    expect([...seen]).toEqual(expect.arrayContaining(["ok", ...failures]));
    if (timeoutMs > 1_000) expect(seen.size).toBe(3);
  },
);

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
