/** The queue backend for Apache Kafka. The gateway is a share consumer, and holds the locks for its workers. */
import {
  type Acknowledgement,
  type AcknowledgementResult,
  expectedProblem,
  type OpenJob,
  type Problem,
  type QueuePartition,
  throwProblem,
} from "@vitrine/api";
import type { Engine } from "@vitrine/kafka-client/engine";
import { Admin, FRESHNESS_MS, untilMetadata, waitAtMost } from "@vitrine/kafka-client";
import type { QueueBackend, QueueTarget, ReceivedJob, ReceiveOptions } from "../backend.ts";
import { keyOf, partitionsOf } from "../native/leader-call.ts";
import { decodeReceipt, type Receipt } from "../native/receipt.ts";
import { failedAcknowledgement, invalidReceipt, settleProblem, unknownQueue } from "../problems.ts";
import { StaleTargetError } from "../targets.ts";
import { type Outcome, Outcomes } from "./deliveries.ts";
import { hasOtherMembers } from "./kafka-store.ts";
import { openConsumers } from "./open-consumers.ts";
import { lockLost, unsupported } from "./problems.ts";
import { ShareConsumer } from "./share-consumer.ts";

const OUTCOMES_MIN = 50_000;
const DESCRIBE_MS = 5_000;
const CLOSE_MS = 3_000;
/** The action that succeeds again after each outcome. */
const REPEATABLE: Partial<Record<Outcome, Acknowledgement["action"]>> = {
  accepted: "accept",
  rejected: "reject",
  released: "release",
  exhausted: "release",
};
/** Kafka reports only the lag, and delays no job. */
const OTHER_COUNTS = {
  waiting: null,
  in_flight: null,
  delayed: 0,
  accepted: null,
  failed: null,
  failed_attempts: null,
  lost: null,
  oldest_age_ms: null,
};

export class KafkaBackend implements QueueBackend {
  readonly #engine: Engine;
  readonly #consumers = new Map<string, ShareConsumer>();
  readonly #outcomes = new Outcomes(OUTCOMES_MIN);
  #isClosed = false;

  constructor(engine: Engine) {
    this.#engine = engine;
  }

  get hasSessions(): boolean {
    return this.#consumers.size > 0;
  }

