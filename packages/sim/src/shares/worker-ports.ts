/** What simulated share consumers and lease workers have in common. */
import type { CallPorts } from "../clients/client-calls.ts";
import type { SeededRandom } from "../seeded-random.ts";
import type { JobHistory } from "./job-history.ts";
import type { Acknowledgement } from "./share-requests.ts";

export const REQUEST_TIMEOUT_MS = 1_000;
export const LOCK_MS = 1_000;

export interface WorkerPorts extends CallPorts {
  readonly history: JobHistory;
  /** According to the possibly stale metadata of some broker. */
  leaderOf(topic: string, partition: number): number;
  isActive(): boolean;
  /** Workers take few jobs at a time, so that a deposed leader still has a backlog to deliver. */
  isThrottled(): boolean;
}

/** Some jobs are never accepted, so only a dead letter can account for them. */
export function actionFor(offset: number, rng: SeededRandom): Acknowledgement["action"] {
  if (offset % 13 === 5) return "reject";
  return offset % 29 === 7 || rng.percent(10) ? "release" : "accept";
}

/** Work sometimes outlasts its lock, or its partition's leader. */
export function workMs(rng: SeededRandom): number {
  return rng.percent(3) ? rng.between(200, 1.5 * LOCK_MS) : rng.between(1, 40);
}
