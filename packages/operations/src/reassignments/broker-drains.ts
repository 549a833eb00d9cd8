/**
 * Drains and unregisters brokers. A drain is a cordon (KIP-1066) and ordinary reassignments, so all of its state is in
 * the metadata log, and any server can continue it.
 */
import { setTimeout as delay } from "node:timers/promises";
import {
  type BrokerDrain,
  type CancelledReassignments,
  type DrainBody,
  expectedProblem,
  type ReassignmentPlan,
  rejectAs,
  rejectRequest,
  withSideEffects,
} from "@vitrine/api";
import { countedWithInternal, isHiddenIn } from "@vitrine/core";
import { type Admin } from "@vitrine/kafka-client";
import { rejectUnsafe } from "./move-check.ts";
import { readGoal } from "./read-goal.ts";
import { PARTITIONS_MAX, type Reassignments } from "./reassignments.ts";

const QUORUM_TIMEOUT_MS = 5_000;
const NAMED_MAX = 5;
const ATTEMPTS_MAX = 6;
const BACKOFF_MAX_MS = 1_000;

const internalCount = (held: readonly { isInternal: boolean }[]) => held.filter((one) => one.isInternal).length;

export class BrokerDrains {
  readonly #admin: Admin;
  readonly #reassignments: Reassignments;

  constructor(admin: Admin, reassignments: Reassignments) {
    this.#admin = admin;
    this.#reassignments = reassignments;
  }

  /** A dry run. */
  async plan(id: number, body: DrainBody): Promise<ReassignmentPlan> {
    const offline = (await this.#partitionsOn(id)).filter(({ leader }) => leader === -1);
    const names = offline.slice(0, NAMED_MAX).map(({ name }) => name);
    if (offline.length > 0)
      rejectRequest(
        "last-copy",
        `broker ${id} may have the last copy of ` +
          `${countedWithInternal(offline.length, internalCount(offline), "offline partition")}: ` +
          `${names.join(", ")}${offline.length > NAMED_MAX ? ", ..." : ""}`,
        { hint: "start the brokers of those partitions, or delete their topics to give the records up" },
      );
    if (!this.#cordoned().includes(id)) await this.#checkWithOtherDrains(id, body);
    return this.#reassignments.plan({ ...body, empty: [id] });
  }

  /** Idempotent. It starts as many moves as one request can; the drain is "stalled" when it needs another call. */
  async start(id: number, body: DrainBody): Promise<ReassignmentPlan> {
    for (let attempt = 1; ; attempt++) {
      let ownsCordon = false;
      try {
        const plan = await this.plan(id, body);
        rejectUnsafe(plan.effect.risks, body.force);
        ownsCordon = !this.#cordoned().includes(id);
        await this.#cordon(id, true);
        // Of two simultaneous drains, at least one now sees the other's cordon.
        if (ownsCordon) await this.#checkWithOtherDrains(id, body);
        return await this.#move(id, body, plan);
      } catch (error) {
        const { status = 500, kafka_error: name } = expectedProblem(error) ?? {};
        const isContended = this.#cordoned().some((other) => other !== id) || name === "INVALID_REPLICA_ASSIGNMENT";
        if (ownsCordon && status < 500) await this.cancel(id);
        if (status !== 422 || !isContended || attempt === ATTEMPTS_MAX) throw error;
        // Both may have withdrawn, and a random pause lets one go first.
        await delay(Math.random() * BACKOFF_MAX_MS);
      }
    }
  }

  #cordoned(): number[] {
    return this.#admin.engine.brokers().flatMap(({ id, cordoned }) => (cordoned ? id : []));
  }

  /** Throws if too few brokers would remain once every cordoned broker is empty too. */
  async #checkWithOtherDrains(id: number, body: DrainBody): Promise<void> {
    const others = this.#cordoned().filter((other) => other !== id);
    if (others.length > 0) await readGoal(this.#admin.engine, { ...body, empty: [id, ...others] }, []);
  }

  #move(id: number, body: DrainBody, plan: ReassignmentPlan): Promise<ReassignmentPlan> {
    // Without their replicas, they are planned again from the metadata that has the cordon.
    const partitions = plan.partitions.slice(0, PARTITIONS_MAX).map(({ topic, partition }) => ({ topic, partition }));
    return withSideEffects(
      "applied",
      this.#reassignments.start({ ...body, empty: [id], partitions, force: true }, this.#admin, "own"),
    );
  }

