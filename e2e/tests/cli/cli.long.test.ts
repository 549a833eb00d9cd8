/** The commands for topics, records and groups, checked against kafkajs and Kafka's own tools. */
import { randomBytes } from "node:crypto";
import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Kafka, type KafkaMessage, logLevel, Partitioners } from "kafkajs";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { javaProgram } from "../../references/clients/available.ts";
import { KafkaTools } from "../../references/clients/kafka-tools.ts";
import { attachTo } from "../../fixtures/cluster/attached.ts";
import { type RunningCluster, startCluster, waitFor } from "../../fixtures/cluster/cluster.ts";
import { commandLine } from "../../fixtures/cluster/command-line.ts";
import { installed } from "../../fixtures/manual/installed.ts";
import { describeWith } from "../../fixtures/system/prerequisite.ts";
import { gatewayPid } from "../../fixtures/system/process-memory.ts";
import { startReverseProxy } from "../../fixtures/http/reverse-proxy.ts";

const dir = mkdtempSync(join(tmpdir(), "vitrine-cli-"));
let cluster: RunningCluster;
let kafka: Kafka;
const { run, start, shell } = await commandLine(() => ({ cwd: dir, env: { VITRINE_URL: cluster.url } }));

beforeAll(async () => {
  const env = { VITRINE_SET_GROUP_INITIAL_REBALANCE_DELAY_MS: "0" };
  cluster = await startCluster({ args: ["--brokers", "1", "--path-prefix", "/kafka"], env });
  kafka = new Kafka({ brokers: [cluster.bootstrapServers], logLevel: logLevel.NOTHING });
});
afterAll(async () => {
  await cluster?.stop();
  rmSync(dir, { recursive: true, force: true });
});

async function createTopic(name: string, body: object): Promise<void> {
  const init = { method: "PUT", headers: { "content-type": "application/json" }, body: JSON.stringify(body) };
  expect((await cluster.fetch(`/topics/${name}`, init)).status).toBe(201);
}

async function fill(topic: string, text: string): Promise<void> {
  const response = await cluster.fetch(`/topics/${topic}/values?split=lines`, { method: "POST", body: text });
  expect(await response.text()).not.toContain("error");
}

const stored = async (topic: string) => (await cluster.fetch(`/topics/${topic}/values`)).text();
const numbered = (count: number, width = 0) =>
  Array.from({ length: count }, (_, n) => `${String(n).padEnd(width)}\n`).join("");
const groupOf = (group: string) => cluster.json<{ state: string; members: unknown[] }>(`/groups/${group}`);
const committed = async (group: string, topic: string) =>
  (await cluster.json<{ offsets: Record<string, Record<string, number>> }>(`/groups/${group}/offsets`)).offsets[topic];

/** In the order of partition and offset. */
async function readWithKafkajs(topic: string, count: number) {
  const consumer = kafka.consumer({ groupId: `kafkajs-${topic}`, maxWaitTimeInMs: 50 });
  const read: (KafkaMessage & { partition: number })[] = [];
  await consumer.subscribe({ topic, fromBeginning: true });
  await consumer.run({ eachMessage: async ({ partition, message }) => void read.push({ ...message, partition }) });
  await waitFor(() => read.length >= count, { what: `${count} records of ${topic}` });
  await consumer.disconnect();
  return read
    .toSorted((a, b) => a.partition - b.partition)
    .map(({ partition, key, value, headers, timestamp }) => ({ partition, key, value, headers, timestamp }));
}

