import type { WebSocketRoute } from "@playwright/test";
import { waitFor } from "../../fixtures/cluster/cluster.ts";
import { expect, numberIn, test } from "../../fixtures/browser/browser-cluster.ts";
import { createTopic, describeTopic, produce } from "../../fixtures/cluster/topics.ts";
import { WriteLoad } from "../../fixtures/workloads/write-load.ts";

test("a lost connection shows a banner within 2 s, and the reconnect delivers missed records once and in order", async ({
  ui,
}) => {
  const { page, cluster } = ui;
  await createTopic(cluster, "cut");
  let open: WebSocketRoute[] = [];
  let isBlocked = false;
  await page.routeWebSocket(/\/v1\/ws/, async (route) => {
    if (isBlocked) return route.close({ code: 1011 });
    route.connectToServer();
    open.push(route);
  });
  // Block the SSE fallback too.
  await page.route(/\/v1\/live|\/records/, (route) => (isBlocked ? route.abort() : route.fallback()));
  await page.clock.install();
  await ui.open("/topics/cut?tab=messages&from=earliest");
  for (let i = 0; i < 5; i++) await produce(cluster, "cut", `before-${i}`);
  await expect(page.getByTestId("tail-row")).toHaveCount(5);

  isBlocked = true;
  for (const route of open) await route.close({ code: 1011 });
  open = [];
  await expect(page.locator("html")).toHaveClass(/stale-values/);
  // Two seconds on the page's clock, then one check that does not wait.
  await page.clock.runFor(2_000);
  expect(await page.getByTestId("connection-banner").isVisible()).toBe(true);
  await expect(page.getByTestId("connection-banner")).toContainText(/The data shown is \d+ s old/);
  await expect(page.getByTestId("data-age")).not.toHaveAttribute("data-state", "live");
  await expect(page.getByTestId("problem-status")).toHaveAttribute("data-level", "unknown");
  await expect(page.getByTestId("topic-headline")).toHaveAttribute("data-level", "unknown");
  for (let i = 0; i < 5; i++) await produce(cluster, "cut", `during-${i}`);

  isBlocked = false;
  // The longest reconnect backoff.
  await page.clock.runFor(5_000);
  await expect(page.getByTestId("connection-banner")).toBeHidden();
  await ui.live();
  await expect(page.getByTestId("tail-row")).toHaveCount(10);
  const values = await page.getByTestId("tail-row").allTextContents();
  expect(values.map((row) => /(before|during)-\d/.exec(row)![0])).toEqual([
    ...[0, 1, 2, 3, 4].map((i) => `before-${i}`),
    ...[0, 1, 2, 3, 4].map((i) => `during-${i}`),
  ]);
});

test("when an open connection falls silent, the top bar and the health panel become unknown together", async ({
  ui,
}) => {
  const { page } = ui;
  let isSilent = false;
  await page.routeWebSocket(/\/v1\/ws/, (route) => {
    route.connectToServer().onMessage((message) => {
      if (!isSilent) route.send(message);
    });
  });
  await ui.open("/topics");
  // The panel appears later than the top bar, so timers of their own would fire at different times.
  await page.getByTestId("nav-overview").click();
  const parts = [page.getByTestId("problem-status"), page.getByTestId("verdict")];
  for (const part of parts) await expect(part).toHaveAttribute("data-level", "ok");
  await page.evaluate(`{
    window.shownLevels = new Set();
    const level = (id) => document.querySelector("[data-testid=" + id + "]").dataset.level;
    const record = () => shownLevels.add(level("problem-status") + " " + level("verdict"));
    new MutationObserver(record).observe(document.body, { subtree: true, attributeFilter: ["data-level"] });
  }`);

  isSilent = true;
  for (const part of parts) await expect(part).toHaveAttribute("data-level", "unknown");
  const shown = (await page.evaluate("[...shownLevels]")) as string[];
  expect(shown.filter((levels) => levels !== "ok ok")).toEqual(["unknown unknown"]);
});

