/** With default settings, Kafka delivers nothing below three brokers, because it cannot create its state topic. */
import { expect, test } from "vitest";
import { startCluster } from "../../fixtures/cluster/cluster.ts";
import { QueueClient } from "../../fixtures/http/queue-client.ts";
import { produce } from "../../fixtures/cluster/topics.ts";

test.concurrent.each(["1", "2"])("share state and dead letters need no settings with --brokers %s", async (count) => {
  await using cluster = await startCluster({ args: ["--brokers", count] });
  const queue = await new QueueClient(cluster, "jobs").create();
  for (const value of ["good", "bad"]) await produce(cluster, "jobs", value);
  const [good, bad] = await queue.take(2);
  await queue.acceptAll([good!]);
  expect(await queue.settle(bad!, "reject")).toMatchObject({ status: 200 });
  await queue.expectState({ accepted: 1, dead: 1, lag: 0 });
});
