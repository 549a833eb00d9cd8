import { expect, test } from "../../fixtures/browser/browser-cluster.ts";
import { createTopic } from "../../fixtures/cluster/topics.ts";

test("a tail is not shown as live while a leader of its topic is frozen", async ({ ui }) => {
  const { page, cluster } = ui;
  await createTopic(cluster, "frozen", { partitions: 3, replication: 1 });
  await ui.open("/topics/frozen?tab=messages");
  const status = page.getByTestId("tail-status");
  await expect(status).toHaveText("live");
  await cluster.control("/brokers/2/freeze");
  await expect(status).toHaveText("not up to date", { timeout: 10_000 });
  await cluster.control("/brokers/2/unfreeze");
  await expect(status).toHaveText("live", { timeout: 30_000 });
});
