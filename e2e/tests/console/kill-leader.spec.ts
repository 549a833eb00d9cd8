import { type RunningCluster, waitFor } from "../../fixtures/cluster/cluster.ts";
import { expect, test, untilIsr } from "../../fixtures/browser/browser-cluster.ts";
import { createTopic, describeTopic, json } from "../../fixtures/cluster/topics.ts";
import { findAnomalies, readAll, WriteLoad } from "../../fixtures/workloads/write-load.ts";

test("killing the leader under acks=all load is shown, loses nothing acknowledged, and a restart refills the ISR", async ({
  ui,
}) => {
  const { page, cluster } = ui;
  await createTopic(cluster, "broken", { partitions: 3 });
  const load = new WriteLoad(cluster, "broken", { partitions: 3 });
  await waitFor(() => load.acknowledgedCount > 100, { what: "the first hundred acknowledgements" });
  const before = (await describeTopic(cluster, "broken")).partitions;
  const victim = before[0]!.leader;

  // A second tab stays on the topic page.
  const watcher = await page.context().newPage();
  await watcher.goto(`${cluster.url}${ui.root}/topics/broken?as=table`);
  await expect(watcher.getByTestId("partition-0-leader")).toHaveText(String(victim));

  await ui.open("/brokers");
  const dialog = await ui.openProcessDialog(`broker-${victim}`, "kill");
  const led: string[] = [];
  const { data } = await cluster.json<{ data: { name: string }[] }>("/topics?limit=1000");
  for (const { name } of data)
    for (const partition of (await describeTopic(cluster, name)).partitions)
      if (partition.leader === victim) led.push(`${name}-${partition.partition}`);
  await expect(dialog.getByTestId("preflight-moves")).toHaveText(new RegExp(`^${led.length} partition`));
  // A virtual table renders only the visible rows, but reports the total.
  await expect(dialog.getByRole("table")).toHaveAttribute("aria-rowcount", String(led.length + 1));
  const shown = await dialog
    .locator("[data-row]")
    .evaluateAll((rows) => rows.map((row) => row.getAttribute("data-testid")));
  expect(led.map((partition) => `preflight-${partition}`)).toEqual(expect.arrayContaining(shown));
  await expect(dialog.getByTestId("preflight-leaderless")).toHaveText(/^0/);
  await expect(dialog.getByTestId("preflight-quorum")).toContainText("2 of 3");

  await dialog.getByTestId("process-confirm").click();
  const killedAtMs = performance.now();
  await expect(page.getByTestId(`broker-${victim}-state`)).toHaveText("down");
  await expect(page.getByTestId("brokers-verdict-title")).toHaveText(`Broker ${victim} is down`);
  await expect(page.getByTestId("broker-3")).toBeInViewport({ ratio: 1 });
  await expect(watcher.getByTestId("topic-cause")).toHaveText(`Broker ${victim} is down.`);
  await expect(watcher.getByTestId("partition-0-leader")).not.toHaveText(String(victim));
  await expect(watcher.getByTestId("partition-0-epoch")).toHaveText(String(before[0]!.leader_epoch + 1));
  await expect(watcher.getByTestId(`partition-0-replica-${victim}`)).toHaveAttribute("data-state", "offline");
  await expect(watcher.getByTestId("partition-0-isr")).toHaveText("2 of 3");
  const after = (await describeTopic(cluster, "broken")).partitions[0]!;
  await expect(watcher.getByTestId("partition-0-leader")).toHaveText(String(after.leader));
  await watcher.getByTestId("log-toggle").click();
  await expect(watcher.getByTestId(`log-0-replica-${after.leader}`)).toHaveAttribute("data-role", "leader");
  await expect(watcher.getByTestId(`log-0-replica-${victim}`)).toHaveText(/Out of sync.*down.*Log unknown/);
  await expect(watcher.getByTestId("log-0").getByTestId("log-headline")).toHaveText("2 of 3 replicas in sync");
  await waitFor(() => load.acknowledgedSince(killedAtMs, 0) > 20, { what: "writes of partition 0 to resume" });
  await page.getByTestId("nav-overview").click();
  await expect(page.getByTestId("verdict-text")).toContainText(`because broker ${victim} is down`);
  const cause = page.locator(`[data-kind=node-unavailable][data-resource="broker:${victim}"]`);
  await cause.getByTestId("problem-toggle").click();
  await expect(cause.getByTestId("symptom").first()).toBeVisible();
  await expect(page.getByTestId("nav-brokers-problems")).toHaveText("1");

  await page.getByTestId("nav-events").click();
  const events = page.getByTestId("event-row");
  // Partitions of __consumer_offsets move too, so the events must be filtered.
  const only = (type: string) => page.getByTestId("event-filter-type").selectOption(type);
  await only("broker");
  await expect(events.filter({ hasText: `Broker ${victim} is fenced` }).first()).toBeVisible();
  await only("process");
  await expect(events.filter({ hasText: new RegExp(`Node ${victim} is down`) }).first()).toBeVisible();
  await only("leader");
  await page.getByTestId("event-filter-topic").fill("broken");
  const led0 = `Broker ${after.leader} leads broken-0 instead of broker ${victim}, epoch ${after.leader_epoch}`;
  await expect(events.filter({ hasText: led0 }).first()).toBeVisible();
  await only("isr");
  const fellOut = new RegExp(`broker ${victim} left the in-sync replicas of broken-`, "i");
  await expect(events.filter({ hasText: fellOut }).first()).toBeVisible();

  await page.getByTestId("nav-brokers").click();
  await ui.runProcessAction(`broker-${victim}`, "restart");
  await expect(page.getByTestId(`broker-${victim}-state`)).toHaveText("online");
  for (const partition of [0, 1, 2])
    await expect(watcher.getByTestId(`log-${partition}`).getByTestId("log-headline")).toContainText("3 of 3");
  await untilIsr(cluster, "broken", 3);
  const report = await load.stop();
  for (let partition = 0; partition < 3; partition++)
    expect(findAnomalies(report, partition, await readAll(cluster, "broken", partition))).toEqual([]);
  await page.getByTestId("nav-overview").click();
  await expect(page.getByTestId("verdict")).toHaveAttribute("data-level", "ok");
  await watcher.close();
});

