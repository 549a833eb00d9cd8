/** Builds the messages for failed writes: the leader, the ISR, unresponsive brokers and the state of the quorum. */
import type { ErrorName } from "@vitrine/core";
import type { Engine, PartitionInfo } from "@vitrine/engine";
import { type Failure, type FailureDetails, type FailureFacts, failureOf } from "../failure.ts";
import type { Delivery } from "./producer.ts";

/** A broker speaks to the gateway every second; one not heard of for this long is called silent. */
const SILENT_MS = 1_500;

/** State of a partition as one or two sentences, for the end of a `detail`. */
export function partitionState(engine: Engine, topic: string, partition: number): string {
  const outage = engine.outage?.() ?? null;
  // What is known of leaders is of before, and says nothing about the cluster.
  if (outage !== null) return outage.reason;
  const info = engine.topic(topic)?.partitions[partition];
  if (info === undefined) return "the partition's leader is unknown";
  const silent = silentOf(engine, info);
  const sentences = [
    info.leader === -1
      ? `${topic}-${partition} has no leader; its ISR is [${info.isr.join(",")}]`
      : `${topic}-${partition} is led by broker ${info.leader} at epoch ${info.leaderEpoch}, ISR [${info.isr.join(",")}]`,
  ];
  if (silent.length > 0) sentences.push(`${brokers(silent)} ${silent.length === 1 ? "is" : "are"} not responding`);
  if (!engine.hasQuorum())
    sentences.push(
      "the controller quorum is lost, so no leader can be elected and no ISR can shrink " +
        "until a majority of the controllers is available",
    );
  return sentences.join("; ");
}

function silentOf(engine: Engine, info: PartitionInfo): number[] {
  // A broker hears the others only when it asks them something: there a long time says nothing about them.
  const ages = engine.selfId === null ? engine.ages() : null;
  return info.replicas.filter((id) => {
    const broker = engine.broker(id);
    return broker === undefined || broker.fenced || (ages?.get(id) ?? 0) > SILENT_MS;
  });
}

function brokers(ids: readonly number[]): string {
  return ids.length === 1 ? `broker ${ids[0]}` : `brokers ${ids.slice(0, -1).join(", ")} and ${ids.at(-1)}`;
}

/** Facts that a failure about one partition carries. */
export function partitionFacts(engine: Engine, topic: string, partition: number): FailureFacts {
  const info = engine.topic(topic)?.partitions[partition];
  return info === undefined
    ? { topic, partition }
    : {
        topic,
        partition,
        leader: info.leader,
        leaderEpoch: info.leaderEpoch,
        isr: info.isr,
        replicas: info.replicas,
        quorum: engine.hasQuorum(),
      };
}

function about(
  engine: Engine,
  delivery: Delivery,
  error: ErrorName,
  detail: string,
  details: FailureDetails = {},
): Failure {
  const name = delivery.topic.name;
  return failureOf(error, detail, { ...partitionFacts(engine, name, delivery.partition), ...details });
}

/** The deadline passed while the records still waited for their turn or for a leader: nothing was written. */
export function notSentInTime(engine: Engine, delivery: Delivery): Failure {
  const { topic, partition, timeoutMs } = delivery;
  const leaderless = engine.topic(topic.name)?.partitions[partition]?.leader === -1;
  return about(
    engine,
    delivery,
    leaderless ? "LEADER_NOT_AVAILABLE" : "REQUEST_TIMED_OUT",
    `nothing was written within ${timeoutMs} ms: ${partitionState(engine, topic.name, partition)}`,
    { sideEffects: "none" },
  );
}

