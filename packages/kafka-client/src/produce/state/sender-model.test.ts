/** The sender against a model of replicated partitions, with seeded faults. */
import { errorCode, type ErrorName, randomBelow, seededRandom } from "@vitrine/core";
import type { CallResult } from "@vitrine/kafka-client/engine";
import { isBatchError, readBatchMetadata } from "@vitrine/protocol/batch";
import {
  newProduceResponsePartitionProduceResponse as newPartitionResponse,
  type ProduceResponse,
} from "@vitrine/protocol/types";
import { expect, test } from "vitest";
import { Harness, responseOf } from "../../../test/sender-harness.ts";
import type { SenderRequest } from "./sender.ts";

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
