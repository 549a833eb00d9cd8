import { expect, numberIn, test } from "../../fixtures/browser/browser-cluster.ts";
import { openTransaction } from "../../fixtures/workloads/open-transaction.ts";
import { createTopic, produce } from "../../fixtures/cluster/topics.ts";

test("an open transaction shows the consumers that it blocks, and aborting it unblocks them", async ({ ui }) => {
  const { page, cluster } = ui;
  await createTopic(cluster, "tills", { partitions: 2 });
  await ui.open("/transactions");
  await expect(page.getByTestId("no-transactions")).toContainText("No open transactions");
  const open = await openTransaction(cluster, { id: "till-1", topic: "tills" });
  for (const value of ["b", "c"]) await produce(cluster, "tills", value, "partition=0");

  await expect(page.getByTestId("transaction-till-1-held")).toHaveText("3");
  await expect(page.getByTestId("transaction-till-1-partitions")).toContainText("tills-0");
  await expect(page.getByTestId("held-tills-0-waiting")).toHaveText("3");
  await expect(page.getByTestId("held-tills-0-by")).toHaveText("till-1");
  const response = (await (await cluster.fetch("/transactions/till-1")).json()) as { producer_id: number };
  const shown = await page.getByTestId("transaction-till-1-producer").textContent();
  expect(numberIn(shown!.split(",")[0]!)).toBe(response.producer_id);

  await page.getByTestId("held-tills-0").press("Enter");
  await expect(page.getByTestId("holders-drawer")).toContainText("till-1");
  await page.keyboard.press("Escape");
  await page.getByTestId("transaction-till-1-abort").click();
  await expect(page.getByTestId("abort-verdict")).toContainText("are aborted");
  await page.getByTestId("abort-typed").fill("till-1");
  await page.keyboard.press("Enter");
  await expect(page.getByTestId("abort-dialog")).toBeHidden();
  await expect(page.getByTestId("held-none")).toContainText("everything up to the high watermark");
  await expect(page.getByTestId("no-transactions")).toBeVisible();
  const read = await cluster.fetch("/topics/tills/partitions/0/values?offset=0");
  expect(await read.text()).toBe("b\nc\n");
  await expect(open.commit()).rejects.toThrow(/old epoch/);
  await open.leave();
});

test("the Messages tab names the open transaction that hides a topic's records", async ({ ui }) => {
  const { page, cluster } = ui;
  await createTopic(cluster, "blocked");
  const open = await openTransaction(cluster, { id: "till-blocking", topic: "blocked" });
  await produce(cluster, "blocked", "behind", "partition=0");
  await ui.open("/topics/blocked?tab=messages");
  await expect(page.getByTestId("tail-blocked")).toContainText("until transaction till-blocking commits or aborts");
  await expect(page.getByTestId("tail-empty")).toContainText("An open transaction blocks reading");
  await open.commit();
  await expect(page.getByTestId("tail-row")).toHaveCount(2);
  await expect(page.getByTestId("tail-blocked")).toBeHidden();
  await open.leave();
});