describe("produce", () => {
  test("keys, headers and partitions are those of kafkajs's Java-compatible producer", async () => {
    await Promise.all(["ours", "theirs"].map((name) => createTopic(name, { partitions: 7 })));
    const keys = [...Array.from({ length: 30 }, (_, n) => `key-${n}`), "Zoë", "顧客"];
    const input = keys.map((key, n) => `${key}\t${n % 5 === 0 ? "" : `a\tb${n}`}\n`).join("");
    expect(await run(["produce", "ours", "-K", "\\t", "-Z", "-H", "a=1=2", "-H", "b:x"], input)).toMatchObject({
      code: 0,
      stdout: "Produced 32 records to ours.\n",
    });
    const producer = kafka.producer({ createPartitioner: Partitioners.DefaultPartitioner });
    await producer.connect();
    const headers = { a: "1=2", b: "x" };
    const messages = keys.map((key, n) => ({ key, value: n % 5 === 0 ? null : `a\tb${n}`, headers }));
    await producer.send({ topic: "theirs", messages });
    await producer.disconnect();
    const [ours, theirs] = await Promise.all([readWithKafkajs("ours", 32), readWithKafkajs("theirs", 32)]);
    const untimed = (records: typeof ours) => records.map((record) => ({ ...record, timestamp: "" }));
    expect(untimed(ours)).toEqual(untimed(theirs));
  });

  test("binary lines keep a byte-order mark, CR and invalid UTF-8, and the last one needs no newline", async () => {
    const input = Buffer.concat([Buffer.from("\ufeffa\r\n\n"), Buffer.from([0xff, 0, 0x0a]), Buffer.from("last")]);
    expect((await run(["produce", "text"], input)).stderr).toMatch(/line 3 is not valid UTF-8.*--format bytes/);
    await run(["produce", "bytes", "--format", "bytes"], input);
    expect((await run(["consume", "bytes", "-e"])).bytes).toEqual(Buffer.concat([input, Buffer.from("\n")]));
  });

  test("a file larger than one batch is one record with --format whole", async () => {
    await createTopic("blobs", { config: { "max.message.bytes": 4_000_000 } });
    const blob = randomBytes(2_000_000);
    writeFileSync(join(dir, "blob"), blob);
    expect((await run(["produce", "blobs", "--format", "whole", "--file", "blob"])).code).toBe(0);
    expect((await run(["consume", "blobs", "-e", "--raw"])).bytes.equals(blob)).toBe(true);
  });

  test("a line is written while the input stays open, and a tail prints it; Ctrl-C reports the count", async () => {
    await fill("slow", "old\n");
    const [producer, consumer] = [start(["produce", "slow"]), start(["consume", "slow", "--offset", "-1"])];
    await expect.poll(consumer.stdout).toBe("old\n");
    producer.child.stdin.write("new\nunfinished");
    await expect.poll(consumer.stdout).toBe("old\nnew\n");
    for (const { child } of [producer, consumer]) child.kill("SIGINT");
    expect(await consumer.finished).toMatchObject({ code: 130, stderr: "" });
    expect(await producer.finished).toMatchObject({ code: 130, stderr: expect.stringContaining("Produced 1 record") });
  });

  test("CSV rows are stored as by an HTTP upload, in several batches, and a malformed row stops them", async () => {
    const rows = Array.from({ length: 6_000 }, (_, n) => `${n};"Zoë\r\n""${n}"""\r\n`);
    const csv = `\ufeffid;note\r\n${rows.join("")}`;
    writeFileSync(join(dir, "rows.csv"), `${csv}short\r\n1;later\r\n`);
    await Promise.all(["csv-cli", "csv-http"].map((name) => createTopic(name, { partitions: 1 })));
    const options = ["--format", "csv", "--key", "id", "--separator", ";", "-H", "from=file"];
    const { code, stderr } = await run(["produce", "csv-cli", "-f", "rows.csv", ...options]);
    expect(code).toBe(1);
    expect(stderr).toMatch(/line 12002 has 1 cell.*\n.*Produced 6,?000 records to csv-cli\. Nothing after line 12001 /);
    const upload = { method: "POST", headers: { "content-type": "text/csv" }, body: csv };
    await (await cluster.fetch("/topics/csv-http/records?key=id", upload)).text();
    const consumed = async (topic: string) => (await run(["consume", topic, "-e", "-K", " "])).stdout;
    expect(await consumed("csv-cli")).toBe(await consumed("csv-http"));
    expect((await run(["consume", "csv-cli", "-e", "-v", "-n", "1"])).stdout).toContain("key=0 header.from=file");
    expect((await run(["produce", "csv-cli", "--types", "text"], "")).stderr).toContain("require --format csv");
  });

  test("CSV cells get the types of a schema, and a rejected row is reported with its line", async () => {
    const fields = [
      { name: "cents", type: "long" },
      { name: "note", type: "string" },
    ];
    const body = JSON.stringify({ schema: JSON.stringify({ type: "record", name: "Row", fields }) });
    const init = { method: "POST", headers: { "content-type": "application/json" }, body };
    expect((await cluster.fetch("/services/schema_registry/subjects/csv-typed-value/versions", init)).ok).toBe(true);
    const args = ["produce", "csv-typed", "--format", "csv", "--schema", "latest", "--key", "cents", "--json"];
    const { stdout } = await run(args, 'cents;note\n\n9007199254740993;"Zoë,\n""7"""\nmany;x\n');
    expect(JSON.parse(stdout)).toMatchObject({ written: 1, rejected: 1, errors: [{ line: 5 }] });
    expect((await run(["consume", "csv-typed", "-e", "-d", "-K", " "])).stdout).toBe(
      '9007199254740993 {"cents":9007199254740993,"note":"Zoë,\\n\\"7\\""}\n',
    );
  });

  test("a failure reports the line and the number of records written", async () => {
    const invalid = await run(["produce", "invalid", "-K", ":"], "a:1\nb:2\nc\nd:4\n");
    expect(invalid).toMatchObject({ code: 1, stdout: "" });
    expect(invalid.stderr).toMatch(
      /line 3: the key separator.*\n.*Produced 2 records to invalid\. Nothing after line 2/,
    );
    expect(await stored("invalid")).toBe("1\n2\n");

    await createTopic("small", { config: { "max.message.bytes": 200 } });
    const rejected = await run(["produce", "small", "--json"], `a\n${"x".repeat(300)}\nc\n`);
    expect(rejected.code).toBe(1);
    const totals = { complete: false, written: 1, rejected: 1, unconfirmed: 0, errors: [{ line: 2 }] };
    expect(JSON.parse(rejected.stdout)).toMatchObject(totals);
    expect(await stored("small")).toBe("a\n");
    const oversized = await run(["produce", "small"], `${"x".repeat(190)}\n`);
    expect(oversized.stderr).toMatch(/line 1: .*more than max\.message\.bytes of the topic allows; raise that setting/);
  });
});

