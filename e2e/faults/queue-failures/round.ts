/** One round: HTTP workers and a Java share consumer process one queue, while they and the brokers are killed. */
import { join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import type { QueueDetail } from "@vitrine/api";
import { coordinatorOf } from "../../references/clients/kafka-requests.ts";
import { JAVA_FLAGS } from "../../references/clients/available.ts";
import { responsiveAddress, fetchToEnd, untilInSync } from "../../references/clients/partition-requests.ts";
import { type RunningCluster, startCluster, waitFor } from "../../fixtures/cluster/cluster.ts";
import { callJson } from "../../fixtures/http/json-call.ts";
import { createTopic, describeTopic } from "../../fixtures/cluster/topics.ts";
import { QueueHistory } from "./history.ts";
import { Worker } from "./worker.ts";
import { classPathFlags } from "../../fixtures/kafka/kafka-jars.ts";

/** What a fault kills with SIGKILL. */
export const VICTIMS = ["HTTP worker", "partition leader", "share consumer", "coordinator", "all brokers"] as const;
export type Victim = (typeof VICTIMS)[number];

interface RoundOptions {
  /** Of `QueueWorker.java`. */
  readonly classPath: string;
  readonly victims: Iterable<Victim>;
  readonly log: (line: string) => void;
}

interface RoundResult {
  readonly kills: number;
  readonly jobs: number;
  readonly deliveries: number;
  readonly deadLettered: number;
  readonly problems: readonly string[];
}

const QUEUE = "jobs";
const DEAD_LETTER_TOPIC = "jobs.dead";
const PARTITIONS = [0, 1, 2];
/** Workers reject an invalid job, always release a failing one, and release a flaky one once. */
const JOB_KINDS = ["good", "flaky", "good", "good", "invalid", "good", "good", "failing", "good", "good", "good"];
const JOBS_PER_WRITE = 12;
const WRITE_INTERVAL_MS = 100;
const BACKLOG_MAX = 200;
const STEP_TIMEOUT_MS = 180_000;
const ENV = {
  VITRINE_SET_OFFSETS_TOPIC_NUM_PARTITIONS: "1",
  VITRINE_SET_GROUP_SHARE_MIN_RECORD_LOCK_DURATION_MS: "1000",
  VITRINE_SET_GROUP_SHARE_MIN_HEARTBEAT_INTERVAL_MS: "500",
  VITRINE_SET_GROUP_SHARE_HEARTBEAT_INTERVAL_MS: "500",
  VITRINE_SET_GROUP_SHARE_ASSIGNMENT_INTERVAL_MS: "0",
};

export async function runRound(options: RoundOptions): Promise<RoundResult> {
  await using cluster = await startCluster({ env: ENV });
  await createTopic(cluster, QUEUE, { assignments: { 0: [1, 2, 3], 1: [2, 3, 1], 2: [3, 1, 2] } });
  await createTopic(cluster, DEAD_LETTER_TOPIC);
  const settings = { lock_ms: 3_000, max_deliveries: 3, backoff_ms: 0, dead_letter_topic: DEAD_LETTER_TOPIC };
  const { status, body } = await callJson(cluster, "PUT", `/queues/${QUEUE}`, settings);
  if (status !== 201) throw new Error(`creating the queue returned ${status}: ${JSON.stringify(body)}`);
  await using round = new Round(cluster, options.classPath);
  return await round.run(options);
}

class Round {
  readonly #cluster: RunningCluster;
  readonly #brokers: Parameters<typeof responsiveAddress>[0];
  readonly #history = new QueueHistory();
  readonly #httpWorkers: readonly Worker[];
  readonly #consumer: Worker;
  #isWriting = true;
  #kills = 0;

  constructor(cluster: RunningCluster, classPath: string) {
    const { brokers } = cluster.ready;
    const start = (command: readonly string[], servers: string) =>
      new Worker({ command, servers, queue: QUEUE, history: this.#history });
    this.#cluster = cluster;
    this.#brokers = {
      brokerIds: brokers.map(({ id }) => id),
      addressOf: (brokerId) => brokers.find(({ id }) => id === brokerId)!.kafka,
    };
    this.#httpWorkers = [cluster.url, brokers.map(({ http }) => http).join()].map((urls) =>
      start([process.execPath, join(import.meta.dirname, "http-worker.ts")], urls),
    );
    this.#consumer = start(
      ["java", ...JAVA_FLAGS, ...classPathFlags(classPath), "QueueWorker"],
      cluster.bootstrapServers,
    );
  }

  async run({ victims, log }: RoundOptions): Promise<RoundResult> {
    const writing = this.#writeJobs();
    await this.#awaitAccepts(this.#workers);
    for (const victim of victims) {
      log(`killing: ${victim}`);
      await this.#kill(victim);
      this.#kills++;
      await this.#awaitAccepts(this.#workers);
    }
    this.#isWriting = false;
    await writing;
    log("waiting for the queue to become empty");
    return this.#check();
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#isWriting = false;
    await this.#stopWorkers();
  }

  get #workers(): readonly Worker[] {
    return [...this.#httpWorkers, this.#consumer];
  }

  async #stopWorkers(): Promise<void> {
    await Promise.all(this.#workers.map((worker) => worker.stop()));
  }

  /** A failed write is not repeated: the log decides which jobs exist. */
  async #writeJobs(): Promise<void> {
    for (let first = 0, written = 0; ; first += JOBS_PER_WRITE) {
      await delay(WRITE_INTERVAL_MS);
      if (!this.#isWriting) return;
      if (written - this.#history.deliveredJobs > BACKLOG_MAX) continue;
      const records = Array.from({ length: JOBS_PER_WRITE }, (_, index) => ({
        partition: index % PARTITIONS.length,
        value_text: `${JOB_KINDS[(first + index) % JOB_KINDS.length]} ${first + index}`,
      }));
      const response = await callJson(this.#cluster, "POST", `/topics/${QUEUE}/records`, records).catch(() => null);
      if (response?.status === 200) written += JOBS_PER_WRITE;
    }
  }

  async #kill(victim: Victim): Promise<void> {
    switch (victim) {
      case "HTTP worker":
        return this.#killWorker(this.#httpWorkers[this.#kills % this.#httpWorkers.length]!);
      case "share consumer":
        return this.#killWorker(this.#consumer);
      case "coordinator":
        return this.#killBrokers([await coordinatorOf(() => responsiveAddress(this.#brokers), QUEUE)]);
      case "all brokers":
        return this.#killBrokers(this.#brokers.brokerIds);
      case "partition leader": {
        const leaderId = await this.#until("a partition leader", async () => {
          const { leader } = (await describeTopic(this.#cluster, QUEUE)).partitions[this.#kills % PARTITIONS.length]!;
          return leader > 0 ? leader : null;
        });
        return this.#killBrokers([leaderId]);
      }
    }
  }

  async #killWorker(worker: Worker): Promise<void> {
    const { kills } = worker;
    worker.killWhenBusy();
    await this.#until("a worker to be killed while it has jobs", () => worker.kills > kills);
  }

  async #killBrokers(ids: readonly number[]): Promise<void> {
    const control = async (id: number, action: string) => {
      const response = await this.#cluster.control(`/brokers/${id}/${action}`);
      if (response.status !== 200) throw new Error(`the ${action} of broker ${id} failed: ${await response.text()}`);
    };
    await Promise.all(ids.map((id) => control(id, "kill")));
    if (ids.length === 1) await this.#awaitAccepts(this.#httpWorkers);
    // On a busy host a start can outlast its request, so only the replicas show whether it succeeded.
    const restarts = await Promise.allSettled(ids.map((id) => control(id, "restart")));
    await untilInSync(this.#brokers).catch((error: Error) => {
      throw new Error(error.message, { cause: restarts });
    });
  }

  async #awaitAccepts(workers: readonly Worker[]): Promise<void> {
    const before = workers.map(({ confirmedAccepts }) => confirmedAccepts);
    for (const [index, worker] of workers.entries()) {
      const name = worker === this.#consumer ? "the share consumer" : `HTTP worker ${index}`;
      await this.#until(`${name} to accept a job`, () => worker.confirmedAccepts > before[index]!);
    }
  }

  async #check(): Promise<RoundResult> {
    const read = (topic: string, partition: number) => fetchToEnd(this.#brokers, topic, partition, "read_committed");
    const { accepted, failed, lost, jobs } = await this.#until("the queue to become empty", async () => {
      const queue = await this.#cluster.json<QueueDetail>(`/queues/${QUEUE}`);
      if (queue.lag !== 0) throw new Error(JSON.stringify(queue.partitions));
      // A write that timed out can still be committed, so the logs are read after the counts.
      const logs = await Promise.all(PARTITIONS.map((index) => read(QUEUE, index)));
      const isEmpty = logs.every(({ length }, index) => queue.partitions[index]!.start_offset === length);
      if (!isEmpty || queue.accepted === null) throw new Error(JSON.stringify(queue.partitions));
      return { ...queue, jobs: logs.flat() };
    });
    await this.#stopWorkers();
    const dead = new Set(await this.#until("the dead letters", () => read(DEAD_LETTER_TOPIC, 0)));
    const problems = this.#history.problems(new Set(jobs), dead);
    if (accepted !== jobs.length - dead.size || failed !== dead.size || lost !== 0)
      problems.push(
        `the queue counts ${accepted} accepted, ${failed} failed and ${lost} lost jobs, ` +
          `but ${dead.size} of its ${jobs.length} jobs are dead letters`,
      );
    const { deliveries } = this.#history;
    return { kills: this.#kills, jobs: jobs.length, deliveries, deadLettered: dead.size, problems };
  }

  #until<T>(what: string, condition: () => T | Promise<T>): Promise<NonNullable<T>> {
    return waitFor(condition, { what, timeoutMs: STEP_TIMEOUT_MS, everyMs: 100 }, () => {
      for (const { failure } of this.#workers) if (failure !== null) throw new Error(`a worker failed: ${failure}`);
    });
  }
}
