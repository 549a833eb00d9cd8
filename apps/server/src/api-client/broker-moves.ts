/** Starts replica moves and waits for them. The controller continues them if the caller exits. */
import { setTimeout as delay } from "node:timers/promises";
import type { BrokerDrain, DrainBody, OngoingReassignments, ReassignmentPlan } from "@vitrine/api";
import { type ClusterApi, hasStatus, retrying } from "./cluster-api.ts";
import { CommandError } from "./command-error.ts";

const POLL_MS = 250;

type OnDrain = (drain: BrokerDrain) => void;

export async function drainBroker(api: ClusterApi, id: number, json: DrainBody, onProgress?: OnDrain): Promise<void> {
  const path = `/brokers/${id}/drain`;
  for (let state = "stalled"; state !== "drained";) {
    if (state === "stalled") await retrying(() => api.json("PUT", path, { json }));
    await delay(POLL_MS);
    const drain = await retrying(() => api.json<BrokerDrain>("GET", path));
    if (drain.state === "none") throw new CommandError(`The drain of broker ${id} was cancelled.`);
    onProgress?.(drain);
    state = drain.state;
  }
  await clearThrottle(api);
}

/** Throws for a broker that has to stay, so that it is not drained in vain. */
export async function checkRemovable(api: ClusterApi, id: number): Promise<void> {
  await api.text("DELETE", `/brokers/${id}`, { query: { dry_run: 1 } });
}

export async function removeBroker(api: ClusterApi, id: number, json: DrainBody, onProgress?: OnDrain): Promise<void> {
  await retrying(() => checkRemovable(api, id));
  try {
    await drainBroker(api, id, json, onProgress);
    await retrying(() => api.text("DELETE", `/brokers/${id}`));
  } catch (error) {
    const obstacle = await checkRemovable(api, id).catch((reason: unknown) => reason);
    // Another command has removed it, or the response to an earlier attempt was lost.
    if (hasStatus(obstacle, 404)) return;
    // After another removal, this broker has to stay.
    if (hasStatus(obstacle, 409)) await api.json("DELETE", `/brokers/${id}/drain`);
    throw error;
  }
}

/** Waits for all reassignments, including those of an interrupted call, and then elects the preferred leaders. */
export async function runPlan(
  api: ClusterApi,
  plan: ReassignmentPlan,
  throttle?: number,
  onProgress?: (progress: OngoingReassignments) => void,
  force?: boolean,
): Promise<void> {
  let partitions: readonly object[] = plan.partitions;
  // An attempt without a response may have been applied, which would make the plan look outdated.
  const onRetry = () => (partitions = partitions.map((one) => ({ ...one, before: undefined })));
  if (partitions.length > 0)
    await retrying(() => api.json("POST", "/reassignments", { json: { partitions, throttle, force } }), { onRetry });
  else if (throttle !== undefined && (await ongoing(api)).partitions > 0)
    await retrying(() => api.json("POST", "/reassignments", { json: { throttle } }));
  for (let progress; (progress = await ongoing(api)).partitions > 0; await delay(POLL_MS)) onProgress?.(progress);
  await clearThrottle(api);
  await retrying(() => api.json("POST", "/elections"));
}

const ongoing = (api: ClusterApi) => retrying(() => api.json<OngoingReassignments>("GET", "/reassignments"));

/** A request that moves nothing removes Vitrine's own throttle, even if the server that set it has restarted. */
async function clearThrottle(api: ClusterApi): Promise<void> {
  const { partitions, throttled_topics: topics } = await ongoing(api);
  if (partitions > 0 || topics.length === 0) return;
  const json = { spread: true, partitions: [] };
  await retrying(() => api.json("POST", "/reassignments", { json }));
}
