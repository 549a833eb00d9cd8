/** The `produce` frames in progress on one WebSocket connection (WP3 to WP5, WP7). Each gets exactly one response. */
import {
  httpProblem,
  problemOf,
  PRODUCE_LIMITS,
  type ProduceFrame,
  rejectAs,
  type SubId,
  throwProblem,
} from "@vitrine/api";
import { principalText, producerOwner } from "@vitrine/core";
import type { TopicInfo } from "@vitrine/kafka-client/engine";
import { awaitPartitions, failureOf, producerIdOf, untilMetadata, WITHDRAWN } from "@vitrine/kafka-client";
import { bodyMemory } from "@vitrine/http-server";
import { rejectIfNeverConnected } from "../../access/attached.ts";
import { isCatchingUp, requireCaughtUp } from "../../access/catching-up.ts";
import { requireWritable } from "../../access/client-hold.ts";
import type { Services } from "../../access/principal-services.ts";
import { checkQuota } from "../../access/quota.ts";
import { readOnlyProblem } from "../../access/read-only.ts";
import { recordsExpansion } from "../../body/expansion.ts";
import { toProblem } from "../../errors/to-problem.ts";
import type { RequestContext } from "../../options.ts";
import { NO_SCHEMAS } from "../../schemas/topic-schemas.ts";
import { usesSchema } from "../../schemas/write-with-schema.ts";
import type { SubscriptionHost, SessionConnection } from "../../reading/subscriptions/session-subscriptions.ts";
import { needsPlan, planPlacement } from "../placement/placement-plan.ts";
import { hasCondition, type PartitionSender, sendConditionalParts } from "./conditional-parts.ts";
import { planFrame, randomPartition } from "./frame-plan.ts";
import { type Part, sendParts } from "./partition-batch.ts";
import { requireRetainedState, STATE_CONFIGS } from "./state-topic.ts";

export interface ProduceHost extends Pick<SubscriptionHost, "engine" | "context"> {
  readonly writerName: string;
  services(): Services;
}

interface Pending {
  readonly frame: ProduceFrame;
  readonly services: Services;
  readonly deadlineMs: number;
}

/** As over HTTP. */
const TIMEOUT_MS = 30_000;
/** Visitors cannot guess such an id, so it need not depend on their keys, which a renewed token may change. */
const RANDOM_ID_LENGTH_MIN = 24;
/** Estimates the objects of a frame or a write, so that empty ones count too. */
const OVERHEAD_BYTES = 256;
/** For the text of the frames in progress. Their records are charged to `bodyMemory`. */
const TEXT_HEAP_SHARE = 1 / 8;

/** The total over all connections, including closed ones whose frames are still being written. */
let pendingBytes = 0;

export class SessionProduce {
  readonly #connection: SessionConnection;
  readonly #host: ProduceHost;
  readonly #ids = new Set<SubId>();
  /** The last step in progress for each topic, and for each partition. */
  readonly #lastSteps = new Map<string, Promise<unknown>>();
  #isClosed = false;
  /** The partitions whose later frames are withdrawn too, so that what is stored has no gap. */
  readonly #withdrawn = new Set<string>();

  constructor(connection: SessionConnection, host: ProduceHost) {
    this.#connection = connection;
    this.#host = host;
  }

  close(): void {
    this.#isClosed = true;
  }

  has(id: SubId): boolean {
    return this.#ids.has(id);
  }