// Concurrent, because the test with a blocked reader waits several seconds for a commit.
describe.concurrent("consume", () => {
  test("--json and produce copy every kind of record exactly", async () => {
    await Promise.all(["source", "target"].map((name) => createTopic(name, { partitions: 2 })));
    const binary = Buffer.from([0xff, 0x00, 0x0a]);
    const values = [null, "", "null", '"a"', "9007199254740993", '{"n": 1.10}', '{\n"a":1}', " 1", "\ufeff{}", binary];
    const producer = kafka.producer({ createPartitioner: Partitioners.DefaultPartitioner });
    await producer.connect();
    const headers = { twice: ["1", "2"], binary, empty: "" };
    const messages = values.map((value, n) => ({ value, key: values.at(-n) ?? null, headers, partition: n % 2 }));
    await producer.send({ topic: "source", messages });
    await producer.disconnect();
    const { stdout } = await run(["consume", "source", "-e", "--json"]);
    expect(stdout).toContain('"value":9007199254740993}');
    expect((await run(["produce", "target", "--format", "envelopes", "--keep-partition"], stdout)).code).toBe(0);
    const [source, target] = await Promise.all([readWithKafkajs("source", 10), readWithKafkajs("target", 10)]);
    expect(target).toEqual(source);
  });

  test("large input keeps its order, and a closed pipe ends the output quietly", async () => {
    const input = numbered(30_000, 100);
    expect((await run(["produce", "large"], input)).stdout).toBe("Produced 30000 records to large.\n");
    expect((await run(["consume", "large", "-e"])).stdout === input).toBe(true);
    const head = await shell("npx vitrine consume large --from-beginning | head -n 1", dir);
    expect(head).toMatchObject({ code: 0, stdout: numbered(1, 100), stderr: "" });
  });

  test("--exit-at-end passes an aborted transaction and stops before an open one", async () => {
    await fill("transactional", "first\n");
    const producer = kafka.producer({ transactionalId: "cli", createPartitioner: Partitioners.DefaultPartitioner });
    await producer.connect();
    const begin = async () => {
      const transaction = await producer.transaction();
      await transaction.send({ topic: "transactional", messages: [{ value: "hidden" }] });
      return transaction;
    };
    await (await begin()).abort();
    const open = await begin();
    const reads = [[], ["-g", "transactional"]].map((args) => run(["consume", "transactional", "-e", ...args]));
    for (const read of await Promise.all(reads)) expect(read).toMatchObject({ code: 0, stdout: "first\n" });
    await open.abort();
    await producer.disconnect();
  });

  test("--offset reads the partitions that are long enough, and names the others", async () => {
    await createTopic("uneven", { partitions: 2 });
    const body = JSON.stringify([0, 1, 2].map((value) => ({ value, key: "k", partition: 1 })));
    expect((await cluster.fetch("/topics/uneven/records", { method: "POST", body })).status).toBe(200);
    expect(await run(["consume", "uneven", "-e", "--offset", "2", "-K", "\\x1f"])).toMatchObject({
      code: 0,
      stdout: "k\u001f2\n",
      stderr: "vitrine: Offset 2 is outside the log of partition 0.\n",
    });
  });

  test("a group resumes after the last printed record", async () => {
    await fill("resumed", numbered(10));
    const filter = ["--filter", "value != 1"];
    expect((await run(["consume", "resumed", "-g", "r", "--from-beginning", "-n", "2", ...filter])).stdout).toBe(
      "0\n2\n",
    );
    expect(await committed("r", "resumed")).toEqual({ 0: 3 });
    expect((await run(["consume", "resumed", "-g", "r", "-e"])).stdout).toBe("3\n4\n5\n6\n7\n8\n9\n");
    expect(await committed("r", "resumed")).toEqual({ 0: 10 });
    await fill("resumed", numbered(5));
    await cluster.fetch("/topics/resumed/partitions/0/records?before=14", { method: "DELETE" });
    expect(await run(["consume", "resumed", "-g", "r", "-e"])).toMatchObject({
      stdout: "4\n",
      stderr: expect.stringContaining("Offsets 10 to 13 of partition 0 were deleted before they were read.") as string,
    });
  });

  test("with a blocked reader, Ctrl-C commits only what was written out and leaves the group", async () => {
    // One batch arrives in one poll, and is more than the pipe holds.
    const batch = JSON.stringify(Array.from({ length: 900 }, () => ({ value_text: "x".repeat(999) })));
    expect((await cluster.fetch("/topics/blocked/records", { method: "POST", body: batch })).status).toBe(200);
    const consumer = start(["consume", "blocked", "-g", "b", "--from-beginning"]);
    consumer.child.stdout.once("data", () => consumer.child.stdout.pause());
    // The first commit of a blocked member is the one that keeps it in the group.
    await waitFor(async () => (await committed("b", "blocked"))?.["0"], { what: "a commit", everyMs: 200 });
    expect((await groupOf("b")).members).toHaveLength(1);
    consumer.child.kill("SIGINT");
    const { code, stdout } = await consumer.finished;
    const received = stdout.split("\n").length - 1;
    expect(code).toBe(130);
    expect(received).toBeLessThan(900);
    const offset = (await committed("b", "blocked"))!["0"]!;
    expect(offset).toBeLessThanOrEqual(received);
    expect(offset).toBeGreaterThan(received - 20);
    expect(await groupOf("b")).toMatchObject({ state: "Empty", members: [] });
  });

  test("after the gateway has crashed, a member replaces its predecessor instead of waiting for it", async () => {
    const env = { VITRINE_SET_GROUP_INITIAL_REBALANCE_DELAY_MS: "0" };
    await using own = await startCluster({ args: ["--brokers", "1"], env });
    const write = (body: string) => own.fetch("/topics/crash/values", { method: "POST", body }).then(({ ok }) => ok);
    const names = async () =>
      (await own.json<{ members: { instance_id: string | null }[] }>("/groups/c")).members.map((m) => m.instance_id);
    await write("before");
    const consumer = start(["consume", "crash", "-g", "c", "--from-beginning"], { env: { VITRINE_URL: own.url } });
    await waitFor(() => consumer.stdout() === "before\n", { what: consumer.stderr });
    const before = await names();
    expect(before).toEqual([expect.any(String)]);
    process.kill(gatewayPid(own), "SIGKILL");
    await waitFor(() => write("after").catch(() => false), { what: "a new gateway", everyMs: 200 });
    await waitFor(() => consumer.stdout().includes("after\n"), { what: consumer.stderr });
    expect(await names()).toEqual(before);
    consumer.child.kill("SIGINT");
    await consumer.finished;
    expect(await names()).toEqual([]);
  });
});

