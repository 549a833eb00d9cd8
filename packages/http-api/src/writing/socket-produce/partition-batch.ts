/** Sends a frame's writes for one partition in as few batches as its leader accepts (WP2). */
import { failureOf, isRecordFailure } from "@vitrine/kafka-client";
import type { BatchIdentity, Delivery, NewRecord, ProduceOutcome, Producer } from "@vitrine/kafka-client";
import type { WriteOutcome } from "../conditions/conditional-writer.ts";
import type { Condition } from "../conditions/write-condition.ts";

/** The records of one write for one partition. */
export interface Part {
  readonly records: readonly NewRecord[];
  readonly condition?: Condition | undefined;
  settle(outcome: WriteOutcome): void;
}

type Send = (records: readonly NewRecord[], sequence: number) => Promise<ProduceOutcome>;

interface IdentifiedBatch {
  readonly delivery: Delivery;
  readonly records: readonly NewRecord[];
  readonly identity: BatchIdentity;
  readonly isResent: boolean;
}

/** Sends a batch that its caller may send again. Its outcome is unknown if the leader cannot recognize it (WP5). */
export async function sendRecognizably(
  producer: Producer,
  { delivery, records, identity, isResent }: IdentifiedBatch,
): Promise<ProduceOutcome> {
  const outcome = await producer.send(delivery, records, { kind: "batch", ...identity });
  if (outcome.ok) return outcome;
  const { error, sideEffects } = outcome.failure;
  const { topic, partition } = delivery;
  if (error === "OUT_OF_ORDER_SEQUENCE_NUMBER" || error === "INVALID_PRODUCER_EPOCH")
    return { ok: false, failure: unrecognized(`${topic.name}-${partition} has other batches of this producer`) };
  if (error !== "CLUSTER_AUTHORIZATION_FAILED" || sideEffects !== "none") return outcome;
  // Kafka before 2.8 requires IDEMPOTENT_WRITE for a batch with a producer id (PR10).
  if (!isResent) return producer.send(delivery, records);
  return { ok: false, failure: unrecognized("the cluster forbids idempotent writes") };
}

export function unrecognized(reason: string) {
  const message = `the write cannot be repeated safely: ${reason}. Check whether its records were written`;
  return failureOf("OUT_OF_ORDER_SEQUENCE_NUMBER", message, { retriable: false, sideEffects: "possible" });
}

export async function sendParts(all: readonly Part[], send: Send): Promise<void> {
  const batches = [all];
  let sequence = 0;
  for (let parts = batches.shift(); parts !== undefined; parts = batches.shift()) {
    const records = parts.flatMap((part) => part.records);
    const outcome = await send(records, sequence);
    if (outcome.ok) {
      sequence += records.length;
      let { firstOffset } = outcome;
      for (const part of parts) {
        part.settle({ ...outcome, firstOffset });
        firstOffset += part.records.length;
      }
    } else if (!isRecordFailure(outcome.failure)) {
      // The next sequence may be unknown, so the later batches fail too.
      for (const part of [parts, ...batches.splice(0)].flat()) part.settle({ ok: false, failure: outcome.failure });
    } else if (parts.length === 1) parts[0]!.settle(outcome);
    else {
      const others = failNamed(parts, outcome);
      const half = parts.length >> 1;
      if (others.length === parts.length) batches.unshift(parts.slice(0, half), parts.slice(half));
      else if (others.length > 0) batches.unshift(others);
    }
  }
}

/** Fails the parts with a record that the leader named, and returns the others. */
function failNamed(parts: readonly Part[], { invalidRecords = [] }: ProduceOutcome & { readonly ok: false }): Part[] {
  const failures = new Map(invalidRecords.map(({ index, failure }) => [index, failure]));
  let next = 0;
  return parts.filter((part) => {
    const own = part.records.flatMap((_, index) => {
      const failure = failures.get(next++);
      return failure === undefined ? [] : [{ index, failure }];
    });
    if (own.length > 0) part.settle({ ok: false, failure: own[0]!.failure, invalidRecords: own });
    return own.length === 0;
  });
}
