import { exec } from "node:child_process";
import { promisify } from "node:util";
import type { Page } from "@playwright/test";
import type { Job, QueueDetail, ReceiveReply } from "@vitrine/api";
import { ApiKey, newShareGroupHeartbeatRequest } from "@vitrine/protocol";
import { sendRequest, coordinatorOf } from "../../references/clients/kafka-requests.ts";
import { axeViolations } from "../../fixtures/browser/axe.ts";
import { expect, navigate, test } from "../../fixtures/browser/browser-cluster.ts";
import { type RunningCluster, waitFor } from "../../fixtures/cluster/cluster.ts";
import { writeNumbered } from "../../fixtures/http/json-call.ts";
import { scrapeQueue } from "../../fixtures/http/queue-metrics.ts";
import { createTopic, json, produce, valuesOf } from "../../fixtures/cluster/topics.ts";

const MARKUP = `<img src=x onerror="throw 1"></td>`;
const HOUR_MS = 3_600_000;
const UNKNOWN = "\u2013";

const pathOf = (queue: string) => `/queues/${encodeURIComponent(queue)}`;

async function send(cluster: RunningCluster, method: string, path: string, body?: object): Promise<void> {
  const response = await cluster.fetch(path, body === undefined ? { method } : json(method, body));
  expect(response.ok, await response.text()).toBe(true);
}

function receive(cluster: RunningCluster, queue: string): Promise<Job> {
  const path = `${pathOf(queue)}/receive?max=1&wait=1s&lock_ms=${HOUR_MS}&worker=${encodeURIComponent(MARKUP)}`;
  const next = async () => (await cluster.json<ReceiveReply>(path, { method: "POST" })).jobs[0] ?? null;
  return waitFor(next, { what: `a job of ${queue}` });
}

async function expectCounts(page: Page, counts: Record<string, number | string>): Promise<void> {
  for (const [name, count] of Object.entries(counts))
    await expect(page.getByTestId(`queue-${name}`)).toHaveText(String(count));
}

async function expectAccessible(page: Page, colorScheme: "light" | "dark", width: number): Promise<void> {
  await page.setViewportSize({ width, height: 800 });
  await page.emulateMedia({ colorScheme, reducedMotion: "reduce" });
  await expect(page.locator("html")).toHaveAttribute("data-theme", colorScheme);
  await expect.poll(() => page.evaluate("document.documentElement.scrollWidth")).toBeLessThanOrEqual(width);
  // The analysis blocks the page, so a poll could become overdue and dim the values. A dialog may cover the button.
  const togglePause = () => page.getByTestId("pause").dispatchEvent("click");
  await expect(page.locator(".stale-values")).toHaveCount(0);
  await togglePause();
  await expect
    .poll(() => page.evaluate("document.getAnimations().some((one) => one instanceof CSSTransition)"))
    .toBe(false);
  const violations = await axeViolations(page);
  expect(violations.map(({ id, nodes }) => `${id}: ${nodes[0]?.html}`)).toEqual([]);
  await togglePause();
}

test("the empty state's commands complete a job, and other pages link to the queue", async ({ ui }) => {
  const { page } = ui;
  await ui.open("/queues");
  const commands = page.getByTestId("no-queues").locator("pre");
  await expect(commands).toHaveCount(4);
  let receipt = "";
  for (const command of await commands.allTextContents()) {
    const { stdout } = await promisify(exec)(`${command.replace("RECEIPT", receipt)} --fail`);
    receipt = /"receipt":\s*"([^"]+)"/.exec(stdout)?.[1] ?? "";
  }
  await page.getByTestId("queue-row-emails").press("Enter");
  await expectCounts(page, { accepted: 1, waiting: 0 });

  await page.getByRole("link", { name: "emails", exact: true }).click();
  await page.getByTestId("tab-groups").click();
  await expect(page.getByTestId("queue-row-emails")).toBeVisible();
  for (const name of ["groups", "live-map"]) {
    await navigate(page, name);
    await page.getByTestId("queue-links").getByRole("link", { name: "emails" }).click();
    await expect(page.getByTestId("queue-name")).toHaveText("emails");
  }
  await ui.open("/groups/emails");
  await expect(page.getByTestId("queue-name")).toHaveText("emails");
  await page.keyboard.press("Control+k");
  await page.getByTestId("palette-input").fill("redrive emails");
  await page.getByRole("option", { name: "Show the dead jobs of emails" }).click();
  await expect(page.getByTestId("dead-table")).toContainText("No dead jobs.");
});

