import { expect, test } from "../../fixtures/browser/browser-cluster.ts";
import { createTopic, describeTopic, json, produce } from "../../fixtures/cluster/topics.ts";

test("every state of a view is in its URL: a reload and a second tab show the same", async ({ ui }) => {
  const { page, cluster } = ui;
  for (const name of ["url-a", "url-b"]) await createTopic(cluster, name, { partitions: name === "url-a" ? 1 : 4 });
  await ui.open("/topics");
  await page.getByTestId("topic-search").fill("url-");
  await page.getByRole("columnheader", { name: "Partitions" }).getByRole("button").click();
  const rows = page.getByTestId("topic-table").locator("[data-row]");
  await expect(rows).toHaveCount(2);
  await expect(rows.first()).toContainText("url-b");
  const other = await page.context().newPage();
  await other.goto(page.url());
  await expect(other.getByTestId("topic-search")).toHaveValue("url-");
  await expect(other.getByTestId("topic-table").locator("[data-row]").first()).toContainText("url-b");
  await other.close();

  await ui.open("/events");
  await page.getByTestId("event-filter-type").selectOption("admin");
  await page.getByTestId("event-filter-topic").fill("url-b");
  await expect(page.getByTestId("event-row")).toHaveCount(1);
  await page.getByTestId("event-row").click();
  await expect(page.getByTestId("event-drawer")).toContainText("url-b");
  await page.reload();
  await ui.live();
  await expect(page.getByTestId("event-filter-topic")).toHaveValue("url-b");
  await expect(page.getByTestId("event-drawer")).toContainText("url-b");
  await page.goBack();
  await expect(page.getByTestId("event-drawer")).toBeHidden();
});

test("a record has its own URL, and a missing topic is explained", async ({ ui }) => {
  const { page, cluster } = ui;
  await createTopic(cluster, "linked");
  await produce(cluster, "linked", "the linked one");
  await ui.open("/topics/linked?tab=messages&from=earliest&record=0:0");
  await expect(page.getByTestId("record-value")).toContainText("the linked one");
  await ui.open("/topics/not-there");
  await expect(page.getByTestId("no-topic")).toContainText("not-there");
  await page.goto(`${cluster.url}${ui.root}/nonsense`);
  await expect(page.getByTestId("not-found")).toBeVisible();
});

test("figures on Overview, Topics and Brokers are those of an independent read", async ({ ui }) => {
  const { page, cluster } = ui;
  await createTopic(cluster, "figures", { partitions: 2 });
  for (let i = 0; i < 7; i++) await produce(cluster, "figures", String(i), `partition=${i % 2}`);
  const overview = await cluster.json<{
    brokers: number;
    brokers_active: number;
    partitions: number;
    under_replicated: number;
    controller: number;
  }>("/cluster");
  const topics = (await cluster.json<{ data: { name: string }[] }>("/topics")).data;
  const details = await Promise.all(topics.map(({ name }) => describeTopic(cluster, name)));
  const own = details.flatMap(({ partitions }) => partitions);
  await ui.open("");
  await expect(page.getByTestId("affected-topics")).toHaveCount(Math.sign(overview.under_replicated));
  await expect(page.getByTestId("indicator-controller")).toContainText(String(overview.controller));
  await expect(page.getByTestId("verdict-text")).toContainText(
    `all ${overview.brokers} brokers are online, ${own.length} partitions are fully replicated`,
    // "Healthy" precedes it, unless a group of another test lags.
    { ignoreCase: true },
  );
  await page.getByTestId("nav-topics").click();
  await expect(page.getByTestId("topic-figures-records")).toHaveText("7");
  await expect(page.getByTestId("topic-figures-partitions")).toHaveText("2");
  await expect(page.getByTestId("topic-figures-rf")).toHaveText("3");
  await page.getByTestId("nav-brokers").click();
  await expect(page.getByTestId("brokers-verdict")).toContainText(`${overview.brokers_active} of ${overview.brokers}`);
  const { data } = await cluster.json<{
    data: { id: number; epoch: number; leaders: number; replicas: number; process: { pid: number } }[];
  }>("/brokers");
  for (const broker of data) {
    await expect(page.getByTestId(`broker-${broker.id}-leaders`)).toHaveText(
      String(own.filter(({ leader }) => leader === broker.id).length),
    );
    await expect(page.getByTestId(`broker-${broker.id}-replicas`)).toHaveText(String(own.length));
    await page.getByTestId(`broker-${broker.id}-open`).click();
    const internal = broker.replicas > own.length ? `and ${broker.replicas - own.length} internal` : "";
    await expect(page.getByTestId("node-verdict")).toContainText(`Replicas${own.length}${internal}`);
    await expect(page.getByTestId(`broker-${broker.id}-epoch`)).toHaveText(broker.epoch.toLocaleString("en-US"));
    await expect(page.getByTestId(`broker-${broker.id}-pid`)).toHaveText(String(broker.process.pid));
    await expect(page.getByTestId(`broker-${broker.id}-release`)).toHaveText(/^\d+\.\d+\.\d+/);
    await page.goBack();
  }
});

