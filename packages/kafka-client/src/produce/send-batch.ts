/**
 * Sends one batch to its leader. Attempts that certainly had no effect (no leader yet, connection refused, not sent,
 * not the leader before the append) are retried until the deadline. A lost response is reported and not retried, unless
 * the batch has a producer id: the leader then detects duplicates, so every attempt can be retried.
 */
import { errorFromCode } from "@vitrine/core";
import type { ErrorName } from "@vitrine/core";
import type { CallResult, Engine, PartitionInfo, TopicInfo } from "@vitrine/engine";
import { buildBatch } from "@vitrine/protocol";
import { DUPLICATE_TAG, newProduceRequest, tagNumber } from "@vitrine/protocol/types";
import type { ProduceResponse, ProduceResponsePartitionProduceResponse } from "@vitrine/protocol/types";
import { nextMetadata } from "../metadata-wait.ts";
import type { NewRecord } from "./new-record.ts";
import type { Delivery, ProduceOutcome } from "./producer.ts";
import { answerLost, notConfirmedInTime, notSentInTime, refusedByLeader, rejectedAfterUnknown } from "./why.ts";

const PRODUCE = 0;
/** A batch stores timestamps as zig-zag differences from its first one, which must stay below 2^53. */
const TIMESTAMP_SPREAD_MS = 2 ** 52;
/** The leader's own REQUEST_TIMED_OUT says more than our silence: give it this long after its deadline. */
const ANSWER_GRACE_MS = 400;
const RETRY_MS_MIN = 10;
const RETRY_MS_MAX = 200;
/** Metadata may be without a new topic for a moment; longer than this it does not exist. */
const UNKNOWN_TOPIC_MS = 2_000;

/** Refusals before the append, that pass with newer metadata. */
const MAY_PASS: ReadonlySet<ErrorName> = new Set([
  "NOT_LEADER_OR_FOLLOWER",
  "LEADER_NOT_AVAILABLE",
  "FENCED_LEADER_EPOCH",
  "UNKNOWN_LEADER_EPOCH",
  "REPLICA_NOT_AVAILABLE",
]);
/** Of a partition that stands in our metadata: its leader is starting, or the topic is new to it. One that was deleted leaves them. */
const UNKNOWN: ReadonlySet<ErrorName> = new Set(["UNKNOWN_TOPIC_OR_PARTITION", "UNKNOWN_TOPIC_ID"]);

/** By this a leader knows a batch that is sent again (KIP-98). */
export interface BatchIdentity {
  readonly producerId: number;
  readonly producerEpoch: number;
  /** Of the first record. */
  readonly baseSequence: number;
  /** The batch counts once this transaction is committed. */
  readonly transactionalId?: string;
}

/** What an attempt came to. "again": it may go better with newer metadata; the same with a refusal to tell where it never does. */
type Step = { readonly outcome: ProduceOutcome; readonly mayPass?: boolean } | "again";

