/**
 * Throttles replicas that are catching up (KIP-73), so that a reassignment leaves bandwidth for other traffic. Pure:
 * time is passed in.
 *
 * - Q11: applies only to replicas listed in the topic's `leader.` or `follower.replication.throttled.replicas`, and
 *   only while they are outside the ISR.
 * - Q12: a leader or follower that exceeds `leader.` or `follower.replication.throttled.rate` stops sending or fetching
 *   until its rate is within the limit. As in Kafka, one response may exceed the limit.
 */
import type { NodeId } from "@vitrine/core";
import type { FollowerThrottle, Partition } from "@vitrine/replication";
import { SampledRate, type RateWindows } from "./sampled-rate.ts";

export type ThrottledSide = "leader" | "follower";

/** The raw values of the throttle configs; undefined if not set. */
export interface ThrottleConfigs {
  rate(side: ThrottledSide): string | undefined;
  replicas(topicName: string, side: ThrottledSide): string | undefined;
}

/** How long a throttled follower waits before it checks its rate again. */
const PAUSE_MS = 100;
/** Rates near Long.MAX_VALUE, Kafka's default, mean unlimited. */
const UNBOUNDED = 2 ** 62;

export class ReplicationThrottle implements FollowerThrottle {
  readonly #nodeId: NodeId;
  readonly #configs: ThrottleConfigs;
  readonly #rates: Readonly<Record<ThrottledSide, SampledRate>>;
  #bounds: Readonly<Record<ThrottledSide, number>> = { leader: Infinity, follower: Infinity };
  /** By side and topic; bounded by the topics this broker has replicas of. */
  readonly #replicas = new Map<string, ReadonlySet<number> | "all">();

  constructor(nodeId: NodeId, windows: RateWindows, configs: ThrottleConfigs) {
    this.#nodeId = nodeId;
    this.#configs = configs;
    this.#rates = { leader: new SampledRate(windows), follower: new SampledRate(windows) };
  }

  /** Reloads the configs, which apply immediately. */
  update(): void {
    this.#replicas.clear();
    this.#bounds = { leader: this.#boundOf("leader"), follower: this.#boundOf("follower") };
  }

  /** Whether the leader must withhold records from this follower. */
  shouldThrottle(partition: Partition, followerId: NodeId, nowMs: number): boolean {
    return (
      this.#bounds.leader !== Infinity &&
      !partition.isr.includes(followerId) &&
      this.#isListed("leader", partition) &&
      this.#isExceeded("leader", nowMs)
    );
  }

  /** Records bytes sent to a follower. For a throttled partition, the traffic of in-sync followers counts too. */
  recordSent(partition: Partition, bytes: number, nowMs: number): void {
    if (this.#bounds.leader !== Infinity && bytes > 0 && this.#isListed("leader", partition))
      this.#rates.leader.record(bytes, nowMs);
  }

  get isActive(): boolean {
    return this.#bounds.follower !== Infinity;
  }

  pauseMs(partition: Partition, nowMs: number): number {
    const isHeldBack =
      !partition.isr.includes(this.#nodeId) &&
      this.#isListed("follower", partition) &&
      this.#isExceeded("follower", nowMs);
    return isHeldBack ? PAUSE_MS : 0;
  }

  recordFetched(partition: Partition, bytes: number, nowMs: number): void {
    if (bytes > 0 && this.#isListed("follower", partition)) this.#rates.follower.record(bytes, nowMs);
  }

  #isExceeded(side: ThrottledSide, nowMs: number): boolean {
    return this.#rates[side].measureElapsed(nowMs).rate > this.#bounds[side];
  }

  #isListed(side: ThrottledSide, { topicName, index }: Partition): boolean {
    const key = `${side}:${topicName}`;
    const named = this.#replicas.getOrInsertComputed(key, () =>
      listedPartitions(this.#configs.replicas(topicName, side) ?? "", this.#nodeId),
    );
    return named === "all" || named.has(index);
  }

  #boundOf(side: ThrottledSide): number {
    const rate = Number(this.#configs.rate(side) ?? Infinity);
    return rate >= UNBOUNDED ? Infinity : rate;
  }
}

/** Parses a `partition:broker` list such as `0:1,1:2`, or `*`, and returns the partitions listed for this node. */
function listedPartitions(list: string, nodeId: NodeId): ReadonlySet<number> | "all" {
  const named = new Set<number>();
  for (const item of list.split(",")) {
    const [partition, broker] = item.trim().split(":");
    if (partition === "*") return "all";
    if (partition !== undefined && partition !== "" && Number(broker) === nodeId) named.add(Number(partition));
  }
  return named;
}