test("stopping a broker moves its leaderships first, so no acknowledged write waits for an election", async ({
  ui,
}) => {
  const { page, cluster } = ui;
  await createTopic(cluster, "handed", { partitions: 3 });
  const victim = (await describeTopic(cluster, "handed")).partitions[0]!.leader;
  await ui.open("/brokers");
  await ui.runProcessAction(`broker-${victim}`, "stop");
  await expect(page.getByTestId(`broker-${victim}-state`)).toHaveText("stopped");
  await page.getByTestId(`broker-${victim}-menu`).click();
  await expect(page.getByTestId(`broker-${victim}-kill`)).toBeDisabled();
  await page.keyboard.press("Escape");
  for (const partition of (await describeTopic(cluster, "handed")).partitions)
    expect(partition.leader).not.toBe(victim);
  await ui.runProcessAction(`broker-${victim}`, "restart");
  await expect(page.getByTestId(`broker-${victim}-state`)).toHaveText("online");
  await untilIsr(cluster, "handed", 3);
});

/** Creates groups with an offset in `topic` until one has this coordinator. */
async function groupCoordinatedBy(cluster: RunningCluster, broker: number, topic: string): Promise<string> {
  for (let number = 0; number < 50; number++) {
    const path = `/groups/reader-${number}`;
    await cluster.json(`${path}/offsets`, json("PUT", { [topic]: { 0: 0 } }));
    if ((await cluster.json<{ coordinator: number }>(path)).coordinator === broker) return `reader-${number}`;
  }
  throw new Error(`broker ${broker} coordinates none of 50 groups`);
}

test("a dead leader is shown as dead even without a controller quorum", async ({ ui }) => {
  const { page, cluster } = ui;
  await createTopic(cluster, "orphaned");
  await untilIsr(cluster, "orphaned", 3);
  const { leader } = (await describeTopic(cluster, "orphaned")).partitions[0]!;
  const other = [1, 2, 3].find((id) => id !== leader)!;
  const survivor = 6 - leader - other;
  await createTopic(cluster, "waiting", { assignments: { 0: [survivor, leader, other] } });
  const group = await groupCoordinatedBy(cluster, leader, "waiting");
  await ui.open("/topics/orphaned?as=table");
  await expect(page.getByTestId("partition-0-leader")).toHaveText(String(leader));
  for (const id of [other, leader]) expect((await cluster.control(`/brokers/${id}/kill`)).status).toBe(200);
  await expect(page.getByTestId("partition-0-leader")).toHaveText(`${leader} is offline`);
  await expect(page.getByTestId("leaderless")).toContainText("1 partition without a leader");
  await expect(page.getByTestId(`partition-0-replica-${leader}`)).toHaveAttribute("data-state", "offline");

  await ui.open("/topics/waiting");
  await expect(page.getByTestId("topic-isr-state")).toHaveText(/^Writes with acks=all time out on 1 partition$/);
  await ui.open(`/groups/${group}`);
  await expect(page.getByTestId("group-verdict-title")).toHaveText("Coordinator unreachable");
  for (const lag of ["group-lag", "group-partition-waiting-0-lag"])
    await expect(page.getByTestId(lag), "an unknown lag").toHaveText("\u2013");

  await ui.open("/topics/orphaned?as=table");
  for (const id of [other, leader]) expect((await cluster.control(`/brokers/${id}/restart`)).status).toBe(200);
  await expect(page.getByTestId("partition-0-leader")).toHaveText(/^\d$/, { timeout: 30_000 });
  await untilIsr(cluster, "orphaned", 3);
});

test("the timeline groups a kill into a few expandable rows, and pauses on hover", async ({ ui }) => {
  const { page, cluster } = ui;
  await createTopic(cluster, "many", { partitions: 30 });
  await untilIsr(cluster, "many", 3);
  await ui.open("/events");
  await expect(page.getByTestId("event-row").filter({ hasText: "Topic many was created" })).toBeVisible();
  // Rows of earlier tests cannot be counted, because new rows push them out of the part that the table renders.
  const newer = page.locator(
    "//*[@data-testid='event-row'][following-sibling::*[contains(., 'Topic many was created')]]",
  );
  const moved = newer.filter({ hasText: /partitions moved from broker 2: now led by/ });
  await expect(moved).toHaveCount(0);
  expect((await cluster.control("/brokers/2/kill")).status).toBe(200);
  await expect(moved).toHaveCount(1);
  await expect(moved).toContainText("1, 2, 3");
  const single = page.getByTestId("event-row").filter({ hasText: /leads many-\d+ instead of broker 2/ });
  await expect(single).toHaveCount(0);
  await moved.hover();
  await createTopic(cluster, "later");
  await expect(page.getByTestId("event-new")).toBeVisible();
  await expect(page.getByTestId("event-row").filter({ hasText: "later" })).toHaveCount(0);
  await moved.click();
  await expect(single.first()).toBeVisible();
  expect((await cluster.control("/brokers/2/restart")).status).toBe(200);
  await untilIsr(cluster, "many", 3);
});
