/** What is deleted in Apache Kafka leaves the screen of an attached console. */
import { test } from "@playwright/test";
import { expectDeletedRecordsToLeave } from "../../fixtures/browser/deleted-records.ts";
import { attachTo } from "../../fixtures/cluster/attached.ts";
import { kafkaJars } from "../../fixtures/kafka/kafka-jars.ts";
import { startKafka } from "../../fixtures/kafka/kafka-peer.ts";

test("deleted records leave the lists of a console that is attached to Apache Kafka", async ({ page }) => {
  const jars = kafkaJars();
  if (!jars.ok) return test.skip(true, jars.reason);
  test.slow();
  await using cleanup = new AsyncDisposableStack();
  const kafka = cleanup.adopt(await startKafka(jars.classPath, { brokers: 1 }), (running) => running.stop());
  const cluster = cleanup.adopt(await attachTo(kafka.bootstrapServers), (running) => running.stop());
  const { cluster_id: id } = await cluster.json<{ cluster_id: string }>("/cluster");
  const open = (path: string) => page.goto(`${cluster.url}/c/${id}${path}`);
  for (const list of ["live", "paused", "search"] as const)
    await expectDeletedRecordsToLeave({ page, cluster, open }, list);
});