test("while the gateway is down, visited pages show their last state, and a new page explains and loads later", async ({
  ui,
}) => {
  const { page, cluster } = ui;
  await createTopic(cluster, "unopened");
  const open: WebSocketRoute[] = [];
  let isAway = false;
  await page.routeWebSocket(/\/v1\/ws/, async (route) => {
    if (isAway) return route.close({ code: 1011 });
    route.connectToServer();
    open.push(route);
  });
  await page.route(/.*/, (route) => (isAway ? route.abort("connectionrefused") : route.fallback()));
  await ui.open("/topics");
  await expect(page.getByTestId("topic-unopened")).toBeVisible();
  isAway = true;
  for (const route of open) await route.close({ code: 1011 });
  await expect(page.getByTestId("connection-banner")).toBeVisible();
  await page.getByTestId("topic-unopened").click();
  await expect(page.getByTestId("page-absent")).toContainText("Cannot load this page");
  await page.goBack();
  await expect(page.getByTestId("topic-unopened")).toBeVisible();
  await page.goForward();
  await expect(page.getByTestId("page-absent")).toBeVisible();
  // A click would wait forever if the automatic reconnect removed the button first.
  await page.getByTestId("connection-retry").focus();
  isAway = false;
  await page.keyboard.press("Enter");
  await expect(page.getByTestId("topic-name")).toHaveText("unopened");
});

test("live data uses SSE if WebSocket is blocked from the start", async ({ ui }) => {
  const { page, cluster } = ui;
  await createTopic(cluster, "sse-only");
  await page.routeWebSocket(/\/v1\/ws/, (route) => route.close({ code: 1011 }));
  await ui.open("/topics/sse-only?as=table");
  await produce(cluster, "sse-only", "1");
  await expect(page.getByTestId("partition-0-high-watermark")).toHaveText("1");
  await page.getByTestId("tab-messages").click();
  await expect(page.getByTestId("tail-row")).toHaveCount(1);
  await produce(cluster, "sse-only", "over the twin");
  await expect(page.getByTestId("tail-row").filter({ hasText: "over the twin" })).toBeVisible();
});

test("when the displayed partition's leader dies, the page shows its last known state and age", async ({ ui }) => {
  const { page, cluster } = ui;
  await createTopic(cluster, "led");
  const { leader } = (await describeTopic(cluster, "led")).partitions[0]!;
  await ui.open(`/brokers/${leader}`);
  expect((await cluster.control(`/brokers/${leader}/kill`)).status).toBe(200);
  await expect(page.getByTestId(`broker-${leader}-state`)).toHaveText("down");
  await expect(page.getByTestId(`broker-${leader}-heard`)).toContainText(/last seen ([2-9]|\d\d)\.?\d* s ago/);
  await ui.live();
  expect((await cluster.control(`/brokers/${leader}/restart`)).status).toBe(200);
  await expect(page.getByTestId(`broker-${leader}-state`)).toHaveText("online");
});

test("the Pause button and Space freeze only the display, and resuming shows the current state", async ({ ui }) => {
  const { page, cluster } = ui;
  await createTopic(cluster, "still");
  await ui.open("/topics/still?as=table");
  await produce(cluster, "still", "1");
  await expect(page.getByTestId("partition-0-high-watermark")).toHaveText("1");
  await page.getByTestId("pause").click();
  await expect(page.getByTestId("data-age")).toHaveAttribute("data-state", "paused");
  await expect(page.getByTestId("pause")).toHaveAttribute("aria-pressed", "true");
  const load = new WriteLoad(cluster, "still", { partitions: 1, writersPerPartition: 1 });
  await waitFor(() => load.acknowledgedCount > 100, { what: "a hundred records" });
  await load.stop();
  await expect(page.getByTestId("partition-0-high-watermark")).toHaveText("1");
  await page.locator("body").press(" ");
  await ui.live();
  const { high_watermark } = (await describeTopic(cluster, "still")).partitions[0]!;
  await expect
    .poll(async () => numberIn(await page.getByTestId("partition-0-high-watermark").textContent()))
    .toBe(high_watermark);
});

test("a hidden tab sends pause, and catches up with one snapshot when it is visible again", async ({ ui }) => {
  const { page, cluster } = ui;
  await createTopic(cluster, "hidden");
  const sent: string[] = [];
  page.on("websocket", (socket) => socket.on("framesent", ({ payload }) => sent.push(String(payload))));
  await ui.open("/topics/hidden?as=table");
  await expect(page.getByTestId("partition-0-leader")).toBeVisible();
  const hide = (state: string) =>
    page.evaluate(
      `Object.defineProperty(document, "visibilityState", { value: "${state}", configurable: true }); Object.defineProperty(document, "hidden", { value: ${state === "hidden"}, configurable: true }); document.dispatchEvent(new Event("visibilitychange"))`,
    );
  await hide("hidden");
  await expect.poll(() => sent.some((frame) => frame.includes('"t":"pause"'))).toBe(true);
  await produce(cluster, "hidden", "1");
  await hide("visible");
  await expect.poll(() => sent.some((frame) => frame.includes('"t":"resume"'))).toBe(true);
  await expect(page.getByTestId("partition-0-high-watermark")).toHaveText("1");
});
