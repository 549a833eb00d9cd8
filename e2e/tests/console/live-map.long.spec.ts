import { expect, test, untilIsr } from "../../fixtures/browser/browser-cluster.ts";
import { createTopic, describeTopic, json, produce } from "../../fixtures/cluster/topics.ts";

test("the live map shows leader changes after a kill, with their count, duration and loss report", async ({ ui }) => {
  const { page, cluster } = ui;
  await createTopic(cluster, "mapped", { partitions: 12 });
  await untilIsr(cluster, "mapped", 3);
  for (let partition = 0; partition < 12; partition++)
    await produce(cluster, "mapped", "kept", `partition=${partition}`);
  const leaders = async () => (await describeTopic(cluster, "mapped")).partitions.map(({ leader }) => leader);
  const ledBy = (all: readonly number[], broker: number) => String(all.filter((leader) => leader === broker).length);

  await ui.open("?view=map&q=mapped");
  const before = await leaders();
  const victim = before[0]!;
  for (const broker of [1, 2, 3])
    await expect(page.getByTestId(`map-broker-${broker}-leads`)).toHaveText(ledBy(before, broker));
  // Without the partitions of internal topics, which the map hides.
  const { data } = await cluster.json<{ data: { name: string }[] }>("/topics?limit=1000");
  let moved = 0;
  for (const { name } of data)
    moved += (await describeTopic(cluster, name)).partitions.filter(({ leader }) => leader === victim).length;

  await ui.runProcessAction(`broker-${victim}`, "kill");
  await expect(page.getByTestId(`map-broker-${victim}-leads`)).toHaveText("0");
  await expect(page.getByTestId("live-map-headline")).toHaveText("12 of 36 replicas are offline");
  const summary = new RegExp(`: ${moved} leaders? moved( in about [\\d.]+ m?s)?\\.No loss was detected`);
  await expect(page.getByTestId("live-map-departure")).toHaveText(summary);
  const after = await leaders();
  for (const broker of [1, 2, 3])
    await expect(page.getByTestId(`map-broker-${broker}-leads`)).toHaveText(ledBy(after, broker));
  for (const { partition, high_watermark: end } of (await describeTopic(cluster, "mapped")).partitions)
    expect([partition, end]).toEqual([partition, 1]);

  // The table matches the diagram.
  await page.getByTestId("live-map-as-table").click();
  await expect(page.getByTestId("partition-mapped-0-leader")).toHaveText(String(after[0]));
  await ui.runProcessAction(`broker-${victim}`, "restart");
  await untilIsr(cluster, "mapped", 3);
});

test("the map opens on a written topic, and moves up another one only when the user asks", async ({ ui }) => {
  const { page, cluster } = ui;
  await createTopic(cluster, "ranked-idle", { partitions: 40 });
  for (const topic of ["ranked-later", "ranked-written"]) await createTopic(cluster, topic, { partitions: 1 });
  const firstRows = async () =>
    (await page.locator("[data-row]").evaluateAll((rows) => rows.map((row) => row.getAttribute("data-row")))).slice(
      0,
      2,
    );
  await ui.open("?view=map&q=ranked&as=table");
  await expect.poll(firstRows).toEqual(["ranked-idle/0", "ranked-idle/1"]);
  await produce(cluster, "ranked-written", "first");
  await expect(page.getByTestId("live-map-sort")).toContainText("Move up 1 topic");

  await page.reload();
  await expect.poll(firstRows).toEqual(["ranked-written/0", "ranked-idle/0"]);
  await produce(cluster, "ranked-later", "second");
  await expect(page.getByTestId("live-map-sort")).toContainText("Move up 1 topic");
  expect(await firstRows()).toEqual(["ranked-written/0", "ranked-idle/0"]);
  await page.getByTestId("live-map-sort").click();
  await expect.poll(async () => new Set(await firstRows())).toEqual(new Set(["ranked-later/0", "ranked-written/0"]));
});

test("the map's former addresses keep their parameters, and a filtered map shows its topics' groups", async ({
  ui,
}) => {
  const { page, cluster } = ui;
  for (const topic of ["invoices", "parcels"]) {
    await createTopic(cluster, topic, { partitions: 1 });
    await cluster.json(`/groups/${topic}-reader/offsets`, json("PUT", { [topic]: { 0: 0 } }));
  }
  for (const [path, q] of [
    ["/live?q=invoices&as=table", "invoices"],
    ["/topics/parcels?tab=map&as=table", "parcels"],
  ]) {
    await ui.open(path);
    await expect(page.getByTestId(`lane-${q}/0`)).toBeVisible();
    await expect(page.getByTestId("live-map").getByRole("link", { name: /-reader$/ })).toHaveText([`${q}-reader`]);
    const { pathname, searchParams } = new URL(page.url());
    expect([pathname, Object.fromEntries(searchParams)]).toEqual([ui.root, { view: "map", as: "table", q }]);
  }
  await ui.open("/live?at=-1s");
  await expect(page.getByTestId("live-map")).toBeVisible();
  await expect(page.getByTestId("past-band")).toBeVisible();
});

test("without a quorum the map says so and counts no dead leaders, and each kill links to the state after it", async ({
  ui,
}) => {
  const { page, cluster } = ui;
  await createTopic(cluster, "stranded", { assignments: { 0: [2, 3, 1] } });
  await ui.open("?view=map&q=stranded");
  await cluster.control("/brokers/2/kill");
  await expect(page.getByTestId("map-broker-3-leads")).toHaveText("1");
  await cluster.control("/brokers/3/kill");
  await expect(page.getByTestId("outage-banner")).toBeVisible();
  await expect(page.getByTestId("map-broker-3-leads")).toHaveText("0");

  for (const [broker, state] of [
    [2, /broker 2 (is|has been) (fenced|down)/i],
    [3, /No controller quorum/],
  ] as const) {
    await ui.open(`/events?type=process&node=${broker}`);
    await page.getByTestId("event-row").filter({ hasText: "SIGKILL" }).first().click();
    await page.getByRole("link", { name: "View the cluster just after this event" }).click();
    await expect(page.getByTestId("past-band")).toBeVisible();
    await expect(page.getByTestId("verdict-text")).toContainText(state);
  }
});
