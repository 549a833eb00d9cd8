/**
 * Seeded histories of two queues on a real broker, compared with a model of each job's state. They run on both
 * backends: the one for Apache Kafka gets the same broker, behind an engine that hides its support for queues.
 */
import type { Acknowledgement } from "@vitrine/api";
import { Admin, Producer } from "@vitrine/kafka-client";
import type { Engine, TopicInfo } from "@vitrine/kafka-client/engine";
import { openKafkaEngine } from "@vitrine/kafka-client/network-engine";
import { ApiKey } from "@vitrine/protocol/types";
import { expect, onTestFinished, test, vi } from "vitest";
import { FEW_COORDINATORS, startListeningBroker } from "../../connect/test/one-broker.ts";
import { createUnevenLogs, type Draws, type ModelLog, seededDraws } from "../../connect/test/uneven-logs.ts";
import { discardDeadJob, listDeadJobs, Queues, redriveDeadJobs, retryDeadJob } from "./index.ts";

const UNTIL = { timeout: 30_000, interval: 2 };
const DELIVERIES_MAX = 3;
const WORKERS = ["worker-a", "worker-b"];

interface Job {
  readonly topic: string;
  readonly partition: number;
  readonly offset: number;
  readonly key: string;
  readonly value: string;
  state: "waiting" | "in_flight" | "delayed" | "accepted" | "dead";
  deliveries: number;
  receipt?: string;
  worker?: string;
  reason?: string;
}

const cleanupPolicy = { isCompacted: async ({ config }: TopicInfo) => config.get("cleanup.policy") === "compact" };

const text = (bytes: Uint8Array | null) => (bytes === null ? null : Buffer.from(bytes).toString());
const placeOf = ({ partition, offset }: { partition: number; offset: number }) => `${partition}@${offset}`;

function asApacheKafka(engine: Engine): Engine {
  const call: Engine["call"] = (apiKey: number, body: unknown, options: Parameters<Engine["call"]>[2]) =>
    engine.call<never>(
      apiKey,
      apiKey === ApiKey.ApiVersions ? { ...(body as object), unknownTags: [] } : body,
      options,
    );
  return new Proxy(engine, {
    get(target, name) {
      const value: unknown = name === "call" ? call : Reflect.get(target, name);
      return typeof value === "function" ? value.bind(target) : value;
    },
  });
}

/** Counts of dead jobs are cached per process by topic id and queue, and every test broker draws the same ids. */
let starts = 0;

async function start(backend: "native" | "kafka", draws: Draws) {
  const node = await startListeningBroker({
    ...FEW_COORDINATORS,
    "share.coordinator.state.topic.replication.factor": "1",
  });
  const logs = await createUnevenLogs(node.engine, draws);
  const bootstrap = [{ host: "127.0.0.1", port: node.listener.port }];
  const attached = backend === "kafka" ? await openKafkaEngine({ bootstrap, clientId: "gateway" }) : null;
  const engine = attached === null ? node.engine : asApacheKafka(attached);
  const queues = new Queues(engine);
  onTestFinished(async () => {
    await queues.close();
    attached?.close();
    await node.stop();
  });
  const admin = new Admin(engine);
  const open = async (name: string, topic: string) => {
    const settings = { max_deliveries: DELIVERIES_MAX, lock_ms: 55_000, backoff_ms: 0, dead_letter_topic: "failed" };
    expect(await queues.put(admin, name, { topic, ...settings })).toBe(true);
    const own = logs.filter((log) => log.topic === topic);
    return new ModelQueue(name, own, { queues, engine, draws, isNative: attached === null });
  };
  const [mail, refunds] = [await open(`mail-${++starts}`, "orders"), await open(`refunds-${starts}`, "payments")];
  return { queues, engine, admin, mail, refunds };
}

interface Context {
  readonly queues: Queues;
  readonly engine: Engine;
  readonly draws: Draws;
  readonly isNative: boolean;
}

class ModelQueue {
  readonly name: string;
  readonly jobs: Job[];
  readonly #logs: readonly ModelLog[];
  readonly #context: Context;

  constructor(name: string, logs: readonly ModelLog[], context: Context) {
    this.name = name;
    this.jobs = logs.flatMap(({ records }) =>
      records.map((record) => ({ ...record, state: "waiting", deliveries: 0 })),
    );
    this.#logs = logs;
    this.#context = context;
  }

  inState(...states: Job["state"][]): Job[] {
    return this.jobs.filter(({ state }) => states.includes(state));
  }

