/**
 * Sets Kafka's replication throttle (KIP-73) as Kafka's tools do: a rate on every broker and a list of throttled
 * replicas on each topic. The throttle is stored in configs, so the process that set it removes it once no reassignment
 * is in progress.
 */
import { setTimeout } from "node:timers/promises";
import { kafkaProblem } from "@vitrine/api";
import type { Engine } from "@vitrine/engine";
import { newIncrementalAlterConfigsRequest } from "@vitrine/protocol/types";
import type { IncrementalAlterConfigsRequest } from "@vitrine/protocol/types";
import { ADMIN_MS, check, controllerCall, echo, passing } from "@vitrine/kafka-client";
import { reassignmentsUnderWay, type Reassignment } from "./under-way.ts";
import { refuse } from "../problem-error.ts";

const INCREMENTAL_ALTER_CONFIGS = 44;
const TOPIC = 2;
const BROKER = 4;
const SET = 0;
const DELETE = 1;

const RATES = ["leader.replication.throttled.rate", "follower.replication.throttled.rate"] as const;
const LEADER_REPLICAS = "leader.replication.throttled.replicas";
const FOLLOWER_REPLICAS = "follower.replication.throttled.replicas";

/** A longer list does not fit into a setting; `*` then holds for every replica of the topic that is out of sync. */
const LIST_CHARS_MAX = 30_000;
/** How long to wait between two looks at what is under way. */
const LOOK_MS = 2_000;

type Values = readonly (readonly [name: string, value: string | null])[];
type Resource = IncrementalAlterConfigsRequest["resources"][number];

/** Topics that name throttled replicas. */
export function throttledTopics(engine: Engine): string[] {
  return [...engine.topics()]
    .filter(({ config }) => config.has(LEADER_REPLICAS) || config.has(FOLLOWER_REPLICAS))
    .map(({ name }) => name)
    .toSorted();
}

export class ReplicationThrottle {
  readonly #engine: Engine;
  readonly #closing: AbortSignal;
  /** Requests that have set the throttle and have not begun to move yet. */
  #starting = 0;
  #watching = false;

  constructor(engine: Engine, closing: AbortSignal) {
    this.#engine = engine;
    this.#closing = closing;
  }

  /** Holds the replicas of these moves back before `start` begins them, until nothing is under way any more. */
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

  /** Takes the throttle away where topics have one. */
  async clear(): Promise<void> {
    const topics = throttledTopics(this.#engine);
    if (topics.length === 0) return;
    const nothing = (names: readonly string[]) => names.map((name) => [name, null] as const);
    // A rate that stays with a broker that does not answer holds nobody back: no topic names replicas for it.
    await this.#alterBrokers(DELETE, nothing(RATES));
    await this.#alterTopics(
      topics.map((name) => settings(TOPIC, name, DELETE, nothing([LEADER_REPLICAS, FOLLOWER_REPLICAS]))),
    );
    await echo(this.#engine, () => throttledTopics(this.#engine).length === 0);
  }

  async #set(moves: readonly Reassignment[], bytesPerSecond: number): Promise<void> {
    const byTopic = Map.groupBy(moves, ({ topic }) => topic);
    const topics = [...byTopic].map(([name, partitions]): Resource => {
      const present = this.#engine.topic(name)?.partitions ?? [];
      const sources = partitions.flatMap(({ partition }) =>
        (present[partition]?.replicas ?? []).map((id) => `${partition}:${id}`),
      );
      const arriving = partitions.flatMap(({ partition, adding }) => adding.map((id) => `${partition}:${id}`));
      return settings(TOPIC, name, SET, [
        [LEADER_REPLICAS, listOf(sources)],
        [FOLLOWER_REPLICAS, listOf(arriving)],
      ]);
    });
    const rates = RATES.map((name) => [name, String(bytesPerSecond)] as const);
    const silent = await this.#alterBrokers(SET, rates);
    if (silent.length > 0)
      refuse(
        kafkaProblem(
          "BROKER_NOT_AVAILABLE",
          `the throttle cannot be set on broker ${silent.join(", ")}: no response; nothing was moved`,
        ),
      );
    await this.#alterTopics(topics);
    // Whoever takes it away looks for the topics that have it.
    await echo(this.#engine, () => {
      const throttled = throttledTopics(this.#engine);
      return [...byTopic.keys()].every((name) => throttled.includes(name));
    });
  }

  async #clearWhenDone(): Promise<void> {
    if (this.#watching) return;
    this.#watching = true;
    try {
      do await setTimeout(LOOK_MS, undefined, { ref: false, signal: this.#closing });
      while (!(await this.#isDone()));
    } catch {
      // The server closes. What is still set is shown by GET /reassignments, and DELETE takes it away.
    }
    this.#watching = false;
  }

  /** A controller that does not answer is asked again. */
  async #isDone(): Promise<boolean> {
    try {
      if ((await reassignmentsUnderWay(this.#engine)).length > 0 || this.#starting > 0) return false;
      await this.clear();
      return true;
    } catch {
      return false;
    }
  }

  async #alterTopics(resources: readonly Resource[]): Promise<void> {
    const request = newIncrementalAlterConfigsRequest({ resources });
    const answer = await controllerCall(this.#engine, INCREMENTAL_ALTER_CONFIGS, request, (r) =>
      passing(r.responses[0]?.errorCode ?? 0),
    );
    for (const { errorCode, errorMessage, resourceName } of answer.responses)
      check(errorCode, errorMessage, `the throttle cannot be set on ${resourceName}`);
  }

  /** Apache Kafka takes a broker's own settings at that broker alone. Gives those that serve and did not answer. */
  async #alterBrokers(operation: number, values: Values): Promise<number[]> {
    const serving = this.#engine.brokers().filter(({ fenced }) => !fenced);
    const answered = await Promise.all(
      serving.map(async ({ id: node }) => {
        const request = newIncrementalAlterConfigsRequest({
          resources: [settings(BROKER, String(node), operation, values)],
        });
        const options = { to: { node }, timeoutMs: ADMIN_MS };
        const answer = await this.#engine.call(INCREMENTAL_ALTER_CONFIGS, request, options);
        const result = answer.ok ? answer.body.responses[0] : undefined;
        if (result !== undefined)
          check(result.errorCode, result.errorMessage, `the throttle cannot be set on broker ${node}`);
        return result !== undefined;
      }),
    );
    return serving.flatMap(({ id }, at) => (answered[at] === true ? [] : [id]));
  }
}

function settings(resourceType: number, resourceName: string, configOperation: number, values: Values): Resource {
  return { resourceType, resourceName, configs: values.map(([name, value]) => ({ name, configOperation, value })) };
}

function listOf(replicas: readonly string[]): string {
  const list = replicas.join(",");
  return list.length > LIST_CHARS_MAX ? "*" : list;
}