export async function sendBatch(
  engine: Engine,
  delivery: Delivery,
  records: readonly NewRecord[],
  deadline: number,
  identity: BatchIdentity | null = null,
): Promise<ProduceOutcome> {
  const { compression = "none" } = delivery;
  const firstMs = records[0]!.timestampMs;
  const far = records.find(({ timestampMs }) => Math.abs(timestampMs - firstMs) >= TIMESTAMP_SPREAD_MS);
  if (far !== undefined) {
    const message = `timestamps ${firstMs} and ${far.timestampMs} are too far apart for one batch; use milliseconds since 1970`;
    const rejection = { error: "INVALID_TIMESTAMP", message, bytes: 0, minIsr: null } as const;
    return { ok: false, failure: refusedByLeader(engine, delivery, rejection) };
  }
  const writer = identity ? { ...identity, isTransactional: "transactionalId" in identity } : {};
  const batch = buildBatch(records, { ...writer, compression });
  /** Set once an attempt ended without anybody knowing how. */
  let mayBeWritten = false;
  const started = performance.now();
  let refused: ProduceOutcome | null = null;
  const final = (outcome: ProduceOutcome): ProduceOutcome =>
    mayBeWritten && !outcome.ok && outcome.failure.sideEffects === "none"
      ? { ok: false, failure: rejectedAfterUnknown(engine, delivery, outcome.failure) }
      : outcome;
  for (let pauseMs = RETRY_MS_MIN; ; pauseMs = Math.min(pauseMs * 2, RETRY_MS_MAX)) {
    const leftMs = deadline - performance.now();
    if (leftMs <= 0) {
      if (refused !== null && !mayBeWritten) return refused;
      return { ok: false, failure: (mayBeWritten ? notConfirmedInTime : notSentInTime)(engine, delivery) };
    }
    const info = engine.topic(delivery.topic.name);
    const partition = info?.topicId === delivery.topic.topicId ? info.partitions[delivery.partition] : undefined;
    if (info !== undefined && partition !== undefined && partition.leader !== -1) {
      const step = await attempt(engine, {
        delivery,
        topic: info,
        partition,
        batch,
        leftMs,
        transactionalId: identity?.transactionalId ?? null,
      });
      if (step !== "again" && step.mayPass === true) {
        refused = step.outcome;
      } else if (step !== "again") {
        // What is refused now may have been taken before, when the answer was lost.
        const isOpen = isUnknown(step.outcome) || (mayBeWritten && mayPass(step.outcome));
        if (!identity || !isOpen) return final(step.outcome);
        mayBeWritten = true;
      }
    } else if (performance.now() - started > UNKNOWN_TOPIC_MS && partition === undefined) {
      return final({
        ok: false,
        failure: refusedByLeader(engine, delivery, {
          error: "UNKNOWN_TOPIC_OR_PARTITION",
          message: `topic ${delivery.topic.name} no longer exists`,
          bytes: 0,
          minIsr: null,
        }),
      });
    }
    await nextMetadata(engine, Math.min(pauseMs, deadline - performance.now()));
  }
}

/** Whether nobody can say if the batch was written. */
function isUnknown(outcome: ProduceOutcome): boolean {
  return !outcome.ok && outcome.failure.sideEffects === "possible" && outcome.failure.error !== "KAFKA_STORAGE_ERROR";
}

function mayPass(outcome: ProduceOutcome): boolean {
  return !outcome.ok && outcome.failure.retriable;
}

interface Attempt {
  readonly delivery: Delivery;
  readonly topic: TopicInfo;
  readonly partition: PartitionInfo;
  readonly batch: Uint8Array;
  readonly leftMs: number;
  readonly transactionalId: string | null;
}

async function attempt(engine: Engine, one: Attempt): Promise<Step> {
  const { delivery, topic, partition } = one;
  const node = partition.leader;
  const timeoutMs = Math.max(1, Math.ceil(one.leftMs));
  const request = newProduceRequest({
    transactionalId: one.transactionalId,
    // acks=0 has no answer on the wire; the caller of acks=0 does not wait, and the lane still learns when to go on.
    acks: delivery.acks === "all" ? -1 : 1,
    timeoutMs,
    topicData: [
      { name: topic.name, topicId: topic.topicId, partitionData: [{ index: delivery.partition, records: one.batch }] },
    ],
  });
  const abandon = new AbortController();
  const stop = engine.onMetadata(() => {
    if (movedOn(engine, topic, partition)) abandon.abort();
  });
  const result: CallResult<ProduceResponse> = await engine.call(PRODUCE, request, {
    to: { node },
    timeoutMs: timeoutMs + ANSWER_GRACE_MS,
    signal: abandon.signal,
  });
  stop();
  if (!result.ok) {
    if (result.reason === "refused" || result.reason === "not-sent" || result.reason === "no-controller")
      return "again";
    const lost = result.reason === "disconnected" || abandon.signal.aborted;
    return {
      outcome: { ok: false, failure: lost ? answerLost(engine, delivery, node) : notConfirmedInTime(engine, delivery) },
    };
  }
  return judge(engine, one, result.body);
}

