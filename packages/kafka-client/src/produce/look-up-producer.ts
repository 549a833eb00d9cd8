import { errorFromCode, type ErrorName } from "@vitrine/core";
import type { CallFailure, Engine } from "@vitrine/engine";
import { ApiKey, newDescribeProducersRequest } from "@vitrine/protocol/types";
import { nextMetadata } from "../metadata-wait.ts";
import type { Delivery } from "./delivery.ts";

const RETRY_MS = 50;
const REQUEST_MS_MAX = 5_000;
/** Kafka before 2.8 has no DescribeProducers, and the request needs the right to read the topic. */
const UNAVAILABLE: ReadonlySet<ErrorName | CallFailure> = new Set<ErrorName | CallFailure>([
  "unserved",
  "UNSUPPORTED_VERSION",
  "TOPIC_AUTHORIZATION_FAILED",
]);

export type ProducerLookup =
  | { readonly kind: "known"; readonly epoch: number; readonly lastSequence: number }
  /** It never wrote to the partition, or its state has expired. */
  | { readonly kind: "unknown" }
  /** This cluster does not tell us. */
  | { readonly kind: "unavailable" }
  | { readonly kind: "timed-out" };

/** The state that a partition's leader has for a producer. Retries until `deadline`, by `performance.now()`. */
export async function lookUpProducer(
  engine: Engine,
  { topic, partition }: Delivery,
  producerId: number,
  deadline: number,
): Promise<ProducerLookup> {
  const request = newDescribeProducersRequest({ topics: [{ name: topic.name, partitionIndexes: [partition] }] });
  for (let leftMs; (leftMs = deadline - performance.now()) > 0; await nextMetadata(engine, RETRY_MS)) {
    const node = engine.topicById(topic.topicId)?.partitions[partition]?.leader ?? -1;
    if (node < 0) continue;
    const timeoutMs = Math.ceil(Math.min(REQUEST_MS_MAX, leftMs));
    const result = await engine.call(ApiKey.DescribeProducers, request, { to: { node }, timeoutMs });
    const row = result.ok ? result.body.topics[0]?.partitions[0] : undefined;
    if (UNAVAILABLE.has(result.ok ? errorFromCode(row?.errorCode ?? -1).name : result.reason))
      return { kind: "unavailable" };
    if (row?.errorCode !== 0) continue;
    const found = row.activeProducers.find((producer) => producer.producerId === producerId);
    return found
      ? { kind: "known", epoch: found.producerEpoch, lastSequence: found.lastSequence }
      : { kind: "unknown" };
  }
  return { kind: "timed-out" };
}
