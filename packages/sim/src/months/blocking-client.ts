/** A client whose calls run the simulation until they succeed, so that the outcome of every write is known. */
import type { ApiRequest } from "@vitrine/broker";
import { invariant } from "@vitrine/core";
import type { PartitionImage, World } from "../checkers/world.ts";
import { REQUEST_TIMEOUT_MS, RETRIABLE } from "../clients/transactional-producer.ts";
import type { ClientResult } from "../cluster/cluster.ts";
import type { VirtualTime } from "../cluster/scheduler.ts";
import { COPYING } from "../cluster/transfer.ts";
import type { SeededRandom } from "../seeded-random.ts";

export interface MonthsPorts {
  readonly world: World;
  readonly time: VirtualTime;
  readonly rng: SeededRandom;
  trace(line: string): void;
  /** Runs the simulation for `ms`, or until `done`. Throws if an invariant fails meanwhile. */
  until(ms: number, done: () => boolean): void;
}

export const DAY_MS = 86_400_000;
/** The default retention of records, group offsets and transactional ids. */
export const WEEK_MS = 7 * DAY_MS;
export const OFFSETS_TOPIC = "__consumer_offsets";
export const TRANSACTIONS_TOPIC = "__transaction_state";
const LIVENESS_MS = 20_000;

export class BlockingClient {
  readonly #ports: MonthsPorts;

  constructor(ports: MonthsPorts) {
    this.#ports = ports;
  }

  /** Every topic of this profile has one partition. */
  partitionOf(topic: string): PartitionImage | undefined {
    return this.#ports.world.newest?.topicsByName.get(topic)?.partitions.get(0);
  }

  /** Waits until `findProblem` returns null, or fails with its last result. */
  eventually(findProblem: () => string | null): void {
    const { time } = this.#ports;
    const deadlineMs = time.nowMs + LIVENESS_MS;
    for (let problem = findProblem(), backoffMs = 10; problem !== null; problem = findProblem()) {
      invariant(time.nowMs < deadlineMs, problem);
      this.#ports.until(backoffMs, () => false);
      backoffMs = Math.min(2 * backoffMs, 100);
    }
  }

  /** Sends a request to the topic's leader until it succeeds, and returns the response. */
  call(topic: string, request: ApiRequest, errorOf: (body: unknown) => string): unknown {
    let body: unknown;
    this.eventually(() => {
      const result = this.send(this.partitionOf(topic)?.leader ?? -1, request);
      const error = result.ok ? errorOf((body = result.body)) : result.reason;
      if (error === "NONE") return null;
      const problem = `the request with API key ${request.apiKey} to the leader of ${topic} failed with ${error}`;
      invariant(RETRIABLE.has(error), `${problem}: ${JSON.stringify(body)}`);
      return `liveness: ${problem}`;
    });
    return body;
  }

  /** One attempt. */
  send(nodeId: number, request: ApiRequest): ClientResult {
    const results: ClientResult[] = [];
    // A leader writes offsets into the batches that it receives, and a retry must not contain them.
    const body = COPYING.request(request.apiKey, request.apiVersion, request.body);
    this.#ports.world.cluster.call(
      nodeId,
      { ...request, body },
      REQUEST_TIMEOUT_MS,
      (result) => void results.push(result),
    );
    this.#ports.until(2 * REQUEST_TIMEOUT_MS, () => results.length > 0);
    return results[0]!;
  }
}
