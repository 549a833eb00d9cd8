import { errorFromCode, type ErrorName } from "@vitrine/core";
import { runningMs } from "@vitrine/core/running-time";
import type { CallFailure, Engine } from "@vitrine/kafka-client/engine";
import { ApiKey, missingProducersOf, newDescribeProducersRequest, withProducerFilter } from "@vitrine/protocol/types";
import { pollUntil } from "../retry.ts";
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
  /** It never wrote to the partition, or its state has expired or was dropped early. */
  | { readonly kind: "unknown"; readonly mayHaveForgotten: boolean }
  /** The cluster does not support or allow the lookup. */
  | { readonly kind: "unavailable" }
  | { readonly kind: "timed-out" };

/** The state that a partition's leader has for a producer. Retries until `deadline`, by `runningMs()`. */
export async function lookUpProducer(
  engine: Engine,
  { topic, partition }: Delivery,
  producerId: number,
  deadline: number,
): Promise<ProducerLookup> {
  const topics = [{ name: topic.name, partitionIndexes: [partition] }];
  const request = withProducerFilter(newDescribeProducersRequest({ topics }), producerId);
  const attempt = async (): Promise<ProducerLookup | null> => {
    const node = engine.topicById(topic.topicId)?.partitions[partition]?.leader ?? -1;
    const timeoutMs = Math.ceil(Math.min(REQUEST_MS_MAX, deadline - runningMs()));
    if (node < 0) engine.refreshMetadata([topic.name], "retry");
    if (node < 0 || timeoutMs <= 0) return null;
    const result = await engine.call(ApiKey.DescribeProducers, request, { to: { node }, timeoutMs });
    const row = result.ok ? result.body.topics[0]?.partitions[0] : undefined;
    if (UNAVAILABLE.has(result.ok ? errorFromCode(row?.errorCode ?? -1).name : result.reason))
      return { kind: "unavailable" };
    if (row?.errorCode !== 0) return null;
    const found = row.activeProducers.find((producer) => producer.producerId === producerId);
    return found
      ? { kind: "known", epoch: found.producerEpoch, lastSequence: found.lastSequence }
      : { kind: "unknown", mayHaveForgotten: missingProducersOf(row).mayHaveForgotten };
  };
  const options = { timeoutMs: deadline - runningMs(), backoffMs: RETRY_MS, wakeOn: engine };
  return (await pollUntil(attempt, options)) ?? { kind: "timed-out" };
}
