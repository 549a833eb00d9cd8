/**
 * Data directories written by earlier releases open without data loss. Each release has two one-broker directories with
 * the same content: one after a clean shutdown and one after `kill -9`. 2026-11-26 is commit fb089a0; 2026-12-25 is
 * commit 4804077c. 2026-12-27 has only a queue, in the first format of share state, after a clean shutdown.
 */
import { mkdtempSync, readdirSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { crc32 } from "node:zlib";
import type { TopicDetail } from "@vitrine/api";
import { expect, onTestFinished, test } from "vitest";
import { type RunningCluster, startCluster, waitFor } from "../../fixtures/cluster/cluster.ts";
import { commandLine } from "../../fixtures/cluster/command-line.ts";
import { ConnectClient } from "../../fixtures/connect/connect.ts";
import { callJson } from "../../fixtures/http/json-call.ts";
import { eventuallyMatches, QueueClient } from "../../fixtures/http/queue-client.ts";
import { withStoredCluster } from "../../fixtures/cluster/stored-cluster.ts";
import { unpackDirectory } from "../../fixtures/storage/packed-directory.ts";

const vitrine = await commandLine(() => ({}));
const ENDINGS = ["stopped", "killed"];

interface Records {
  readonly records: readonly { offset: number; key: string | null; value: string | null; headers: unknown }[];
}

async function read(cluster: RunningCluster, topic: string, partition: number, offset = 0): Promise<unknown[]> {
  const path = `/topics/${topic}/partitions/${partition}/records?offset=${offset}`;
  const { records } = await cluster.json<Records>(path);
  return records.map((record) => [record.offset, record.key, record.value, record.headers]);
}

/** A topic's offsets are null while its leader takes more than a second to respond. */
function topicWithOffsets(cluster: RunningCluster, name: string): Promise<TopicDetail> {
  const describe = async () => {
    const topic = await cluster.json<TopicDetail>(`/topics/${name}`);
    return topic.partitions.every((row) => row.log_start !== null && row.high_watermark !== null) ? topic : null;
  };
  return waitFor(describe, { what: `the offsets of ${name}` });
}

/** Three rounds of two records, keyed, with a header. */
const orders = (partition: number) =>
  [0, 1, 2, 3, 4, 5].map((at) => [
    at,
    `k${at % 2}`,
    `order ${at} of ${partition}`,
    [["round", String(Math.floor(at / 2))]],
  ]);

test.each(ENDINGS)("records, configs and group offsets of 2026-11-26, %s", (ending) =>
  withStoredCluster(`2026-11-26-${ending}`, "2026-11-27T00:00:00Z", async (cluster) => {
    expect(await read(cluster, "orders", 0, 2)).toEqual(orders(0).slice(2));
    expect(await read(cluster, "orders", 1)).toEqual(orders(1));
    expect(await read(cluster, "state", 0)).toEqual([
      [0, "a", "a0", []],
      [1, "b", "b0", []],
      [2, "a", "a1", []],
      [3, "b", "b1", []],
      [4, "a", "a2", []],
      [5, "b", null, []],
    ]);
    expect(await topicWithOffsets(cluster, "orders")).toMatchObject({
      partitions: [
        { log_start: 2, high_watermark: 6 },
        { log_start: 0, high_watermark: 6 },
      ],
      config: { "retention.ms": "-1", "max.message.bytes": "2000000" },
    });
    expect(await cluster.json("/groups/billing/offsets")).toMatchObject({ offsets: { orders: { 0: 4, 1: 5 } } });

    const sent = await cluster.fetch("/topics/orders/partitions/1/values", { method: "POST", body: "next" });
    expect(await sent.json()).toMatchObject({ offsets: [{ first_offset: 6 }] });
  }),
);

const USER_ID = { name: "id", type: "long" };
const userSchema = (fields: readonly unknown[]) => JSON.stringify({ type: "record", name: "User", fields });

test.each(ENDINGS)("transactions, schemas and connector offsets of 2026-12-25, %s", (ending) =>
  withStoredCluster(`2026-12-25-${ending}`, "2026-12-25T18:29:00Z", async (cluster) => {
    const values = async (topic: string, isolation: string) => {
      const body = await cluster.json<Records>(`/topics/${topic}/records?isolation=${isolation}`);
      expect(body, JSON.stringify(body)).toHaveProperty("records");
      return body.records.map(({ value }) => value);
    };
    expect(await values("payments", "uncommitted")).toEqual(["committed", "aborted", "open"]);
    expect(await values("payments", "committed")).toEqual(["committed"]);
    expect(await cluster.json("/groups/ledger/offsets")).toMatchObject({ offsets: { payments: { 0: 1 } } });
    expect(await cluster.json("/transactions/till")).toMatchObject({
      state: "Ongoing",
      positions: [{ topic: "payments", partition: 0, first_offset: 4 }],
    });
    await cluster.fetch("/topics/payments/values", { method: "POST", body: "next" });
    expect((await cluster.fetch("/transactions/till/abort", { method: "POST" })).status).toBe(200);
    await waitFor(async () => (await values("payments", "committed")).join() === "committed,next", {
      what: "the record behind the aborted transaction",
    });

    const registry = (path: string) => cluster.json<unknown>(cluster.ready.schema_registry + path);
    expect(await registry("/schemas")).toMatchObject([
      {
        subject: "events-value",
        version: 1,
        id: 3,
        schema: 'syntax = "proto3";\n\nmessage Event {\n  int64 id = 1;\n}\n',
      },
      { subject: "notes-value", version: 1, id: 4, schema: '{"type":"object"}' },
      { subject: "users-value", version: 1, id: 1, schema: userSchema([USER_ID]) },
      {
        subject: "users-value",
        version: 2,
        id: 2,
        schema: userSchema([USER_ID, { name: "name", type: "string", default: "" }]),
      },
    ]);
    expect(await registry("/config/users-value")).toMatchObject({ compatibilityLevel: "FULL" });

    const connect = new ConnectClient(cluster.ready.connect);
    expect(await values("app-log", "committed")).toEqual(["first", "zweite Größe", "third"]);
    await connect.untilStates("app-log", "STOPPED ");
    expect((await connect.request("GET", "/connectors/app-log/offsets")).body).toMatchObject({
      offsets: [{ offset: { filename: "/tmp/vitrine-fixture/app.log", position: 27 } }],
    });
  }),
);

/** The receipts of the jobs "in flight" and "accepted later". */
const IN_FLIGHT = { receipt: "AezhvjsZEUqbtscH4VSILeQAAAAAAAAAAAAAAAH1rHW8J1JLP7gLcu6_KEykAAEAAAABUPXRBQLZ" };
const ACCEPTED = { receipt: "AezhvjsZEUqbtscH4VSILeQAAAAAAAAAAAAAAAL1rHW8J1JLP7gLcu6_KEykAAEAAAABbTo2t5GJ" };

test.concurrent("share state, receipts and dead letters of 2026-12-27", () =>
  withStoredCluster("2026-12-27-queues", "2026-12-27T05:35:00Z", async (cluster) => {
    const queue = new QueueClient(cluster, "mail");
    const expectJobs = (path: string, jobs: readonly object[]) =>
      eventuallyMatches(async () => (await queue.call("GET", path)).body, { jobs });
    const settings = { max_deliveries: 4, dead_letter_topic: "mail.dead" };
    await queue.expectState({ accepted: 2, failed: 2, dead: 1, delayed: 1, waiting: 3, settings });
    await expectJobs("/jobs?state=delayed", [{ offset: 3, delivery_count: 1, until_ms: 1_798_954_322_849 }]);
    for (const job of [IN_FLIGHT, ACCEPTED]) expect(await queue.settle(job, "accept")).toMatchObject({ status: 200 });
    expect(await queue.take(2)).toMatchObject([
      { value: "released twice", delivery_count: 3 },
      { value: "waiting", delivery_count: 1 },
    ]);

    // This limit was 1, which kept the second failed job from being written.
    await callJson(cluster, "PATCH", "/topics/mail.dead/config", { "max.message.bytes": "1000000" });
    await expectJobs("/dead", [
      { value: "dead", source: { offset: 5 }, reason: "Größe fehlt" },
      { value: "archiving", source: { offset: 6 }, reason: "no such mailbox" },
    ]);
    await queue.expectState({ accepted: 3, dead: 2, in_flight: 2, waiting: 0 });
  }));

function unpack(name: string): string {
  const dataDir = mkdtempSync(join(tmpdir(), "vitrine-earlier-"));
  onTestFinished(() => rmSync(dataDir, { recursive: true, force: true, maxRetries: 20, retryDelay: 100 }));
  unpackDirectory(join(import.meta.dirname, `../../fixtures/earlier-data/${name}.br`), dataDir);
  return dataDir;
}

/** The archive has no certificates, which would expire; the start issues new ones. */
test("the users, ACLs and API tokens of a secured directory from 2026-12-26 still apply", async () => {
  await using cluster = await startCluster({ dataDir: unpack("2026-12-26-secured") });
  expect(cluster.ready.security).not.toHaveProperty("password");
  expect(await cluster.as("admin", "changed-password").json("/users")).toMatchObject({
    data: [{ name: "admin" }, { name: "billing" }],
  });
  const billing = cluster.as("billing", "billing-password");
  expect(await (await billing.fetch("/topics/orders/values")).text()).toContain("stored");
  expect(await billing.json("/tokens")).toMatchObject({ data: [{ name: "ci" }] });
  expect((await billing.fetch("/topics/orders/values", { method: "POST", body: "x" })).status).toBe(403);
});

test.each(["2026-11-26-killed", "2026-12-25-stopped", "2026-12-27-queues"])(
  "verify accepts %s and changes no data",
  async (stored) => {
    const dataDir = unpack(stored);
    const dir = join(dataDir, "broker-1");
    const checksums = () =>
      readdirSync(dir)
        .filter((name) => !/(?:-shm|\.lock)$/.test(name))
        .map((name) => [name, crc32(readFileSync(join(dir, name)))]);
    const before = checksums();
    const { code, stdout } = await vitrine.run(["verify", dataDir, "--json"]);
    expect(code, stdout).toBe(0);
    expect(stdout).toMatch(/"event":"progress".*"event":"done","ok":true/s);
    expect(checksums()).toEqual(before);
  },
);