  /** Each received job must be a waiting one, with its own content and delivery count. */
  async receive(max: number): Promise<void> {
    if (this.inState("waiting").length === 0) return;
    const worker = this.#context.draws.pick(WORKERS);
    const options = { max, waitMs: 30_000, lockMs: 44_000, worker, signal: new AbortController().signal };
    const received = await this.#context.queues.receive(this.name, options);
    expect(received.length).toBeGreaterThan(0);
    expect(received.length).toBeLessThanOrEqual(max);
    for (const { topic, partition, record, deliveryCount, lockMs, receipt } of received) {
      const job = this.inState("waiting").find(({ value }) => value === text(record.value));
      const actual = { topic, partition, offset: record.offset, key: text(record.key), deliveries: deliveryCount - 1 };
      expect(job).toMatchObject(actual);
      expect(lockMs).toBe(options.lockMs);
      Object.assign(job!, { state: "in_flight", deliveries: deliveryCount, receipt, worker });
    }
  }

  /** One call with a different action for each job, and an invalid receipt among them. */
  async acknowledge(jobs: readonly Job[], actions: readonly (Acknowledgement["action"] | "delay")[]): Promise<void> {
    const acknowledgements = jobs.map((job): Acknowledgement => {
      const [receipt, action] = [job.receipt!, this.#context.draws.pick(actions)];
      if (action === "extend") return { receipt, action, lock_ms: 40_000 + job.offset };
      if (action === "return") job.deliveries--;
      const isDead = action === "reject" || job.deliveries === DELIVERIES_MAX;
      job.state = action === "accept" ? "accepted" : isDead ? "dead" : action === "delay" ? "delayed" : "waiting";
      if (action === "accept" || action === "return") return { receipt, action };
      const reason = (job.reason = `failure of ${placeOf(job)}`);
      return action === "delay"
        ? { receipt, action: "release", delay_ms: 600_000, reason }
        : { receipt, action, reason };
    });
    acknowledgements.splice(this.#context.draws.between(0, jobs.length), 0, { receipt: "typo", action: "accept" });
    expect(await this.#context.queues.acknowledge(this.name, acknowledgements)).toMatchObject(
      acknowledgements.map(({ receipt, lock_ms }) => ({
        receipt,
        ok: receipt !== "typo",
        ...(lock_ms && { lock_ms }),
      })),
    );
  }

  /** Dead letters are written after the acknowledgement, so the figures may follow it. */
  async checkFigures(): Promise<void> {
    const { queues, isNative } = this.#context;
    const countsOf = (jobs: readonly Job[]) => {
      const count = (...states: Job["state"][]) => jobs.filter(({ state }) => states.includes(state)).length;
      const lag = count("waiting", "in_flight", "delayed");
      if (!isNative) return { lag };
      const open = { waiting: count("waiting"), in_flight: count("in_flight"), delayed: count("delayed") };
      return { lag, ...open, accepted: count("accepted"), lost: 0 };
    };
    const totals = { queue: this.name, ...countsOf(this.jobs), dead: this.inState("dead").length };
    const partitions = this.#logs.map(({ topic, partition }) => {
      return { topic, partition, ...countsOf(this.jobs.filter((job) => job.partition === partition)) };
    });
    await vi.waitFor(async () => {
      expect(await queues.describe(this.name)).toMatchObject({ ...totals, partitions });
    }, UNTIL);
    expect(await queues.summarize((await queues.list()).groups)).toContainEqual(expect.objectContaining(totals));
    for (const state of isNative ? (["in_flight", "delayed"] as const) : (["in_flight"] as const)) {
      const listed = await queues.openJobs(this.name, state, 1_000);
      expect(listed.map((job) => [placeOf(job), job.delivery_count, job.holder].join()).toSorted()).toEqual(
        this.inState(state)
          .map((job) => [placeOf(job), job.deliveries, state === "delayed" ? null : job.worker].join())
          .toSorted(),
      );
    }
  }