describeWith(installed("script"), "on a terminal", () => {
  test("control characters are escaped, and open starts the browser", async () => {
    await fill("escapes", '\u001b[2Jred\u009b\n"\u009b"\n');
    writeFileSync(join(dir, "browser"), '#!/bin/sh\necho "$1" > opened.new && mv opened.new opened\n', { mode: 0o755 });
    const commands = "npx vitrine consume escapes -e && npx vitrine consume escapes -e --json";
    const open = `BROWSER=./browser npx vitrine open --data-dir ${cluster.dataDir}`;
    const { stdout } = await shell(`script -qec '${commands} && ${open}' /dev/null`, dir);
    expect(stdout).toContain("\\u001b[2Jred\\u009b\r\n");
    expect(stdout).toContain('"value":"\\u009b"');
    expect(stdout.replaceAll("\r\n", "")).not.toMatch(/\p{Cc}/u);
    await waitFor(() => existsSync(join(dir, "opened")), { what: "the browser" });
    expect(stdout).toContain(readFileSync(join(dir, "opened"), "utf8").trim());
  });
});

describeWith(javaProgram("KafkaTools.java"), "beside kafka-consumer-groups", ({ classPath }) => {
  test("describe and a dry run of reset show the same offsets", async () => {
    await createTopic("lagging", { partitions: 3 });
    await run(["produce", "lagging", "-K", " "], numbered(20, 3));
    await run(["consume", "lagging", "-g", "lag", "-e"]);
    const reset = ["groups", "reset", "lag", "--shift-by", "-2"];
    expect((await run([...reset, "--topic", "lagging:0,2"])).code).toBe(0);
    const rows = (text: string, pick: (cells: string[]) => string[]) =>
      Array.from(text.matchAll(/lagging +\d.*/g), ([row]) => pick(row.trim().split(/ +/)).join(" ")).toSorted();
    const tools = new KafkaTools(classPath, cluster.bootstrapServers);
    try {
      const theirs = (...args: string[]) => tools.run("kafka-consumer-groups", ["--group", "lag", ...args]);
      const planned = rows((await run([...reset, "--dry-run"])).stdout, (cells) => cells.toSpliced(2, 1));
      const dryRun = await theirs("--reset-offsets", "--shift-by", "-2", "--all-topics", "--dry-run");
      expect(planned).toEqual(rows(dryRun, (cells) => cells));
      const described = rows((await run(["groups", "describe", "lag"])).stdout, (cells) => cells.slice(0, 5));
      expect(described).toEqual(rows(await theirs("--describe"), (cells) => cells.slice(0, 5)));
      expect(described.map((row) => row.split(" ")[4])).toEqual(["2", "0", "2"]);
    } finally {
      tools.stop();
    }
  });
});