test("a compacted topic shows the same backlog and reclaimed bytes as the HTTP API", async ({ ui }) => {
  const { page, cluster } = ui;
  const atMs = Date.now() - 60_000;
  const write = async (key: string, timestamp: number) => {
    const body = JSON.stringify(Array.from({ length: 50 }, () => ({ key, value: "x".repeat(100), timestamp })));
    const reply = await cluster.fetch("/topics/prices/records", json("POST", body));
    expect(reply.ok, await reply.text()).toBe(true);
  };
  const set = async (name: string, value: string) =>
    expect((await cluster.fetch("/topics/prices/config", json("PATCH", { [name]: value }))).status).toBe(200);
  const config = { "cleanup.policy": "compact", "segment.ms": "1000", "min.cleanable.dirty.ratio": "0.9" };
  await createTopic(cluster, "prices", { config });
  await write("tea", atMs);
  await ui.open("/topics/prices?tab=config");
  await expect(page.getByTestId("compaction-newest")).toBeVisible();
  await write("rum", atMs + 2_000);
  // A config change triggers an immediate compaction check.
  await set("min.cleanable.dirty.ratio", "0.8");
  await expect(page.getByTestId("compaction-last")).toContainText("ago", { timeout: 30_000 });
  await expect(page.getByTestId("compaction-newest")).toHaveCount(0);
  const { compaction } = await cluster.json<{ compaction: { won_bytes: number } }>("/topics/prices");
  expect(compaction.won_bytes).toBeGreaterThan(4_000);
  await expect(page.getByTestId("compaction-won")).toHaveText(/^[4-7](?:\.\d)? kB$/);
  await expect(page.getByTestId("compaction-dirty")).toHaveText("0 %");
  await set("min.cleanable.dirty.ratio", "1");
  await write("gin", atMs + 4_000);
  await set("delete.retention.ms", "1000");
  await expect(page.getByTestId("compaction-dirty")).toHaveText(/^9\d %$/);
  await createTopic(cluster, "uncompacted");
  await ui.open("/topics/uncompacted?tab=config");
  await expect(page.getByTestId("topic-size")).toHaveText("0 B");
  await expect(page.getByTestId("topic-compaction")).toHaveCount(0);
});

test("config changes on the page are visible over HTTP, and vice versa", async ({ ui }) => {
  const { page, cluster } = ui;
  await createTopic(cluster, "configured");
  await ui.open("/topics/configured?tab=config");
  await page.getByTestId("config-retention.ms-edit").click();
  await page.getByTestId("config-value").fill("3600000");
  await page.getByTestId("config-save").click();
  await expect(page.getByTestId("config-retention.ms-value")).toContainText(/3,?600,?000|1 h/);
  expect((await cluster.json<{ config: object }>("/topics/configured")).config).toEqual({ "retention.ms": "3600000" });
  await page.getByTestId("config-retention.ms-edit").click();
  await page.getByTestId("config-value").fill("soon");
  await expect(page.getByTestId("config-save")).toBeDisabled();
  await expect(page.getByText(/retention\.ms.*|number/i).first()).toBeVisible();
  expect((await cluster.json<{ config: object }>("/topics/configured")).config).toEqual({ "retention.ms": "3600000" });
});