  produce(frame: ProduceFrame): void {
    const { engine, context } = this.#host;
    if (engine.isReadOnly) throwProblem(readOnlyProblem(`producing to ${frame.topic}`));
    checkQuota(engine, null, "produce");
    if (this.#ids.size >= PRODUCE_LIMITS.frames)
      rejectBusy(`a connection may have ${PRODUCE_LIMITS.frames} produce frames in progress; wait for their responses`);
    if (pendingBytes >= Math.min(context.limits.produceQueueBytes, bodyMemory.heapBytes * TEXT_HEAP_SHARE))
      rejectBusy(`${pendingBytes} bytes of produce frames are waiting for the brokers; retry later`);
    void this.#respond({ frame, services: this.#host.services(), deadlineMs: performance.now() + TIMEOUT_MS });
  }

  async #respond(pending: Pending): Promise<void> {
    const { id, writes, topic: name } = pending.frame;
    const bytes = writes.reduce((sum, { body }) => sum + body.length + OVERHEAD_BYTES, OVERHEAD_BYTES);
    this.#ids.add(id);
    pendingBytes += bytes;
    let chargedBytes = 0;
    try {
      // The charge is taken in order too, or a frame could hold the memory that an earlier one waits for.
      const { topic, results, sends } = await this.#inOrder(name, async () => {
        const admitted = bodyMemory.admit(expansionOf(pending.frame, this.#host.context));
        chargedBytes = typeof admitted === "number" ? admitted : await admitted;
        return await this.#start(pending);
      });
      await Promise.all(sends);
      for (const { problem } of results) if (problem) this.#connection.countError(problem, pending.frame);
      const layout = { partitions: topic.partitions.length, keyless_partition: randomPartition(topic) };
      this.#connection.sendJson({ t: "produced", id, results, ...layout });
    } catch (error) {
      this.#connection.error(id, toProblem(error), pending.frame);
    } finally {
      this.#ids.delete(id);
      pendingBytes -= bytes;
      bodyMemory.release(chargedBytes);
    }
  }

