import type { FaultList } from "@vitrine/api";
import { Kafka, logLevel } from "kafkajs";
import { Console, expect, navigate, test } from "../../fixtures/browser/browser-cluster.ts";
import { clearFaults, injectFault } from "../../fixtures/cluster/fault-rules.ts";
import { createTopic, produce } from "../../fixtures/cluster/topics.ts";

// One process, in which process actions are unsupported.
test.use({ clusterArgs: ["--brokers", "1"] });

test.beforeAll(({ cluster }) => createTopic(cluster, "orders", { partitions: 1 }));
test.afterEach(({ cluster }) => clearFaults(cluster));

test("a rule for one client is added from its drawer, counts its hits, and is removed", async ({ ui }) => {
  const { page, cluster } = ui;
  const brokers = [cluster.bootstrapServers];
  const producer = new Kafka({ clientId: "till 7", brokers, logLevel: logLevel.NOTHING }).producer();
  await producer.connect();
  const send = () => producer.send({ topic: "orders", messages: [{ value: "a" }] });
  await send();

  await ui.open("/clients?q=till");
  await page.getByTestId("client-table").locator("[data-row]").first().click();
  await page.getByTestId("client-inject").click();
  const dialog = page.getByTestId("fault-dialog");
  await expect(dialog.getByTestId("fault-client_id")).toHaveValue("till 7");
  await dialog.getByRole("button", { name: "Failed commit" }).click();
  await expect(dialog.getByTestId("fault-group")).toBeVisible();
  await expect(dialog.getByTestId("fault-error")).toHaveValue("REBALANCE_IN_PROGRESS");
  await dialog.getByRole("button", { name: "Rejected writes" }).click();
  await expect(dialog.getByTestId("fault-group")).toBeHidden();
  await dialog.getByTestId("fault-error").selectOption("TOPIC_AUTHORIZATION_FAILED");
  await dialog.getByTestId("fault-partition").fill("0");
  await dialog.getByTestId("fault-submit").click();
  await expect(dialog.getByTestId("form-error")).toContainText("partition needs a topic");
  await dialog.getByTestId("fault-topic").fill("orders");
  await expect(dialog.getByTestId("fault-cli")).toContainText(
    "add --request Produce --topic orders --partition 0 --client-id 'till 7' --error TOPIC_AUTHORIZATION_FAILED",
  );
  await dialog.getByTestId("fault-submit").click();
  await expect(dialog).toBeHidden();

  const rule = page.getByTestId("fault-rules").locator("[data-state=active]");
  await expect(rule).toContainText("0 of 3 hits");
  await expect(send()).rejects.toThrow(/authoriz/i);
  await expect(rule).toContainText("1 of 3 hits");
  await rule.getByText("Last hits").click();
  await expect(rule.getByText("Kafka protocol, client till 7, broker 1, orders-0")).toBeVisible();

  await navigate(page, "actions");
  await expect(page.locator("main")).toContainText(/Rule \d+ added: Produce for orders-0/);
  await expect(page.getByTestId("fault-status")).toHaveText("1 fault rule");
  await page.getByTestId("fault-status").click();
  await rule.getByRole("button", { name: "Remove" }).click();
  await expect(page.getByTestId("fault-rules")).toBeHidden();
  await expect(page.getByTestId("fault-status")).toBeHidden();
  await send();
  await producer.disconnect();
});

test("a guest sees the rules but cannot change them, and a historical view has none", async ({ ui, browser }) => {
  const { cluster } = ui;
  await using context = await browser.newContext({ storageState: { cookies: [], origins: [] } });
  const guest = new Console(cluster, await context.newPage(), ui.root);
  await guest.open("/clients");
  const { id } = await injectFault(cluster, { request: "Fetch", topic: "ordres", delay_ms: 100 });
  await expect(guest.page.getByTestId(`fault-rule-${id}-warning`)).toContainText("did you mean orders?");
  for (const button of ["fault-inject", "fault-clear", `fault-rule-${id}-remove`])
    await expect(guest.page.getByTestId(button)).toHaveAccessibleDescription(/^Sign in to change fault rules/);

  await ui.open(`/clients?at=${new Date().toISOString()}`);
  for (const part of ["fault-inject", "fault-rules", "fault-status"])
    await expect(ui.page.getByTestId(part)).toBeHidden();
  await ui.open("/clients");
  await ui.page.getByTestId("fault-clear").click();
  await expect(guest.page.getByTestId("fault-rules")).toBeHidden();
});

for (const transport of ["WebSocket", "SSE"])
  test(`no rule applies to the console, over ${transport}`, async ({ ui }) => {
    const { page, cluster } = ui;
    const topic = `exempt-${transport}`;
    await createTopic(cluster, topic, { partitions: 1 });
    await produce(cluster, topic, "earlier");
    if (transport === "SSE") await page.routeWebSocket(/\/v1\/ws/, (route) => route.close({ code: 1011 }));
    for (const request of ["Produce", "Fetch"]) await injectFault(cluster, { request, error: "UNKNOWN_SERVER_ERROR" });

    await ui.open(`/topics/${topic}?tab=messages`);
    await expect(page.locator("main")).toContainText("earlier");
    const live = await cluster.fetch(`/topics/${topic}/values?faults=off`, { method: "POST", body: "later" });
    expect(live.ok).toBe(true);
    await expect(page.locator("main")).toContainText("later");
    await ui.open(`/topics/${topic}?tab=messages&find=later&from=earliest`);
    const download = await cluster.fetch((await page.getByTestId("search-ndjson").getAttribute("href"))!);
    expect(await download.text()).toContain("later");
    await ui.open(`/topics/${topic}?tab=produce`);
    await page.getByTestId("produce-value").fill("from the console");
    await page.getByTestId("produce-send").click();
    const stored = async () => (await cluster.fetch(`/topics/${topic}/values?faults=off`)).text();
    await expect.poll(stored).toContain("from the console");

    expect((await cluster.json<FaultList>("/faults")).faults.map(({ selected }) => selected)).toEqual([0, 0]);
    expect((await cluster.fetch(`/topics/${topic}/values`)).ok).toBe(false);
  });

test("an outage starts on the Brokers page, is the cluster's status, and ends in its problem", async ({ ui }) => {
  const { page, cluster } = ui;
  const write = async () => (await cluster.fetch("/topics/orders/values", { method: "POST", body: "a" })).status;
  await ui.open("/brokers");
  await page.getByTestId("outage-start").click();
  await page.getByTestId("outage-submit").click();
  await expect(page.getByTestId("outage-end")).toBeVisible();
  expect(await write()).toBe(503);
  await expect(page.getByTestId("problem-status")).toHaveAttribute("data-level", "critical");
  await page.getByTestId("problem-status").click();
  await expect(page.getByTestId("verdict-text")).toContainText("Injected outage: clients cannot connect to any broker");
  await page.getByTestId("problem-end").click();
  await expect(page.getByTestId("verdict-text")).toContainText("Healthy");
  expect(await write()).toBe(201);
});
