import { expect, test } from "../../fixtures/browser/browser-cluster.ts";
import { json } from "../../fixtures/cluster/topics.ts";

// An empty cluster of its own.
test.use({ clusterArgs: ["--brokers", "1"] });

test("internal topics keep the onboarding, a query is listed once, and the palette finds each kind of resource", async ({
  ui,
}) => {
  const { page, cluster } = ui;
  const post = async (path: string, body: object) =>
    expect((await cluster.fetch(path, json("POST", body))).ok).toBe(true);
  const config = { "connector.class": "DatagenConnector", "kafka.topic": "people", quickstart: "users" };
  await post("/services/connect/connectors", { name: "generator", config, initial_state: "STOPPED" });
  await post("/services/schema_registry/subjects/invoice/versions", { schema: '"int"' });
  await ui.open();
  await expect(page.locator("main")).toContainText(/0 topics, 0 partitions, and \d+ internal topics/);
  await expect(page.getByTestId("first-topic")).toBeVisible();

  await post("/sql", { sql: "CREATE STREAM visits (n INT) WITH (KAFKA_TOPIC='v', VALUE_FORMAT='JSON', PARTITIONS=1)" });
  await post("/sql", { sql: "CREATE STREAM copied AS SELECT * FROM visits" });
  await ui.open("/groups?internal=1");
  await expect(page.getByTestId("group-table")).toContainText("CSAS_COPIED");
  await page.getByTestId("group-internal").click();
  await expect(page.getByTestId("no-groups")).toContainText("No consumer groups yet");
  await page.getByTestId("nav-streams").click();
  await expect(page.locator("main")).toContainText("The applications that run SQL queries are shown under SQL");
  await expect(page.getByTestId("no-streams")).toBeVisible();

  await expect
    .poll(async () => (await cluster.fetch("/cluster/flow")).text())
    .toMatch(/connector:generator.*query:CSAS/s);
  for (const [typed, kind, url] of [
    ["generator", "connector", /connectors\?connector=generator$/],
    ["invoice", "schema subject", /schemas\/invoice$/],
    ["visits", "SQL stream", /sql\?/],
    ["csas_copied", "SQL query", /query=CSAS_COPIED/],
    ["_schemas", "internal topic", /topics\/_schemas$/],
  ] as const) {
    await ui.open("/settings");
    await page.getByTestId("palette-open").click();
    await page.getByTestId("palette-input").fill(typed);
    await page.getByRole("option", { name: new RegExp(`^${typed}\\S* ${kind}$`, "i") }).click();
    await expect(page).toHaveURL(url);
    await expect(page.getByTestId("palette")).toBeHidden();
  }
});
