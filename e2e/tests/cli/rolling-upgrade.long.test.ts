/** Three hosts of the previous release are upgraded one at a time, under every kind of load. */
import { join } from "node:path";
import type { ClusterReleases, ReadReply } from "@vitrine/api";
import { PREVIOUS_RELEASE, VERSION } from "@vitrine/core";
import { expect, test } from "vitest";
import { waitFor } from "../../fixtures/cluster/cluster.ts";
import { jsonLines, RollingHosts, SLOWLY, upgradePrerequisites } from "../../fixtures/cluster/rolling-hosts.ts";
import { describeWith } from "../../fixtures/system/prerequisite.ts";
import type { Sale } from "../../fixtures/workloads/sales-pipeline.ts";

const BROKERS = [1, 2, 3];
const SLOW_POLL = { interval: SLOWLY.everyMs, timeout: SLOWLY.timeoutMs };
const SHOPS = [0, 1, 2];
const WRITERS = ["producer", "idempotent", "transactional"];
const READERS = ["group", "browser", "queue", "dead letters", "connector", "query"];
const WRITE_INTERVAL_MS = 250;
const STATEMENTS = `
  CREATE STREAM IF NOT EXISTS sales (shop INT, atMs BIGINT, amount INT) WITH (KAFKA_TOPIC='sales', FORMAT='JSON');
  CREATE TABLE IF NOT EXISTS totals AS
    SELECT shop, AS_VALUE(shop) AS id, MAX(atMs) AS atMs, SUM(amount) AS amount FROM sales GROUP BY shop;`;

/** It keeps the order within each partition. */
const idsOf = (sales: readonly Sale[]) =>
  sales.toSorted((a, b) => a.shop - b.shop).map(({ shop, atMs }) => `${shop}:${atMs}`);

async function startPipeline(cluster: RollingHosts) {
  const { balancer, hosts, port } = cluster;
  const create = (method: string, path: string, body: object) =>
    waitFor(() => cluster.json(method, path, body), { what: path, ...SLOWLY });
  for (const topic of ["sales", "payments"]) await create("PUT", `/topics/${topic}`, { partitions: SHOPS.length });
  for (const id of BROKERS)
    await create("PUT", `/topics/led-by-${id}`, {
      assignments: { 0: [id, ...BROKERS.filter((other) => other !== id)] },
    });
  const streamsProperties = { "auto.offset.reset": "earliest", "processing.guarantee": "exactly_once_v2" };
  const [token] = await Promise.all([
    cluster.command(hosts[0]!, "tokens", "create", "pipeline"),
    create("POST", "/services/ksql/ksql", { ksql: STATEMENTS, streamsProperties }),
    create("PUT", "/services/connect/connectors/webhook/config", {
      "connector.class": "HttpSink",
      "tasks.max": "3",
      topics: "sales",
      "value.converter": "org.apache.kafka.connect.storage.StringConverter",
      "http.url": `http://${balancer}:${port + 1}/`,
    }),
  ]);
  const script = join(import.meta.dirname, "../../fixtures/workloads/sales-pipeline.ts");
  const ports = { GATEWAY_PORT: String(port), WEBHOOK_PORT: String(port + 1) };
  const env = { NODE_EXTRA_CA_CERTS: join(cluster.security, "ca.pem"), ...ports };
  return cluster.spawn(process.execPath, [script, token.trim(), balancer, ...hosts], { env });
}

/** The releases of the nodes, as an upgraded gateway reports them. */
async function brokerReleases(cluster: RollingHosts) {
  const { mixed, processes } = await cluster.json<ClusterReleases>("GET", "/cluster/releases");
  return [mixed, ...processes.filter(({ role }) => role === "broker").map(({ release }) => release)];
}

/** Creates a key in the topic that each broker leads, through the first host. Returns the statuses. */
function writeConditionally(cluster: RollingHosts, key: string): Promise<number[]> {
  return Array.fromAsync(BROKERS, async (id) => {
    const path = `/topics/led-by-${id}/values?key=${key}`;
    return (await cluster.fetch(path, { method: "POST", headers: { "if-none-match": "*" }, body: "1" })).status;
  });
}

