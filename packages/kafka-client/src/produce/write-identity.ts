/**
 * Writing once, though the request comes again: the caller says who it is, and the partitions' leaders know what they have taken (KIP-98). Their memory
 * is that of idempotent producers: replicated, kept over restarts, for `producer.id.expiration.ms` (a day), the newest 100,000 per partition.
 *
 * - `Idempotency-Key`: for people and for programs that repeat a request as it was. The key names the request.
 * - `Producer-Id`, `Producer-Epoch`, `Producer-Seq`: for programs that write a row of requests to one partition. Gaps and older epochs are refused.
 */
import { createHash } from "node:crypto";
import type { Engine } from "@vitrine/engine";
import { ApiKey, newDescribeProducersRequest } from "@vitrine/protocol/types";
import { type Failure, failureOf } from "../failure.ts";
import type { NewRecord } from "./new-record.ts";
import type { Delivery, ProduceOutcome } from "./producer.ts";
import type { BatchIdentity } from "./send-batch.ts";

export type WriteIdentity =
  | { readonly kind: "key"; readonly name: string; readonly producerId: number }
  | {
      readonly kind: "producer";
      readonly name: string;
      readonly producerId: number;
      readonly epoch: number;
      readonly sequence: number;
    };

/** What the leader is told of the records that go to one partition. */
export function batchIdentity(identity: WriteIdentity, records: readonly NewRecord[]): BatchIdentity {
  const { producerId } = identity;
  if (identity.kind === "producer")
    return { producerId, producerEpoch: identity.epoch, baseSequence: identity.sequence };
  // Another body under the same key begins at another number, and is refused as a gap.
  const hash = createHash("sha256");
  for (const { key, value } of records)
    for (const part of [key, value]) hash.update(part === null ? "-" : `${part.length} `).update(part ?? "");
  return { producerId, producerEpoch: 0, baseSequence: hash.digest().readUInt32BE() >>> 1 };
}

/** What a leader's refusal means to whoever said who it is. */
export async function explainRefusal(
  engine: Engine,
  identity: WriteIdentity,
  delivery: Delivery,
  outcome: ProduceOutcome & { readonly ok: false },
): Promise<Failure> {
  const { failure } = outcome;
  const { error } = failure;
  if (failure.sideEffects !== "none") return failure;
  if (error !== "OUT_OF_ORDER_SEQUENCE_NUMBER" && error !== "INVALID_PRODUCER_EPOCH") return failure;
  const place = `${delivery.topic.name}-${delivery.partition}`;
  if (identity.kind === "key")
    return failureOf(error, `${place} has taken other records under the key ${identity.name}; nothing was written`, {
      topic: delivery.topic.name,
      partition: delivery.partition,
      reason: { kind: "identity-reused", name: identity.name },
    });
  const known = await lastOf(engine, delivery, identity.producerId);
  if (error === "INVALID_PRODUCER_EPOCH")
    return failureOf(
      error,
      `producer ${identity.name} writes to ${place} in epoch ${known?.epoch ?? "of a newer run"} by now; nothing was written`,
      { reason: { kind: "newer-run" }, ...(known === null ? {} : { producerEpoch: known.epoch }) },
    );
  const expected = known === null ? null : known.epoch < identity.epoch ? 0 : known.next;
  return failureOf(
    error,
    `${place} expects record ${expected ?? "another"} of producer ${identity.name}, and these begin with ${identity.sequence}; nothing was written`,
    { reason: { kind: "records-missing" }, ...(expected === null ? {} : { expectedProducerSeq: expected }) },
  );
}

/** What the partition's leader remembers of a producer. */
async function lastOf(engine: Engine, { topic, partition }: Delivery, producerId: number) {
  const node = engine.topicById(topic.topicId)?.partitions[partition]?.leader ?? -1;
  if (node < 0) return null;
  const body = newDescribeProducersRequest({ topics: [{ name: topic.name, partitionIndexes: [partition] }] });
  const result = await engine.call(ApiKey.DescribeProducers, body, { to: { node }, timeoutMs: 2_000 });
  const producers = result.ok ? (result.body.topics[0]?.partitions[0]?.activeProducers ?? []) : [];
  const found = producers.find((producer) => producer.producerId === producerId);
  return found ? { epoch: found.producerEpoch, next: found.lastSequence < 0 ? 0 : found.lastSequence + 1 } : null;
}

/** Upper half of the ids that a number holds exactly; the controller counts its own from 0. */
export function producerIdOf(...parts: readonly string[]): number {
  const digest = createHash("sha256").update(JSON.stringify(parts)).digest();
  return 2 ** 52 + (digest.readUIntBE(0, 6) * 16 + (digest[6]! & 15));
}
