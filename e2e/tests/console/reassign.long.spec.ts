import { expect, test, untilIsr } from "../../fixtures/browser/browser-cluster.ts";
import { createTopic, describeTopic, produce } from "../../fixtures/cluster/topics.ts";

test("draining a broker reports too few brokers, then plans and reassigns; preferred leaders are then elected", async ({
  ui,
}) => {
  const { page, cluster } = ui;
  await createTopic(cluster, "placed", { assignments: { 0: [1, 2], 1: [2, 3] } });
  await createTopic(cluster, "everywhere", { assignments: { 0: [1, 2, 3] } });
  await produce(cluster, "placed", "stays readable");
  await ui.open("/brokers");
  await ui.choose("broker-2-menu", "broker-2-empty");
  await expect(page.getByTestId("reassign-refused")).toContainText("Too few brokers");
  await page.getByTestId("reassign-fewer").click();
  await expect(page.getByTestId("share-2")).toContainText("0");
  await page.getByTestId("reassign-topic").selectOption("placed");
  await expect(page.getByTestId("reassign-placed-0")).toBeVisible();
  await expect(page.getByTestId("reassign-everywhere-0")).toHaveCount(0);
  await expect(page.getByTestId("reassign-curl")).toContainText(
    `'{"topics":["placed"],"empty":[2],"fewer_replicas":true}'`,
  );
  await page.getByTestId("reassign-start").click();
  await expect(page.getByTestId("reassign-text")).toContainText("Nothing moves");
  // A running reassignment leaves nothing to plan. Old replicas are removed once the new ones are in sync.
  const replicasNow = async () =>
    (await describeTopic(cluster, "placed")).partitions.map((row) => row.replicas.toSorted((a, b) => a - b).join());
  await expect.poll(replicasNow).toEqual(["1,3", "1,3"]);
  await untilIsr(cluster, "placed", 2);

  // The first replica is the preferred leader.
  const leader = (await describeTopic(cluster, "placed")).partitions[0]!.leader;
  const replicas = leader === 1 ? [3, 1] : [1, 3];
  const body = JSON.stringify({ partitions: [{ topic: "placed", partition: 0, replicas }] });
  expect((await cluster.fetch("/reassignments", { method: "POST", body })).status).toBe(202);
  await ui.open("/topics/placed");
  await page.getByTestId("elect-leaders").click();
  await expect(page.getByTestId("elect-placed-0")).toContainText(`${leader}`);
  await page.getByTestId("elect-confirm").click();
  await expect(page.getByTestId("leaders-away")).toHaveCount(0);
  expect((await describeTopic(cluster, "placed")).partitions[0]!.leader).toBe(replicas[0]);
});

test("a partition is moved to a chosen broker from its details", async ({ ui }) => {
  const { page, cluster } = ui;
  await createTopic(cluster, "chosen", { assignments: { 0: [1, 2], 1: [1, 2] } });
  await ui.open("/topics/chosen?partition=1");
  await page.getByTestId("partition-move").click();
  await page.getByTestId("reassign-replica-0").selectOption("3");
  await expect(page.getByTestId("reassign-chosen-1")).toBeVisible();
  await page.getByTestId("reassign-start").click();
  await expect
    .poll(async () => (await describeTopic(cluster, "chosen")).partitions.map(({ replicas }) => replicas.join()))
    .toEqual(["1,2", "3,2"]);
});

test("a move that would fail writes starts only after a confirmation", async ({ ui }) => {
  const { page, cluster } = ui;
  await createTopic(cluster, "strict", { assignments: { 0: [1, 2] }, config: { "min.insync.replicas": "3" } });
  await ui.open("/topics/strict?partition=0");
  await page.getByTestId("partition-move").click();
  await page.getByTestId("reassign-replica-0").selectOption("3");
  await expect(page.getByTestId("reassign-risk-writes-fail")).toContainText("strict-0");
  await expect(page.getByTestId("reassign-start")).toBeDisabled();
  await page.getByTestId("move-force").check();
  await page.getByTestId("reassign-start").click();
  await expect.poll(async () => (await describeTopic(cluster, "strict")).partitions[0]!.replicas).toEqual([3, 2]);
});

test("replication that a drain has lowered is a problem, whose link leads to the plan that restores it", async ({
  ui,
}) => {
  const { page, cluster } = ui;
  await createTopic(cluster, "lowered", { assignments: { 0: [1, 2, 3] } });
  await ui.open("/reassignments?goal=empty&broker=2&topic=lowered&fewer=1");
  await expect(page.getByTestId("reassign-lowered-0")).toBeVisible();
  await page.getByTestId("reassign-start").click();
  await untilIsr(cluster, "lowered", 2);
  await ui.open("");
  const problem = page.getByTestId("problem").filter({ hasText: "Replication was lowered for a drain" });
  await expect(page.getByText(/partitions? (is|are) in sync/).first()).toBeVisible();
  await problem.getByTestId("problem-link").click();
  await expect(page.getByTestId("reassign-text")).toContainText("replication factor of 1 partition is restored");
  await page.getByTestId("reassign-start").click();
  await untilIsr(cluster, "lowered", 3);
});

test("a cancellation that would fail writes is explained, and can be forced", async ({ ui }) => {
  const { page, cluster } = ui;
  await createTopic(cluster, "waiting", { assignments: { 0: [1, 2] }, config: { "min.insync.replicas": "2" } });
  await cluster.control("/brokers/2/stop");
  await untilIsr(cluster, "waiting", 1);
  const body = JSON.stringify({ partitions: [{ topic: "waiting", partition: 0, replicas: [2, 3] }] });
  await cluster.fetch("/reassignments", { method: "POST", body });
  await untilIsr(cluster, "waiting", 2);
  await ui.open("/reassignments");
  await page.getByTestId("reassign-cancel").click();
  await expect(page.getByText("start any stopped broker")).toBeVisible();
  await page.getByRole("button", { name: "Force" }).click();
  await expect(page.getByTestId("reassign-under-way")).toBeHidden();
  await cluster.control("/brokers/2/restart");
  await untilIsr(cluster, "waiting", 2);
});