  async receive(target: QueueTarget, options: ReceiveOptions): Promise<readonly ReceivedJob[]> {
    const { queue } = target;
    const deadline = performance.now() + options.waitMs;
    const hasTopic = () => target.topics.some(({ id }) => this.#engine.topicById(id) !== undefined);
    if (!hasTopic() && !(await untilMetadata(this.#engine, hasTopic, performance.now() + FRESHNESS_MS)))
      throw new StaleTargetError();
    // A purge or a deletion closes the consumer, and the receive continues with a new one.
    for (let isFirst = true; !this.#isClosed; isFirst = false) {
      const change = openConsumers.pendingChange(this.#engine, queue);
      const waitMs = Math.max(0, deadline - performance.now());
      try {
        const jobs = await (change?.then(() => null) ??
          this.#consumerOf(target).receive(target, { ...options, waitMs }));
        if (jobs !== null) return jobs;
      } catch (error) {
        if (isFirst || !(error instanceof StaleTargetError)) throw error;
        throwProblem(unknownQueue(queue, `queue ${queue} or its topic was deleted during the wait`));
      }
    }
    return [];
  }

  acknowledge(queue: string, acknowledgements: readonly Acknowledgement[]): Promise<AcknowledgementResult[]> {
    const results = acknowledgements.map((acknowledgement) =>
      this.#acknowledge(queue, acknowledgement).catch((error: unknown) => {
        const problem = expectedProblem(error);
        if (problem === null) throw error;
        return failedAcknowledgement(acknowledgement.receipt, problem);
      }),
    );
    return Promise.all(results);
  }

  async returnJobs(queue: string, receipts: readonly string[]): Promise<void> {
    const reason = "The record reached no worker on its last delivery attempt.";
    await this.acknowledge(
      queue,
      receipts.map((receipt) => ({ receipt, action: "release", reason })),
    );
  }

  async partitions(target: QueueTarget): Promise<QueuePartition[]> {
    const offsets = await waitAtMost(DESCRIBE_MS, new Admin(this.#engine).shareOffsets(target.queue)).catch(() => null);
    const byKey = new Map(offsets?.map((row) => [keyOf(row.topicId, row.partition), row]));
    return partitionsOf(this.#engine, target).map(({ topic, topicId, partition }) => {
      const { startOffset = -1, lag = -1 } = byKey.get(keyOf(topicId, partition)) ?? {};
      return {
        topic,
        partition,
        start_offset: startOffset < 0 ? null : startOffset,
        lag: lag < 0 ? null : lag,
        ...OTHER_COUNTS,
      };
    });
  }

  async openJobs({ queue, topics }: QueueTarget, state: OpenJob["state"], max: number): Promise<OpenJob[]> {
    if (state === "delayed") return [];
    const hint = `GET /queues/${encodeURIComponent(queue)} shows the lag and the members`;
    if (state === "waiting") throwProblem(unsupported("Apache Kafka does not report which jobs are waiting", hint));
    if (await hasOtherMembers(new Admin(this.#engine), queue))
      throwProblem(
        unsupported("Apache Kafka does not report which jobs other gateways and share consumers hold", hint),
      );
    const jobs = openConsumers.of(this.#engine, queue).flatMap((consumer) => consumer.inFlight());
    return jobs.filter(({ topic }) => topics.some(({ name }) => name === topic)).slice(0, max);
  }

  async close(): Promise<void> {
    this.#isClosed = true;
    await waitAtMost(CLOSE_MS, Promise.all(Array.from(this.#consumers.values(), (consumer) => consumer.shutDown())));
  }

  #consumerOf(target: QueueTarget): ShareConsumer {
    const { queue } = target;
    const consumer =
      this.#consumers.get(queue) ??
      new ShareConsumer(this.#engine, target, this.#outcomes, () => this.#consumers.delete(queue));
    this.#consumers.set(queue, consumer);
    return consumer;
  }

  async #acknowledge(queue: string, acknowledgement: Acknowledgement): Promise<AcknowledgementResult> {
    const { receipt, action, delay_ms = 0 } = acknowledgement;
    const position = decodeReceipt(queue, receipt) ?? throwProblem(invalidReceipt(queue));
    if (action === "return")
      throwProblem(unsupported("Apache Kafka counts every delivery of a job", "release it instead"));
    if (delay_ms > 0)
      throwProblem(
        unsupported(
          `delay_ms cannot be ${delay_ms}: Apache Kafka cannot delay a job`,
          "release it without a delay, or extend its lock by that time and let the lock end",
        ),
      );
    const consumer = this.#consumers.get(queue);
    const delivery = consumer?.locks.deliveries.get(receipt);
    const result =
      consumer && delivery ? await consumer.acknowledge(delivery, acknowledgement) : this.#outcomes.get(receipt);
    if (typeof result === "number") return { receipt, ok: true, lock_ms: result };
    if (result !== undefined && REPEATABLE[result] === action) return { receipt, ok: true };
    return failedAcknowledgement(receipt, this.#problemAfter(result, position));
  }

  #problemAfter(outcome: Outcome | undefined, position: Receipt): Problem {
    const topic = this.#engine.topicById(position.topicId)?.name;
    if (topic === undefined) return settleProblem("stale", null);
    switch (outcome) {
      case "accepted":
      case "rejected":
      case "exhausted":
        return settleProblem("completed", { ...position, topic });
      case "stale":
        return settleProblem("stale", { ...position, topic });
      case "released":
        return lockLost("the job was released");
      case "expired":
        return lockLost("its lock has expired");
      case "lost":
        return lockLost("the broker dropped it after a leader change, a disconnect or a timeout");
      case "in_doubt":
        return lockLost("it ended after an acknowledgement whose result is unknown", true);
      case undefined:
        return lockLost("it is too old, or was issued before a restart, by another gateway or for another login");
    }
  }
}
