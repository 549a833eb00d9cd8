/** Acknowledges, renews and expires the jobs of one consumer (QK6 to QK8, QK12). */
import { type Acknowledgement, expectedProblem, throwProblem } from "@vitrine/api";
import type { NodeId } from "@vitrine/core";
import type { Engine } from "@vitrine/kafka-client/engine";
import { Backoff, fail, retry } from "@vitrine/kafka-client";
import { type LeaderError, permanentFailure, unavailable } from "../native/leader-call.ts";
import { settleProblem } from "../problems.ts";
import { type CachedSettings, cachedSettings } from "./cached-settings.ts";
import { DeadLetterWriter } from "./dead-letter-writer.ts";
import { Deliveries, type Delivery, mayBeApplied, type Outcome, type Outcomes } from "./deliveries.ts";
import { type AcknowledgeType, isLockError, type ShareSession } from "./share-session.ts";

const ACKNOWLEDGE_MS = 20_000;
const RENEW_RETRY_MS = 1_000;
const ABANDON_RETRIES = {
  timeoutMs: 60_000,
  backoffMs: 1_000,
  isRetriable: (error: unknown) => expectedProblem(error)?.retriable === true,
};
/** The part of the broker's lock after which it is renewed. */
export const RENEW_FRACTION = 1 / 3;
const REJECTED = "The consumer rejected the record.";
const RELEASED = "The consumer released the record on its last delivery attempt.";
const EXPIRED = "The lock expired on the last delivery attempt.";
/** The broker has forgotten all locks of the partition. */
const LOCKS_GONE: ReadonlySet<LeaderError["error"]> = new Set([
  "refused",
  "NOT_LEADER_OR_FOLLOWER",
  "FENCED_LEADER_EPOCH",
  "FENCED_STATE_EPOCH",
  "UNKNOWN_TOPIC_OR_PARTITION",
  "UNKNOWN_TOPIC_ID",
] as const);

export class Locks {
  readonly deliveries: Deliveries;
  settings: CachedSettings;
  readonly #engine: Engine;
  readonly #queue: string;
  readonly #sessionAt: (node: NodeId) => ShareSession;
  readonly #deadLetters: DeadLetterWriter;
  /** The last operation on each job. They run in order, so that an accept cannot overtake a dead letter. */
  readonly #operations = new WeakMap<Delivery, Promise<unknown>>();

  constructor(engine: Engine, queue: string, outcomes: Outcomes, sessionAt: (node: NodeId) => ShareSession) {
    this.deliveries = new Deliveries(outcomes);
    this.settings = cachedSettings(engine, queue);
    this.#engine = engine;
    this.#queue = queue;
    this.#sessionAt = sessionAt;
    this.#deadLetters = new DeadLetterWriter(engine, queue);
  }

  /** Returns the new lock duration if the job is still held, and otherwise how its delivery ended. */
  acknowledge(delivery: Delivery, { action, reason, lock_ms }: Acknowledgement): Promise<Outcome | number> {
    return this.#inOrder(delivery, async () => {
      if (delivery.outcome !== null) return delivery.outcome;
      if (action === "accept") await this.#end(delivery, "accept", "accepted");
      else if (action === "release") await this.#release(delivery, reason ?? RELEASED, "released");
      else if (action === "reject") await this.#reject(delivery, reason ?? REJECTED, "rejected");
      else if (!(await this.#renew(delivery)))
        throwProblem(settleProblem("renewal_disabled", { ...delivery.at, offset: delivery.offset }));
      const lockMs = lock_ms ?? this.#sessionAt(delivery.at.leader).lockMs;
      delivery.untilMs = performance.now() + lockMs;
      return delivery.outcome ?? lockMs;
    });
  }