test("jobs in every state are shown with their markup as text, and a dead job is redriven", async ({ ui }) => {
  const { page, cluster } = ui;
  const queue = `${MARKUP} 100%?#é`;
  const path = pathOf(queue);
  const value = '{"id":9223372036854775807,"note":"<img src=x>"}';
  await createTopic(cluster, "invoices");
  await send(cluster, "PUT", path, { topic: "invoices", dead_letter_topic: "invoices.dead" });
  await writeNumbered(cluster, "invoices", { partitions: 1, from: 0, count: 5 });
  await send(cluster, "DELETE", "/topics/invoices/partitions/0/records?before=5");
  await ui.open("/queues?q=invoices");
  await page.getByTestId(`queue-row-${queue}`).click();
  await expect(page.getByTestId("queue-name")).toHaveText(queue);
  await expect(page.getByTestId("redrive")).toHaveAccessibleDescription("The queue has no dead jobs.");

  await produce(cluster, "invoices", value);
  const timestamp = Date.now() - 2 * HOUR_MS;
  await send(
    cluster,
    "POST",
    "/topics/invoices/records",
    Array.from({ length: 9 }, () => ({ value: "old", timestamp })),
  );
  const settleNext = async (action: string, body: object) =>
    send(cluster, "POST", `${path}/jobs/${(await receive(cluster, queue)).receipt}/${action}`, body);
  await settleNext("reject", { reason: MARKUP });
  for (let count = 0; count < 2; count++) await settleNext("release", { delay_ms: HOUR_MS });
  for (let count = 0; count < 3; count++) await receive(cluster, queue);
  await expectCounts(page, { dead: 1, delayed: 2, in_flight: 3, waiting: 4, lost: 5, lag: 9 });
  await expect(page.getByTestId("queue-dead-notice")).toContainText(MARKUP);
  await expect(page.getByTestId("queue-counts-note")).toContainText("Waiting and Lag count offsets");
  await expect(page.getByTestId("queue-failed_attempts")).toContainText("3");
  await expect(page.getByTestId("queue-last-error")).toContainText("The consumer released the record.");
  await expect(page.getByTestId("queue-oldest_age_ms")).toContainText("2 h");
  await expect(page.getByTestId("chart-queue-jobs").getByRole("listitem").first()).toHaveText("waiting4");
  await expect
    .poll(() => scrapeQueue(cluster, queue))
    .toEqual({
      dead_jobs: 1,
      delayed_jobs: 2,
      in_flight_jobs: 3,
      waiting_jobs: 4,
      lost_jobs_total: 5,
      lag_jobs: 9,
      accepted_jobs_total: 0,
      failed_jobs_total: 1,
      failed_attempts_total: 3,
      oldest_age_seconds: expect.closeTo(7_200, -3),
    });
  const cells = (column: string) => page.locator(`[role=cell][data-column=${column}]`);
  await expect(cells("holder")).toHaveText([MARKUP, MARKUP, MARKUP]);
  await expect(cells("remaining").first()).toHaveText(/^5\d min/);
  await expectAccessible(page, "light", 1280);
  await page.getByTestId("tab-delayed").click();
  await expect(cells("job")).toHaveText(["invoices-0 @ 6", "invoices-0 @ 7"]);
  await page.keyboard.press("ArrowRight");
  await expect(cells("reason")).toHaveText(MARKUP);
  await expect(cells("value")).toHaveText(value);
  await expectAccessible(page, "dark", 320);
  await page.getByTestId("dead-row").press("Enter");
  await expect(page.getByTestId("dead-drawer")).toContainText(MARKUP);
  await expect(page.getByTestId("record-value")).toContainText("9223372036854775807");
  await expect(page.locator("img[src=x]")).toHaveCount(0);
  await page.keyboard.press("Escape");
  await expect(page.getByTestId("dead-drawer")).toBeHidden();

  await page.getByTestId("redrive").press("Enter");
  // A dialog confirms nothing until it has read the current count, and Playwright's `press` does not wait for that.
  await expect(page.getByTestId("redrive-confirm")).toBeEnabled();
  await page.getByLabel("Maximum number of jobs").press("Enter");
  await expect(page.getByTestId("redrive-dialog")).toBeHidden();
  await expectCounts(page, { dead: 0, waiting: 5 });
  await expect(page.getByTestId("dead-table")).toContainText("No dead jobs.");
  expect(await valuesOf(cluster, "invoices")).toHaveLength(10);

  for (const [waiting, ...buttons] of [
    [5, "Retry"],
    [4, "Discard", "Confirm discard"],
  ] as const) {
    await settleNext("reject", {});
    await expect(cells("job")).toHaveText("invoices-0 @ 5");
    await page.getByTestId("dead-row").press("Enter");
    for (const name of buttons) await page.getByRole("button", { name, exact: true }).press("Enter");
    await expectCounts(page, { dead: 0, waiting });
    await expect(page.getByTestId("dead-table")).toContainText("No dead jobs.");
  }
  await page.getByTestId("tab-delayed").press("Enter");
  await page.getByTestId("run-job").first().press("Enter");
  await expectCounts(page, { delayed: 1, waiting: 5 });
  await ui.open(`/groups/${encodeURIComponent(queue)}.redrive`);
  await expect(page.getByTestId("redrive-group").getByRole("link")).toHaveText(queue);
});

