import type { FaultList, GroupLagReply, ProblemList, QueueDetail } from "@vitrine/api";
import { worker } from "@vitrine/live-client/queues";
import { type Console, expect, test } from "../../fixtures/browser/browser-cluster.ts";
import { clearFaults, injectFault } from "../../fixtures/cluster/fault-rules.ts";
import { createTopic } from "../../fixtures/cluster/topics.ts";
import { callJson } from "../../fixtures/http/json-call.ts";

test.use({ clusterArgs: ["--brokers", "1"] });

const CONNECTORS = "/services/connect/connectors";
/** Starting includes two services, and removing waits for the group member of a reloaded page to expire. */
const SLOW = { timeout: 90_000 };

/** The names with "demo" among all kinds of resources, including internal ones. */
async function demoResources({ cluster }: Console): Promise<string[]> {
  const paths = ["/topics?internal=1", "/groups", "/queues", CONNECTORS, "/sql/catalog"];
  const lists = JSON.stringify(await Promise.all(paths.map((path) => cluster.json(path))));
  return [...new Set(lists.match(/demo[-_][\w-]+/gi))].toSorted();
}

async function openDemo(ui: Console): Promise<void> {
  await ui.open();
  await ui.page.getByTestId("demo-open").click();
}

test("the demo pipeline outlasts its tab without problems, and its removal spares only a user's query", async ({
  ui,
}) => {
  const { page, cluster } = ui;
  // Fault rules must not apply to the console's consumers.
  for (const request of ["Produce", "Fetch", "JoinGroup", "OffsetCommit", "ShareFetch", "ShareAcknowledge"])
    await injectFault(cluster, { request, error: "UNKNOWN_SERVER_ERROR" });
  await openDemo(ui);
  await page.getByTestId("demo-start").click();
  await expect(page).toHaveURL(/\/flow$/, SLOW);
  const accepted = async () => (await cluster.json<QueueDetail>("/queues/demo-shop-packing")).accepted ?? 0;
  const lag = () => cluster.json<Partial<GroupLagReply>>("/groups/demo-shop-billing/lag");
  await expect.poll(async () => (await lag()).partitions?.some(({ committed }) => (committed ?? 0) > 0)).toBe(true);
  await ui.open();
  await expect.poll(accepted).toBeGreaterThan((await accepted()) + 10);
  expect((await cluster.json<FaultList>("/faults")).faults.filter(({ selected }) => selected > 0)).toEqual([]);
  await clearFaults(cluster);

  // A user's queue loses its worker after the demo's does, but only the user's is reported.
  await page.goto("about:blank");
  const large = "demo-large-orders";
  await callJson(cluster, "PUT", "/queues/packing", { topic: large, dead_letter_topic: null });
  const jobs = worker("packing", () => {}, { url: cluster.url });
  await expect.poll(async () => (await cluster.json<QueueDetail>("/queues/packing")).accepted ?? 0).toBeGreaterThan(10);
  await jobs.stop();
  const problems = async () => (await cluster.json<ProblemList>("/cluster/problems")).problems;
  await expect.poll(async () => (await problems()).map(({ resource }) => resource.name), SLOW).toEqual(["packing"]);
  await callJson(cluster, "DELETE", "/queues/packing");
  await ui.open();

  const sql = async (body: string) => expect((await cluster.fetch("/sql", { method: "POST", body })).status).toBe(200);
  // Resume starts a query that was terminated.
  const demoQueries = async () => (await cluster.json<{ queries: { id: string }[] }>("/sql/catalog")).queries;
  await sql(`TERMINATE ${(await demoQueries())[0]!.id};`);
  await page.evaluate("sessionStorage.clear()");
  await ui.open();
  await page.getByTestId("demo-chip").click();
  await page.getByTestId("demo-start").click();
  await expect(page).toHaveURL(/\/flow$/, SLOW);
  expect(await demoQueries()).toMatchObject([{ state: "RUNNING" }]);
  await ui.open();

  await sql("CREATE STREAM mine AS SELECT * FROM demo_large_orders;");
  await page.getByTestId("demo-chip").click();
  await page.getByTestId("demo-remove").click();
  await expect(page.getByTestId("demo-error")).toContainText("MINE");
  await sql("DROP STREAM mine DELETE TOPIC;");
  await page.getByTestId("demo-remove").click();
  await expect(page.getByTestId("demo-dialog")).toBeHidden(SLOW);
  await expect.poll(() => demoResources(ui)).toEqual([]);
  await expect(page.getByTestId("demo-chip")).toBeHidden();
  await expect(page.getByTestId("verdict")).toHaveAttribute("data-level", "ok");
});

test("a start that finds one of its names in use fails, and the removal deletes only what it created", async ({
  ui,
}) => {
  const { page, cluster } = ui;
  await openDemo(ui);
  const connector = "demo-shop";
  for (const topic of ["demo-shop-orders", "demo-large-orders"]) {
    await createTopic(cluster, topic);
    await page.getByTestId("demo-start").click();
    await expect(page.getByTestId("demo-error")).toContainText(`topic ${topic} already exists`);
    await expect(page.getByTestId("demo-remove")).toBeHidden();
    await callJson(cluster, "DELETE", `/topics/${topic}`);
  }

  await createTopic(cluster, "demo-orders");
  const config = { "connector.class": "Datagen", "kafka.topic": "demo-orders", quickstart: "orders", iterations: "1" };
  expect((await callJson(cluster, "PUT", `${CONNECTORS}/${connector}/config`, config)).status).toBe(201);
  await page.getByTestId("demo-start").click();
  await expect(page.getByTestId("demo-error")).toContainText(`connector ${connector} already exists`, SLOW);
  await expect(page.locator("[data-testid=demo-step][data-state=done]")).toHaveCount(3);
  await ui.open();
  await page.getByTestId("demo-chip").click();
  await page.getByTestId("demo-remove").click();
  await expect(page.getByTestId("demo-dialog")).toBeHidden(SLOW);
  await expect.poll(() => demoResources(ui)).toEqual(["demo-orders", connector]);
});

test("a demo of release 0.4.0 can be removed", async ({ ui }) => {
  const { page, cluster } = ui;
  const before = await demoResources(ui);
  let hash = 0x811c9dc5;
  for (const character of (await cluster.json<{ cluster_id: string }>("/cluster")).cluster_id)
    hash = Math.imul(hash ^ character.charCodeAt(0), 0x01000193);
  const suffix = (hash >>> 8).toString(16).padStart(6, "0");
  for (const name of ["orders", "large"]) await createTopic(cluster, `demo-${name}-${suffix}`);
  const queue = { topic: `demo-large-${suffix}`, dead_letter_topic: null };
  await callJson(cluster, "PUT", `/queues/demo-packing-${suffix}`, queue);
  await ui.open();
  await page.getByTestId("demo-chip").click();
  await page.getByTestId("demo-remove").click();
  await expect(page.getByTestId("demo-dialog")).toBeHidden(SLOW);
  await expect.poll(() => demoResources(ui)).toEqual(before);
});
