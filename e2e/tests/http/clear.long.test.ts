/** POST /clear, `vitrine clear` and `vitrine reset` on real clusters. */
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { KafkaStreams, serdes, StreamsBuilder } from "@vitrine/streams";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { type RunningCluster, startCluster } from "../../fixtures/cluster/cluster.ts";
import { commandLine } from "../../fixtures/cluster/command-line.ts";
import { post, runSql } from "../../fixtures/http/sql-client.ts";

interface Reply {
  readonly records: { readonly value: unknown }[];
  readonly jobs: { readonly receipt: string; readonly value: unknown }[];
}

const dir = mkdtempSync(join(tmpdir(), "vitrine-clear-"));
const { run } = await commandLine(() => ({ cwd: dir }));
afterAll(() => rmSync(dir, { recursive: true, force: true }));

describe.each([
  { brokers: 1, secure: false },
  { brokers: 3, secure: true },
])("$brokers brokers, secure: $secure", ({ brokers, secure }) => {
  let cluster: RunningCluster;
  async function call(method: string, path: string, json?: object, extra = {}): Promise<Reply> {
    const headers = { "content-type": "application/json", ...extra };
    const response = await cluster.fetch(path, { method, ...(json && { headers, body: JSON.stringify(json) }) });
    const text = await response.text();
    expect(response.ok, `${method} ${path}: ${text}`).toBe(true);
    return JSON.parse(text || "{}") as Reply;
  }
  const clear = () => call("POST", "/clear");
  const write = (topic: string, n: number, query = "") => call("POST", `/topics/${topic}/values${query}`, { n });
  const values = async (path: string) => (await call("GET", path)).records.map(({ value }) => value);

  beforeAll(async () => {
    const topics = [
      { name: "seeded", partitions: 1, records: [{ value: { n: 0 } }] },
      { name: "table", partitions: 1, config: { "cleanup.policy": "compact" } },
      ...["orders", "jobs"].map((name) => ({ name, partitions: 1 })),
    ];
    const init = join(dir, "init.json");
    writeFileSync(init, JSON.stringify({ topics }));
    cluster = await startCluster({ ephemeral: true, secure, args: ["--brokers", `${brokers}`, "--init", init] });
  });
  afterAll(() => cluster?.stop());

  test("a declared topic that a test has deleted is created again", async () => {
    await call("DELETE", "/topics/orders");
    await clear();
    expect(await values("/topics/orders/records")).toEqual([]);
  });

  test("each clear leaves only the seed records, also after a write with acks=1", async () => {
    for (const n of [1, 2]) {
      await write("seeded", n, "?acks=1");
      await Promise.all([clear(), clear()]);
      expect(await values("/topics/seeded/records?offset=earliest")).toEqual([{ n: 0 }]);
    }
  });

  test("the keys of a compacted topic are absent for reads and conditional writes", async () => {
    for (const n of [1, 2]) {
      await call("POST", "/topics/table/values?key=k", { n }, { "if-none-match": "*" });
      expect(await values("/topics/table/latest")).toEqual([{ n }]);
      await clear();
      expect(await values("/topics/table/latest")).toEqual([]);
      expect(await call("GET", "/topics/table/records?offset=0")).toMatchObject({ records: [], up_to_date: true });
    }
    await call("PUT", "/topics/table", { partitions: 1, config: { "cleanup.policy": "compact" } });
  });

  test("an HTTP member that is behind receives only the later records", async () => {
    const member = "/groups/billing/members/m";
    await call("POST", "/groups/billing/members", { topics: ["orders"], member: "m" });
    await write("orders", 1);
    expect(await values(`${member}/records?wait=20s`)).toEqual([{ n: 1 }]);
    await write("orders", 2);
    await clear();
    await call("POST", `${member}/commit`, {});
    await write("orders", 3);
    expect(await values(`${member}/records?wait=20s`)).toEqual([{ n: 3 }]);
  });

  test("a queue drops its waiting, delayed and dead jobs, and a locked job can be accepted", async () => {
    const receive = async () => (await call("POST", "/queues/jobs/receive?wait=20s")).jobs[0]!;
    const queue = () => call("GET", "/queues/jobs");
    await call("PUT", "/queues/jobs");
    await write("jobs", 0, "?delay_ms=600000");
    for (const n of [1, 2, 3]) await write("jobs", n);
    await call("POST", `/queues/jobs/jobs/${(await receive()).receipt}/reject`);
    const locked = await receive();
    await expect.poll(queue, { timeout: 20_000 }).toMatchObject({ dead: 1 });
    await clear();
    await call("POST", `/queues/jobs/jobs/${locked.receipt}/accept`);
    expect(await queue()).toMatchObject({ lag: 0, delayed: 0, dead: 0 });
    await write("jobs", 4);
    expect(await receive()).toMatchObject({ value: { n: 4 } });
  });

  test("the state of SQL has only the seed records after a clear", async () => {
    const warning = async (path: string) =>
      (await cluster.fetch(path, { method: "POST" })).headers.get("vitrine-warning");
    const counts = () => runSql(cluster, "SELECT n, seen FROM counts");
    expect(await warning("/clear")).toBeNull();
    await runSql(
      cluster,
      `CREATE STREAM seeds (n INT) WITH (KAFKA_TOPIC = 'seeded', VALUE_FORMAT = 'JSON');
       CREATE TABLE rows_by_key (k STRING PRIMARY KEY, n INT) WITH (KAFKA_TOPIC = 'table', VALUE_FORMAT = 'JSON');
       CREATE STREAM copied AS SELECT * FROM seeds;
       CREATE TABLE counts AS SELECT n, COUNT(*) AS seen FROM seeds GROUP BY n;
       SELECT * FROM rows_by_key`,
    );
    await expect.poll(counts, { timeout: 60_000 }).toEqual([{ N: 0, SEEN: 1 }]);
    await call("POST", "/topics/seeded/values", { n: 0 });
    await expect.poll(counts, { timeout: 60_000 }).toEqual([{ N: 0, SEEN: 2 }]);
    if (secure) expect(await warning("/clear")).toBeNull();
    else expect(await run(["clear", "--url", cluster.url])).toMatchObject({ code: 0, stderr: "" });
    await expect.poll(counts, { timeout: 60_000 }).toEqual([{ N: 0, SEEN: 1 }]);
    await runSql(cluster, "DROP STREAM seeds CASCADE; DROP TABLE rows_by_key");
  }, 180_000);

  if (secure)
    test("a clear needs an administrator, and keeps the users", async () => {
      const user = await cluster.createUser("olga", { role: "operator" });
      await clear();
      expect((await user.fetch("/clear", { method: "POST" })).status).toBe(403);
      for (const step of ["begin", "end"])
        expect((await user.fetch(`/sql/clear/${step}`, { method: "POST" })).status).toBe(403);
    });
  else
    test("the commands clear and reset, and a reset with members points to clear", async () => {
      await call("POST", "/groups/live/members", { topics: ["orders"] });
      const at = ["--url", cluster.url];
      expect(await run(["clear", ...at])).toMatchObject({ code: 0, stdout: "Cleared the cluster.\n", stderr: "" });
      expect(await run(["reset", ...at])).toMatchObject({ code: 0, stderr: expect.stringContaining("clear") });
    });
});

test("the response names a Streams application, while it runs and after it has stopped", async () => {
  const topics = ["orders", "orders-changelog", "totals"].map((name) => `--topic=${name}:1`);
  await using cluster = await startCluster({ ephemeral: true, args: ["--brokers", "1", ...topics] });
  const warning = async () => (await cluster.control("/clear")).headers.get("vitrine-warning");
  const builder = new StreamsBuilder();
  const strings = { key: serdes.string(), value: serdes.string() };
  builder.stream("orders", strings).groupByKey().count({ store: "counts" });
  const { bootstrapServers } = cluster;
  await using app = new KafkaStreams(builder.build(), { applicationId: "shop", bootstrapServers, stateDir: dir });
  await post(cluster, "/groups/orders/members", { topics: ["orders"] });
  expect(await warning()).toBeNull();
  await app.start();
  await expect.poll(() => app.state(), { timeout: 60_000 }).toBe("RUNNING");
  expect(await warning()).toContain("state of Streams application shop. ");
  await app.close();
  expect(await warning()).toContain("state of Streams application shop. ");
});