test("a queue is created, changed, paused, purged and deleted; a share consumer blocks the purge", async ({ ui }) => {
  const { page, cluster } = ui;
  const control = (id: string) => page.getByTestId(id);
  await ui.open("/queues?create=1");
  await page.getByLabel("Name", { exact: true }).fill("exports");
  await page.getByLabel("Delivery limit").fill("9999");
  await control("create-queue-confirm").click();
  await expect(page.getByLabel("Delivery limit")).toHaveAccessibleDescription(/delivery\.count\.limit/);
  await expectAccessible(page, "light", 1280);
  await page.getByLabel("Delivery limit").fill("3");
  await control("create-queue-confirm").click();
  await control("queue-settings").click();
  await page.getByLabel("Retry backoff").fill("1.5 s");
  await control("queue-settings-confirm").press("Enter");
  await control("pause-queue").click();
  await expect(page.getByText("Queue exports was paused")).toBeVisible();
  await expect(control("queue-paused")).toBeVisible();
  const { settings } = await cluster.json<QueueDetail>("/queues/exports");
  expect(settings).toMatchObject({ max_deliveries: 3, backoff_ms: 1_500, paused: true });
  await control("pause-queue").click();
  await expect(control("queue-paused")).toBeHidden();

  const { brokers } = cluster.ready;
  const coordinator = await coordinatorOf(brokers[0]!.kafka, "exports");
  const heartbeat = async (memberEpoch: number) => {
    const member = { groupId: "exports", memberId: "member-1", memberEpoch, subscribedTopicNames: ["exports"] };
    const { kafka } = brokers.find(({ id }) => id === coordinator)!;
    expect(
      (await sendRequest(kafka, ApiKey.ShareGroupHeartbeat, 1, newShareGroupHeartbeatRequest(member))).errorCode,
    ).toBe(0);
  };
  await control("tab-workers").click();
  await send(cluster, "POST", "/queues/exports/receive?worker=exporter-1");
  await expect(control("queue-workers")).toContainText("exporter-1");
  await produce(cluster, "exports", "unwanted");
  await control("purge-queue").click();
  await control("purge-queue-typed").fill("exports");
  await heartbeat(0);
  await expect(control("queue-member")).toContainText("member-1");
  await expect(control("purge-queue-confirm")).toHaveAccessibleDescription(/has 1 Kafka share consumer/);
  await heartbeat(-1);
  await expect(control("purge-queue-dialog")).toContainText("currently up to 1");
  await control("purge-queue-confirm").click();
  await expectCounts(page, { waiting: 0 });
  await control("delete-queue").click();
  await control("delete-queue-typed").fill("exports");
  await page.keyboard.press("Enter");
  await expect(control("page-title")).toHaveText("Queues");
  await page.goBack();
  await expect(control("no-queue")).toBeVisible();
  expect(await valuesOf(cluster, "exports")).toEqual(["unwanted"]);
});

test("counts are unknown while a leader is down, and are marked as stale without a connection", async ({ ui }) => {
  const { page, cluster } = ui;
  await createTopic(cluster, "fragile", { assignments: { 0: [1], 1: [2] }, config: { "min.insync.replicas": "1" } });
  await send(cluster, "PUT", "/queues/fragile");
  await writeNumbered(cluster, "fragile", { partitions: 2, from: 0, count: 4 });
  await ui.open("/queues/fragile?tab=partitions");
  await expectCounts(page, { waiting: 4 });
  expect((await cluster.control("/brokers/2/kill")).status).toBe(200);
  await expect(page.getByTestId("queue-unknown")).toContainText("1 of 2 partitions");
  await expectCounts(page, { waiting: UNKNOWN, in_flight: UNKNOWN, oldest_age_ms: UNKNOWN });
  await expect(page.locator("[role=cell][data-column=waiting]")).toHaveText(["2", UNKNOWN]);
  await expect.poll(() => scrapeQueue(cluster, "fragile")).toEqual({ dead_jobs: 0 });
  expect(await (await cluster.fetch("/metrics")).text()).toContain("\nvitrine_queue_metrics_complete 0\n");

  await expect(page.getByTestId("chart-queue-jobs")).toBeVisible();
  await page.context().setOffline(true);
  await expect(page.getByTestId("queue-error")).toContainText("The values below are from");
  await page.context().setOffline(false);
  await expect(page.getByTestId("queue-error")).toBeHidden();
});