  /** Returns the dead letters with their jobs, in the order of a redrive. */
  async checkDead() {
    const target = (await this.#context.queues.deadLetterTarget(this.name))!;
    const letters = await listDeadJobs(this.#context.engine, target, 1_000);
    expect(letters).toHaveLength(this.inState("dead").length);
    return letters.map(({ source, record, partition, deliveryCount, reason }) => {
      const job = this.inState("dead").find(({ value }) => value === text(record.value))!;
      expect(job).toMatchObject({ ...source, key: text(record.key), deliveries: deliveryCount });
      expect(reason).toContain(job.reason);
      expect(record.headers.map(({ key }) => key)).toEqual(["trace"]);
      return { job, at: { partition, offset: record.offset } };
    });
  }

  /** A copy is appended to the job's partition, and a job that returns in place keeps its offset. */
  redriven(job: Job, isCopy: boolean): void {
    const end = Math.max(...this.jobs.filter((one) => one.partition === job.partition).map(({ offset }) => offset)) + 1;
    Object.assign(job, { state: "waiting", deliveries: 0, offset: isCopy ? end : job.offset });
  }
}

test.each([
  ["native", 1],
  ["kafka", 2],
] as const)("QU6, QU15, QU18, QD1: the %s backend follows the model of its jobs", async (backend, seed) => {
  const draws = seededDraws(seed);
  const { queues, admin, mail, refunds } = await start(backend, draws);
  const common = ["accept", "release", "release", "reject", "extend"] as const;
  const actions = backend === "native" ? ([...common, "return", "delay"] as const) : common;
  for (let round = 1; round <= 12; round++) {
    const queue = round % 3 === 0 ? refunds : mail;
    await queue.receive(draws.between(3, 9));
    await queue.acknowledge(draws.some(queue.inState("in_flight")), actions);
    if (round % 4 === 0) await queue.checkFigures();
  }
  for (const queue of [mail, refunds]) {
    await queue.checkFigures();
    await queue.checkDead();
  }

  const purged = mail.inState("waiting", "in_flight", "delayed").length;
  expect(await queues.purge(admin, mail.name)).toEqual({ purged });
  expect(await queues.describe(mail.name)).toMatchObject({ lag: 0, dead: mail.inState("dead").length });
  expect(await queues.delete(admin, mail.name)).toBe(true);
  expect((await queues.list()).groups.map(({ group }) => group)).toEqual([refunds.name]);
  await refunds.checkFigures();
});

test.each(["copy", "in place"])("QD2, QD7, QD8: each dead job returns once, by %s, to its own queue", async (mode) => {
  const draws = seededDraws(3);
  const { queues, engine, mail, refunds } = await start("native", draws);
  for (const queue of [refunds, mail, refunds, mail]) {
    await queue.receive(7);
    await queue.acknowledge(draws.shuffle(queue.inState("in_flight")), ["reject"]);
    await queue.checkFigures();
  }
  const target = (await queues.deadLetterTarget(mail.name))!;
  const returning = { engine, target, inPlace: mode === "copy" ? null : await queues.jobControl(), cleanupPolicy };
  const letters = await mail.checkDead();
  const [discarded, retried] = [letters[1]!, letters[4]!];
  await discardDeadJob(engine, target, discarded.at);
  mail.jobs.splice(mail.jobs.indexOf(discarded.job), 1);
  await retryDeadJob(returning, retried.at);
  mail.redriven(retried.job, mode === "copy");
  await expect(retryDeadJob(returning, retried.at)).rejects.toMatchObject({ problem: { status: 404 } });
  const rest = await mail.checkDead();
  expect(await redriveDeadJobs(returning, 5)).toEqual({ redriven: 5, remaining: rest.length - 5, skipped: [] });
  for (const { job } of rest.slice(0, 5)) mail.redriven(job, mode === "copy");
  while (mail.inState("waiting").length > 0) await mail.receive(100);
  for (const queue of [mail, refunds]) {
    await queue.checkFigures();
    await queue.checkDead();
  }
});

test("QU2, QU4: a change applies the given settings to one queue", async () => {
  const { queues, admin, mail, refunds } = await start("native", seededDraws(4));
  const { settings: before } = await queues.describe(refunds.name);
  const changes = { lock_ms: 7_200_000, max_deliveries: 70, max_in_flight: 300, backoff_ms: 40, backoff_max_ms: 900 };
  await queues.change(admin, mail.name, changes);
  expect(await queues.put(admin, mail.name, { paused: true, dead_letter_topic: null })).toBe(false);
  await expect(queues.put(admin, mail.name, { topic: "payments" })).rejects.toMatchObject({ problem: { status: 409 } });
  expect((await queues.describe(mail.name)).settings).toEqual({ ...changes, paused: true, dead_letter_topic: null });
  expect((await queues.describe(refunds.name)).settings).toEqual(before);
  await queues.put(admin, "late", { topic: "orders", from: "latest" });
  expect(await queues.describe("late")).toMatchObject({ lag: 0, settings: { dead_letter_topic: "late.dead" } });
});

const optionsFor = (worker: string, max: number, waitMs = 30_000) => {
  return { max, waitMs, lockMs: null, worker, signal: new AbortController().signal };
};

test.each(["native", "kafka"] as const)("QU9, QU14: %s: waits, and repeated acknowledgements", async (backend) => {
  const { queues, engine, admin } = await start(backend, seededDraws(5));
  await queues.put(admin, "new", { topic: "orders", from: "latest", backoff_ms: 0 });
  const producer = new Producer(engine);
  const receipts: string[] = [];
  for (const partition of [2, 0, 1]) {
    const waiting = queues.receive("new", optionsFor("worker-a", 5));
    expect(await queues.receive("new", optionsFor("worker-b", 5, 0))).toEqual([]);
    const { offset } = await producer.produce({ topic: "orders", partition, key: null, value: "job" });
    const jobs = await waiting;
    expect(jobs).toMatchObject([{ topic: "orders", partition, record: { offset }, deliveryCount: 1 }]);
    receipts.push(jobs[0]!.receipt);
  }
  const acknowledge = async (queue: string, ...actions: Acknowledgement["action"][]) => {
    const results = await queues.acknowledge(
      queue,
      actions.map((action, at) => ({ receipt: receipts[at]!, action })),
    );
    return results.map(({ problem }) => problem?.type.replace(/.*[/#:]/, "") ?? "ok");
  };
  expect(await acknowledge("other", "accept")).toEqual(["invalid-receipt"]);
  expect(await acknowledge("new", "accept", "reject", "extend")).toEqual(["ok", "ok", "ok"]);
  expect(await acknowledge("new", "accept", "reject")).toEqual(["ok", "ok"]);
  expect(await acknowledge("new", "extend", "extend")).toEqual(["job-completed", "job-completed"]);
  await queues.purge(admin, "new");
  expect((await acknowledge("new", "accept", "reject", "accept"))[2]).toBe("stale-receipt");
});

test("QD9: one delayed job runs now, and the others stay delayed", async () => {
  const { queues, mail } = await start("native", seededDraws(6));
  await mail.receive(5);
  const [running, ...delayed] = mail.inState("in_flight");
  await mail.acknowledge(delayed, ["delay"]);
  await queues.runNow(mail.name, delayed[1]!);
  delayed[1]!.state = "waiting";
  await mail.checkFigures();
  await expect(queues.runNow(mail.name, running!)).rejects.toThrow(
    `offset ${running!.offset} of orders-${running!.partition} is already in flight`,
  );
  await expect(queues.runNow(mail.name, { ...running!, topic: "payments" })).rejects.toMatchObject({
    problem: { status: 404 },
  });
});

test("QU3, QW2: a receive creates the queue of a topic, but not again after its deletion", async () => {
  const { queues, admin } = await start("native", seededDraws(7));
  const receive = (queue: string) => queues.receive(queue, optionsFor("worker-a", 1));
  await expect(receive("typo")).rejects.toThrow("there is no topic of that name");
  expect(await receive("orders")).toMatchObject([{ topic: "orders" }]);
  await queues.delete(admin, "orders");
  await expect(receive("orders")).rejects.toThrow("was deleted, and a receive does not create it again");
  expect(await receive("payments")).toMatchObject([{ topic: "payments" }]);
});

test("QD4, QD7: a job whose record is gone needs a copy, and a dead letter of another topic is skipped", async () => {
  const { queues, engine, admin, mail } = await start("native", seededDraws(8));
  await mail.receive(4);
  await mail.acknowledge(mail.inState("in_flight"), ["reject"]);
  await mail.checkFigures();
  const letters = await mail.checkDead();
  const gone = letters.map(({ job }) => job).toSorted((a, b) => a.offset - b.offset)[0]!;
  await admin.deleteRecords(gone, gone.offset + 1);
  const headers = Object.entries({ group: mail.name, topic: "payments", partition: "0", offset: "9" }).map(
    ([name, value]) => ({ key: `__dlq.errors.${name}`, value: Buffer.from(value) }),
  );
  const { offset } = await new Producer(engine).produce({ topic: "failed", key: null, value: "foreign", headers });
  const returning = {
    engine,
    target: (await queues.deadLetterTarget(mail.name))!,
    inPlace: await queues.jobControl(),
    cleanupPolicy,
  };
  expect(await redriveDeadJobs(returning, 10)).toEqual({
    redriven: letters.length - 1,
    remaining: 1,
    needs_copy: 1,
    skipped: [{ partition: 0, offset, reason: `payments is not a topic of queue ${mail.name}` }],
  });
  const { at } = letters.find(({ job }) => job === gone)!;
  await expect(retryDeadJob(returning, at)).rejects.toThrow(`offset ${gone.offset} of orders-${gone.partition}`);
  expect(await redriveDeadJobs({ ...returning, inPlace: null }, 10)).toEqual({
    redriven: 1,
    remaining: 0,
    skipped: [],
  });
});

test("QD12: a job that compaction may remove stays dead, also if it is superseded during the redrive", async () => {
  const { queues, engine, admin } = await start("native", seededDraws(10));
  await admin.ensureTopic({
    name: "state",
    partitions: 1,
    replicationFactor: 1,
    configs: { "cleanup.policy": "compact" },
  });
  await queues.put(admin, "state", { dead_letter_topic: "failed" });
  const producer = new Producer(engine);
  const write = (key: string, value: string | null) => producer.produce({ topic: "state", key, value });
  for (const key of ["before", "never", "tombstone", "during"]) await write(key, key === "tombstone" ? null : "old");
  const jobs = await queues.receive("state", optionsFor("worker-a", 4));
  await queues.acknowledge(
    "state",
    jobs.map(({ receipt }) => ({ receipt, action: "reject" })),
  );
  await vi.waitFor(async () => expect(await queues.describe("state")).toMatchObject({ lag: 0, failed: 4 }), UNTIL);
  await write("before", "new");
  const inPlace = await queues.jobControl();
  const reopen = inPlace.reopen.bind(inPlace);
  const reopened = vi.spyOn(inPlace, "reopen").mockImplementation(async (queue, topicId, job) => {
    if (job.offset === 3) await write("during", "new");
    return reopen(queue, topicId, job);
  });
  const target = (await queues.deadLetterTarget("state"))!;
  const reply = await redriveDeadJobs({ engine, target, inPlace, cleanupPolicy }, 10);
  expect(reply).toMatchObject({ redriven: 1, remaining: 3, needs_copy: 3 });
  expect(reopened.mock.calls.map(([, , { offset }]) => offset)).toEqual([1, 3]);
});

test("QU18: markers and aborted records are no waiting jobs", async () => {
  const { queues, engine, admin } = await start("native", seededDraws(11));
  await queues.put(admin, "new", { topic: "orders", from: "latest" });
  const producer = new Producer(engine, { transactionalId: "jobs" });
  await producer.initTransactions();
  const write = async (end: "commit" | "abort") => {
    producer.beginTransaction();
    await producer.produce({ topic: "orders", partition: 0, key: null, value: end });
    await (end === "commit" ? producer.commitTransaction() : producer.abortTransaction());
  };
  const untilCounts = (counts: object) =>
    vi.waitFor(async () => expect(await queues.describe("new")).toMatchObject(counts), UNTIL);
  await write("abort");
  await write("commit");
  await untilCounts({ waiting: 4 });
  expect(await queues.receive("new", optionsFor("worker-a", 1))).toHaveLength(1);
  await write("abort");
  await vi.waitFor(async () => expect(await queues.openJobs("new", "waiting", 10)).toHaveLength(3), UNTIL);
  expect(await queues.describe("new")).toMatchObject({ waiting: 0, in_flight: 1, lag: 1, oldest_age_ms: 0 });
});

test.each(["native", "kafka"] as const)(
  "QW4 SP25: only confirmed reserved jobs use an attempt (%s)",
  async (backend) => {
    const { queues, mail } = await start(backend, seededDraws(9));
    await mail.receive(1);
    const options = { max: 3, waitMs: 0, lockMs: 1_000, worker: "fast", signal: new AbortController().signal };
    const reservation = await queues.reserve(mail.name, options);
    expect(reservation?.jobs.length).toBe(backend === "native" ? 3 : undefined);
    if (reservation === null) return;
    // The third is abandoned, as in a crash of this process.
    const [unused, running] = reservation.jobs;
    reservation.deliver([running!]);
    reservation.end([unused!]);
    await vi.waitFor(async () => expect(await queues.openJobs(mail.name, "in_flight", 10)).toHaveLength(1), UNTIL);
    const retried = (await queues.openJobs(mail.name, "waiting", 1_000)).filter((job) => job.delivery_count > 0);
    expect(retried).toMatchObject([{ partition: running!.partition, offset: running!.record.offset }]);
  },
);