test("exit codes distinguish a conflict, a missing resource and an unreachable cluster", async () => {
  await createTopic("exists", { partitions: 2 });
  await using proxy = await startReverseProxy({ target: cluster.url, prefix: "/kafka", strips: true });
  const cases = [
    [0, ["topics", "create", "exists", "-p", "2"]],
    [1, ["topics", "create", "exists", "-p", "3"]],
    [1, ["consume", "exists", "--filter", "value.a ="]],
    [2, ["consume", "missing"]],
    [2, ["groups", "describe", "missing"]],
    [3, ["topics", "list", "--data-dir", "nowhere"]],
    [3, ["topics", "delete", "exists", "--if-exists", "--url", `http://127.0.0.1:${proxy.port}/other`]],
    [3, ["topics", "delete", "exists", "--if-exists", "--url", `${cluster.url}/other`]],
  ] as const;
  const results = await Promise.all(cases.map(([, args]) => run(args)));
  expect(results.map(({ code }) => code)).toEqual(cases.map(([code]) => code));
  for (const { stderr } of results.slice(1)) expect(stderr).toMatch(/^vitrine: .+\n$/);
});

test("behind a path prefix, open prints a link that signs in", async () => {
  await using proxy = await startReverseProxy({ target: cluster.url, prefix: "/kafka", strips: true });
  const url = `http://127.0.0.1:${proxy.port}/kafka`;
  const env = { VITRINE_URL: `${url}/`, VITRINE_TOKEN: cluster.ready.token };
  await run(["produce", "prefixed"], "a\n", { env });
  expect((await run(["consume", "prefixed", "-g", "a/b c", "-e"], "", { env })).stdout).toBe("a\n");
  const link = (await run(["open"], "", { env })).stdout.trim();
  expect(link).toContain(`${url}/?ticket=`);
  expect((await fetch(link, { redirect: "manual" })).headers.get("set-cookie")).toContain("vitrine_");
});

