/**
 * Sets Kafka's replication throttle (KIP-73) as Kafka's tools do: a rate on every broker and a list of throttled
 * replicas on each topic. The throttle is stored in configs, so the process that set it removes it once no reassignment
 * is in progress.
 */
import { setTimeout } from "node:timers/promises";
import type { Engine } from "@vitrine/kafka-client/engine";
import type { Admin, Reassignment } from "@vitrine/kafka-client";
import { rejectAs } from "../problems/problem-error.ts";

const RATES = ["leader.replication.throttled.rate", "follower.replication.throttled.rate"] as const;
const LEADER_REPLICAS = "leader.replication.throttled.replicas";
const FOLLOWER_REPLICAS = "follower.replication.throttled.replicas";

/** A longer list does not fit into a config. `*` then throttles every replica of the topic that is out of sync. */
const LIST_CHARS_MAX = 30_000;
const POLL_INTERVAL_MS = 2_000;

/** The topics that list throttled replicas. */
export function throttledTopics(engine: Engine): string[] {
  return [...engine.topics()]
    .filter(({ config }) => config.has(LEADER_REPLICAS) || config.has(FOLLOWER_REPLICAS))
    .map(({ name }) => name)
    .toSorted();
}

export class ReplicationThrottle {
  readonly #admin: Admin;
  readonly #closing: AbortSignal;
  /** Requests that have set the throttle and have not started their reassignment yet. */
  #starting = 0;
  #isWatching = false;

  constructor(admin: Admin, closing: AbortSignal) {
    this.#admin = admin;
    this.#closing = closing;
  }

  /** Throttles these moves before `start` begins them, and until no reassignment is in progress. */
  async hold(moves: readonly Reassignment[], bytesPerSecond: number, start: () => Promise<void>): Promise<void> {
    const copied = moves.filter(({ adding }) => adding.length > 0);
    if (copied.length === 0) return start();
    this.#starting += 1;
    try {
      await this.#set(copied, bytesPerSecond);
      await start();
    } finally {
      this.#starting -= 1;
      void this.#clearWhenDone();
    }
  }

  async clear(): Promise<void> {
    const admin = this.#admin;
    const topics = throttledTopics(admin.engine);
    if (topics.length === 0) return;
    // A rate that remains on an unresponsive broker has no effect once no topic lists throttled replicas.
    await this.#setRates(null);
    await admin.alterConfigs(topics.map((name) => throttledReplicas(name, null, null)));
    await admin.awaitMetadata(() => throttledTopics(admin.engine).length === 0);
  }

  async #set(moves: readonly Reassignment[], bytesPerSecond: number): Promise<void> {
    const admin = this.#admin;
    const topics = [...Map.groupBy(moves, ({ topic }) => topic)].map(([name, partitions]) => {
      const present = admin.engine.topic(name)?.partitions ?? [];
      const sources = partitions.flatMap(({ partition }) =>
        (present[partition]?.replicas ?? []).map((id) => `${partition}:${id}`),
      );
      const arriving = partitions.flatMap(({ partition, adding }) => adding.map((id) => `${partition}:${id}`));
      return throttledReplicas(name, listOf(sources), listOf(arriving));
    });
    const unresponsive = await this.#setRates(String(bytesPerSecond));
    if (unresponsive.length > 0)
      rejectAs(
        "BROKER_NOT_AVAILABLE",
        `the throttle cannot be set on broker ${unresponsive.join(", ")}: no response; nothing was moved`,
        { retriable: true },
      );
    await admin.alterConfigs(topics);
    // `clear` finds the topics in the metadata.
    await admin.awaitMetadata(() => {
      const throttled = throttledTopics(admin.engine);
      return topics.every(({ name }) => throttled.includes(name));
    });
  }

  async #clearWhenDone(): Promise<void> {
    if (this.#isWatching) return;
    this.#isWatching = true;
    try {
      do await setTimeout(POLL_INTERVAL_MS, undefined, { ref: false, signal: this.#closing });
      while (!(await this.#isDone()));
    } catch {
      // The server is closing. GET /reassignments shows a remaining throttle, and DELETE removes it.
    }
    this.#isWatching = false;
  }

  /** False after an error too, so that the next poll retries. */
  async #isDone(): Promise<boolean> {
    try {
      if ((await this.#admin.listReassignments()).length > 0 || this.#starting > 0) return false;
      await this.clear();
      return true;
    } catch {
      return false;
    }
  }

  /** Returns the unfenced brokers that did not respond. */
  async #setRates(bytesPerSecond: string | null): Promise<number[]> {
    const { engine } = this.#admin;
    // A fenced broker may return during the moves, but an attached cluster cannot be given its rate.
    const nodes = engine.brokers().flatMap(({ id, fenced }) => (fenced && engine.isAttached ? [] : [id]));
    const changes = RATES.map((name) => [name, bytesPerSecond] as const);
    const responded = await Promise.all(
      nodes.map((id) => this.#admin.alterBrokerConfigs(id, changes, `the throttle cannot be set on broker ${id}`)),
    );
    return nodes.filter((_, index) => !responded[index]);
  }
}

function throttledReplicas(topic: string, leaders: string | null, followers: string | null) {
  const changes = [
    [LEADER_REPLICAS, leaders],
    [FOLLOWER_REPLICAS, followers],
  ] as const;
  return { type: "topic", name: topic, changes, errorPrefix: `the throttle cannot be set on ${topic}` } as const;
}

function listOf(replicas: readonly string[]): string {
  const list = replicas.join(",");
  return list.length > LIST_CHARS_MAX ? "*" : list;
}
