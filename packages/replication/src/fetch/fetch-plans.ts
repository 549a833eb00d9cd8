/**
 * A broker's fetch plans, one for each leader that it follows. The broker reports partitions, responses and failures,
 * and sends the requests that `next` returns.
 */
import type { NodeId } from "@vitrine/core";
import { earliest } from "../deadline.ts";
import { DiskLatency } from "../disk-latency.ts";
import { FetchPlan, type PlannedFetchResponse } from "./fetch-plan.ts";
import type { FollowerThrottle } from "./followed-partitions.ts";
import type { Partition } from "../partition.ts";
import type { PlannedFetch } from "./planned-fetch.ts";
import type { ReplicationSettings } from "../settings.ts";

export class FetchPlans {
  /** The broker reports every commit to it. */
  readonly disk = new DiskLatency();
  readonly #settings: ReplicationSettings;
  readonly #throttle: FollowerThrottle | null;
  readonly #plans = new Map<NodeId, FetchPlan>();
  readonly #leaders = new Map<Partition, { leader: NodeId; leaderEpoch: number }>();

  constructor(settings: ReplicationSettings, throttle: FollowerThrottle | null = null) {
    this.#settings = settings;
    this.#throttle = throttle;
  }

  /**
   * Call after each applyMetadata or close of a partition. Moves the partition to its leader's plan, or removes it from
   * all plans.
   */
  sync(partition: Partition): void {
    const followed = this.#leaders.get(partition);
    const { state } = partition;
    if (state.role === "follower" && followed?.leader === state.leader && followed.leaderEpoch === state.leaderEpoch)
      return;
    this.remove(partition);
    if (state.role !== "follower") return;
    // Fetching would return a damaged replica to the ISR. While it is still a member, writes need its fetches (DR6).
    if (partition.isRepairing && !partition.isr.includes(partition.localId)) return;
    const { leader, leaderEpoch } = state;
    this.#leaders.set(partition, { leader, leaderEpoch });
    this.#planOf(leader).add(partition);
  }

  /** Stops fetching a partition until its next `sync`. */
  remove(partition: Partition): void {
    const followed = this.#leaders.get(partition);
    if (followed) this.#plans.get(followed.leader)?.remove(partition);
    this.#leaders.delete(partition);
  }

  /** This partition's durable end advanced. */
  onCommitted(partition: Partition): void {
    const followed = this.#leaders.get(partition);
    if (followed) this.#plans.get(followed.leader)?.onCommitted(partition);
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

  onResponse(
    to: { leader: NodeId; requestId: number },
    response: PlannedFetchResponse,
    verifyCrc: (batch: Uint8Array) => boolean,
    nowMs: number,
  ): void {
    this.#plans.get(to.leader)?.onResponse(to.requestId, response, verifyCrc, nowMs);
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

  /** Empty plans are retained so that request ids are never reused. There is at most one plan per broker. */
  #planOf(leader: NodeId): FetchPlan {
    return this.#plans.getOrInsertComputed(
      leader,
      () => new FetchPlan(leader, this.#settings, this.disk, this.#throttle),
    );
  }
}
