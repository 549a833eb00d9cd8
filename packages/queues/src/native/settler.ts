/** Sends settlements to partition leaders, in batches, and retries them through failovers (QU14, QU15). */
import { httpProblem, type Problem, problemOf } from "@vitrine/api";
import type { NodeId } from "@vitrine/core";
import type { Engine } from "@vitrine/kafka-client/engine";
import { Backoff, FRESHNESS_MS, untilMetadata, waitAtMost } from "@vitrine/kafka-client";
import {
  ApiKey,
  jsonTag,
  newShareAcknowledgeRequest,
  QUEUE_LIMITS,
  QUEUE_TAG,
  type SettleAction,
  type Settlement,
  type SettleResult,
  tagJson,
} from "@vitrine/protocol/types";
import { settleProblem } from "../problems.ts";
import { Batcher, type Defer } from "./batcher.ts";
import type { CarriedAccept } from "./carried-accepts.ts";
import {
  callLeader,
  currentTopics,
  errorIn,
  keyOf,
  type LeaderError,
  permanentFailure,
  unavailable,
} from "./leader-call.ts";
import type { Receipt } from "./receipt.ts";

const SETTLE_MS = 20_000;
const REQUEST_MS = 5_000;
const TOPIC_CHECK_MS = 1_000;
/** Per principal. */
const PENDING_MAX = 50_000;

export type Settled =
  | { readonly lockMs?: number }
  | { readonly problem: Problem; readonly status?: SettleResult["status"] };

interface Attempt {
  readonly queue: string;
  readonly node: NodeId;
  readonly receipt: Receipt;
  readonly action: SettleAction;
  readonly backoff: Backoff;
  readonly mayBeCarried: boolean;
}

type Outcome = SettleResult | LeaderError;

const NOT_SENT: LeaderError = { error: "not-sent", message: null };
const NO_RESULT: LeaderError = { error: "UNKNOWN_SERVER_ERROR", message: "the response has no result" };
const OVERLOADED = httpProblem(
  "too-many-acknowledgements",
  `${PENDING_MAX} acknowledgements of this caller are already in progress in this process`,
);

export class Settler {
  readonly #engine: Engine;
  /** Null: a receive carried the attempt, and did not confirm it. */
  readonly #batcher: Batcher<Attempt, Outcome | null>;
  readonly #pending = new Set<Promise<Settled>>();

