/** The scenario on a virtual clock: the real brokers, queue backend and worker, without sockets and disks. */
import { setImmediate } from "node:timers/promises";
import { type CreateQueueBody, expectedProblem } from "@vitrine/api";
import { ANONYMOUS, randomUuid } from "@vitrine/core";
import { Admin, Producer } from "@vitrine/kafka-client";
import { ProblemError } from "@vitrine/live-client";
import { afterEach, expect, test, vi } from "vitest";
import { type Engine, sharedCluster } from "../../../packages/kafka-client/src/engine/index.ts";
import { embeddedEngine } from "../../../packages/broker/src/embedded-engine/embedded.ts";
import { jobsJson } from "../../../packages/http-api/src/queues/job-json.ts";
import { NO_SCHEMAS } from "../../../packages/http-api/src/schemas/topic-schemas.ts";
import type { QueueCalls } from "../../../packages/live-client/src/queues/queue-calls.ts";
import { startWorker } from "../../../packages/live-client/src/queues/worker.ts";
import { listDeadJobs, Queues } from "../../../packages/queues/src/index.ts";
import { Cluster, type ClusterOptions } from "../../../packages/sim/src/cluster/cluster.ts";
import { VirtualTime } from "../../../packages/sim/src/cluster/scheduler.ts";
import { SimDisk } from "../../../packages/sim/src/cluster/sim-disk.ts";
import { SimNode } from "../../../packages/sim/src/cluster/sim-node.ts";
import { SeededRandom } from "../../../packages/sim/src/seeded-random.ts";
import { CONCURRENCY, handle, QUEUE, sleep, STOP_TIMEOUT_MS, type Work, type WorkEvent } from "./jobs.ts";
import { type Deployment, runScenario } from "./scenario.ts";

const SEEDS = (process.env["QUEUE_SEEDS"] ?? "1").split(",").map(Number);
const STEP_MS = 25;
/** Where the wall clocks of simulated nodes start. */
const EPOCH_MS = 1_700_000_000_000;
const CLUSTER: ClusterOptions = {
  brokers: 3,
  controllers: 0,
  minInsyncReplicas: 2,
  net: { delayMs: [0.1, 2], tailPercent: 1, tailMs: 50, resetPercent: 0 },
  disk: { commitMs: [1, 5], slowPercent: 1, slowMs: 100, failPercent: 0 },
  encode: false,
  skewed: false,
  compacts: false,
  // The simulator's short intervals would make the idle minutes expensive.
  properties: {
    "broker.heartbeat.interval.ms": "2000",
    "broker.session.timeout.ms": "9000",
    "controller.quorum.fetch.timeout.ms": "4000",
    "controller.quorum.request.timeout.ms": "4000",
    "replica.lag.time.max.ms": "30000",
    "replica.fetch.wait.max.ms": "2000",
    "request.timeout.ms": "30000",
    "transaction.abort.timed.out.transaction.cleanup.interval.ms": "10000",
  },
  bugs: new Set(),
  onTurn() {},
  onFatal: (_node, reason) => expect.unreachable(reason),
  trace() {},
};

vi.setConfig({ testTimeout: 300_000 });
afterEach(() => {
  vi.useRealTimers();
  vi.restoreAllMocks();
});

async function until(holds: () => boolean): Promise<void> {
  while (!holds()) await sleep(100);
}

function startGateway({ options }: SimNode, rng: SeededRandom): Engine {
  const disk = new SimDisk({
    directoryId: randomUuid(rng.random),
    time: options.time,
    rng,
    faults: CLUSTER.disk,
    lies: false,
  });
  const node = new SimNode({ ...options, nodeId: 1_000, roles: { broker: false, controller: false }, disk, rng });
  node.start();
  const engine = embeddedEngine({ broker: node.broker!, peers: node.network!, nowMs: () => performance.now() });
  return sharedCluster(engine).engineFor({ principal: ANONYMOUS });
}

/** After a crash, its receive is cancelled, and it sends and reports nothing. */
function simulatedWorker(queues: Queues, report: (event: WorkEvent) => void): () => Promise<void> {
  const crashed = new AbortController();
  const calls: QueueCalls = {
    isOrdered: true,
    queue: QUEUE,
    async receive({ max = 1, wait_ms: waitMs = 0, running }, cancelled) {
      const signal = AbortSignal.any([cancelled, crashed.signal]);
      const jobs = await queues
        .receive(QUEUE, { max, waitMs, running, lockMs: null, worker: "w", signal })
        .catch((error: unknown) => {
          const problem = expectedProblem(error);
          throw problem === null ? error : new ProblemError(problem);
        });
      // Only schemas need a request context.
      const context = { schemas: null, schemasOf: () => NO_SCHEMAS };
      return `{"jobs":[${(await jobsJson(context as never, "auto", jobs)).join()}]}`;
    },
    async acknowledge(acknowledgements) {
      crashed.signal.throwIfAborted();
      return queues.acknowledge(QUEUE, acknowledgements);
    },
    close() {},
  };
  const onEvent = (event: WorkEvent) => {
    if (!crashed.signal.aborted) report(event);
    if (event.type !== "crashes") return;
    crashed.abort();
    void worker.stop({ timeoutMs: 0 });
  };
  const worker = startWorker<Work>(calls, (job) => handle(job, onEvent), { concurrency: CONCURRENCY, onError() {} });
  return () => worker.stop({ timeoutMs: STOP_TIMEOUT_MS });
}