  /** Releases a job without a worker's request. If that fails, the job is left to the broker's lock timeout. */
  abandon(delivery: Delivery, reason: string, isStillDue = () => true): Promise<void> {
    return this.#inOrder(delivery, async () => {
      if (delivery.outcome !== null || !isStillDue()) return;
      const release = () => this.#release(delivery, reason, "expired");
      await retry(release, ABANDON_RETRIES).catch(() => this.deliveries.end(delivery, "expired"));
    });
  }

  /** Starts the renewals and expirations that are due. */
  sweep(): void {
    const { expired, renewals } = this.deliveries.takeDue(performance.now());
    // An extension that is in progress sets a new deadline.
    for (const delivery of expired) void this.abandon(delivery, EXPIRED, () => delivery.untilMs === Infinity);
    for (const delivery of renewals)
      void this.#renew(delivery).catch(() => {
        delivery.renewAtMs = performance.now() + RENEW_RETRY_MS;
        if (delivery.renewAtMs > delivery.renewedMs + this.#sessionAt(delivery.at.leader).lockMs)
          this.deliveries.end(delivery, "lost");
      });
  }

  #inOrder<Result>(delivery: Delivery, operation: () => Promise<Result>): Promise<Result> {
    const result = this.#operations.get(delivery)?.then(operation, operation) ?? operation();
    this.#operations.set(delivery, result);
    return result;
  }

  async #release(delivery: Delivery, reason: string, outcome: Outcome): Promise<void> {
    // No limit is below two, so most releases need no settings.
    const { deliveryCount } = delivery;
    const isLast = deliveryCount > 1 && deliveryCount >= (await this.#failurePolicy()).deliveriesMax;
    await (isLast ? this.#reject(delivery, reason, "exhausted") : this.#end(delivery, "release", outcome));
  }

  /** The dead letter is written first, so a failure can repeat a job but not lose it. */
  async #reject(delivery: Delivery, reason: string, outcome: Outcome): Promise<void> {
    const { deadLetterTopic } = await this.#failurePolicy();
    if (deadLetterTopic !== null && !delivery.hasDeadLetter) {
      // Verifies that no other worker has the job by now.
      await this.#renew(delivery);
      if (delivery.outcome !== null) return;
      await this.#deadLetters
        .write({ ...delivery, deadLetterTopic, reason })
        .catch(explain("its dead letter cannot be written"));
      delivery.hasDeadLetter = true;
    }
    await this.#end(delivery, "reject", outcome);
  }

  #failurePolicy() {
    return this.settings.failurePolicy().catch(explain("the queue's dead-letter settings cannot be read"));
  }

  /** False if the group does not allow renewal. */
  async #renew(delivery: Delivery): Promise<boolean> {
    if (!(await this.settings.canRenew())) return false;
    const sentMs = performance.now();
    if (await this.#send(delivery, "renew")) {
      delivery.renewedMs = sentMs;
      delivery.renewAtMs = sentMs + RENEW_FRACTION * this.#sessionAt(delivery.at.leader).lockMs;
    }
    return true;
  }

  async #end(delivery: Delivery, type: AcknowledgeType, outcome: Outcome): Promise<void> {
    if (await this.#send(delivery, type)) this.deliveries.end(delivery, outcome);
  }

  /** False if the delivery has ended otherwise. Fails if the job may still be held. */
  async #send(delivery: Delivery, type: AcknowledgeType): Promise<boolean> {
    const { at, offset } = delivery;
    const isCurrent = () => delivery.outcome === null;
    const backoff = new Backoff({ timeoutMs: ACKNOWLEDGE_MS, backoffMs: 10 });
    while (isCurrent()) {
      const leader = this.#engine.topicById(at.topicId)?.partitions[at.partition]?.leader;
      if (leader === undefined) this.deliveries.end(delivery, "stale");
      if (leader !== at.leader) break;
      const error = await this.#sessionAt(leader).acknowledge({ at, offset, type, isCurrent });
      if (error === null) return true;
      if (isLockError(error) || LOCKS_GONE.has(error.error)) break;
      const permanent = permanentFailure(this.#queue, error);
      if (type !== "renew" && permanent === null && error.error !== "not-sent") delivery.isInDoubt = true;
      if (permanent !== null || !(await backoff.wait()))
        fail({
          ...(permanent ?? unavailable(this.#queue, at, error)),
          sideEffects: mayBeApplied(delivery) ? "possible" : "none",
        });
    }
    this.deliveries.end(delivery, "lost");
    return false;
  }
}

function explain(cause: string): (error: unknown) => never {
  return (error) => {
    const problem = expectedProblem(error);
    if (problem === null) throw error;
    return throwProblem({ ...problem, detail: `the job stays locked, because ${cause}: ${problem.detail}` });
  };
}
