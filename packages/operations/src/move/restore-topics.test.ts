import { expect, test } from "vitest";
import { MemorySite } from "../../test/move/memory-site.ts";
import type { Backup } from "./backup-source.ts";
import type { Cluster } from "./cluster.ts";
import { restoreTopics } from "./restore-topics.ts";

const DAY_MS = 86_400_000;

/** A backup of a cluster in memory, whose topic `orders` has `count` records in each of two partitions. */
async function backupOf(count: number, ageMs: number): Promise<Backup> {
  const site = new MemorySite("live");
  await site.createTopic("orders", 2, { "retention.ms": String(7 * DAY_MS) });
  const records = Array.from({ length: count }, (_, serial) => {
    return { serial, key: null, value: `v${serial}`, timestampMs: Date.now() - ageMs };
  });
  for (const partition of [0, 1]) await site.produce("orders", partition, records);
  const cluster = await site.connect();
  const topic = (await cluster.topic("orders"))!;
  return {
    topics: [topic],
    bounds: () => ({ start: 0, end: count }),
    read: (name, partition, from, to) => cluster.read({ topic: name, topicId: topic.id, partition }, from, to),
    groupOffsets: async () => new Map(),
    queues: async () => new Map(),
  };
}

async function restore(backup: Backup, site: MemorySite, overrides: Partial<Cluster> = {}) {
  const events: string[] = [];
  const target = Object.assign(await site.connect(), overrides, {
    deleteGroup: async (id: string) => site.groups.delete(id),
  });
  const { differences } = await restoreTopics(backup, target, {
    topics: ["orders"],
    replication: null,
    newName: null,
    renameCommand: (_, newName) => newName,
    report: (event) => events.push(event),
    signal: new AbortController().signal,
  });
  return { differences, events };
}

test.for([
  [8, "-1"],
  [6.5, "-1"],
  [5, String(7 * DAY_MS)],
] as const)("BK12 without retention by arrival, records of %d days get retention.ms=%s", async ([days, retention]) => {
  const site = new MemorySite("live");
  const { events } = await restore(await backupOf(3, days * DAY_MS), site);
  expect((await site.describe("orders"))!.settings["retention.ms"]).toBe(retention);
  expect(events.includes("retention")).toBe(retention === "-1");
});

test("BK11 a failed restore is completed from the same backup, and never from another", async () => {
  const [backup, site] = [await backupOf(5, 0), new MemorySite("live")];
  const cluster = await site.connect();
  const failed = await restore(backup, site, {
    append: (of, batch, offset) =>
      of.partition === 1 ? Promise.reject(new Error("lost")) : cluster.append(of, batch, offset),
  });
  expect(failed.differences).toEqual(["lost"]);
  await expect(restore(await backupOf(6, 0), site)).rejects.toThrow("exists at the target");
  expect((await restore(backup, site)).differences).toEqual([]);
  for (const partition of [0, 1])
    expect((await site.read("orders", partition)).records.map(({ value }) => value).join()).toBe("v0,v1,v2,v3,v4");
  await expect(restore(backup, site)).rejects.toThrow("exists at the target");
});

test("BK11 an empty topic of the same name is not used", async () => {
  const site = new MemorySite("live");
  await site.createTopic("orders", 2, {});
  await expect(restore(await backupOf(1, 0), site)).rejects.toThrow("`orders-restored`");
});

test("a queue's topic is not restored without its dead jobs", async () => {
  const [backup, site] = [await backupOf(2, 0), new MemorySite("live")];
  const settings = new Map([["errors.deadletterqueue.topic.name", "orders.dead"]]);
  const partitions = [{ topic: "orders", partition: 0, start: 2, finished: [], isUsed: true }];
  const withQueue = {
    ...backup,
    topics: [...backup.topics, { ...backup.topics[0]!, name: "orders.dead" }],
    queues: async () => new Map([["orders", { settings, partitions }]]),
  };
  await expect(restore(withQueue, site)).rejects.toThrow("add --topic orders.dead");
  expect(await site.describe("orders")).toBeNull();
});