  constructor(engine: Engine, defer: Defer = setImmediate) {
    this.#batcher = new Batcher<Attempt, Outcome | null>(QUEUE_LIMITS.recordsMax, (attempts) => this.#send(attempts), {
      defer,
    });
    this.#engine = engine;
  }

  /** Resolves when the settlement is durable, or has failed. */
  settle(queue: string, receipt: Receipt, action: SettleAction): Promise<Settled> {
    if (this.#pending.size >= PENDING_MAX) return Promise.resolve({ problem: OVERLOADED });
    const settled = this.#retry(queue, receipt, action).finally(() => this.#pending.delete(settled));
    this.#pending.add(settled);
    return settled;
  }

  /** Removes the unsent accepts of these partitions, so that a receive can carry them (QU20). */
  takeAccepts(queue: string, node: NodeId, partitions: ReadonlyMap<string, unknown>): CarriedAccept[] {
    const keyOfAttempt = ({ receipt }: Attempt) => keyOf(receipt.topicId, receipt.partition);
    return this.#batcher
      .take(`${node} ${queue}`, (attempt) => attempt.mayBeCarried && partitions.has(keyOfAttempt(attempt)))
      .map(({ item, resolve }) => ({ partitionKey: keyOfAttempt(item), settlement: settlementOf(item), resolve }));
  }

  /** Resolves when the settlements that are in progress now have ended. */
  async drain(): Promise<void> {
    await Promise.allSettled(this.#pending);
  }

  async #retry(queue: string, receipt: Receipt, action: SettleAction): Promise<Settled> {
    const engine = this.#engine;
    const { topicId, partition, offset } = receipt;
    const backoff = new Backoff({ timeoutMs: SETTLE_MS, backoffMs: 10, backoffMaxMs: 250, wakeOn: engine });
    const exists = () => engine.topicById(topicId)?.partitions[partition] !== undefined;
    let mayBeApplied = false;
    for (let mayBeCarried = action.type === "accept"; ; mayBeCarried = false) {
      if (!exists() && !(await untilMetadata(engine, exists, performance.now() + FRESHNESS_MS)))
        return { problem: settleProblem("stale", null), status: "stale" };
      const topic = engine.topicById(topicId)?.name ?? "";
      const node = this.#leaderOf(receipt);
      const attempt = { queue, node, receipt, action, backoff, mayBeCarried };
      const outcome = await this.#batcher.submit(`${node} ${queue}`, attempt);
      if (outcome === null) {
        mayBeApplied = true;
        continue;
      }
      if ("status" in outcome) {
        if (outcome.status !== "ok")
          return { problem: settleProblem(outcome.status, { topic, partition, offset }), status: outcome.status };
        return outcome.lockMs === undefined ? {} : { lockMs: outcome.lockMs };
      }
      const permanent = permanentFailure(queue, outcome);
      mayBeApplied ||= permanent === null && outcome.error !== "not-sent" && outcome.error !== "refused";
      if (permanent === null && (await backoff.wait())) continue;
      const failure = permanent ?? unavailable(queue, { topic, topicId, partition, leader: node }, outcome);
      return { problem: problemOf({ ...failure, sideEffects: mayBeApplied ? "possible" : "none" }) };
    }
  }

  #leaderOf({ topicId, partition }: Receipt): NodeId {
    return this.#engine.topicById(topicId)?.partitions[partition]?.leader ?? -1;
  }

  async #send(attempts: readonly Attempt[]): Promise<Outcome[]> {
    const { queue, node } = attempts[0]!;
    // They may have waited behind requests to a broker that does not respond.
    const current = attempts.filter(({ receipt, backoff }) => this.#leaderOf(receipt) === node && !backoff.isExpired);
    const outcomes = current.length === 0 ? new Map<Attempt, Outcome>() : await this.#request(queue, node, current);
    const errors = [...outcomes.values()].filter((outcome) => "error" in outcome);
    const topics =
      errors.length === 0 ? null : await waitAtMost(TOPIC_CHECK_MS, currentTopics(this.#engine, queue, errors));
    return attempts.map((attempt) => {
      const outcome = outcomes.get(attempt) ?? NOT_SENT;
      return "error" in outcome && topics?.has(attempt.receipt.topicId) === false ? { status: "stale" } : outcome;
    });
  }

  async #request(queue: string, node: NodeId, attempts: readonly Attempt[]): Promise<Map<Attempt, Outcome>> {
    const byPartition = Map.groupBy(attempts, ({ receipt }) => keyOf(receipt.topicId, receipt.partition));
    const byTopic = Map.groupBy(byPartition.values(), (rows) => rows[0]!.receipt.topicId);
    const request = newShareAcknowledgeRequest({
      groupId: queue,
      memberId: attempts[0]!.receipt.leaseId,
      topics: Array.from(byTopic, ([topicId, partitions]) => ({
        topicId,
        partitions: partitions.map((rows) => ({
          partitionIndex: rows[0]!.receipt.partition,
          acknowledgementBatches: [],
          unknownTags: [jsonTag(QUEUE_TAG, rows.map(settlementOf))],
        })),
      })),
    });
    request.unknownTags = [jsonTag(QUEUE_TAG, { type: "settle" })];
    const result = await callLeader(this.#engine, ApiKey.ShareAcknowledge, request, { node, timeoutMs: REQUEST_MS });
    const failure = result.ok ? errorIn(result.body) : { error: result.reason, message: null };
    const outcomes = new Map<Attempt, Outcome>(attempts.map((attempt) => [attempt, failure ?? NO_RESULT]));
    for (const { topicId, partitions } of result.ok && failure === null ? result.body.responses : [])
      for (const row of partitions) {
        const results = tagJson(row, QUEUE_TAG) as readonly SettleResult[] | null;
        for (const [index, attempt] of (byPartition.get(keyOf(topicId, row.partitionIndex)) ?? []).entries())
          outcomes.set(attempt, errorIn(row) ?? results?.[index] ?? NO_RESULT);
      }
    return outcomes;
  }
}

function settlementOf({ receipt: { offset, leaseId, deliveryCount, stateEpoch }, action }: Attempt): Settlement {
  return { offset, leaseId, deliveryCount, stateEpoch, action };
}
