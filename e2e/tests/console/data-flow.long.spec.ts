import type { Page } from "@playwright/test";
import { Kafka, logLevel } from "kafkajs";
import { axeViolations } from "../../fixtures/browser/axe.ts";
import { expect, test } from "../../fixtures/browser/browser-cluster.ts";
import { createTopic, json } from "../../fixtures/cluster/topics.ts";
import { ConnectClient } from "../../fixtures/connect/connect.ts";

test.use({ clusterArgs: ["--brokers", "1"] });

const nodeOf = (page: Page, id: string) => page.getByTestId(`flow-node-${id}`);
const buttonOf = (page: Page, id: string) => nodeOf(page, id).getByRole("button");

test("a pipeline appears with rates and lag, and can be searched, focused and followed", async ({ ui }) => {
  const { page, cluster } = ui;
  await ui.open("/flow");
  await expect(page.getByTestId("no-flow")).toContainText("No data flow yet");

  await using cleanup = new AsyncDisposableStack();
  const kafka = new Kafka({ clientId: "<b>till</b>", brokers: [cluster.bootstrapServers], logLevel: logLevel.NOTHING });
  const producer = cleanup.adopt(kafka.producer(), (connected) => connected.disconnect());
  const till = "producer:<b>till</b>";
  let sent = 0;
  const send = () => producer.send({ topic: "orders", messages: [{ value: String(sent++) }] });
  await createTopic(cluster, "orders");
  await producer.connect();
  await send();
  await cluster.json("/groups/billing/offsets", json("PUT", { orders: { 0: 0 } }));
  await cluster.json("/queues/emails", json("PUT", { topic: "orders" }));
  await expect(nodeOf(page, till)).toContainText("<b>till</b>");
  const read = page.getByTestId("flow-edge-topic:orders>group:billing");
  await expect(read).toContainText("lag 1");
  await expect(nodeOf(page, "queue:emails")).toBeVisible();

  await test.step("search, and numbers that move nothing", async () => {
    await page.getByTestId("flow-search").fill("nothing");
    await expect(page.getByTestId("no-flow")).toContainText("No resources match");
    await page.getByTestId("flow-search").fill("BILL");
    await expect(page.getByTestId(/^flow-node-/)).toHaveText([/till/, /orders/, /billing/]);
    const position = await nodeOf(page, "group:billing").getAttribute("style");
    await expect(async () => {
      await send();
      expect(await page.getByTestId(`flow-edge-${till}>topic:orders`).textContent()).toMatch(/[1-9][\d.]*\/s/);
    }).toPass({ intervals: [200], timeout: 60_000 });
    await expect(read).toContainText(`lag ${sent}`);
    expect(await nodeOf(page, "group:billing").getAttribute("style")).toBe(position);
  });

  await test.step("keyboard, focus and table", async () => {
    await buttonOf(page, till).press("ArrowRight");
    await expect(buttonOf(page, "topic:orders")).toBeFocused();
    await page.keyboard.press("ArrowRight");
    await page.keyboard.press("Enter");
    await expect(page.getByTestId("flow-drawer")).toContainText(`lag ${sent}`);
    await page.getByTestId("flow-focus").press("Enter");
    await expect(page).toHaveURL(/\/flow\?focus=group%3Abilling$/);
    await page.reload();
    await expect(page.getByTestId(/^flow-node-/)).toHaveText([/till/, /orders/, /billing/]);
    await page.getByTestId("flow-as-table").click();
    const row = page.getByTestId("flow-row-topic:orders>group:billing");
    await expect(row.locator("[data-column=lag]")).toHaveText(String(sent));
    await row.click();
    await page.getByTestId("flow-open").click();
    await expect(page.getByTestId("group-name")).toHaveText("billing");
  });

  await test.step("links between resource pages", async () => {
    await page.getByTestId("flow-upstream").getByTestId("flow-link-topic:orders").click();
    await expect(page.getByTestId("flow-upstream")).toContainText("<b>till</b>");
    await page.getByTestId("flow-downstream").getByTestId("flow-link-queue:emails").click();
    await expect(page.getByTestId("queue-name")).toHaveText("emails");
    await page.getByTestId("flow-show").click();
    await expect(page.getByTestId("flow-unfocus")).toContainText("queue emails");
    await expect(nodeOf(page, "topic:orders")).toBeVisible();
  });

  await test.step("a failed request keeps the graph and marks it as old", async () => {
    await page.route(/\/v1\/cluster\/flow/, (route) => route.abort());
    await expect(page.getByTestId("flow-error")).toContainText("The values below are from");
    await expect(nodeOf(page, "topic:orders")).toBeVisible();
    await page.unrouteAll();
    await expect(page.getByTestId("flow-error")).toBeHidden();
  });

  await ui.open("/flow?focus=topic:absent");
  await expect(page.getByTestId("no-flow")).toContainText("not in the data flow");
});