  async #start(pending: Pending) {
    const { topic, parts, results } = await this.#planWithNewPartitions(pending);
    const sends = Array.from(parts, ([partition, ofPartition]) =>
      this.#inOrder(`${topic.name}/${partition}`, () =>
        sendToPartition(pending, ofPartition, this.#sender(pending, topic, partition)),
      ),
    );
    return { topic, results, sends };
  }

  /** Waits briefly for partitions that the frame names, because another node may just have added them. */
  async #planWithNewPartitions(pending: Pending) {
    const plan = await this.#plan(pending);
    const count = plan.topic.partitions.length;
    if (plan.highestPartition < count) return plan;
    // The wait counts from the frame's arrival, so that the waits of queued frames do not add up.
    const arrivedAtMs = pending.deadlineMs - TIMEOUT_MS;
    const topic = await awaitPartitions(this.#host.engine, plan.topic, [plan.highestPartition], arrivedAtMs);
    return topic.partitions.length === count ? plan : this.#plan(pending);
  }

  async #plan(pending: Pending) {
    const topic = await this.#topicOf(pending);
    const { identity } = this.#connection;
    const { frame, services, deadlineMs } = pending;
    const earlierWrites = () =>
      Promise.allSettled(
        topic.partitions.flatMap(({ partition }) => this.#lastSteps.get(`${topic.name}/${partition}`) ?? []),
      );
    const plan = await planFrame(this.#host.context, identity, topic, frame, (envelopes) =>
      needsPlan(services, topic, envelopes)
        ? planPlacement({ identity, services }, topic, envelopes, { timeoutMs: remainingMs(deadlineMs), earlierWrites })
        : undefined,
    );
    return { topic, ...plan };
  }

  async #topicOf({ frame, services, deadlineMs }: Pending): Promise<TopicInfo> {
    const { engine } = this.#host;
    const earlierCount = frame.producer?.resent_partitions;
    const hasStarted = () => engine.clusterId !== "" && !isCatchingUp(engine);
    if (!hasStarted()) {
      // Clients reconnect as soon as a restarted gateway listens.
      if (earlierCount !== undefined) await untilMetadata(engine, hasStarted, deadlineMs);
      rejectIfNeverConnected(engine);
      await requireCaughtUp(engine);
    }
    const { hold } = this.#host.context;
    if (hold?.blocks(frame.topic, true)) await requireWritable(hold, frame.topic, remainingMs(deadlineMs));
    const configs = frame.state ? STATE_CONFIGS : undefined;
    const topic = await services.topics.topicFor(frame.topic, remainingMs(deadlineMs), engine, configs);
    // The error of an empty frame would also fail the client's other writes to the topic.
    if (frame.state && frame.writes.length > 0) await requireRetainedState(this.#host.context.tails.engine, topic);
    const count = topic.partitions.length;
    if (count === 0) rejectAs("LEADER_NOT_AVAILABLE", `${topic.name} has no partitions yet`);
    if ((earlierCount ?? count) !== count)
      throwProblem(problemOf(unrecognized(`${topic.name} has ${count} partitions now, not ${earlierCount}`)));
    return topic;
  }

  #sender(
    { frame: { producer }, services, deadlineMs }: Pending,
    topic: TopicInfo,
    partition: number,
  ): PartitionSender {
    const ownerOf = (producer?.id.length ?? 0) >= RANDOM_ID_LENGTH_MIN ? principalText : producerOwner;
    const owner = ownerOf(this.#connection.identity.principal);
    const name = `${topic.name}/${partition}`;
    const withdrawIfClosed = () => {
      if (this.#isClosed) this.#withdrawn.add(name);
      return this.#isClosed;
    };
    // With a producer id, a resent frame is recognized as a duplicate, so the first one may still be stored.
    const shouldWithdraw = producer === undefined ? withdrawIfClosed : undefined;
    const target = { topic, partition, acks: "all", writerName: this.#host.writerName, shouldWithdraw } as const;
    const send: PartitionSender["send"] = async (delivery, records, baseSequence, path) => {
      if (producer === undefined && this.#withdrawn.has(name)) return { ok: false, failure: WITHDRAWN };
      if (producer === undefined) return services.producer.send(delivery, records);
      const kind = path === undefined ? "socket" : `socket ${partition} ${path}`;
      const identity = { producerId: producerIdOf(kind, owner, producer.id), producerEpoch: producer.seq };
      const outcome = await services.producer.send(delivery, records, { kind: "batch", ...identity, baseSequence });
      if (outcome.ok) return outcome;
      const { error, sideEffects } = outcome.failure;
      if (error === "OUT_OF_ORDER_SEQUENCE_NUMBER" || error === "INVALID_PRODUCER_EPOCH")
        return { ok: false, failure: unrecognized(`${topic.name}-${partition} has other batches of this producer`) };
      if (error !== "CLUSTER_AUTHORIZATION_FAILED" || sideEffects !== "none") return outcome;
      // Kafka before 2.8 requires IDEMPOTENT_WRITE for a batch with a producer id (PR10).
      if (producer.resent_partitions === undefined) return services.producer.send(delivery, records);
      return { ok: false, failure: unrecognized("the cluster forbids idempotent writes") };
    };
    return { send, delivery: () => ({ ...target, timeoutMs: remainingMs(deadlineMs) }) };
  }

  #inOrder<Result>(key: string, run: () => Promise<Result>): Promise<Result> {
    const step = this.#lastSteps.get(key)?.then(run, run) ?? run();
    const forget = () => this.#lastSteps.get(key) === step && this.#lastSteps.delete(key);
    this.#lastSteps.set(key, step);
    step.then(forget, forget);
    return step;
  }
}

/** A frame's records are always copied once, into their partitions' parts. */
function expansionOf(frame: ProduceFrame, { schemasOf }: RequestContext) {
  const own = schemasOf(frame.topic);
  const isEncoded = usesSchema(frame, own instanceof Promise ? NO_SCHEMAS : own);
  const isDelayed = frame.writes.some(({ delay_ms: delayMs = 0 }) => delayMs > 0);
  const bodies = frame.writes.map(({ body }) => body);
  return recordsExpansion(bodies, { copies: 1 + Number(isDelayed) + Number(isEncoded) });
}

function sendToPartition({ frame: { producer }, services }: Pending, parts: readonly Part[], sender: PartitionSender) {
  if (!parts.some(hasCondition)) return sendParts(parts, (...batch) => sender.send(sender.delivery(), ...batch));
  const [isIdempotent, isResent] = [producer !== undefined, producer?.resent_partitions !== undefined];
  return sendConditionalParts(parts, sender, { writer: services.conditionalWriter, isIdempotent, isResent });
}

/** In whole seconds, because error messages state it. */
function remainingMs(deadlineMs: number): number {
  return Math.max(1, Math.ceil((deadlineMs - performance.now()) / 1_000) * 1_000);
}

function unrecognized(reason: string) {
  const message = `the write cannot be repeated safely: ${reason}. Check whether its records were written`;
  return failureOf("OUT_OF_ORDER_SEQUENCE_NUMBER", message, { retriable: false, sideEffects: "possible" });
}

function rejectBusy(detail: string): never {
  throwProblem(httpProblem("too-many-requests", detail));
}
