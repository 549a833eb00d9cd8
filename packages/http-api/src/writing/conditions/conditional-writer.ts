/** Checks a topic's other partitions, and then has one leader decide a batch of conditional writes (GW5 to GW9). */
import { Backoff, conditionUndecided, isLoadingKeys, KafkaError, KeyStates } from "@vitrine/kafka-client";
import {
  type Delivery,
  type Failure,
  type NewRecord,
  type PartitionStates,
  UNAVAILABLE_MS,
} from "@vitrine/kafka-client";
import { type ProduceOutcome, type Producer, retry, unknownTopic, WITHDRAWN } from "@vitrine/kafka-client";
import type { Engine } from "@vitrine/kafka-client/engine";
import type { CleanupPolicy } from "../placement/cleanup-policy.ts";
import { type ConditionalWrite, expecting, latestFirst, planWrite, probeOf } from "./condition-plan.ts";
import { decidingPartition, isVersionOf } from "./write-condition.ts";

/** Most transactions end within this time. */
const UNDECIDED_WAIT_MS = 5_000;

export interface ConditionalBatch {
  readonly delivery: Delivery;
  readonly writes: readonly ConditionalWrite[];
  /** Whether `send` has a caller's identity, under which an earlier request may have stored the batch. */
  readonly isIdempotent: boolean;
  readonly send: (delivery: Delivery, records: readonly NewRecord[]) => Promise<ProduceOutcome>;
}

/** A conditional write may be stored in another partition than planned, and with a later timestamp. */
export type WriteOutcome = ProduceOutcome & {
  readonly partition?: number;
  readonly timestampMs?: number;
};

export function isConditionFailure(outcome: ProduceOutcome): boolean {
  return kindOf(outcome) === "mismatch" || kindOf(outcome) === "undecided";
}

const kindOf = (outcome: ProduceOutcome) => (outcome.ok ? undefined : outcome.failure.reason?.kind);

export class ConditionalWriter {
  readonly #engine: Engine;
  readonly #policy: CleanupPolicy;
  readonly #producer: Producer;
  readonly #states: KeyStates;

  constructor(engine: Engine, policy: CleanupPolicy, producer: Producer) {
    this.#engine = engine;
    this.#policy = policy;
    this.#producer = producer;
    this.#states = new KeyStates(engine);
  }

