/** Runs one fan-out workload against one system. */
import { execFileSync } from "node:child_process";
import { setTimeout as delay } from "node:timers/promises";
import { anonymousMemoryBytes } from "../../fixtures/system/process-memory.ts";
import { CpuMeter, type CpuSeconds } from "../cpu-seconds.ts";
import { type BenchRow, rounded } from "../result.ts";
import { settle } from "../settle.ts";
import { Deliveries, recordText } from "./deliveries.ts";
import type { Close, Feed } from "./feeds.ts";
import { CPU_PER_DELIVERY, rowName, type Workload } from "./shapes.ts";

const OPENED_TOGETHER = 50;
/** A record that takes longer counts as missing. */
const ARRIVAL_MS_MAX = 30_000;
const POLL_MS = 20;

export const CPU_IN_ROWS: CpuSeconds = { brokers: null, gateway: null, client: null, reason: "see the rows" };

export interface Durations {
  readonly warmUpSeconds: number;
  readonly seconds: number;
}

export async function measureFeed(
  feed: Feed,
  workload: Workload,
  { warmUpSeconds, seconds }: Durations,
): Promise<{ readonly row: BenchRow; readonly addedBytes: number }> {
  const { subscribers, recordsPerSecond, isKeyed } = workload;
  const keyOf = (number: number) => (isKeyed ? `user-${number % subscribers}` : undefined);
  const deliveries = new Deliveries(workload);
  await settle([feed]);
  const bytesBefore = anonymousMemoryBytes(feed.edgePid);
  using _connections = await openAll(subscribers, (subscriber) =>
    feed.subscribe(keyOf(subscriber), (text) => deliveries.receive(subscriber, text, performance.now())),
  );
  /** Returns the number of deliveries. */
  const publishFor = async (durationSeconds: number) => {
    const records = Math.ceil(durationSeconds * recordsPerSecond);
    const startMs = performance.now();
    for (let index = 1; index <= records; index++) {
      const dueMs = startMs + (index * 1000) / recordsPerSecond;
      if (dueMs > performance.now()) await delay(Math.ceil(dueMs - performance.now()));
      // A timer can fire early.
      const record = deliveries.add(Math.min(dueMs, performance.now()));
      void feed.publish(keyOf(record), recordText(record))?.catch(reportFailedWrite);
    }
    await untilDelivered(deliveries);
    return isKeyed ? records : records * subscribers;
  };
  await publishFor(warmUpSeconds);
  deliveries.resetLatencies();
  const cpu = new CpuMeter();
  for (const pid of feed.pids) cpu.watch(pid);
  const count = await publishFor(seconds);
  const cpuSeconds = cpu.total();
  const figures = {
    [CPU_PER_DELIVERY]: cpuSeconds === null ? null : rounded((cpuSeconds * 1e6) / count),
    "p50 ms": rounded(deliveries.latencyMs(50)),
    "p99 ms": rounded(deliveries.latencyMs(99)),
    wrong: deliveries.wrong,
  };
  const addedBytes = anonymousMemoryBytes(feed.edgePid) - bytesBefore;
  return { row: { shape: rowName(workload, feed.system), figures }, addedBytes };
}

export async function openAll(count: number, open: (number: number) => Promise<Close>): Promise<Disposable> {
  using stack = new DisposableStack();
  let next = 0;
  const openRest = async () => {
    while (next < count) stack.defer(await open(next++));
  };
  await Promise.all(Array.from({ length: OPENED_TOGETHER }, openRest));
  return stack.move();
}

export async function untilDelivered(deliveries: Deliveries): Promise<void> {
  const deadlineMs = performance.now() + ARRIVAL_MS_MAX;
  while (deliveries.missing > 0 && performance.now() < deadlineMs) await delay(POLL_MS);
}

/** The record also counts as missing. */
export function reportFailedWrite(error: unknown): void {
  console.error(`  a write failed: ${String(error)}`);
}

export function versionOf(program: string): string {
  return /\d+\.\d+\.\d+/.exec(execFileSync(program, ["--version"], { encoding: "utf8" }))?.[0] ?? "(unknown version)";
}

export const progressLine = ({ shape, figures }: BenchRow) => `  ${shape}: ${JSON.stringify(figures)}`;
