/**
 * Plans, starts, monitors and cancels reassignments. The controller carries them out, driven by standard Kafka
 * requests.
 */
import { kafkaProblem } from "@vitrine/api";
import type { CancelledReassignments, ReassignBody, ReassignmentPlan, ReassignmentsUnderWay } from "@vitrine/api";
import { errorFromCode } from "@vitrine/core";
import type { Engine } from "@vitrine/engine";
import { newAlterPartitionReassignmentsRequest } from "@vitrine/protocol/types";
import { ADMIN_MS, check, controllerCall, echo, passing } from "@vitrine/kafka-client";
import { CopyRates } from "./copy-rates.ts";
import { progressOf } from "./progress.ts";
import { hasGoal, readGoal } from "./read-goal.ts";
import { effectOf } from "./reassignment-effect.ts";
import { replicaKey, replicaSizes } from "./replica-sizes.ts";
import { ReplicationThrottle } from "./replication-throttle.ts";
import { reassignmentsUnderWay, type Reassignment } from "./under-way.ts";
import { refuse, withSideEffects } from "../problem-error.ts";

const ALTER_PARTITION_REASSIGNMENTS = 45;
/** What the controller takes in one request. */
const PARTITIONS_MAX = 10_000;

/** A partition and the replicas it is to have; null: those that it had before its reassignment. */
type Target = Pick<Reassignment, "topic" | "partition"> & { readonly replicas: readonly number[] | null };

export class Reassignments {
  readonly #engine: Engine;
  readonly #throttle: ReplicationThrottle;
  readonly #rates = new CopyRates();

  constructor(engine: Engine, closing: AbortSignal) {
    this.#engine = engine;
    this.#throttle = new ReplicationThrottle(engine, closing);
  }

  /** Changes nothing. */
  async plan(body: ReassignBody): Promise<ReassignmentPlan> {
    if (!hasGoal(body)) refuse(noGoal());
    return this.#plan(body, await reassignmentsUnderWay(this.#engine));
  }

  /** Resolves when the controller has begun it. `asking`: the engine in the name of whoever wants it. */
  async start(body: ReassignBody, asking: Engine): Promise<ReassignmentPlan> {
    const underWay = await reassignmentsUnderWay(this.#engine);
    const { throttle } = body;
    if (!hasGoal(body) && (throttle === undefined || underWay.length === 0)) refuse(noGoal());
    const plan = await this.#plan(hasGoal(body) ? body : { ...body, partitions: [] }, underWay);
    if (plan.partitions.length > PARTITIONS_MAX)
      refuse(
        kafkaProblem(
          "POLICY_VIOLATION",
          `${plan.partitions.length} partitions would change, but the limit per request is ${PARTITIONS_MAX}; ` +
            "select fewer topics",
        ),
      );
    const start = () => this.#alter(plan.partitions, asking);
    if (throttle === null) await this.#throttle.clear();
    if (typeof throttle === "number") await this.#throttle.hold([...underWay, ...movesOf(plan)], throttle, start);
    else await withSideEffects(throttle === null ? "possible" : "none", start());
    return plan;
  }

  progress(): Promise<ReassignmentsUnderWay> {
    return progressOf(this.#engine, this.#rates, () => performance.now());
  }

  /** Partitions keep the replicas that they had. Without a topic all of them; without a partition all of the topic. */
  async cancel(
    { topic, partition }: { topic?: string; partition?: number },
    asking: Engine,
  ): Promise<CancelledReassignments> {
    const underWay = await reassignmentsUnderWay(this.#engine);
    const chosen = underWay.filter(
      (move) =>
        (topic === undefined || move.topic === topic) && (partition === undefined || move.partition === partition),
    );
    const kept = chosen.map((move) => ({ topic: move.topic, partition: move.partition, replicas: null }));
    await this.#alter(kept, asking);
    if (chosen.length === underWay.length)
      await withSideEffects(kept.length > 0 ? "applied" : "none", this.#throttle.clear());
    return { cancelled: chosen.map((move) => ({ topic: move.topic, partition: move.partition })) };
  }

  async #plan(body: ReassignBody, underWay: readonly Reassignment[]): Promise<ReassignmentPlan> {
    const goal = await readGoal(this.#engine, body, underWay);
    const sizes = await replicaSizes(
      this.#engine,
      goal.brokers.map(({ id }) => id),
      null,
    );
    const moving = new Set(underWay.map((move) => replicaKey(move.topic, move.partition)));
    return { version: 1, ...effectOf({ ...goal, sizes, underWay: moving }) };
  }

  async #alter(targets: readonly Target[], asking: Engine): Promise<void> {
    if (targets.length === 0) return;
    const topics = [...Map.groupBy(targets, ({ topic }) => topic)].map(([name, partitions]) => ({
      name,
      partitions: partitions.map(({ partition, replicas }) => ({ partitionIndex: partition, replicas })),
    }));
    const request = newAlterPartitionReassignmentsRequest({ topics, timeoutMs: ADMIN_MS });
    const answer = await controllerCall(asking, ALTER_PARTITION_REASSIGNMENTS, request, (r) => passing(r.errorCode));
    check(answer.errorCode, answer.errorMessage, "partitions cannot be reassigned");
    const results = answer.responses.flatMap(({ name, partitions }) =>
      partitions.map((row) => ({ topic: name, ...row })),
    );
    // What ended by itself a moment ago need not be cancelled any more.
    const isRefused = (code: number) => code !== 0 && errorFromCode(code).name !== "NO_REASSIGNMENT_IN_PROGRESS";
    const refused = results.filter(({ errorCode }) => isRefused(errorCode));
    for (const { topic, partitionIndex: partition, errorCode, errorMessage } of refused)
      check(errorCode, errorMessage, `${topic}-${partition} cannot be reassigned`, {
        topic,
        partition,
        ...(refused.length < results.length && { sideEffects: "applied" }),
      });
    const last = targets.at(-1)!;
    const isSeen = () => {
      const now = this.#engine.topic(last.topic)?.partitions[last.partition]?.replicas ?? [];
      return last.replicas === null || last.replicas.every((id, index) => now[index] === id);
    };
    await echo(this.#engine, isSeen);
  }
}

function movesOf({ partitions }: ReassignmentPlan): Reassignment[] {
  return partitions.map(({ topic, partition, replicas, before }) => ({
    topic,
    partition,
    replicas,
    adding: replicas.filter((id) => !before.includes(id)),
    removing: before.filter((id) => !replicas.includes(id)),
  }));
}

function noGoal() {
  return kafkaProblem("INVALID_REQUEST", "the body does not specify a reassignment target", {
    hint: 'specify "empty": [2], "replication": 3, "spread": true, or partitions with their replicas',
  });
}
