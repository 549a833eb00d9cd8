/** Builds the messages for failed writes: the leader, the ISR, unresponsive brokers and the state of the quorum. */
import type { ErrorName } from "@vitrine/core";
import type { PartitionInfo } from "@vitrine/kafka-client/engine";
import { type Failure, type FailureDetails, type FailureContext, failureOf } from "../failure.ts";
import { userOf } from "../metadata/authorization.ts";
import type { ClusterMetadata, Delivery } from "./delivery.ts";
import { maxMessageBytesOf } from "./new-record.ts";

/** Brokers contact the gateway every second. One that has not for this long is reported as not responding. */
const SILENT_MS = 1_500;

/** Describes a partition's state, for the end of an error message. */
export function partitionState(cluster: ClusterMetadata, topic: string, partition: number): string {
  const outage = cluster.outage();
  // During an outage, the cached leaders are stale.
  if (outage !== null) return outage.reason;
  const info = cluster.topic(topic)?.partitions[partition];
  if (info === undefined) return "the partition's leader is unknown";
  const silent = silentOf(cluster, info);
  const parts = [
    info.leader === -1
      ? `${topic}-${partition} has no leader; its ISR is [${info.isr.join(",")}]`
      : `${topic}-${partition} is led by broker ${info.leader} at epoch ${info.leaderEpoch}, ISR [${info.isr.join(",")}]`,
  ];
  if (silent.length > 0) parts.push(`${brokers(silent)} ${silent.length === 1 ? "is" : "are"} not responding`);
  if (!cluster.hasQuorum())
    parts.push(
      "the controller quorum is lost, so no leader can be elected and no ISR can shrink " +
        "until a majority of the controllers is available",
    );
  return parts.join("; ");
}

function silentOf(cluster: ClusterMetadata, info: PartitionInfo): number[] {
  // A broker has contact with the others only when it sends them requests, so it cannot detect an unresponsive one.
  const ages = cluster.selfId === null ? cluster.ages() : null;
  return info.replicas.filter((id) => {
    const broker = cluster.broker(id);
    return broker === undefined || broker.fenced || (ages?.get(id) ?? 0) > SILENT_MS;
  });
}

function brokers(ids: readonly number[]): string {
  return ids.length === 1 ? `broker ${ids[0]}` : `brokers ${ids.slice(0, -1).join(", ")} and ${ids.at(-1)}`;
}

/** The context of a failure that concerns one partition. */
export function partitionContext(cluster: ClusterMetadata, topic: string, partition: number): FailureContext {
  const info = cluster.topic(topic)?.partitions[partition];
  return info === undefined
    ? { topic, partition }
    : {
        topic,
        partition,
        leader: info.leader,
        leaderEpoch: info.leaderEpoch,
        isr: info.isr,
        replicas: info.replicas,
        quorum: cluster.hasQuorum(),
      };
}

function partitionFailure(
  cluster: ClusterMetadata,
  delivery: Delivery,
  error: ErrorName,
  detail: string,
  details: FailureDetails = {},
): Failure {
  const name = delivery.topic.name;
  return failureOf(error, detail, { ...partitionContext(cluster, name, delivery.partition), ...details });
}

/** The deadline passed while the records were queued or had no leader, so nothing was written. */
export function notSentInTime(cluster: ClusterMetadata, delivery: Delivery): Failure {
  const { topic, partition, timeoutMs } = delivery;
  const leaderless = cluster.topic(topic.name)?.partitions[partition]?.leader === -1;
  return partitionFailure(
    cluster,
    delivery,
    leaderless ? "LEADER_NOT_AVAILABLE" : "REQUEST_TIMED_OUT",
    `nothing was written within ${timeoutMs} ms: ${partitionState(cluster, topic.name, partition)}`,
    { sideEffects: "none" },
  );
}

