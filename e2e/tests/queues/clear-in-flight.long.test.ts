/** A clear under share consumers that hold records: over Kafka's protocol, over HTTP, and with the Java client. */
import { spawn } from "node:child_process";
import { createInterface } from "node:readline";
import { randomBelow, seededRandom } from "@vitrine/core";
import { afterAll, beforeAll, expect, onTestFinished, test } from "vitest";
import { type RunningCluster, startCluster, waitFor } from "../../fixtures/cluster/cluster.ts";
import { post } from "../../fixtures/http/sql-client.ts";
import { classPathFlags } from "../../fixtures/kafka/kafka-jars.ts";
import { describeWith } from "../../fixtures/system/prerequisite.ts";
import { JAVA_FLAGS, javaProgram } from "../../references/clients/available.ts";
import { Client } from "../../references/comparisons/share-groups/client.ts";
import { Session, TYPE } from "../../references/comparisons/share-groups/session.ts";

const ROUNDS = 12;
/** What a consumer does after the clear with a record that it held. With "abandon", it disconnects or does nothing. */
const ENDINGS = ["accept", "release", "reject", "abandon"] as const;
type Ending = (typeof ENDINGS)[number];

interface Held {
  readonly values: readonly string[];
  readonly end: (ending: Ending) => Promise<void>;
}

const random = seededRandom(Number(process.env["VITRINE_TEST_SEED"] ?? 1));
let cluster: RunningCluster;
let client: Client;

beforeAll(async () => {
  cluster = await startCluster({ ephemeral: true, args: ["--brokers", "1"] });
  client = await Client.open(cluster.bootstrapServers);
  await client.waitForCoordinator();
});
afterAll(async () => {
  client?.[Symbol.dispose]();
  await cluster?.stop();
});

async function call<Reply>(path: string, body: string | object = ""): Promise<Reply> {
  const response = await post(cluster, path, body);
  const text = await response.text();
  expect(response.ok, `${path}: ${text}`).toBe(true);
  return JSON.parse(text || "{}") as Reply;
}

/** One batch each, so that a share fetch can acquire a single record. */
async function write(queue: string, label: string, count: number): Promise<string[]> {
  const values = Array.from({ length: count }, (_, at) => `${label}-${at}`);
  for (const value of values) await call(`/topics/${queue}/records`, [{ value_text: value }]);
  return values;
}

async function consumersOf(queue: string): Promise<(() => Promise<Held>)[]> {
  const topicId = await client.createQueue(queue, { "share.record.lock.duration.ms": "15000" });
  const overKafka = (member: string) => {
    let session: Session | null = null;
    return async (): Promise<Held> => {
      const own = (session ??= new Session(await client.another(), queue, member, topicId));
      const { records, acquired, errors } = await own.fetch({ maxRecords: 1, maxWaitMs: 200 });
      expect(errors).toEqual([]);
      return {
        values: records.map((record) => record.split(": ")[1]!),
        async end(ending) {
          if (ending === "abandon") {
            session = null;
            return own.client[Symbol.dispose]();
          }
          const acknowledgements = acquired.map(([first, last]) => [first, last, TYPE[ending]] as const);
          if (acquired.length > 0) expect((await own.acknowledge({ acknowledgements })).errors, ending).toEqual([]);
        },
      };
    };
  };
  const overHttp = async (): Promise<Held> => {
    type Job = { readonly receipt: string; readonly value: string };
    const { jobs } = await call<{ jobs: Job[] }>(`/queues/${queue}/receive?wait=0`);
    return {
      values: jobs.map((job) => job.value),
      async end(ending) {
        if (ending !== "abandon") for (const job of jobs) await call(`/queues/${queue}/jobs/${job.receipt}/${ending}`);
      },
    };
  };
  return [overKafka("a"), overKafka("b"), overHttp, overHttp];
}

test("a held record can be acknowledged and never returns, and each later one arrives once", async () => {
  const queues = await Promise.all(["mail", "bills"].map(async (name) => ({ name, takes: await consumersOf(name) })));
  for (let round = 0; round < ROUNDS; round++) {
    const held: Held[] = [];
    for (const { name, takes } of queues) {
      await write(name, "old", takes.length + randomBelow(random, 5));
      for (const take of takes) {
        const takeOne = () => take().then((taken) => (taken.values.length > 0 ? taken : null));
        held.push(await waitFor(takeOne, { what: `a record of ${name}` }));
      }
    }
    await call("/clear");
    for (const [at, { end }] of held.entries()) await end(ENDINGS[(round + at) % ENDINGS.length]!);
    for (const { name, takes } of queues) {
      const written = await write(name, `${name}-${round}`, 1 + randomBelow(random, 8));
      const received: string[] = [];
      const takeAll = async () => {
        const before = received.length;
        for (const take of takes) {
          const { values, end } = await take();
          received.push(...values);
          await end("accept");
        }
        return received.length >= written.length && received.length === before;
      };
      await waitFor(takeAll, { what: () => `${written.join()}; got ${received.join()}` });
      expect(received.toSorted()).toEqual(written);
    }
  }
  // An abandoned lease counts as in flight until its lock expires.
  for (const { name, takes } of queues) {
    const totals = { lag: 0, delayed: 0, dead: 0 };
    await expect.poll(() => cluster.json(`/queues/${name}`), { timeout: 90_000 }).toMatchObject(totals);
    for (const take of takes) expect((await take()).values).toEqual([]);
  }
}, 300_000);

describeWith(javaProgram("QueueWorker.java"), "the Java client", ({ classPath }) => {
  test("a share consumer with a backlog continues with the records after the clear", async () => {
    await client.createQueue("java");
    const args = [...JAVA_FLAGS, ...classPathFlags(classPath), "QueueWorker", cluster.bootstrapServers];
    const worker = spawn("java", [...args, JSON.stringify({ queue: "java" })], { stdio: ["pipe", "pipe", "ignore"] });
    onTestFinished(() => void worker.kill("SIGKILL"));
    const jobs = { delivered: [] as string[], accepting: [] as string[], confirmed: [] as string[] };
    createInterface(worker.stdout).on("line", (line) => {
      const report = JSON.parse(line) as { event: keyof typeof jobs; jobs: string[] };
      jobs[report.event].push(...report.jobs);
    });
    for (let round = 0; round < 4; round++) {
      const deliveredBefore = jobs.delivered.length;
      // It releases these, so only the clear ends them.
      for (let batch = 0; batch < 20; batch++)
        await call("/topics/java/records", Array(20).fill({ value_text: `failing ${round}` }));
      await waitFor(() => jobs.delivered.length > deliveredBefore, { what: "a delivery" });
      await call("/clear");
      const written = await write("java", `new-${round}`, 5);
      const confirmed = () => jobs.confirmed.filter((job) => job.startsWith(`new-${round}`)).toSorted();
      await expect.poll(confirmed, { timeout: 60_000 }).toEqual(written);
      expect(jobs.delivered.slice(jobs.delivered.indexOf(written[0]!))).toEqual(written);
    }
  }, 300_000);
});
