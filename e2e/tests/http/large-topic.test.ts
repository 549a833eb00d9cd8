/** Creating a topic with thousands of partitions does not disrupt concurrent small writes. */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { startCluster } from "../../fixtures/cluster/cluster.ts";
import { createTopic, produce } from "../../fixtures/cluster/topics.ts";
import { findAnomalies, readAll, WriteLoad } from "../../fixtures/workloads/write-load.ts";

const PARTITIONS = 3_000;

test("T14 creating 3,000 partitions under load fences no broker, writes continue, and the last one accepts records", async () => {
  await using cluster = await startCluster();
  await createTopic(cluster, "busy");
  const load = new WriteLoad(cluster, "busy", { partitions: 1, timeout: "30s" });
  await createTopic(cluster, "large", { partitions: PARTITIONS, replication: 3 });
  const before = load.acknowledgedCount;
  await produce(cluster, "large", "last", `partition=${PARTITIONS - 1}&acks=all&timeout=30s`);
  await expect.poll(() => load.acknowledgedCount, { timeout: 30_000 }).toBeGreaterThan(before);
  const report = await load.stop();
  expect(findAnomalies(report, 0, await readAll(cluster, "busy", 0))).toEqual([]);
  const fenced = cluster.ready.brokers.flatMap(({ id }) =>
    readFileSync(join(cluster.dataDir, "logs", `broker-${id}.log`), "utf8")
      .split("\n")
      .filter((line) => /is fenced/.test(line)),
  );
  expect(fenced).toEqual([]);
}, 180_000);
