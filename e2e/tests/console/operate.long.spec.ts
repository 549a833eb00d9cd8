import { Kafka, logLevel } from "kafkajs";
import { expect, test } from "../../fixtures/browser/browser-cluster.ts";
import { createTopic, json, produce, topicNames } from "../../fixtures/cluster/topics.ts";

test.use({ clusterArgs: ["--brokers", "1"] });

test("topics are selected by mouse and keyboard, changed and deleted in bulk, and the audit log records it", async ({
  ui,
}) => {
  const { page, cluster } = ui;
  for (const name of ["bulk-a", "bulk-b", "bulk-c"]) await createTopic(cluster, name);
  await produce(cluster, "bulk-a", "1");
  await ui.open("/topics?q=bulk");
  await page.getByTestId("topic-bulk-a-pick").click();
  await page.getByTestId("topic-bulk-c-pick").click({ modifiers: ["Shift"] });
  await expect(page.getByTestId("picked-count")).toHaveText("3 topics selected");
  await page.getByTestId("topic-bulk-c").focus();
  await page.keyboard.press("Space");
  await expect(page.getByTestId("picked-count")).toHaveText("2 topics selected");
  await page.getByTestId("picked-config").click();
  await page.getByTestId("many-topics-setting").fill("max.message.bytes");
  await page.getByTestId("many-topics-value").fill("2MB");
  await page.getByTestId("many-topics-confirm").click();
  await expect(page.getByTestId("many-topics-progress")).toHaveText("2 of 2 topics done");
  await page.getByTestId("many-topics-close").click();
  await page.getByTestId("topic-table-pick-all").click();
  await page.getByTestId("picked-delete").click();
  await expect(page.getByTestId("many-topics-loss")).toContainText("1 record");
  await expect(page.getByTestId("affected")).toContainText("Producer node (HTTP) writes");
  await page.getByTestId("many-topics-typed").fill("delete 3 topics");
  await page.getByTestId("many-topics-confirm").click();
  await expect(page.getByTestId("many-bulk-b-outcome")).toHaveAttribute("data-state", "done");
  await expect(page.getByTestId("many-topics-progress")).toHaveAttribute("data-phase", "over");
  expect((await topicNames(cluster)).filter((name) => name.startsWith("bulk"))).toEqual([]);
  await ui.open("/actions?name=bulk-a");
  await expect(page.getByTestId("action-row")).toContainText([
    "Topics deleted",
    "max.message.bytes (none) \u2192 2000000",
    "Topics created",
  ]);
});

test("shortening retention previews the deletion, and the old value can be restored", async ({ ui }) => {
  const { page, cluster } = ui;
  await createTopic(cluster, "kept", { config: { "retention.ms": "-1" } });
  // Only a Kafka client's records are as old as their timestamps.
  const producer = new Kafka({ brokers: [cluster.bootstrapServers], logLevel: logLevel.NOTHING }).producer();
  await producer.connect();
  const messages = ["1", "2", "3"].map((value) => ({ value, timestamp: "1700000000000" }));
  await producer.send({ topic: "kept", messages }).finally(() => producer.disconnect());
  await produce(cluster, "kept", "young");
  await cluster.fetch("/groups/billing/offsets", json("PUT", { kept: { 0: 1 } }));
  await ui.open("/topics/kept?tab=config");
  await expect(page.getByTestId("leading-retention.ms-words")).toHaveText("Records are retained without a time limit.");
  await page.getByTestId("leading-retention.ms-edit").click();
  await page.getByTestId("config-value").fill("7d");
  await expect(page.getByTestId("retention-loss")).toHaveAttribute("data-records", "3");
  await expect(page.getByTestId("affected")).toContainText("Consumer group billing loses up to 2 unread records");
  await page.getByTestId("config-save").click();
  await expect(page.getByTestId("config-dialog")).toHaveCount(0);
  await ui.open("/actions?name=kept");
  await page.getByTestId("action-row").first().click();
  await page.getByTestId("action-put-back").click();
  await expect(page.getByTestId("config-value")).toHaveValue("-1");
  await page.getByTestId("config-save").click();
  await expect(page.getByTestId("leading-retention.ms-words")).toHaveText("Records are retained without a time limit.");
});

test("the cluster's name and colour apply to all users, on every page and in the browser tab", async ({ ui }) => {
  const { page, cluster } = ui;
  await ui.open("/settings");
  await page.getByTestId("cluster-label-name").fill("Staging");
  await page.getByTestId("setting-cluster-colour-purple").check();
  await page.getByTestId("cluster-label-save").click();
  await expect(page.getByTestId("cluster-name")).toHaveText("Staging");
  await expect(page.getByTestId("cluster-name")).toHaveAttribute("data-colour", "purple");
  await expect(page).toHaveTitle("Settings \u00b7 Staging \u00b7 Vitrine");
  await expect(page.locator("link[rel=icon]")).toHaveAttribute("href", /^data:/);
  await page.getByTestId("setting-colour-green").check();
  await expect(page.getByTestId("cluster-name")).toHaveAttribute("data-colour", "green");
  await cluster.fetch("/cluster", json("PATCH", { name: null, colour: null }));
  await expect(page).toHaveTitle("Settings \u00b7 Vitrine");
  await expect(page.getByTestId("cluster-name")).toHaveText("local");
});

test("a broker's configuration is listed with its sources, and tab bars do not scroll vertically", async ({ ui }) => {
  const { page, cluster } = ui;
  await ui.open("/brokers");
  await ui.choose("broker-1-menu", "broker-1-config");
  await page.getByTestId("config-search").fill("log.dir");
  await expect(page.getByTestId("config-log.dirs-value")).toContainText(cluster.dataDir);
  await expect(page.getByTestId("config-section-unchanged").getByTestId("config-log.dir")).toBeVisible();
  await page.getByText("Changed only").click();
  await expect(page.getByTestId("config-log.dir")).toBeHidden();
  await expect(page.getByTestId("config-log.dirs-source")).toHaveText("static");

  await ui.open("/brokers/1?tab=config");
  await expect(page.getByTestId("config-broker.session.timeout.ms-default")).toHaveText("default 9000");
  await expect(page.getByTestId("config-background.threads")).toBeHidden();
  await page.getByText(/^No effect \(\d+\)$/).click();
  await expect(page.getByTestId("config-background.threads")).toBeVisible();
  await ui.open("/brokers/1?tab=config&setting=background.threads");
  await expect(page.getByTestId("config-background.threads-ignored")).toHaveText("no effect");
  await createTopic(cluster, "compatible", { config: { preallocate: "true" } });
  await ui.open("/topics/compatible?tab=config");
  await expect(page.getByTestId("config-section-changed").getByTestId("config-preallocate-ignored")).toBeVisible();

  await createTopic(cluster, "tabbed");
  await ui.open("/topics/tabbed");
  expect(await page.getByRole("tablist").evaluate((bar) => bar.scrollHeight - bar.clientHeight)).toBe(0);
});
