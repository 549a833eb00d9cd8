/** Takes the console's steps of the manual's Concepts and The console, by the labels that those pages print. */
import type { Locator, Page } from "@playwright/test";
import { expect, test, untilIsr } from "../../fixtures/browser/browser-cluster.ts";
import { createTopic, describeTopic, produce } from "../../fixtures/cluster/topics.ts";

const select = (within: Page | Locator, name: string) => within.getByRole("button", { name, exact: true }).click();
const follow = (page: Page, name: string) => page.getByRole("link", { name, exact: true }).first().click();

async function confirm(page: Page): Promise<void> {
  await expect(page.getByTestId("preflight").or(page.getByTestId("preflight-returns"))).toBeVisible();
  await page.getByTestId("process-confirm").click();
  await expect(page.getByTestId("process-dialog")).toBeHidden();
}

test("Concepts: each idea can be seen in the partition view", async ({ ui }) => {
  const { page, cluster } = ui;
  await createTopic(cluster, "parcels", { partitions: 3 });
  await untilIsr(cluster, "parcels", 3);
  for (const key of ["ann", "bob", "joe", "ann", "bob", "ann"]) await produce(cluster, "parcels", "x", `key=${key}`);
  await ui.open();
  await page.getByTestId("nav-topics").click();
  await follow(page, "parcels");
  await expect(page.getByTestId("topic-records")).toHaveText("6");

  await test.step("a key selects its partition", async () => {
    await page.getByLabel("Key", { exact: true }).fill("bob");
    await select(page, "Write one");
    await select(page.getByRole("dialog"), "Write");
    await expect(page.getByTestId("practice-receipt")).toContainText("selects partition 0. At offset 2");
    await select(page, "Write one");
    await expect(page.getByTestId("practice-receipt")).toContainText("selects partition 0. At offset 3");
    await page.getByLabel("Key", { exact: true }).clear();
  });

  await test.step("members share the partitions", async () => {
    const consumers = page.getByRole("group", { name: /^Consumer \d/ });
    const partitionsOf = async (consumer: Locator) => (await consumer.getAttribute("data-partitions")) ?? "rebalancing";
    const assignments = async () => (await Promise.all((await consumers.all()).map(partitionsOf))).toSorted();
    await select(page, "Add consumer");
    await expect(consumers).toContainText("partitions 0, 1, 2");
    await select(page, "Add consumer");
    await select(page, "Add consumer");
    await expect.poll(assignments).toEqual(["0", "1", "2"]);
    await select(page, "Add consumer");
    await expect.poll(assignments).toEqual(["", "0", "1", "2"]);
    await expect(consumers.filter({ hasText: "idle: more consumers than partitions" })).toHaveCount(1);

    await select(page, "Start flow");
    const slow = consumers.and(page.locator('[data-partitions="0"]'));
    const cursor = page.getByTestId("log-0").getByTestId("log-practice-group");
    const lag = async () => Number(await cursor.getAttribute("data-lag"));
    await select(slow, "Slow");
    await expect.poll(lag).toBeGreaterThan(6);
    await slow.getByTitle("Remove").click();
    await expect.poll(assignments).toEqual(["0", "1", "2"]);
    await expect.poll(lag).toBeLessThan(3);
  });

  await test.step("compaction leaves one record of each key", async () => {
    await select(page, "Stop flow");
    await expect(page.getByTestId("practice-counts")).toHaveAttribute("data-waiting", "0");
    await select(page, "Compact now");
    await select(page, "Turn compaction on");
    await page.getByTestId("config-save").click();
    await expect(page.getByRole("dialog")).toBeHidden();
    await select(page, "Compact now");
    await select(page.getByRole("dialog"), "Compact");
    await expect(page.getByTestId("practice-compacted")).toContainText("Compaction removed");
    const { records } = await cluster.json<{ records: { key: string }[] }>("/topics/parcels/records");
    expect(records).toHaveLength(new Set(records.map(({ key }) => key)).size);
  });

  const { leader } = (await describeTopic(cluster, "parcels")).partitions[0]!;
  const row = page.getByTestId(`log-0-replica-${leader}`);
  const acknowledged = async () => Number(await page.getByTestId("practice-counts").getAttribute("data-acknowledged"));
  const breakBroker = async (action: string) => {
    await select(row, `Break broker ${leader}`);
    await page.getByRole("menuitem", { name: `${action} broker ${leader}` }).click();
    await confirm(page);
  };

  await test.step("a follower replaces a killed leader", async () => {
    await select(page, "Start flow");
    await breakBroker("Kill");
    await untilIsr(cluster, "parcels", 2);
    await expect.poll(acknowledged).toBeGreaterThan((await acknowledged()) + 6);
    await select(row, `Restart broker ${leader}`);
    await confirm(page);
    await untilIsr(cluster, "parcels", 3);
    await expect(row).toHaveAttribute("data-role", "in-sync");
  });

  await test.step("writes continue once a frozen follower has left the ISR", async () => {
    await breakBroker("Freeze");
    await untilIsr(cluster, "parcels", 2);
    await expect.poll(acknowledged).toBeGreaterThan((await acknowledged()) + 6);
    await select(row, `Unfreeze broker ${leader}`);
    await confirm(page);
    await select(page, "Stop flow");
    await untilIsr(cluster, "parcels", 3);
  });

  await page.getByTestId("nav-brokers").click();
  await follow(page, "Quorum");
  const voters = page.getByRole("table", { name: "Voters and observers" });
  await expect(voters.getByRole("cell", { name: "voter", exact: true })).toHaveCount(3);
  await expect(voters.getByRole("cell", { name: "leader", exact: true })).toHaveCount(1);
});

test("The console: a record is found, a group's lag falls, and a kill is previewed", async ({ ui }) => {
  const { page, cluster } = ui;
  const commit = (offset: number) =>
    cluster.fetch("/groups/accounting/offsets", { method: "PUT", body: JSON.stringify({ payments: { 0: offset } }) });
  for (const total of [25, 140, 310]) await produce(cluster, "payments", JSON.stringify({ total }));
  await commit(1);
  await ui.open();
  await page.getByTestId("nav-topics").click();
  await follow(page, "payments");
  await page.getByRole("tab", { name: "Messages" }).click();
  await expect(page.getByTestId("tail-row")).toHaveCount(3);
  await page.getByTestId("tail-filter").fill("value.total > 100");
  await expect(page.getByTestId("tail-row")).toHaveCount(2);
  await expect(page.getByRole("button", { name: "Search all" })).toBeVisible();

  await page.getByTestId("nav-groups").click();
  await follow(page, "accounting");
  await expect(page.getByTestId("group-lag")).toHaveText("2");
  await commit(3);
  await expect(page.getByTestId("group-lag")).toHaveText("0");

  await page.getByTestId("nav-brokers").click();
  const dialog = await ui.openProcessDialog("broker-1", "kill");
  await select(dialog, "Cancel");
  await expect(dialog).toBeHidden();
});
