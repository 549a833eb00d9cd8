/** The services that were running before an outage. In `outage.spec.ts`, they have not started. */
import { devNull } from "node:os";
import { goTo } from "../../faults/observer/screen.ts";
import { expect, test } from "../../fixtures/browser/browser-cluster.ts";
import { createTopic, json } from "../../fixtures/cluster/topics.ts";

test("without a quorum, a connector and a query that were running are unknown, and cannot be changed", async ({
  ui,
}) => {
  const { page, cluster } = ui;
  await createTopic(cluster, "orders", { assignments: { 0: [2, 3, 1] } });
  const config = { "connector.class": "FileStreamSink", topics: "orders", file: devNull };
  await cluster.json("/services/connect/connectors/sink/config", json("PUT", config));
  const body =
    "CREATE STREAM orders (n INT) WITH (KAFKA_TOPIC = 'orders', VALUE_FORMAT = 'JSON');" +
    "CREATE STREAM copies AS SELECT * FROM orders;";
  await (await cluster.fetch("/sql", { method: "POST", body })).text();
  const views = [
    ["/sql?tab=queries", page.getByTestId("sql-queries"), ["sql-pause", "sql-terminate"]],
    ["/connectors?connector=sink", page.getByTestId("connector-state"), ["connector-pause", "connector-delete"]],
  ] as const;
  await ui.open();
  for (const [path, state] of views) {
    await goTo(ui, path);
    await expect(state).toContainText("Running");
  }
  await Promise.all([2, 3].map((broker) => cluster.control(`/brokers/${broker}/kill`)));
  await expect(page.getByTestId("outage-banner")).toContainText("The controller quorum is lost");
  for (const [path, state, buttons] of views.toReversed()) {
    await goTo(ui, path);
    await expect(state).toBeVisible();
    await expect(page.locator("body")).not.toContainText(/Running|lag 0/);
    for (const button of buttons)
      await expect(page.getByTestId(button)).toHaveAttribute("aria-description", /^No controller quorum/);
  }
});
