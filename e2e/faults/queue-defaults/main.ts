/** `pnpm queue-defaults [SEED]`: the scenario on real processes. It lasts as long as a job's default retries. */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { join } from "node:path";
import { createInterface } from "node:readline";
import type { DeadJobList, QueueDetail } from "@vitrine/api";
import { openQueue } from "@vitrine/live-client/queues";
import { untilInSync } from "../../references/clients/partition-requests.ts";
import { startCluster } from "../../fixtures/cluster/cluster.ts";
import { callJson } from "../../fixtures/http/json-call.ts";
import { QUEUE, type Work, type WorkEvent } from "./jobs.ts";
import { type Deployment, runScenario } from "./scenario.ts";

const seed = Number(process.argv[2] ?? Date.now() % 1_000_000);
if (!Number.isSafeInteger(seed)) throw new Error(`the seed is ${process.argv[2]}; it must be an integer`);
// Exit handlers stop the processes that were started.
for (const signal of ["SIGINT", "SIGTERM"] as const) process.once(signal, () => process.exit(130));

await using cluster = await startCluster();
const { brokers } = cluster.ready;
console.error(`seed ${seed}; progress: ${cluster.url}/queues/${QUEUE}`);
await callJson(cluster, "PUT", `/topics/${QUEUE}`, { partitions: 3 });
await callJson(cluster, "PUT", `/queues/${QUEUE}`, {});

const deployment: Deployment = {
  async add(jobs) {
    await openQueue(QUEUE, { url: cluster.url }).add(jobs.map((value) => ({ key: String(value.id), value })));
  },
  startWorker(report) {
    const args = [join(import.meta.dirname, "worker-process.ts"), cluster.url];
    const child = spawn(process.execPath, args, { stdio: ["pipe", "pipe", "inherit"] });
    const closed = once(child, "close");
    createInterface(child.stdout).on("line", (line) => report(JSON.parse(line) as WorkEvent));
    return async () => {
      child.stdin.destroy();
      await closed;
    };
  },
  async restartBroker(id) {
    for (const action of ["stop", "restart"]) {
      const response = await cluster.control(`/brokers/${id}/${action}`);
      if (!response.ok) throw new Error(`the ${action} of broker ${id} failed: ${await response.text()}`);
    }
    await untilInSync({
      brokerIds: brokers.map((broker) => broker.id),
      addressOf: (brokerId) => brokers.find((broker) => broker.id === brokerId)!.kafka,
    });
  },
  describe: () => cluster.json<QueueDetail>(`/queues/${QUEUE}`),
  async deadJobs() {
    const { jobs } = await cluster.json<DeadJobList>(`/queues/${QUEUE}/dead?max=1000`);
    return jobs.map(({ value }) => value as Work);
  },
};
const result = await runScenario(deployment, seed);
console.log(JSON.stringify(result));
process.exitCode = result.problems.length === 0 ? 0 : 1;
