/** Which errors of the Kafka client a task survives. */
import { KafkaError } from "@vitrine/kafka-client";

/** Whether the operation may succeed later, or its outcome is unknown. */
export function isRetriable(error: unknown): boolean {
  return error instanceof KafkaError && (error.failure.retriable || error.failure.sideEffects !== "none");
}

/** The same for a topic that is created on demand or may be recreated, and can therefore be missing for a while. */
export function isTransient(error: unknown): boolean {
  return isRetriable(error) || (error instanceof KafkaError && error.failure.error === "UNKNOWN_TOPIC_OR_PARTITION");
}