async function checkReleases(cluster: RollingHosts, upgraded: number): Promise<void> {
  const releases = BROKERS.map((id) => (id <= upgraded ? VERSION : PREVIOUS_RELEASE));
  await expect.poll(() => brokerReleases(cluster), SLOW_POLL).toEqual([upgraded < BROKERS.length, ...releases]);
  for (const id of BROKERS) await cluster.untilLeadersReturn(`led-by-${id}`);
  const key = `after-${upgraded}`;
  expect(await writeConditionally(cluster, key)).toEqual([201, 201, 201]);
  expect(await writeConditionally(cluster, key)).toEqual([412, 412, 412]);
  for (const id of BROKERS) {
    const { records } = await cluster.json<ReadReply>("GET", `/topics/led-by-${id}/records`);
    expect(records, `the writes that broker ${id} accepted`).toHaveLength(upgraded);
  }
}

async function upgradeUnderLoad(earlier: string, python: string): Promise<void> {
  await using cluster = new RollingHosts();
  await cluster.open(earlier);
  const pipeline = await startPipeline(cluster);
  const producers = cluster.kafkaClients(python, WRITE_INTERVAL_MS, "idempotent", "transactional");
  const clients = [pipeline, producers, cluster.kafkaClients(python, 0, "group")];
  const events = () => clients.flatMap(({ stdout }) => jsonLines<Sale & { stage: string }>(stdout()));
  const seenBy = (stage: string, all = events()) => all.filter((event) => event.stage === stage);
  /** Each writer must write to every partition, and each reader must get a record that was written after the call. */
  const untilProgress = async (when: string) => {
    const [fromMs, before] = [Date.now(), events()];
    const stalled = () => {
      const all = events();
      return [...WRITERS, ...READERS].filter((stage) => {
        const added = seenBy(stage, all).slice(seenBy(stage, before).length);
        const fresh = added.filter(({ atMs }) => WRITERS.includes(stage) || atMs > fromMs);
        return new Set(fresh.map(({ shop }) => shop)).size < SHOPS.length;
      });
    };
    const what = () => `${stalled().join(", ")} ${when}\n${clients.map(({ stderr }) => stderr()).join("")}`;
    await waitFor(() => stalled().length === 0, { what, ...SLOWLY });
  };

  await untilProgress("at the start");
  await cluster.wait();
  for (const [index, host] of cluster.hosts.entries()) {
    expect(await cluster.command(host, "down")).toContain("Stopped the host");
    await expect(cluster.wait(0)).rejects.toThrow(/exited with 1: .*do not stop another node.*replicas: /);
    await untilProgress(`without ${host}`);
    await cluster.start(host);
    expect(await cluster.json("GET", "/cluster")).toMatchObject({ brokers_active: 3, under_replicated: 0 });
    await checkReleases(cluster, index + 1);
  }
  await cluster.untilLeadersReturn("sales");
  await untilProgress("after the upgrade");

  for (const { child } of [pipeline, producers]) child.stdin.end();
  expect((await producers.finished).code, producers.stderr()).toBe(0);
  await waitFor(() => seenBy("ended").length === SHOPS.length, { what: "the last writes", ...SLOWLY });
  const reader = cluster.kafkaClients(python, 0, "read:sales", "read:payments");
  clients.push(reader);
  expect((await reader.finished).code, reader.stderr()).toBe(0);
  const stored = seenBy("sales");
  expect(idsOf(seenBy("payments"))).toEqual(idsOf(seenBy("transactional")));
  for (const writer of ["producer", "idempotent"]) {
    const acknowledged = new Set(idsOf(seenBy(writer)));
    expect(
      idsOf(stored).filter((id) => acknowledged.has(id)),
      writer,
    ).toEqual([...acknowledged]);
  }
  const atLeastOnce = (stage: string) => [...new Set(idsOf(seenBy(stage)))].toSorted();
  const results = () => ({
    browser: idsOf(seenBy("browser")),
    group: atLeastOnce("group"),
    connector: atLeastOnce("connector"),
    queue: atLeastOnce("queue"),
    deadLetters: atLeastOnce("dead letters"),
    totals: SHOPS.map((shop) => seenBy("query").findLast((total) => total.shop === shop)?.amount),
  });
  const all = idsOf(stored).toSorted();
  await expect.poll(results, SLOW_POLL).toEqual({
    browser: idsOf(stored),
    group: all,
    connector: all,
    queue: all,
    deadLetters: idsOf(stored.filter(({ amount }) => amount === 1)).toSorted(),
    totals: SHOPS.map((shop) => stored.reduce((sum, sale) => sum + (sale.shop === shop ? sale.amount : 0), 0)),
  });
}

describeWith(upgradePrerequisites(), `a rolling upgrade from ${PREVIOUS_RELEASE}`, ({ earlier, python }) => {
  test("every client continues, and keeps its delivery guarantee", { timeout: 900_000 }, () =>
    upgradeUnderLoad(earlier, python),
  );
});
