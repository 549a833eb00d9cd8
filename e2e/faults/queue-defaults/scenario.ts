/** Downstream outages, worker deployments, rolling restarts and poison jobs, drawn from a seed. */
import type { QueueDetail } from "@vitrine/api";
import { randomBelow, seededRandom } from "@vitrine/core";
import { sleep, type Work, type WorkEvent } from "./jobs.ts";

const WORKERS = 2;
const BATCHES = 12;
const BATCH_JOBS = 12;
const DURATION_MAX_MS = 2 * 3_600_000;

/** A cluster of three brokers that has the queue. */
export interface Deployment {
  add(jobs: readonly Work[]): Promise<void>;
  /** Returns the function that stops the worker gracefully. */
  startWorker(report: (event: WorkEvent) => void): () => Promise<void>;
  /** An orderly restart. Resolves when all replicas are in sync again. */
  restartBroker(id: number): Promise<void>;
  describe(): Promise<QueueDetail>;
  deadJobs(): Promise<readonly Work[]>;
}

export async function runScenario(deployment: Deployment, seed: number) {
  const random = seededRandom(seed);
  const between = (min: number, max: number) => min + randomBelow(random, max - min);
  const startMs = Date.now();
  const outages = [between(5_000, 20_000), between(80_000, 100_000)].map(
    (atMs) => [startMs + atMs, startMs + atMs + between(15_000, 45_000)] as const,
  );
  const jobs = Array.from({ length: BATCHES * BATCH_JOBS }, (_, id): Work => {
    return { id, kind: "healthy", durationMs: between(100, 6_000), outages };
  });
  for (const [batch, kind] of (["crashes", "throws", "crashes", "throws"] as const).entries()) {
    const id = batch * BATCH_JOBS + between(0, BATCH_JOBS);
    jobs[id] = { id, kind, durationMs: between(100, 1_000), outages };
  }

  const problems: string[] = [];
  const events = { started: 0, finished: 0, interrupted: 0, outage: 0, throws: 0, crashes: 0, bystanders: 0 };
  const finished = new Set<number>();
  const workers = new Set<() => Promise<void>>();
  const startWorker = () => {
    const running = new Set<number>();
    const stop = deployment.startWorker(({ id, type }) => {
      events[type]++;
      if (type !== "started") running.delete(id);
      else if (running.has(id)) problems.push(`job ${id} ran twice at once in one worker`);
      else running.add(id);
      if (type === "finished") finished.add(id);
      if (type !== "crashes") return;
      events.bystanders += running.size;
      if (workers.delete(stop)) startWorker();
    });
    workers.add(stop);
  };
  const repeat = async (count: number, pauseMs: number, step: (index: number) => Promise<void>) => {
    const pauses = Array.from({ length: count }, () => between(pauseMs / 2, pauseMs * 1.5));
    for (const [index, durationMs] of pauses.entries()) await sleep(durationMs).then(() => step(index));
  };

  for (let count = 0; count < WORKERS; count++) startWorker();
  await Promise.all([
    repeat(BATCHES, 10_000, (batch) => deployment.add(jobs.slice(batch * BATCH_JOBS, (batch + 1) * BATCH_JOBS))),
    repeat(6, 20_000, (index) => deployment.restartBroker(1 + (index % 3))),
    repeat(16, 10_000, async () => {
      const [oldest] = workers;
      workers.delete(oldest!);
      startWorker();
      await oldest!();
    }),
  ]);
  while ((await deployment.describe()).lag !== 0 && Date.now() - startMs < DURATION_MAX_MS) await sleep(10_000);
  await Promise.all(Array.from(workers, (stop) => stop()));

  const dead = new Set((await deployment.deadJobs()).map(({ id }) => id));
  for (const { id, kind } of jobs)
    if (kind !== "healthy" && !dead.has(id)) problems.push(`job ${id}, which ${kind}, is not a dead letter`);
    else if (kind === "healthy" && dead.has(id)) problems.push(`healthy job ${id} is a dead letter`);
    else if (kind === "healthy" && !finished.has(id)) problems.push(`healthy job ${id} never finished`);
  return { seed, jobs: jobs.length, dead: dead.size, durationMs: Date.now() - startMs, events, problems };
}