test("a failed connector is marked, and the pages downstream lead to it", async ({ ui }) => {
  const { page, cluster } = ui;
  await createTopic(cluster, "ratings", { config: { "max.message.bytes": "80" } });
  await cluster.json("/groups/reviews/offsets", json("PUT", { ratings: { 0: 0 } }));
  await new ConnectClient(cluster.ready.connect).create("survey", {
    "connector.class": "DatagenConnector",
    "kafka.topic": "ratings",
    quickstart: "ratings",
  });
  await ui.open("/flow?problems=1");
  await expect(buttonOf(page, "connector:survey")).toContainText("Critical", { timeout: 60_000 });
  for (const colorScheme of ["light", "dark"] as const) {
    await page.emulateMedia({ colorScheme, reducedMotion: "reduce" });
    await expect(page.locator("html")).toHaveAttribute("data-theme", colorScheme);
    expect((await axeViolations(page)).map(({ id, nodes }) => `${id}: ${nodes[0]?.html}`)).toEqual([]);
  }
  await buttonOf(page, "connector:survey").click();
  await expect(page.getByTestId("flow-drawer")).toContainText("Next step");
  await page.keyboard.press("Escape");
  await expect(buttonOf(page, "connector:survey")).toBeFocused();
  await nodeOf(page, "connector:survey").getByRole("link").click();
  await page.getByTestId("connector-drawer").getByTestId("flow-link-topic:ratings").click();
  await page.getByTestId("flow-link-group:reviews").click();
  await page.getByTestId("flow-causes").getByTestId("flow-link-connector:survey").click();
  await expect(page.getByTestId("connector-state")).toHaveText("Failed");
});

test("a large graph draws only the nodes near the viewport, and the keyboard reaches the others", async ({ ui }) => {
  const { page, cluster } = ui;
  await createTopic(cluster, "news");
  const groups = Array.from({ length: 120 }, (_, n) => `reader-${100 + n}`);
  for (const group of groups) await cluster.json(`/groups/${group}/offsets`, json("PUT", { news: { 0: 0 } }));
  await ui.open("/flow?focus=topic:news");
  await expect(page.getByTestId("flow-count")).toContainText("121 resources");
  expect(await page.getByTestId(/^flow-node-/).count()).toBeLessThan(40);
  const topic = (await nodeOf(page, "topic:news").boundingBox())!;
  await page.mouse.move(topic.x, topic.y + 400);
  await page.mouse.down();
  await page.mouse.move(topic.x, topic.y, { steps: 4 });
  await page.mouse.up();
  await expect(nodeOf(page, "topic:news")).not.toBeInViewport();
  await page.getByRole("button", { name: "Zoom out" }).click();
  await expect.poll(async () => (await nodeOf(page, "topic:news").boundingBox())!.width).toBeLessThan(topic.width);
  await buttonOf(page, "topic:news").press("End");
  await expect(buttonOf(page, `group:${groups.at(-1)}`)).toBeFocused();
  await expect(nodeOf(page, `group:${groups.at(-2)}`)).toBeInViewport();
  await expect(nodeOf(page, `group:${groups[0]}`)).toHaveCount(0);
});