/** A silent old leader (frozen, cut off) answers only when it is too late: once another leads, waiting for it makes no sense. */
function movedOn(engine: Engine, topic: TopicInfo, sentTo: PartitionInfo): boolean {
  const now = engine.topicById(topic.topicId)?.partitions[sentTo.partition];
  return now !== undefined && now.leader !== -1 && now.leader !== sentTo.leader && now.leaderEpoch > sentTo.leaderEpoch;
}

function judge(engine: Engine, one: Attempt, body: ProduceResponse): Step {
  const { delivery, partition } = one;
  const answer = body.responses[0]?.partitionResponses[0];
  const error = answer === undefined ? ("UNKNOWN_SERVER_ERROR" as const) : errorFromCode(answer.errorCode).name;
  if (answer !== undefined && error === "NONE")
    return {
      outcome: {
        ok: true,
        firstOffset: answer.baseOffset,
        logAppendTimeMs: answer.logAppendTimeMs < 0 ? null : answer.logAppendTimeMs,
        leader: partition.leader,
        leaderEpoch: partition.leaderEpoch,
        ...(tagNumber(answer, DUPLICATE_TAG) === null ? {} : { duplicate: true }),
      },
    };
  const appended = answer !== undefined && mayBeInLog(answer, delivery);
  const lost = (): Step => ({ outcome: { ok: false, failure: answerLost(engine, delivery, partition.leader) } });
  if (MAY_PASS.has(error)) return appended ? lost() : "again";
  // A replica that is removed while acks=all waits also reports an unknown partition.
  if (UNKNOWN.has(error)) return answer !== undefined && answer.baseOffset >= 0 ? lost() : "again";
  // Refused before the append: the producer's last transaction still gets its markers (KIP-890).
  if (error === "CONCURRENT_TRANSACTIONS") return "again";
  if (error === "REQUEST_TIMED_OUT") return { outcome: { ok: false, failure: notConfirmedInTime(engine, delivery) } };
  const message = answer?.errorMessage ?? null;
  const minIsr = MIN_ISR.has(error) ? (engine.topic(delivery.topic.name)?.minInsyncReplicas ?? null) : null;
  const refusal = { error, message, bytes: one.batch.length, minIsr };
  const failure = refusedByLeader(engine, delivery, refusal);
  const faults = (answer?.recordErrors ?? []).map(({ batchIndex, batchIndexErrorMessage }) => ({
    index: batchIndex,
    failure:
      batchIndexErrorMessage === null
        ? failure
        : refusedByLeader(engine, delivery, {
            ...refusal,
            message: `${delivery.topic.name}-${delivery.partition}: ${batchIndexErrorMessage}`,
          }),
  }));
  faults.sort((a, b) => a.index - b.index);
  const outcome: ProduceOutcome = { ok: false, failure, ...(faults.length === 0 ? {} : { faults }) };
  return error === "NOT_ENOUGH_REPLICAS" && isIsrOnItsWay(engine, partition, minIsr)
    ? { outcome, mayPass: true }
    : { outcome };
}

/** Whether enough replicas live, and only have to catch up: so it is for moments after a restart. */
function isIsrOnItsWay(engine: Engine, partition: PartitionInfo, minIsr: number | null): boolean {
  const living = partition.replicas.filter((node) => engine.broker(node)?.fenced === false);
  return minIsr !== null && living.length >= minIsr;
}

const MIN_ISR: ReadonlySet<ErrorName> = new Set(["NOT_ENOUGH_REPLICAS", "NOT_ENOUGH_REPLICAS_AFTER_APPEND"]);

/**
 * A refusal for lost leadership comes before the append, or while acks=all was waiting after it; then the records may live on at the new leader.
 * After an append Apache Kafka leaves the base offset in, and our broker leaves the current leader out, which every refusal before it carries.
 */
function mayBeInLog(answer: ProduceResponsePartitionProduceResponse, { acks }: Delivery): boolean {
  return answer.baseOffset >= 0 || (acks === "all" && answer.currentLeader.leaderEpoch < 0);
}