async function deploy(time: VirtualTime, rng: SeededRandom, settings: CreateQueueBody): Promise<Deployment> {
  const cluster = new Cluster(CLUSTER, time, rng);
  for (const node of cluster.nodes) node.start();
  const engine = startGateway(cluster.nodes[0]!, rng.stream("gateway"));
  await until(() => engine.brokers().filter(({ fenced }) => !fenced).length === CLUSTER.brokers);
  const [admin, queues, producer] = [new Admin(engine), new Queues(engine), new Producer(engine, {})];
  await admin.ensureTopic({ name: QUEUE, partitions: 3, replicationFactor: 3, configs: {} });
  await queues.put(admin, QUEUE, settings);
  const isInSync = (topic: string) =>
    engine.topic(topic)!.partitions.every(({ isr }) => isr.length === CLUSTER.brokers);
  return {
    async add(jobs) {
      const records = jobs.map((job) => ({
        topic: QUEUE,
        key: Buffer.from(String(job.id)),
        value: Buffer.from(JSON.stringify(job)),
      }));
      expect((await producer.produceAll(records)).failures.size).toBe(0);
    },
    startWorker: (report) => simulatedWorker(queues, report),
    async restartBroker(id) {
      const node = cluster.node(id)!;
      await new Promise<void>((resolve) => node.broker!.stop(30_000, () => resolve()));
      node.crash();
      await sleep(2_000);
      node.start();
      await until(() => [QUEUE, "__consumer_offsets"].every(isInSync));
    },
    describe: () => queues.describe(QUEUE),
    async deadJobs() {
      const letters = await listDeadJobs(engine, (await queues.deadLetterTarget(QUEUE))!, 1_000);
      return letters.map(({ record }) => JSON.parse(Buffer.from(record.value!).toString()) as Work);
    },
  };
}

async function simulate<Result>(
  seed: number,
  settings: CreateQueueBody,
  run: (deployment: Deployment) => Promise<Result>,
): Promise<Result> {
  const [time, rng] = [new VirtualTime(), new SeededRandom(seed)];
  vi.useFakeTimers({ now: EPOCH_MS, toFake: ["setTimeout", "clearTimeout", "Date", "performance"] });
  const clients = rng.stream("JavaScript");
  vi.spyOn(Math, "random").mockImplementation(() => clients.between(0, 1));
  const ended = new AbortController();
  const result = deploy(time, rng, settings).then(run);
  void Promise.allSettled([result]).then(() => ended.abort());
  while (!ended.signal.aborted) {
    time.runUntil(time.nowMs + STEP_MS);
    vi.advanceTimersByTime(STEP_MS);
    await setImmediate();
  }
  return result;
}

test.each(SEEDS)("with default settings, exactly the poison jobs become dead letters: seed %d", async (seed) => {
  const { events, problems } = await simulate(seed, {}, (deployment) => runScenario(deployment, seed));
  expect(problems).toEqual([]);
  for (const [type, count] of Object.entries(events)) expect(count, type).toBeGreaterThan(0);
});

// The jitter of the default backoff usually separates jobs before their last attempt.
test.each(SEEDS)("jobs that share every attempt with a crashing one survive: seed %d (SP29 QW1 WK10)", async (seed) => {
  const dead = await simulate(seed, { max_deliveries: 2, backoff_ms: 0 }, async (deployment) => {
    const healthy = Array.from({ length: CONCURRENCY }, (_, id): Work => ({
      id,
      kind: "healthy",
      durationMs: 4_000,
      outages: [],
    }));
    await deployment.add(healthy.with(2, { id: 2, kind: "crashes", durationMs: 2_000, outages: [] }));
    const start = (): unknown => deployment.startWorker(({ type }) => type === "crashes" && start());
    start();
    while ((await deployment.describe()).lag !== 0) await sleep(5_000);
    return deployment.deadJobs();
  });
  expect(dead).toMatchObject([{ id: 2 }]);
});
