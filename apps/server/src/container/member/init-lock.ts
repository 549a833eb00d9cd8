/** CM9: members take turns to create their declared state. The order of their records in one partition decides. */
import { setTimeout as delay } from "node:timers/promises";
import type { BrokerSummary, ProduceReply, ReadReply } from "@vitrine/api";
import { type ClusterApi, topicPath } from "../../api-client/cluster-api.ts";
import { retrying } from "../../init/init-api.ts";
import type { Progress } from "../../up/progress.ts";

const PATH = topicPath("_vitrine-init-lock");
const POLL_INTERVAL_MS = 250;
/** Longer than the restart of a crashed broker, during which its container keeps the lock. */
const FENCED_MAX_MS = 30_000;
const HELD_MAX_MS = 600_000;

export async function withInitLock<Result>(
  api: ClusterApi,
  nodeId: number,
  progress: Progress,
  work: () => Promise<Result>,
): Promise<Result> {
  const json = { partitions: 1 };
  await retrying(async () => (await api.find(PATH)) ?? api.text("PUT", PATH, { json }), { alsoOn: 409 });
  await acquire(api, nodeId, progress);
  try {
    return await work();
  } finally {
    await append(api, nodeId, "release");
  }
}

async function acquire(api: ClusterApi, nodeId: number, progress: Progress): Promise<void> {
  const queue = new Set<number>();
  let requestOffset = await append(api, nodeId, "acquire");
  let readOffset = -1;
  let holder = { id: nodeId, sinceMs: 0, seenMs: 0 };
  for (let page: ReadReply | undefined; ; await delay(POLL_INTERVAL_MS)) {
    const query = { limit: 1_000, ...(page === undefined ? { offset: "earliest" } : { cursor: page.next }) };
    page = await retrying<ReadReply>(() => api.json("GET", `${PATH}/records`, { query }));
    for (const { key, value, offset } of page.records) {
      if ((value as Entry | undefined)?.action === "acquire") queue.add(Number(key));
      else queue.delete(Number(key));
      readOffset = offset;
    }
    if (readOffset < requestOffset || !page.up_to_date) continue;
    if (!queue.has(nodeId)) {
      requestOffset = await append(api, nodeId, "acquire");
      continue;
    }
    const id = queue.values().next().value!;
    if (id === nodeId) return;
    const nowMs = performance.now();
    if (id !== holder.id) {
      progress.line(`Waiting for node ${id} to create its declared state ...`);
      holder = { id, sinceMs: nowMs, seenMs: nowMs };
    }
    const brokers = await retrying(() => api.list<BrokerSummary>("/brokers"));
    if (brokers.some((broker) => broker.id === id && broker.state !== "fenced")) holder.seenMs = nowMs;
    if (nowMs - holder.seenMs < FENCED_MAX_MS && nowMs - holder.sinceMs < HELD_MAX_MS) continue;
    progress.warn(`Node ${id} did not finish its declared state; a topic that it was seeding may be incomplete.`);
    await append(api, id, "release");
  }
}

interface Entry {
  readonly action: "acquire" | "release";
}

/** Returns the record's offset. A duplicate from a retry changes nothing. */
async function append(api: ClusterApi, nodeId: number, action: Entry["action"]): Promise<number> {
  const json = [{ key: String(nodeId), value: { action } }];
  const { offsets } = await retrying(() => api.json<ProduceReply>("POST", `${PATH}/records`, { json }));
  return offsets[0]!.last_offset;
}
