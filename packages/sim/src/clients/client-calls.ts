/** Exchanges that several simulated clients share. */
import type { ApiRequest } from "@vitrine/broker";
import type { Cluster } from "../cluster/cluster.ts";
import type { VirtualTime } from "../cluster/scheduler.ts";
import type { SeededRandom } from "../seeded-random.ts";
import { createTopicError } from "./client-requests.ts";

export interface CallPorts {
  readonly cluster: Cluster;
  readonly time: VirtualTime;
  readonly rng: SeededRandom;
}

/** Sends a CreateTopics request to random brokers until the topic exists. */
export function ensureTopic(ports: CallPorts, request: ApiRequest, onExists: () => void): void {
  const { cluster, time, rng } = ports;
  cluster.call(rng.pick(cluster.brokers).id, request, 1_500, (result) => {
    const error = result.ok ? createTopicError(result.body) : result.reason;
    if (error === "NONE" || error === "TOPIC_ALREADY_EXISTS") onExists();
    else time.after(60, () => ensureTopic(ports, request, onExists));
  });
}

/** Returns a function that calls `onDone` on its `count`th call. */
export function countDown(count: number, onDone: () => void): () => void {
  let left = count;
  return () => {
    if (--left === 0) onDone();
  };
}