  /** Stores all writes or none. Returns the outcome of each, or one failure. Only a single write waits and retries. */
  async write(batch: ConditionalBatch): Promise<WriteOutcome[]> {
    const deadlineMs = performance.now() + batch.delivery.timeoutMs;
    let backoff: Backoff | undefined;
    for (;;) {
      const outcomes = await this.#attempt(batch, deadlineMs).catch((error: unknown): WriteOutcome[] => {
        if (error instanceof KafkaError) return [{ ok: false, failure: error.failure }];
        throw error;
      });
      if (batch.writes.length > 1 || kindOf(outcomes[0]!) !== "undecided") return outcomes;
      backoff ??= new Backoff({ timeoutMs: Math.min(UNDECIDED_WAIT_MS, deadlineMs - performance.now()) });
      if (!(await backoff.wait())) return outcomes;
    }
  }

  async #attempt(batch: ConditionalBatch, deadlineMs: number): Promise<WriteOutcome[]> {
    const { writes } = batch;
    const startMs = performance.now();
    let isUnavailable = false;
    const isAbandoned = () =>
      isUnavailable && performance.now() - startMs >= UNAVAILABLE_MS && batch.delivery.shouldWithdraw?.() === true;
    const lookUp = () =>
      this.#lookUp(batch).catch((error: unknown) => {
        isUnavailable ||= error instanceof KafkaError && !isLoadingKeys(error.failure);
        if (!isAbandoned()) throw error;
      });
    const found = await retry(lookUp, { timeoutMs: deadlineMs - startMs, wakeOn: this.#engine });
    if (!found || isAbandoned()) return [{ ok: false, failure: WITHDRAWN }];
    const { topic, partition, states } = found;
    const target = { topic, partition, isStamped: states !== null && (await this.#policy.usesLogAppendTime(topic)) };
    const plans = writes.map((write, at): NewRecord | Failure => {
      if (decidingPartition(topic, write.record.key!, write.condition) !== partition)
        return conditionUndecided(topic.name, "added-partitions");
      if (states !== null) return planWrite(target, write, states[at]!);
      return expecting(topic, write, write.condition === "no-value" ? null : write.condition);
    });
    // In whole seconds, because only writes with the same timeout share a batch.
    const leftMs = Math.max(1, Math.ceil((deadlineMs - performance.now()) / 1_000)) * 1_000;
    const delivery = { ...batch.delivery, topic, partition, timeoutMs: Math.min(batch.delivery.timeoutMs, leftMs) };
    const failure = plans.find((plan) => "error" in plan);
    const records = plans as NewRecord[];
    // Before partitions were added, an earlier attempt to create the key went to another one.
    const probed = new Set(writes[0]!.condition === "no-value" ? states?.[0]!.keys() : []);
    if (failure !== undefined) probed.add(partition);
    const outcome: WriteOutcome =
      (batch.isIdempotent ? await earlierOutcome(batch, delivery, probed) : null) ??
      (failure === undefined ? await batch.send(delivery, records) : { ok: false, failure });
    // The key changed after the lookup. Its current version may be in another partition, so look it up again.
    const isPartial = failure === undefined && states !== null && kindOf(outcome) === "mismatch";
    if (isPartial) return [{ ok: false, failure: conditionUndecided(topic.name, "repeated") }];
    if (!outcome.ok) return [outcome];
    if (states !== null && !target.isStamped)
      await Promise.all(writes.map((one, at) => this.#deleteHidden(delivery, one, states[at]!)));
    return records.map(({ timestampMs }, at) => {
      return { partition, timestampMs, ...outcome, firstOffset: outcome.firstOffset + at };
    });
  }

  /** `states` is null in the usual case: no other partition has any of the keys, so the leader decides alone. */
  async #lookUp({ delivery, writes }: ConditionalBatch) {
    const topic = this.#engine.topicById(delivery.topic.topicId) ?? unknownTopic(this.#engine, delivery.topic.name);
    const keys = writes.map(({ record }) => record.key!);
    const partition = decidingPartition(topic, keys[0]!, writes[0]!.condition);
    const isUsual =
      writes.every(({ condition }) => condition === "no-value" || isVersionOf(topic, condition)) &&
      (await this.#states.of(topic, keys, partition)).every(({ size }) => size === 0);
    return { topic, partition, states: isUsual ? null : await this.#states.of(topic, keys, null) };
  }

  /**
   * Copies a tombstone to partitions with older values, at their timestamps so that it hides no later write (GW7). The
   * key is deleted even if a copy fails, because the tombstone stays for as long as it hides a value (PG6).
   */
  async #deleteHidden(delivery: Delivery, write: ConditionalWrite, states: PartitionStates): Promise<void> {
    if (write.record.value !== null) return;
    const hidden = latestFirst(states).filter(
      (one, at) => at > 0 && !one.isTombstone && one.partition !== delivery.partition,
    );
    const copies = hidden.map(({ partition, timestampMs, ...version }) => {
      const copy = { ...expecting(delivery.topic, write, version), timestampMs };
      return this.#producer.send({ ...delivery, partition, shouldWithdraw: undefined }, [copy]);
    });
    await Promise.all(copies);
  }
}

/** Null if none of these partitions has stored the batch. */
async function earlierOutcome({ writes, send }: ConditionalBatch, delivery: Delivery, partitions: Iterable<number>) {
  for (const partition of partitions) {
    const outcome = await send({ ...delivery, partition }, probeOf(delivery.topic, writes));
    if (!isConditionFailure(outcome)) return { ...outcome, partition };
  }
  return null;
}
