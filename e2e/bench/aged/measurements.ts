/** The measurements of one broker. */
import { randomUUID } from "node:crypto";
import { readFileSync } from "node:fs";
import { setTimeout as delay } from "node:timers/promises";
import { request } from "undici";
import { type RunningCluster, waitFor } from "../../fixtures/cluster/cluster.ts";
import { cpuSecondsOf } from "../cpu-seconds.ts";
import { startBroker } from "./build-directory.ts";
import { dataFilesOf, PARTITIONS, TOPIC } from "./history.ts";

const SMALL_VALUE = Buffer.alloc(100, "x");
const LARGE_VALUE = Buffer.alloc(256 * 1024, "x");
/** Twice the size at which a data file is rotated. */
const FILL_BYTES_MAX = 512 * 1024 * 1024;
export const AROUND_FILE_CHANGE_MS = 1_000;
const IDLE_DELAY_MS = 10_000;
/** It includes the first retention check, and the collections with which V8 shrinks its heaps once after a start. */
const FIRST_PERIOD_MS = 120_000;
const IDLE_PERIOD_MS = 60_000;
export const IDLE_MS = FIRST_PERIOD_MS + IDLE_PERIOD_MS;
const RETENTION_CHECK_INTERVAL_MS = 300_000;

async function writeMs(cluster: RunningCluster, count: number, body: Buffer, key?: string): Promise<number> {
  const url = new URL(`/topics/${TOPIC}/values?partition=${count % PARTITIONS}&acks=all&timeout=60s`, cluster.url);
  const sentAtMs = performance.now();
  const reply = await request(url, { method: "POST", body, headers: { "idempotency-key": key } });
  const text = await reply.body.text();
  if (reply.statusCode !== 201) throw new Error(`POST ${url.href} failed with ${reply.statusCode}: ${text}`);
  return performance.now() - sentAtMs;
}

/** From the start command to the first acknowledged write. Its key makes the broker consult the old producers. */
export async function startMs(dataDir: string, entry: string): Promise<number> {
  const startedAtMs = performance.now();
  await using cluster = await startBroker(dataDir, entry);
  await waitFor(() => writeMs(cluster, 0, SMALL_VALUE, randomUUID()), { what: "the first write", everyMs: 25 });
  return performance.now() - startedAtMs;
}

/** Writes once to each partition, sequentially. */
export async function latenciesMs(cluster: RunningCluster, { hasKeys }: { hasKeys: boolean }): Promise<number[]> {
  const all: number[] = [];
  for (let count = 0; count < PARTITIONS; count++)
    all.push(await writeMs(cluster, count, SMALL_VALUE, hasKeys ? randomUUID() : undefined));
  return all;
}

/** Fills the active file until the broker starts another, and returns a second client's longest write around then. */
export async function fileChangePauseMs(cluster: RunningCluster): Promise<number> {
  const newestFile = () => dataFilesOf(cluster.dataDir).at(-1);
  const before = newestFile();
  let unchangedAtMs = performance.now();
  let endMs = Infinity;
  const fill = async () => {
    for (let count = 0; newestFile() === before; count++) {
      if (count * LARGE_VALUE.length > FILL_BYTES_MAX)
        throw new Error(`${before} is still the active file after ${FILL_BYTES_MAX} more bytes`);
      unchangedAtMs = performance.now();
      await writeMs(cluster, count, LARGE_VALUE);
    }
  };
  const writes: { tookMs: number; endedAtMs: number }[] = [];
  const probe = async () => {
    while (performance.now() < endMs) {
      const tookMs = await writeMs(cluster, writes.length, SMALL_VALUE, randomUUID());
      writes.push({ tookMs, endedAtMs: performance.now() });
    }
  };
  await Promise.all([fill().finally(() => (endMs = performance.now() + AROUND_FILE_CHANGE_MS)), probe()]);
  const around = writes.filter(({ endedAtMs }) => endedAtMs >= unchangedAtMs - AROUND_FILE_CHANGE_MS);
  return Math.max(...around.map(({ tookMs }) => tookMs));
}

export interface IdleLoad {
  /** The mean over a retention check interval, whose remainder is assumed to be like the second period. */
  readonly cores: number;
  readonly writtenBytes: number;
  /** Data files that were created or deleted. */
  readonly changedFiles: number;
}

/** Call this as soon as the broker has started. */
export async function idleLoad({ ready, dataDir }: RunningCluster): Promise<IdleLoad> {
  const { pid } = ready.brokers[0]!;
  const sampleAfter = async (ms: number) => {
    await delay(ms);
    return {
      cpuMs: (cpuSecondsOf(pid) ?? Number.NaN) * 1_000,
      writtenBytes: Number(/^write_bytes: (\d+)/m.exec(readFileSync(`/proc/${pid}/io`, "utf8"))?.[1]),
    };
  };
  const files = new Set(dataFilesOf(dataDir));
  const first = await sampleAfter(IDLE_DELAY_MS);
  if (first.writtenBytes === 0) throw new Error(`Linux counts no disk writes for ${dataDir}. Set TMPDIR to a disk.`);
  const middle = await sampleAfter(FIRST_PERIOD_MS);
  const last = await sampleAfter(IDLE_PERIOD_MS);
  const laterPeriods = (RETENTION_CHECK_INTERVAL_MS - FIRST_PERIOD_MS) / IDLE_PERIOD_MS;
  return {
    cores: (middle.cpuMs - first.cpuMs + laterPeriods * (last.cpuMs - middle.cpuMs)) / RETENTION_CHECK_INTERVAL_MS,
    writtenBytes: last.writtenBytes - first.writtenBytes,
    changedFiles: files.symmetricDifference(new Set(dataFilesOf(dataDir))).size,
  };
}