test("the commands work through vitrine attach", async () => {
  const attached = await attachTo(cluster.bootstrapServers);
  try {
    const script = `export VITRINE_URL=${attached.url}
      npx vitrine topics create attached -p 2
      echo a | npx vitrine produce attached -p 1
      npx vitrine consume attached -g attached -e
      npx vitrine groups reset attached --to earliest
      npx vitrine open`;
    const { code, stdout, stderr } = await shell(script, dir);
    expect(code, stderr).toBe(0);
    expect(stdout).toMatch(/^a\n[^]*^attached +1 +1 +0\nhttp:[^?]+\/\n$/m);
  } finally {
    await attached.stop();
  }
});

test("topics alter applies all changes or none", async () => {
  await createTopic("altered", { partitions: 2, config: { "retention.bytes": 1e9 } });
  const alter = async (...args: string[]) => (await run(["topics", "alter", "altered", ...args])).code;
  expect(await alter("-p", "1", "-c", "segment.ms=60000")).toBe(1);
  expect(await alter("-p", "5", "-c", "retention.ms=soon")).toBe(1);
  expect(await alter("-p", "5", "--delete-config", "retention.byte")).toBe(1);
  expect(await alter("-p", "5", "-c", "segment.ms=60000", "--dry-run")).toBe(0);
  expect(await alter("-p", "3", "-c", "retention.ms=-1", "--delete-config", "retention.bytes")).toBe(0);
  const { partitions, config } = await cluster.json<{ partitions: unknown[]; config: object }>("/topics/altered");
  expect([partitions.length, config]).toEqual([3, { "retention.ms": "-1" }]);
});

test("groups delete continues after a missing group, and deletes a queue", async () => {
  await cluster.fetch("/queues/old-queue", { method: "PUT" });
  await cluster.fetch("/groups/old-group/offsets", { method: "PUT", body: '{"old-queue":{"0":0}}' });
  const args = ["groups", "delete", "never", "old-group", "old-queue"];
  expect(await run(args)).toMatchObject({ code: 2, stdout: "Deleted group old-group.\nDeleted queue old-queue.\n" });
  const again = await run([...args, "--if-exists", "--json"]);
  expect([again.code, again.stdout.match(/"missing"/g)?.length]).toEqual([0, 3]);
});

test("logs merges the chosen processes of a container's directory, and follows one that starts later", async () => {
  const env = { KAFKA_LOG_DIRS: join(dir, "volume") };
  const logs = join(env.KAFKA_LOG_DIRS, "logs");
  mkdirSync(logs, { recursive: true });
  const line = (n: number) => `${JSON.stringify({ level: 30, time: new Date(n), msg: `m${n}` })}\n`;
  for (const [name, times] of Object.entries({ "broker-1": [1, 3], "broker-2": [2, 4], gateway: [5] }))
    writeFileSync(join(logs, `${name}.log`), times.map(line).join(""));
  expect((await run(["logs", "broker-3"], "", { cwd: logs, env })).code).toBe(2);
  const follower = start(["logs", "broker", "connect", "-f", "-n", "3", "--json"], { cwd: logs, env });
  await waitFor(() => follower.stdout().includes("m4"), { what: follower.stderr });
  writeFileSync(join(logs, "connect.out"), "m6\n");
  await waitFor(() => follower.stdout().includes("m6"), { what: follower.stderr });
  follower.child.kill("SIGINT");
  const { code, stdout } = await follower.finished;
  expect([code, stdout.match(/m\d/g)]).toEqual([130, ["m2", "m3", "m4", "m6"]]);
});
