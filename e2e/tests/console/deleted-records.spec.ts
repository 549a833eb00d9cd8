/** What is deleted leaves the screen. */
import { expect, test } from "../../fixtures/browser/browser-cluster.ts";
import { expectDeletedRecordsToLeave } from "../../fixtures/browser/deleted-records.ts";
import { createTopic, produce } from "../../fixtures/cluster/topics.ts";

test.use({ clusterOptions: { ephemeral: true } });

for (const list of ["live", "paused", "search", "latest"] as const)
  test(`deleted records leave the list: ${list}`, ({ ui }) =>
    expectDeletedRecordsToLeave({ page: ui.page, cluster: ui.cluster, open: (path) => ui.open(path) }, list));

test("a clear empties the list", async ({ ui }) => {
  const { page, cluster } = ui;
  await createTopic(cluster, "cleared");
  await produce(cluster, "cleared", "before");
  await ui.open("/topics/cleared?tab=messages");
  await expect(page.getByTestId("tail-row")).toContainText(["before"]);
  expect((await cluster.fetch("/v1/clear", { method: "POST" })).ok).toBe(true);
  await produce(cluster, "cleared", "after");
  await expect(page.getByTestId("tail-row")).toHaveText([/after/]);
  await expect(page.getByTestId("tail-deleted")).toContainText("1 record was deleted");
});

test("after a compaction, the list offers to drop the records that it removed", async ({ ui }) => {
  const { page, cluster } = ui;
  await createTopic(cluster, "prices", { config: { "cleanup.policy": "compact" } });
  for (const price of ["old-price", "new-price"]) await produce(cluster, "prices", price, "key=tea");
  await ui.open("/topics/prices?tab=config");
  await expect(page.getByTestId("topic-compaction")).toBeVisible();
  await page.getByTestId("tab-messages").click();
  await expect(page.getByTestId("tail-row")).toHaveText([/old-price/, /new-price/]);
  const note = page.getByTestId("tail-compacted");
  await expect(note).toBeHidden();
  await page.getByTestId("tail-row").first().click();
  await expect(page.getByTestId("record-drawer")).toContainText("old-price");
  expect((await cluster.fetch("/topics/prices/compact", { method: "POST" })).ok).toBe(true);
  await expect(page.getByTestId("record-drawer")).toContainText("removed by compaction");
  await page.keyboard.press("Escape");
  await note.getByRole("button", { name: "Read the list again" }).click();
  await expect(page.getByTestId("tail-row")).toHaveText([/new-price/]);
  await expect(note).toBeHidden();
});
