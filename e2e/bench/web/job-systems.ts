/** Vitrine's and BullMQ's queue clients behind one interface. */
import { openQueue, worker } from "@vitrine/live-client/queues";
import type { RunningCluster } from "../../fixtures/cluster/cluster.ts";
import type { OtherServer } from "../../fixtures/connect/other-servers.ts";
import { clusterPids } from "./feeds.ts";

interface Job {
  readonly n: number;
  readonly text: string;
}

interface JobQueue {
  add(job: Job): Promise<unknown>;
  /** Returns a function that stops the worker, once its jobs are acknowledged. */
  work(handler: (job: Job) => void, concurrency: number): () => Promise<unknown>;
  close?(): Promise<void>;
}

export interface JobSystem {
  readonly name: string;
  readonly pids: readonly number[];
  open(queue: string): JobQueue;
}

export function vitrineJobs(cluster: RunningCluster, server: "gateway" | "broker"): JobSystem {
  const url = server === "gateway" ? cluster.url : cluster.ready.brokers[0]!.http;
  return {
    name: `Vitrine, at the ${server}`,
    pids: clusterPids(cluster),
    open(name) {
      const queue = openQueue<Job>(name, { url });
      return {
        add: (value) => queue.add({ value }),
        work(handler, concurrency) {
          const running = worker<Job>(name, ({ value }) => handler(value), { url, concurrency });
          return () => running.stop();
        },
      };
    },
  };
}

export async function bullJobs(redis: OtherServer): Promise<JobSystem> {
  const { Queue, Worker } = await import("bullmq");
  const connection = { host: "127.0.0.1", port: redis.port };
  return {
    name: "BullMQ",
    pids: [redis.pid],
    open(name) {
      const queue = new Queue<Job>(name, { connection });
      return {
        add: (job) => queue.add("job", job, { removeOnComplete: true }),
        work(handler, concurrency) {
          const running = new Worker<Job>(name, async ({ data }) => handler(data), { connection, concurrency });
          return () => running.close();
        },
        close: () => queue.close(),
      };
    },
  };
}
