/** Mirror connectors run in one cluster and copy another, as the manual describes. */
import { documentedConfigurations } from "@vitrine/connectors/documented";
import { afterAll, beforeAll, expect, test } from "vitest";
import { type RunningCluster, startCluster, waitFor } from "../../fixtures/cluster/cluster.ts";
import { ConnectClient } from "../../fixtures/connect/connect.ts";
import { createTopic, json, produce, topicNames, valuesOf } from "../../fixtures/cluster/topics.ts";

let west: RunningCluster;
let east: RunningCluster;
let connect: ConnectClient;

beforeAll(async () => {
  [west, east] = await Promise.all([
    startCluster({ args: ["--brokers", "1"] }),
    startCluster({ args: ["--brokers", "1"] }),
  ]);
  connect = new ConnectClient(east.ready.connect);
});
afterAll(() => Promise.all([west?.stop(), east?.stop()]));

const documented = (name: string): Record<string, string> => ({
  ...documentedConfigurations().find((configuration) => configuration["connector.class"] === name),
  "source.cluster.bootstrap.servers": west.ready.brokers[0]!.kafka,
  "target.cluster.bootstrap.servers": east.ready.brokers[0]!.kafka,
});

interface Read {
  readonly offset: number;
  readonly key: string;
  readonly value: unknown;
}

const PARTITIONS = 3;

/** Reads each partition from its beginning. */
async function recordsOf(cluster: RunningCluster, topic: string): Promise<Read[][]> {
  return Promise.all(
    Array.from({ length: PARTITIONS }, async (_, partition) => {
      const path = `/topics/${topic}/partitions/${partition}/records?offset=earliest&limit=10000`;
      return (await cluster.json<{ records: Read[] }>(path)).records;
    }),
  );
}

test("records are copied to the same partitions, and a group resumes without missing any (IO90 IO91 IO92)", async () => {
  await createTopic(west, "orders", { partitions: PARTITIONS, replication: 1 });
  const write = async (from: number, to: number) => {
    const records = Array.from({ length: to - from }, (_, i) => ({ key: `k${from + i}`, value: from + i }));
    const { ok, status } = await west.fetch("/topics/orders/records", json("POST", records));
    expect([ok, status]).toEqual([true, status]);
  };
  const contents = (records: readonly Read[][]) => records.map((part) => part.map(({ key, value }) => [key, value]));
  const copied = async () => {
    const originals = contents(await recordsOf(west, "orders"));
    await waitFor(
      async () => JSON.stringify(contents(await recordsOf(east, "west.orders"))) === JSON.stringify(originals),
      { what: "the copy to be as the original", timeoutMs: 60_000 },
    );
  };
  await write(0, 300);
  await connect.create("copy", { ...documented("MirrorSourceConnector"), "refresh.topics.interval.seconds": "1" });
  await copied();
  await write(300, 400);
  await copied();

  const read = (await recordsOf(west, "orders")).map((part) => Math.floor(part.length / 2));
  const offsets = { orders: Object.fromEntries(read.map((offset, partition) => [partition, offset])) };
  expect((await west.fetch("/groups/billing/offsets", json("PUT", offsets))).ok).toBe(true);
  const often = { "emit.checkpoints.interval.seconds": "1" };
  await connect.create("groups", { ...documented("MirrorCheckpointConnector"), ...often });
  const resumeOffsets = await waitFor(
    async () => {
      const { offsets: here } = await east.json<{ offsets: Record<string, Record<number, number>> }>(
        "/groups/billing/offsets",
      );
      const copies = here["west.orders"] ?? {};
      return Object.keys(copies).length === PARTITIONS ? copies : null;
    },
    { what: "the group to have offsets in the copy", timeoutMs: 60_000 },
  );
  for (const [partition, offset] of read.entries()) {
    expect(resumeOffsets[partition]).toBeGreaterThan(0);
    expect(resumeOffsets[partition]).toBeLessThanOrEqual(offset);
  }
});

test("IO92a a recreated topic is copied from its start, a gap is reported, and a group misses nothing", async () => {
  const create = async (...values: string[]) => {
    await createTopic(west, "events", { partitions: 1, replication: 1 });
    for (const value of values) await produce(west, "events", value);
  };
  const recreate = async (...values: string[]) => {
    expect((await west.fetch("/topics/events", { method: "DELETE" })).ok).toBe(true);
    await create(...values);
  };
  const copied = async (expected: string) => {
    const read = async () => ((await topicNames(east)).includes("west.events") ? valuesOf(east, "west.events") : []);
    const isWhole = async () => (await read()).at(-1) === expected.split(",").at(-1);
    await waitFor(isWhole, { what: `the copy to be ${expected}`, timeoutMs: 60_000 });
    expect((await read()).join()).toBe(expected);
  };
  const whileStopped = async (action: () => Promise<void>) => {
    await connect.request("PUT", "/connectors/events/stop");
    // Offsets can be altered only when no task runs, so altering an unused partition tests for that.
    const offsets = [{ partition: { unused: true }, offset: null }];
    const isStopped = async () =>
      (await connect.request("PATCH", "/connectors/events/offsets", { offsets })).status === 200;
    await waitFor(isStopped, { what: "the mirror to stop" });
    await action();
    await connect.request("PUT", "/connectors/events/resume");
  };
  const settings = { ...documented("MirrorSourceConnector"), topics: "events" };
  await create("a0", "a1");
  await connect.create("events", settings);
  await copied("a0,a1");
  await whileStopped(() => recreate("b0", "b1", "b2"));
  await copied("a0,a1,b0,b1,b2");
  await recreate("c0", "c1", "c2", "c3");
  await copied("a0,a1,b0,b1,b2,c0,c1,c2,c3");

  expect((await west.fetch("/groups/audit/offsets", json("PUT", { events: { 0: 1 } }))).ok).toBe(true);
  const often = { "emit.checkpoints.interval.seconds": "1", groups: "audit" };
  await connect.create("audit", { ...documented("MirrorCheckpointConnector"), ...often });
  const isAtSecondOfC = async () => {
    const { offsets } = await east.json<{ offsets: Record<string, number[]> }>("/groups/audit/offsets");
    // Transaction markers take offsets in the copy.
    const resumed = offsets["west.events"]?.[0] ?? Infinity;
    const { records } = await east.json<{ records: Read[] }>(
      "/topics/west.events/partitions/0/records?offset=earliest",
    );
    return records.find(({ offset }) => offset >= resumed)?.value === "c1";
  };
  await waitFor(isAtSecondOfC, { what: "the group to resume at c1", timeoutMs: 60_000 });

  await whileStopped(async () => {
    for (const value of ["c4", "c5", "c6"]) await produce(west, "events", value);
    expect((await west.fetch("/topics/events/partitions/0/records?before=6", { method: "DELETE" })).ok).toBe(true);
  });
  const hasFailed = async () =>
    JSON.stringify(await connect.request("GET", "/connectors/events/status")).includes("set fail.on.data.loss=false");
  await waitFor(hasFailed, { what: "the task to fail at the gap" });
  await connect.request("PUT", "/connectors/events/config", { ...settings, "fail.on.data.loss": "false" });
  await copied("a0,a1,b0,b1,b2,c0,c1,c2,c3,c6");
  const isReported = async () => JSON.stringify(await connect.progress("events")).includes("lost offsets 4 to 5");
  await waitFor(isReported, { what: "the gap in the task's status" });
});