/** The leader has the records, or may have them, and did not confirm in time. */
export function notConfirmedInTime(engine: Engine, delivery: Delivery): Failure {
  const { topic, partition, timeoutMs, acks } = delivery;
  const whom =
    acks === "all" ? "too few in-sync replicas acknowledged the write" : "the leader did not acknowledge the write";
  const info = engine.topic(topic.name);
  const minIsr = info?.minInsyncReplicas ?? 1;
  const isTooSmall = acks === "all" && (info?.partitions[partition]?.isr.length ?? minIsr) < minIsr;
  const wanted = isTooSmall ? `; min.insync.replicas is ${minIsr}` : "";
  return about(
    engine,
    delivery,
    "REQUEST_TIMED_OUT",
    `${whom} within ${timeoutMs} ms: ${partitionState(engine, topic.name, partition)}${wanted}. The records may have been written`,
  );
}

/** The connection to the leader broke, or the leader changed, before the answer. */
export function answerLost(engine: Engine, delivery: Delivery, node: number): Failure {
  const { topic, partition } = delivery;
  return about(
    engine,
    delivery,
    "NETWORK_EXCEPTION",
    `broker ${node} disconnected or lost leadership before it responded: ` +
      `${partitionState(engine, topic.name, partition)}. The records may have been written`,
    { leader: engine.topic(topic.name)?.partitions[partition]?.leader ?? -1 },
  );
}

/** A retry was rejected, which says nothing about the attempt whose response was lost. */
export function rejectedAfterUnknown(engine: Engine, delivery: Delivery, { error, retriable }: Failure): Failure {
  const place = `${delivery.topic.name}-${delivery.partition}`;
  const detail = `a write to ${place} was not confirmed, and its retry was rejected with ${error}. The records may have been written`;
  return about(engine, delivery, error, detail, { retriable, sideEffects: "possible" });
}

export interface Refusal {
  readonly error: ErrorName;
  /** The leader's own words. */
  readonly message: string | null;
  /** Size of the batch. */
  readonly bytes: number;
  /** Asked for only where it decides. */
  readonly minIsr: number | null;
}

/** A Kafka error of the leader's answer. */
export function refusedByLeader(engine: Engine, delivery: Delivery, refusal: Refusal): Failure {
  const { error, message, bytes, minIsr } = refusal;
  const { topic, partition } = delivery;
  const info = engine.topic(topic.name)?.partitions[partition];
  const place = `${topic.name}-${partition}`;
  const config = engine.topic(topic.name)?.config;
  switch (error) {
    case "NOT_ENOUGH_REPLICAS":
    case "NOT_ENOUGH_REPLICAS_AFTER_APPEND": {
      const written =
        error === "NOT_ENOUGH_REPLICAS" ? "nothing was written" : "the records were written, but to too few replicas";
      const wanted = minIsr === null ? "more in-sync replicas are required" : `min.insync.replicas is ${minIsr}`;
      const extra = minIsr === null ? {} : { minInsyncReplicas: minIsr };
      return about(
        engine,
        delivery,
        error,
        `${place} has ISR [${info?.isr.join(",") ?? ""}], ${wanted}; ${written}`,
        extra,
      );
    }
    case "MESSAGE_TOO_LARGE":
    case "RECORD_LIST_TOO_LARGE":
      return about(
        engine,
        delivery,
        error,
        `the batch for ${place} has about ${bytes} bytes, more than max.message.bytes of the topic allows`,
        {
          reason: { kind: "batch-too-large" },
          maxMessageBytes: Number(config?.get("max.message.bytes") ?? 1_048_588),
        },
      );
    case "TOPIC_AUTHORIZATION_FAILED":
      return about(engine, delivery, error, `this server's Kafka user is not authorized to write to ${topic.name}`);
    case "KAFKA_STORAGE_ERROR": {
      // Kafka has one code for a broken disk and a full one; a broker that refuses for lack of room says so in words.
      const full = message?.includes("full") === true;
      const extra: FailureDetails = full
        ? { retriable: false, sideEffects: "none", reason: { kind: "disk-full" } }
        : {};
      return about(engine, delivery, error, message ?? `${place}: disk error on the leader`, extra);
    }
    default:
      return about(
        engine,
        delivery,
        error,
        message ?? `${place}: ${error}; ${partitionState(engine, topic.name, partition)}`,
      );
  }
}
