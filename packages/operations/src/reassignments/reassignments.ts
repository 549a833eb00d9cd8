/**
 * Plans, starts, monitors and cancels reassignments. The controller carries them out, driven by standard Kafka
 * requests.
 */
import { kafkaProblem, rejectAs, rejectRequest, throwProblem, withSideEffects } from "@vitrine/api";
import type { CancelledReassignments, ReassignBody, ReassignmentPlan, OngoingReassignments } from "@vitrine/api";
import { counted, partitionKey } from "@vitrine/core";
import { type Admin, type Reassignment } from "@vitrine/kafka-client";
import { CopyRates } from "./copy-rates.ts";
import { withIntendedReplication } from "./intended-replication.ts";
import { checkMoves, rejectUnsafe } from "./move-check.ts";
import { progressOf } from "./progress.ts";
import { hasGoal, readGoal } from "./read-goal.ts";
import { effectOf } from "./reassignment-effect.ts";
import { ReplicationThrottle } from "./replication-throttle.ts";

/** The controller's limit per request. */
export const PARTITIONS_MAX = 10_000;

interface Cancellation {
  readonly topic?: string;
  readonly partition?: number;
  readonly leaving?: number;
  readonly force?: boolean;
  /** Nothing is cancelled if more moves are selected, as when someone has started another. */
  readonly partitionsMax?: number;
}

export class Reassignments {
  readonly #admin: Admin;
  readonly #throttle: ReplicationThrottle;
  readonly #rates = new CopyRates();

  constructor(admin: Admin, closing: AbortSignal) {
    this.#admin = admin;
    this.#throttle = new ReplicationThrottle(admin, closing);
  }

  /** A dry run. */
  async plan(body: ReassignBody): Promise<ReassignmentPlan> {
    if (!hasGoal(body)) throwProblem(noGoal());
    return this.#plan(body, await this.#inProgress());
  }

  /** Resolves once the controller has started it. `caller` sends the request, so that the audit log names it. */
  async start(body: ReassignBody, caller: Admin, clears: "own" | "all" = "all"): Promise<ReassignmentPlan> {
    const inProgress = await this.#inProgress();
    const { throttle } = body;
    if (!hasGoal(body) && throttle !== null && (throttle === undefined || inProgress.length === 0))
      throwProblem(noGoal());
    const plan = await this.#plan(hasGoal(body) ? body : { ...body, partitions: [] }, inProgress);
    if (plan.partitions.length > PARTITIONS_MAX)
      rejectAs(
        "POLICY_VIOLATION",
        `${plan.partitions.length} partitions would change, but the limit per request is ${PARTITIONS_MAX}; ` +
          "select fewer topics",
      );
    rejectUnsafe(plan.effect.risks, body.force);
    const start = () => caller.alterReassignments(plan.partitions);
    if (throttle === null) await this.#throttle.clear(clears);
    // The server that set a throttle may have stopped before it could remove it.
    else if (inProgress.length + plan.partitions.length === 0) await this.#throttle.clear("own");
    if (typeof throttle === "number") await this.#throttle.hold([...inProgress, ...movesOf(plan)], throttle, start);
    else await withSideEffects(throttle === null ? "possible" : "none", start());
    return plan;
  }

  /** Of all reassignments, or of those that remove a replica from the broker `leaving`. */
  progress(leaving?: number): Promise<OngoingReassignments> {
    return progressOf(this.#admin, this.#rates, () => performance.now(), leaving);
  }

  /** Restores the original replicas: of one partition, one topic, those that leave a broker, or all. */
  async cancel(
    { topic, partition, leaving, force, partitionsMax = Infinity }: Cancellation,
    caller: Admin,
    afterCheck?: () => Promise<void>,
  ): Promise<CancelledReassignments> {
    const inProgress = await this.#inProgress();
    const chosen = inProgress.filter(
      (move) =>
        (topic === undefined || move.topic === topic) &&
        (partition === undefined || move.partition === partition) &&
        (leaving === undefined || move.removing.includes(leaving)),
    );
    if (chosen.length > partitionsMax)
      rejectRequest(
        "precondition-failed",
        `${counted(chosen.length, "reassignment")} would be cancelled, but at most ${partitionsMax} may be`,
        { hint: "check the reassignments in progress, and try again" },
      );
    const goal = await readGoal(this.#admin.engine, { partitions: [] }, inProgress);
    const keys = new Set(chosen.map((move) => partitionKey(move.topic, move.partition)));
    const originals = goal.partitions.map((one) => [partitionKey(one.topic, one.partition), one.original] as const);
    const after = new Map(originals.filter(([key]) => keys.has(key)));
    rejectUnsafe(checkMoves({ ...goal, after }, true), force);
    await afterCheck?.();
    const cancellations = chosen.map((move) => ({ topic: move.topic, partition: move.partition, replicas: null }));
    await withSideEffects(afterCheck ? "applied" : "none", caller.alterReassignments(cancellations));
    const whose = leaving === undefined ? "all" : "own";
    if (chosen.length === inProgress.length)
      await withSideEffects(cancellations.length > 0 ? "applied" : "none", this.#throttle.clear(whose));
    return { cancelled: chosen.map((move) => ({ topic: move.topic, partition: move.partition })) };
  }

  /**
   * Resolves once the local metadata is at least as new as the controller's list. Otherwise, a partition whose move has
   * just completed would be planned with both its old and its new replicas.
   */
  async #inProgress(): Promise<Reassignment[]> {
    const inProgress = await this.#admin.listReassignments();
    await this.#admin.reloadMetadata();
    return inProgress;
  }

  async #plan(body: ReassignBody, inProgress: readonly Reassignment[]): Promise<ReassignmentPlan> {
    const goal = await readGoal(this.#admin.engine, body, inProgress);
    const moving = new Set(inProgress.map((move) => partitionKey(move.topic, move.partition)));
    const plan = { version: 1, ...effectOf({ ...goal, inProgress: moving }) } as const;
    plan.effect.risks.unshift(...checkMoves(goal));
    if (goal.avoided.size > 0 && goal.after.size + moving.size === 0) plan.effect.text = "Nothing moves.";
    return withIntendedReplication(plan, body, goal, this.#admin.engine);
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
