/** Builds an aged data directory with the broker's own log store, so that it always has the current format. */
import { existsSync, mkdirSync, rmSync, statSync, writeFileSync } from "node:fs";
import { join, resolve } from "node:path";
import { ANONYMOUS, invariant, producerOwner } from "@vitrine/core";
import { idempotencyKeyPositionOf, producerIdOf } from "@vitrine/kafka-client";
import { buildBatch, isBatchError, readBatchMetadata } from "@vitrine/protocol";
import type { PartitionLog } from "@vitrine/storage/log";
import { openSqliteLogStore } from "@vitrine/storage/sqlite";
import { type RunningCluster, startCluster, waitFor } from "../../fixtures/cluster/cluster.ts";
import { createTopic, describeTopic, json } from "../../fixtures/cluster/topics.ts";
import {
  dataFilesOf,
  type History,
  idempotencyKeyOf,
  logDirOf,
  offsetsOf,
  offsetsPathOf,
  PARTITIONS,
  TOPIC,
  VALUE_BYTES,
  valueOf,
} from "./history.ts";

const HOUR_MS = 3_600_000;
/** The writes are spread over this period. It is within `producer.id.expiration.ms`, so every key is remembered. */
const HISTORY_MS = 12 * HOUR_MS;
const PRODUCER_EXPIRATION_MS = 24 * HOUR_MS;
/** After six hours, a starting broker would seal its active files. */
const REUSE_MS = 5 * HOUR_MS;
const TIMEOUT_MS = 300_000;
const CONCURRENT_COMMITS = 50;
const PROGRESS_FILES = 100;

type Log = (line: string) => void;

/** `entry` is the `vitrine` command of another release. */
export function startBroker(dataDir: string, entry?: string): Promise<RunningCluster> {
  // Node may rewrite its compile cache when a thread exits, which would count as disk writes of an idle broker.
  const env = { NODE_COMPILE_CACHE: "/dev/shm/vitrine-compile-cache" };
  return startCluster({ dataDir, ...(entry && { entry }), env, args: ["--brokers", "1"], readyTimeoutMs: TIMEOUT_MS });
}

/** Returns the data directory with this history in `parent`. Builds it unless a recent run has. */
export async function directoryWith(history: History, parent: string, log: Log): Promise<string> {
  const dataDir = resolve(parent, `aged-${history.files}-files-${history.groups}-groups`);
  const completed = `${dataDir}.complete`;
  if (existsSync(dataDir) && existsSync(completed) && Date.now() - statSync(completed).mtimeMs < REUSE_MS) {
    log(`reusing ${dataDir}`);
    return dataDir;
  }
  log(`building ${dataDir}`);
  for (const path of [completed, dataDir]) rmSync(path, { recursive: true, force: true });
  mkdirSync(dataDir, { recursive: true });
  {
    await using cluster = await startBroker(dataDir);
    await createTopic(cluster, TOPIC, { partitions: PARTITIONS });
    // The broker creates the logs in steps, after it has responded.
    const hasAllLogs = async () =>
      (await describeTopic(cluster, TOPIC)).partitions.every((partition) => partition.high_watermark === 0);
    await waitFor(hasAllLogs, { what: `the logs of ${TOPIC}`, timeoutMs: TIMEOUT_MS });
  }
  if (history.files > 0) {
    await writeFiles(dataDir, history, log);
    log(`committing the offsets of ${history.groups} groups`);
    await using cluster = await startBroker(dataDir);
    await commitOffsets(cluster, history);
  }
  writeFileSync(completed, "");
  return dataDir;
}

async function writeFiles(dataDir: string, { files }: History, log: Log): Promise<void> {
  const dir = logDirOf(dataDir);
  const store = await openSqliteLogStore({
    dir,
    durability: "os",
    ephemeral: true,
    staging: "never",
    // Every commit fills a file.
    segmentBytes: PARTITIONS * VALUE_BYTES,
    // With so small a limit, a new file would count as mostly dead before its first commit.
    copyForwardBelow: 0,
    idleShare: () => 1,
  });
  try {
    let commit = Promise.withResolvers<void>();
    store.onEvent((event) => {
      if (event.type === "committed") commit.resolve();
      else if (event.type === "failed") commit.reject(new Error(event.reason));
    });
    const partitions = [...store.logs.values()].filter(({ descriptor }) => descriptor.topicName === TOPIC);
    invariant(partitions.length === PARTITIONS, `${dir} has ${partitions.length} of ${PARTITIONS} partitions`);
    const startMs = Date.now() - HISTORY_MS;
    for (let file = 1; file <= files; file++) {
      const wallMs = startMs + Math.round((HISTORY_MS * file) / files);
      for (const partition of partitions) appendRequest(partition, wallMs);
      commit = Promise.withResolvers();
      store.submitWrites({ wallMs });
      await commit.promise;
      for (const partition of partitions) partition.setHighWatermark(partition.logEndOffset);
      if (file % PROGRESS_FILES !== 0 && file !== files) continue;
      // A running broker does this at every retention check.
      for (const { producers } of partitions) producers.expire(wallMs, PRODUCER_EXPIRATION_MS);
      log(`${file} of ${files} files`);
    }
    // An old broker indexed its files long ago, so that work must not count as idle load.
    log("waiting for the key indexes");
    const isIndexed = (name: string) => existsSync(join(dir, `${name}-keys`));
    await waitFor(() => dataFilesOf(dataDir).slice(0, files).every(isIndexed), {
      what: `the key indexes in ${dir}`,
      timeoutMs: TIMEOUT_MS,
    });
  } finally {
    await store.close(-1);
  }
}

/** Appends the batch that an HTTP request with an `Idempotency-Key` produces. */
function appendRequest(log: PartitionLog, timestampMs: number): void {
  const { partition } = log.descriptor;
  const baseOffset = log.logEndOffset;
  const records = [{ key: null, value: Buffer.from(valueOf(partition, baseOffset)), headers: [], timestampMs }];
  const bytes = buildBatch(records, {
    baseOffset,
    leaderEpoch: Math.max(0, log.epochs.latestEpoch),
    producerId: producerIdOf("key", producerOwner(ANONYMOUS), idempotencyKeyOf(partition, baseOffset)),
    ...idempotencyKeyPositionOf(records),
  });
  const meta = readBatchMetadata(bytes);
  invariant(!isBatchError(meta), "a generated batch is invalid");
  log.append({ bytes, meta });
}

async function commitOffsets(cluster: RunningCluster, history: History): Promise<void> {
  const commit = async (group: number) => {
    const reply = await cluster.fetch(offsetsPathOf(group), json("PUT", offsetsOf(group, history)));
    const text = await reply.text();
    if (!reply.ok) throw new Error(`PUT ${offsetsPathOf(group)} failed with ${reply.status}: ${text}`);
    return true;
  };
  let next = 0;
  const commitRemaining = async () => {
    // The first commits get 503 until the broker has created and loaded the offsets topic.
    for (let group = next++; group < history.groups; group = next++)
      await waitFor(() => commit(group), { what: `the offset commit of group ${group}` });
  };
  await Promise.all(Array.from({ length: CONCURRENT_COMMITS }, commitRemaining));
}