/** The leader has the records, or may have them, and did not confirm in time. */
export function notConfirmedInTime(cluster: ClusterMetadata, delivery: Delivery): Failure {
  const { topic, partition, timeoutMs, acks } = delivery;
  const awaited =
    acks === "all" ? "too few in-sync replicas acknowledged the write" : "the leader did not acknowledge the write";
  const info = cluster.topic(topic.name);
  const minIsr = info?.minInsyncReplicas ?? 1;
  const isTooSmall = acks === "all" && (info?.partitions[partition]?.isr.length ?? minIsr) < minIsr;
  const wanted = isTooSmall ? `; min.insync.replicas is ${minIsr}` : "";
  return partitionFailure(
    cluster,
    delivery,
    "REQUEST_TIMED_OUT",
    `${awaited} within ${timeoutMs} ms: ${partitionState(cluster, topic.name, partition)}${wanted}. The records may have been written`,
  );
}

/** The connection to the leader broke, or the leader changed, before the response. */
export function responseLost(cluster: ClusterMetadata, delivery: Delivery, node: number): Failure {
  const { topic, partition } = delivery;
  return partitionFailure(
    cluster,
    delivery,
    "NETWORK_EXCEPTION",
    `broker ${node} disconnected or lost leadership before it responded: ` +
      `${partitionState(cluster, topic.name, partition)}. The records may have been written`,
    { leader: cluster.topic(topic.name)?.partitions[partition]?.leader ?? -1 },
  );
}

/** A retry was rejected, but the earlier attempt, whose response was lost, may have been written. */
export function rejectedAfterUnknown(
  cluster: ClusterMetadata,
  delivery: Delivery,
  { error, retriable }: Failure,
): Failure {
  const name = `${delivery.topic.name}-${delivery.partition}`;
  const detail = `a write to ${name} was not confirmed, and its retry was rejected with ${error}. The records may have been written`;
  return partitionFailure(cluster, delivery, error, detail, { retriable, sideEffects: "possible" });
}

export function batchTooLarge(cluster: ClusterMetadata, delivery: Delivery, error: ErrorName, bytes: number): Failure {
  const { topic, partition } = delivery;
  const maxMessageBytes = maxMessageBytesOf(cluster.topic(topic.name) ?? topic);
  const detail =
    `the batch for partition ${partition} of topic ${topic.name} has about ${bytes} bytes, more than ` +
    "max.message.bytes of the topic allows; raise that setting, or write smaller records";
  return partitionFailure(cluster, delivery, error, detail, { reason: { kind: "batch-too-large" }, maxMessageBytes });
}

/** An error in the leader's response, with the leader's message if it sent one. */
export function rejectedByLeader(
  cluster: ClusterMetadata,
  delivery: Delivery,
  error: ErrorName,
  message: string | null,
): Failure {
  const { topic, partition } = delivery;
  const current = cluster.topic(topic.name);
  const name = `${topic.name}-${partition}`;
  switch (error) {
    case "NOT_ENOUGH_REPLICAS":
    case "NOT_ENOUGH_REPLICAS_AFTER_APPEND": {
      const written =
        error === "NOT_ENOUGH_REPLICAS" ? "nothing was written" : "the records were written, but to too few replicas";
      const minIsr = current?.minInsyncReplicas;
      const required = minIsr === undefined ? "more in-sync replicas are required" : `min.insync.replicas is ${minIsr}`;
      const detail = `${name} has ISR [${current?.partitions[partition]?.isr.join(",") ?? ""}], ${required}; ${written}`;
      return partitionFailure(
        cluster,
        delivery,
        error,
        detail,
        minIsr === undefined ? {} : { minInsyncReplicas: minIsr },
      );
    }
    case "TOPIC_AUTHORIZATION_FAILED":
      return partitionFailure(
        cluster,
        delivery,
        error,
        `${userOf(cluster)} is not authorized to write to ${topic.name}`,
      );
    case "KAFKA_STORAGE_ERROR": {
      // Kafka has one error for a broken disk and a full one. Only the message distinguishes them.
      const isFull = message?.includes("full") === true;
      const details: FailureDetails = isFull
        ? { retriable: false, sideEffects: "none", reason: { kind: "disk-full" } }
        : {};
      return partitionFailure(cluster, delivery, error, message ?? `${name}: disk error on the leader`, details);
    }
    default: {
      const detail = message ?? `${name}: ${error}; ${partitionState(cluster, topic.name, partition)}`;
      return partitionFailure(cluster, delivery, error, detail);
    }
  }
}
