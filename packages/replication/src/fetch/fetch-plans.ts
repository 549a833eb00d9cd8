/**
 * A broker's fetch plans, one for each leader that it follows. The broker reports partitions, responses and failures,
 * and sends the requests that `next` returns.
 */
import type { NodeId } from "@vitrine/core";
import { earliest } from "../deadline.ts";
import { DiskPace } from "../disk-pace.ts";
import { FetchPlan, type FollowerThrottle, type PlannedFetchAnswer } from "./fetch-plan.ts";
import type { Partition } from "../partition.ts";
import type { PlannedFetch } from "./planned-fetch.ts";
import type { ReplicationSettings } from "../settings.ts";

export class FetchPlans {
  /** The broker reports every commit to it. */
  readonly disk = new DiskPace();
  readonly #settings: ReplicationSettings;
  readonly #throttle: FollowerThrottle | null;
  readonly #plans = new Map<NodeId, FetchPlan>();
  readonly #homes = new Map<Partition, { leader: NodeId; leaderEpoch: number }>();

  constructor(settings: ReplicationSettings, throttle: FollowerThrottle | null = null) {
    this.#settings = settings;
    this.#throttle = throttle;
  }

  /**
   * Call after each applyMetadata or close of a partition. Moves the partition to its leader's plan, or removes it from
   * all plans.
   */
  sync(partition: Partition): void {
    const home = this.#homes.get(partition);
    const { state } = partition;
    if (state.role === "follower" && home?.leader === state.leader && home.leaderEpoch === state.leaderEpoch) return;
    this.remove(partition);
    if (state.role !== "follower") return;
    // A fetch would bring it back into the ISR. While it is still a member, writes wait for its fetches (DR6).
    if (partition.isRepairing && !partition.isr.includes(partition.localId)) return;
    const { leader, leaderEpoch } = state;
    this.#homes.set(partition, { leader, leaderEpoch });
    this.#planOf(leader).add(partition);
  }

  /** Stops fetching a partition until its next `sync`. */
  remove(partition: Partition): void {
    const home = this.#homes.get(partition);
    if (home) this.#plans.get(home.leader)?.remove(partition);
    this.#homes.delete(partition);
  }

  /** This partition's durable end advanced. */
  onCommitted(partition: Partition): void {
    const home = this.#homes.get(partition);
    if (home) this.#plans.get(home.leader)?.onCommitted(partition);
  }

  /** The requests to send now. Do not call it while the store has too much uncommitted data (T12). */
  next(nowMs: number): PlannedFetch[] {
    const requests: PlannedFetch[] = [];
    for (const plan of this.#plans.values()) {
      const request = plan.next(nowMs);
      if (request) requests.push(request);
    }
    return requests;
  }

  onAnswer(
    to: { leader: NodeId; requestId: number },
    answer: PlannedFetchAnswer,
    verifyCrc: (batch: Uint8Array) => boolean,
    nowMs: number,
  ): void {
    this.#plans.get(to.leader)?.onAnswer(to.requestId, answer, verifyCrc, nowMs);
  }

  onFailure(to: { leader: NodeId; requestId: number }, nowMs: number): void {
    this.#plans.get(to.leader)?.onFailure(to.requestId, nowMs);
  }

  /** When to call `next` even without an event; null = never. */
  get nextDeadlineMs(): number | null {
    let deadline: number | null = null;
    for (const plan of this.#plans.values()) deadline = earliest(deadline, plan.nextDeadlineMs);
    return deadline;
  }

  /** Plans stay when they run empty (their request ids must not begin again); there are never more than brokers. */
  #planOf(leader: NodeId): FetchPlan {
    const plan = this.#plans.get(leader) ?? new FetchPlan(leader, this.#settings, this.disk, this.#throttle);
    this.#plans.set(leader, plan);
    return plan;
  }
}
