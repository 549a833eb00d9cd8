/** Queues and schemas through `vitrine move`, from a cluster and from its backup, against the test's own record. */
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { seededRandom } from "@vitrine/core";
import { afterAll, beforeAll, expect, test } from "vitest";
import { type RunningCluster, startCluster } from "../../fixtures/cluster/cluster.ts";
import { commandLine } from "../../fixtures/cluster/command-line.ts";
import { createTopic, json, produce, topicNames, valuesOf } from "../../fixtures/cluster/topics.ts";
import { callJson } from "../../fixtures/http/json-call.ts";
import { QueueClient } from "../../fixtures/http/queue-client.ts";

const SETTINGS = { max_deliveries: 7, lock_ms: 600_000, backoff_ms: 0 };
const JOBS_PER_PARTITION = 12;
/** Deleted before the queue begins, so that the copy has other offsets. */
const DELETED = [3, 5];
const root = mkdtempSync(join(tmpdir(), "vitrine-queue-move-"));
const { run } = await commandLine(() => ({ cwd: root }));
const random = seededRandom(Number(process.env["VITRINE_TEST_SEED"] ?? 1));
let [source, target] = [] as unknown as [RunningCluster, RunningCluster];

beforeAll(async () => {
  source = await startCluster({ args: ["--brokers", "1"] });
  target = await startCluster({ args: ["--brokers", "1"] });
});
afterAll(async () => {
  await Promise.all([source?.stop(), target?.stop()]);
  rmSync(root, { recursive: true, force: true, maxRetries: 20 });
});

async function outcomeOf(...args: string[]): Promise<string> {
  const { code, stdout, stderr } = await run(args);
  return `${code} ${stdout}${stderr}`;
}

const move = (...topics: string[]) =>
  outcomeOf("move", "--from", source.bootstrapServers, "--to", target.bootstrapServers, ...named(topics));
const restore = (dir: string, to: RunningCluster, ...topics: string[]) =>
  outcomeOf("move", "--from-backup", dir, "--to", to.bootstrapServers, ...named(topics));
const named = (topics: readonly string[]) => topics.flatMap((topic) => ["--topic", topic]);
const backUp = async (dir: string) =>
  expect(await outcomeOf("backup", dir, "--data-dir", source.dataDir)).toMatch(/^0 /);

/** Returns the queue's jobs, which are all locked. */
async function fill(name: string) {
  await createTopic(source, name, { partitions: DELETED.length });
  for (const [partition, deleted] of DELETED.entries()) {
    const records = Array.from({ length: deleted + JOBS_PER_PARTITION }, (_, n) => ({
      partition,
      value: `${partition}/${n}`,
    }));
    expect((await source.fetch(`/topics/${name}/records`, json("POST", records))).ok).toBe(true);
    const path = `/topics/${name}/partitions/${partition}/records?before=${deleted}`;
    expect((await source.fetch(path, { method: "DELETE" })).status).toBe(200);
  }
  const queue = await new QueueClient(source, name).create(SETTINGS);
  return { queue, jobs: await queue.take(DELETED.length * JOBS_PER_PARTITION) };
}

/** Finishes about a third of the jobs, in no order, and returns the others. */
async function finishSome<Job extends Parameters<QueueClient["acceptAll"]>[0][number]>(
  queue: QueueClient,
  jobs: Job[],
) {
  const finished = jobs.filter(() => random.nextUint32() % 3 === 0);
  await queue.acceptAll(finished);
  return jobs.filter((job) => !finished.includes(job));
}

async function expectOnly(cluster: RunningCluster, name: string, open: readonly { value?: unknown }[]): Promise<void> {
  const queue = new QueueClient(cluster, name);
  await queue.expectState({ waiting: open.length, settings: { ...SETTINGS, dead_letter_topic: `${name}.dead` } });
  const jobs = await queue.take(open.length);
  expect(new Set(jobs.map(({ value }) => value))).toEqual(new Set(open.map(({ value }) => value)));
  await queue.acceptAll(jobs);
  await queue.expectState({ lag: 0 });
  expect(await topicNames(cluster)).toContain(`${name}.dead`);
}

test("each run of a move copies what is finished, until the target's workers start", async () => {
  const { queue, jobs } = await fill("moved");
  let open = await finishSome(queue, jobs);
  expect(await move("moved")).toMatch(/^0 .*queue moved: settings, and progress in 2 partitions/s);
  open = await finishSome(queue, open);
  expect(await move("moved")).toMatch(/^0 /);
  await expectOnly(target, "moved", open);
  expect(await move("moved")).toMatch(/^0 /);
  await new QueueClient(target, "moved").expectState({ lag: 0 });

  await produce(source, "moved", "late");
  await queue.acceptAll(await queue.take(1));
  expect(await move("moved")).toMatch(/^1 .*its workers have started at the target/s);
});

test("a redriven dead letter is not redriven again after a move", async () => {
  const queue = await new QueueClient(source, "failing").create();
  for (const value of ["first", "second"]) {
    await produce(source, "failing", value);
    await queue.settle((await queue.take(1))[0]!, "reject");
    await queue.expectState({ dead: 1 });
    if (value === "second") break;
    expect((await callJson(source, "POST", "/queues/failing/redrive")).status).toBe(200);
    await queue.acceptAll(await queue.take(1));
  }
  expect(await move("failing", "failing.dead")).toMatch(/^0 /);
  await new QueueClient(target, "failing").expectState({ dead: 1, lag: 0 });
});

test("a restored queue has only the jobs that were unfinished in the backup", async () => {
  const { queue, jobs } = await fill("restored");
  const open = await finishSome(queue, await finishSome(queue, jobs));
  await backUp("with-queue");
  expect((await source.fetch("/topics/restored", { method: "DELETE" })).ok).toBe(true);
  for (const cluster of [source, target]) {
    expect(await restore("with-queue", cluster, "restored")).toMatch(/^0 /);
    await expectOnly(cluster, "restored", open);
  }
});

test("BK16 a topic is restored only where its schemas have the same IDs", async () => {
  const register = async (cluster: RunningCluster, subject: string, type: string) => {
    const path = `/services/schema_registry/subjects/${subject}/versions`;
    const { id } = (await callJson(cluster, "POST", path, { schema: JSON.stringify(type) })).body as { id: number };
    return { value_b64: Buffer.from([0, 0, 0, 0, id, 0]).toString("base64") };
  };
  const record = await register(source, "typed-value", "string");
  // The plain bytes of the second topic only look like a reference to that schema.
  for (const topic of ["typed", "plain"])
    expect((await source.fetch(`/topics/${topic}/records`, json("POST", record))).status).toBe(201);
  await backUp("with-schemas");
  expect(await restore("with-schemas", target, "plain")).toMatch(/^0 /);
  expect(await restore("with-schemas", target, "typed")).toMatch(/^1 .*\(1 of typed-value\).*--topic _schemas/s);
  await register(target, "typed-value", "int");
  expect(await restore("with-schemas", target, "typed")).toMatch(/^1 .*IMPORT mode/s);
  expect(await topicNames(target)).not.toContain("typed");

  await source.fetch("/topics/typed", { method: "DELETE" });
  expect(await restore("with-schemas", source, "typed")).toMatch(/^0 /);
  await using empty = await startCluster({ args: ["--brokers", "1"] });
  expect(await restore("with-schemas", empty, "typed", "_schemas")).toMatch(/^0 /);
  expect(await valuesOf(empty, "typed")).toHaveLength(1);
  expect(await empty.json("/services/schema_registry/schemas/ids/1")).toMatchObject({ schema: '"string"' });
});
