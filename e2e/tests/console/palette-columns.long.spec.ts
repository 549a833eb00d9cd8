import { attachTo } from "../../fixtures/cluster/attached.ts";
import { expect, test } from "../../fixtures/browser/browser-cluster.ts";
import { createTopic, json } from "../../fixtures/cluster/topics.ts";

test.use({ clusterArgs: ["--brokers", "1"] });

test("the palette finds pages and commands by Kafka's terms", async ({ ui }) => {
  const { page, cluster } = ui;
  await page.context().grantPermissions(["clipboard-read", "clipboard-write"]);
  await createTopic(cluster, "found", { replication: 1 });
  await ui.open("/topics");
  await expect(page.getByTestId("topic-found")).toBeVisible();
  const run = async (typed: string, label: string) => {
    await page.keyboard.press("Control+k");
    await page.getByTestId("palette-input").fill(typed);
    await expect(page.getByTestId("palette-option").first()).toContainText(label);
    await page.keyboard.press("Enter");
    await expect(page.getByTestId("palette")).toBeHidden();
  };
  await run("bootstrap", "Copy bootstrap servers");
  await expect.poll(() => page.evaluate("navigator.clipboard.readText()")).toBe(cluster.bootstrapServers);
  for (const [typed, label, path] of [
    ["lag", "Show consumer lag", "/groups?sort=-lag"],
    ["audit", "Audit log", "/actions"],
    ["produce", "Produce to found", "/topics/found?tab=produce"],
    ["consumer", "Consumer groups", "/groups"],
    ["registry", "Schemas", "/schemas"],
    ["consume found", "Browse messages of found", "/topics/found?tab=messages"],
    ["kraft", "Quorum", "/quorum"],
  ] as const) {
    await run(typed, label);
    await expect(page).toHaveURL(`${cluster.url}${ui.root}${path}`);
  }
});

test("JSON fields become columns, also beyond a short preview, and stay in the URL", async ({ ui }) => {
  const { page, cluster } = ui;
  await createTopic(cluster, "with-fields", { replication: 1 });
  const order = (padding: number) => `{"n":9223372036854775807,"pad":"${"x".repeat(padding)}","to":{"city":"<b>Oslo"}}`;
  const values = [order(2_000), "not JSON", order(20_000)];
  await cluster.fetch(
    "/topics/with-fields/records",
    json(
      "POST",
      values.map((value, id) => ({ key: { id }, value_text: value })),
    ),
  );
  await ui.open("/topics/with-fields?tab=messages");
  await page.getByTestId("columns").click();
  for (const field of ["value.to.city", "value.n", "key.id"]) {
    await page.getByLabel(field).click();
    await expect(page.getByLabel(field)).toBeChecked();
  }
  expect(new URL(page.url()).searchParams.get("cols")).toBe("value.to.city,value.n,key.id");
  await page.reload();
  const cells = (field: string) => page.locator(`[role=cell][data-column='${field}']`);
  await expect(cells("value.n")).toHaveText(["9223372036854775807", "", "9223372036854775807"]);
  await expect(cells("value.to.city")).toHaveText(["<b>Oslo", "", "truncated"]);
  await page.getByTestId("tail-filter").fill("key.id > 0");
  await page.getByTestId("tail-search").click();
  await expect(cells("key.id")).toHaveText(["2", "1"]);
});

test("an unnamed cluster is called local, unless it is attached", async ({ ui }) => {
  const { page, cluster } = ui;
  await ui.open();
  await expect(page.getByTestId("cluster-name")).toHaveText("local");
  const attached = await attachTo(cluster.bootstrapServers);
  try {
    await page.goto(attached.url);
    await expect(page.getByTestId("cluster-name")).toHaveText("attached");
    // The page may still be loading its charts, which would fail once its server has stopped.
    await page.goto("about:blank");
  } finally {
    await attached.stop();
  }
});
