import type { HistoryReply } from "@vitrine/api";
import { expect, navigate, numberIn, test, untilIsr } from "../../fixtures/browser/browser-cluster.ts";
import { waitFor } from "../../fixtures/cluster/cluster.ts";
import { createTopic } from "../../fixtures/cluster/topics.ts";
import { findAnomalies, readAll, WriteLoad } from "../../fixtures/workloads/write-load.ts";

test.use({ clusterArgs: ["--controllers", "3"] });

test("writes continue through a controller failover and a quorum loss, which the page explains until recovery", async ({
  ui,
}) => {
  const { page, cluster } = ui;
  await createTopic(cluster, "steady", { partitions: 3 });
  await untilIsr(cluster, "steady", 3);
  const load = new WriteLoad(cluster, "steady", { partitions: 3, writersPerPartition: 1 });
  await waitFor(() => load.acknowledgedCount > 50, { what: "some acknowledgements" });
  const { controller: first, metadata } = await cluster.json<{ controller: number; metadata: { epoch: number } }>(
    "/cluster",
  );
  await ui.open("/quorum");
  await expect(page.getByTestId("quorum-leader")).toHaveText(`node ${first}`);
  await expect(page.getByTestId("quorum-epoch")).toHaveText(String(metadata.epoch));
  await expect(page.getByTestId(`quorum-${first}-role`)).toHaveText("leader");
  await expect(page.getByTestId("quorum-voters")).toContainText("3 (majority 2)");

  await page.getByRole("link", { name: `node ${first}` }).click();
  await expect(page.getByTestId(`controller-${first}-role`)).toHaveText("active controller");
  await ui.runProcessAction(`controller-${first}`, "kill");
  await expect(page.getByTestId(`controller-${first}-state`)).toHaveText("down");
  await navigate(page, "quorum");
  await expect(page.getByTestId("quorum-leader")).not.toHaveText(`node ${first}`);
  await expect(page.getByTestId("quorum-leader")).toHaveText(/node \d+/);
  const next = await cluster.json<{ controller: number; metadata: { epoch: number } }>("/cluster");
  expect(next.controller).not.toBe(first);
  expect(next.metadata.epoch).toBeGreaterThan(metadata.epoch);
  await expect
    .poll(async () => numberIn(await page.getByTestId("quorum-epoch").textContent()))
    .toBe(next.metadata.epoch);
  await expect(page.getByTestId(`quorum-${next.controller}-role`)).toHaveText("leader");

  await navigate(page, "brokers");
  const dialog = await ui.openProcessDialog(`controller-${next.controller}`, "kill");
  await expect(dialog.getByTestId("preflight-verdict")).toContainText("loses the controller quorum");
  await dialog.getByTestId("process-typed").fill(String(next.controller));
  await dialog.getByTestId("process-confirm").click();
  await navigate(page, "quorum");
  await expect(page.getByTestId("quorum-state")).toHaveText("no quorum");
  await page.getByTestId("nav-overview").click();
  await expect(page.getByTestId("verdict-text")).toContainText(/No controller quorum because .*controller/);

  const lostAtMs = Date.now();

  // Producing still works, but topic creation fails and the page shows why.
  const withoutQuorumAtMs = performance.now();
  await waitFor(() => [0, 1, 2].every((partition) => load.acknowledgedSince(withoutQuorumAtMs, partition) > 5), {
    what: "writes without a quorum",
  });
  await page.getByTestId("nav-topics").click();
  const create = page.getByTestId("create-topic").first();
  if (await create.isDisabled()) {
    await create.hover();
    await expect(page.getByText(/quorum/i).first()).toBeVisible();
  } else {
    await create.click();
    await page.getByTestId("create-topic-name").fill("impossible");
    await page.getByTestId("create-topic-submit").click();
    await expect(page.getByText(/quorum|majority/i).first()).toBeVisible({ timeout: 40_000 });
    await page.keyboard.press("Escape");
  }

  await waitFor(() => Date.now() - lostAtMs > 1_500, { what: "the loss to outlast an ordinary election" });
  for (const id of [first, next.controller])
    expect((await cluster.control(`/controllers/${id}/restart`)).status).toBe(200);
  await navigate(page, "quorum");
  await expect(page.getByTestId("quorum-state")).toHaveText("available");
  const report = await load.stop();
  expect(report.failed).toEqual([]);
  for (let partition = 0; partition < 3; partition++)
    expect(findAnomalies(report, partition, await readAll(cluster, "steady", partition))).toEqual([]);
  await createTopic(cluster, "possible-again");

  // The time slider stops at the loss, and shows it.
  const { data, quorum_losses: losses } = await cluster.json<HistoryReply>("/cluster/history");
  const loss = losses.findLast(({ from }) => from <= lostAtMs)!;
  await ui.open(`/events?at=${data.find(({ at }) => at > loss.at)!.at}`);
  await expect(page.getByTestId("past-when")).toContainText("As of");
  await page.getByTestId("past-earlier").click();
  await expect(page.getByTestId("past-what")).toContainText("The controller quorum was lost");
  await page.getByTestId("nav-overview").click();
  await expect(page.getByTestId("verdict-text")).toContainText(/No controller quorum because .*controller \d+ is down/);
});