  async status(id: number): Promise<BrokerDrain> {
    const { engine } = this.#admin;
    const {
      partitions: moving,
      bytes_left,
      bytes_per_second,
      seconds_left,
      paused_for = [],
    } = await this.#reassignments.progress(id);
    const held = await this.#partitionsOn(id);
    // A move completes once all of its target replicas are in sync.
    const needed = new Set(held.flatMap(({ replicas, leader }) => replicas.filter((one) => one !== id || leader < 0)));
    const progress = held.length === 0 ? "drained" : moving > 0 ? "draining" : "stalled";
    return {
      broker: id,
      state: engine.broker(id)?.cordoned ? progress : "none",
      voter: await this.#isVoter(id),
      replicas: held.length,
      internal_replicas: internalCount(held),
      waiting_for: [...needed].filter((one) => engine.broker(one)?.fenced).toSorted((a, b) => a - b),
      bytes_left,
      bytes_per_second,
      seconds_left,
      ...(paused_for.length > 0 && { paused_for }),
    };
  }

  /** Replicas that have already moved stay where they are. */
  async cancel(id: number, force = false): Promise<CancelledReassignments> {
    // The cordon goes first, because a client that follows the drain would restart its moves.
    return this.#reassignments.cancel({ leaving: id, force }, this.#admin, () => this.#cordon(id, false));
  }

  /** Throws for a broker that is unknown, or has to stay even after a drain. */
  async checkRemovable(id: number): Promise<void> {
    await this.#partitionsOn(id);
    await this.#rejectVoter(id);
  }

  async unregister(id: number): Promise<void> {
    const held = await this.#partitionsOn(id);
    await this.#rejectVoter(id);
    const replicas = countedWithInternal(held.length, internalCount(held), "replica");
    if (held.length > 0) rejectRequest("broker-not-drained", `broker ${id} has ${replicas}; drain it first`);
    // The server that set the throttle may have stopped before it could remove it.
    if ((await this.#admin.listReassignments()).length === 0)
      await this.#reassignments.start({ throttle: null }, this.#admin, "own");
    // For a cordoned broker the controller repeats the check atomically, and for topics that the caller cannot see.
    await this.#cordon(id, true);
    await withSideEffects("applied", this.#admin.unregisterBroker(id));
  }

  /** Whether the broker has neither a registration nor a replica, as after a failed first start. */
  async isUnknown(id: number): Promise<boolean> {
    const { engine } = this.#admin;
    // This also fails without a controller, when the metadata could be stale.
    if (await this.#isVoter(id)) return false;
    await this.#admin.reloadMetadata();
    const partitions = [...engine.topics()].flatMap((topic) => topic.partitions);
    return engine.broker(id) === undefined && partitions.every(({ replicas }) => !replicas.includes(id));
  }

  async #partitionsOn(id: number) {
    const { engine } = this.#admin;
    await this.#admin.reloadMetadata();
    const ids = engine.brokers().map((broker) => broker.id);
    if (!ids.includes(id))
      rejectAs("BROKER_ID_NOT_REGISTERED", `broker ${id} does not exist; the brokers are ${ids.join(", ")}`);
    return [...engine.topics()].flatMap(({ name, partitions }) =>
      partitions.flatMap((one) =>
        one.replicas.includes(id)
          ? [{ ...one, name: `${name}-${one.partition}`, isInternal: isHiddenIn(engine, name) }]
          : [],
      ),
    );
  }

  async #rejectVoter(id: number): Promise<void> {
    if (await this.#isVoter(id))
      rejectRequest(
        "broker-is-voter",
        `broker ${id} is a voter, and the voters are fixed; drain or replace it instead`,
      );
  }

  async #isVoter(id: number): Promise<boolean> {
    const quorum = await this.#admin.describeQuorum(QUORUM_TIMEOUT_MS);
    if (quorum === null) rejectAs("NOT_CONTROLLER", "no active controller has responded; retry shortly");
    return quorum.currentVoters.some(({ replicaId }) => replicaId === id);
  }

  async #cordon(id: number, isOn: boolean): Promise<void> {
    const changes = [["cordoned.log.dirs", isOn ? "*" : null]] as const;
    const errorPrefix = `the cordon of broker ${id} cannot be changed`;
    await this.#admin.alterConfigs([{ type: "broker", name: String(id), changes, errorPrefix }]);
    await this.#admin.awaitMetadata(() => (this.#admin.engine.broker(id)?.cordoned ?? false) === isOn);
  }
}
