import { expect, test } from "../../fixtures/browser/browser-cluster.ts";
import { json } from "../../fixtures/cluster/topics.ts";

test.use({ clusterArgs: ["--brokers", "1"] });

const order = (...names: readonly string[]) =>
  JSON.stringify({ type: "record", name: "Order", fields: names.map((name) => ({ name, type: "string" })) });

test("schema versions are compared, a new one is checked before registration, and records are decoded with it", async ({
  ui,
}) => {
  const { page, cluster } = ui;
  const registry = "/services/schema_registry";
  const register = (schema: string) =>
    cluster.fetch(`${registry}/subjects/shop-value/versions`, json("POST", { schema }));
  expect((await register(order("id", "note"))).status).toBe(200);
  expect((await register(order("id"))).status).toBe(200);

  await ui.open("/schemas");
  await page.getByTestId("schema-shop-value").click();
  await expect(page.getByTestId("schema-versions")).toHaveText("2");
  await expect(page.getByTestId("schema-removed")).toContainText([`"name": "note"`]);

  const draft = page.getByTestId("schema-draft");
  await expect(page.getByTestId("schema-register")).toBeDisabled();
  await draft.fill(order("id", "more"));
  await page.getByTestId("schema-check").click();
  await expect(page.getByTestId("schema-verdict")).toHaveText("Incompatible");
  await expect(page.getByTestId("schema-reasons")).toContainText("the reader's field more is missing from the writer");
  await expect(page.getByTestId("schema-register")).toBeDisabled();
  await draft.fill(order("id").replace('"string"', '"string","doc":"a name"'));
  await page.getByTestId("schema-check").click();
  await expect(page.getByTestId("schema-verdict")).toHaveText("Compatible");
  await page.getByTestId("schema-register").click();
  await expect(page.getByTestId("schema-versions")).toHaveText("3");

  await cluster.fetch("/topics/shop/values?schema=latest&partition=0", json("POST", { id: "seven" }));
  await cluster.fetch("/topics/shop/values?partition=0", { method: "POST", body: "\0\0\0\0cabc" });
  await ui.open("/topics/shop?tab=messages&from=earliest");
  await expect(page.getByTestId("tail-row").first()).toContainText('{"id":"seven"}');
  await page.getByTestId("tail-filter").fill("value.id = seven");
  await expect(page.getByTestId("tail-row")).toHaveCount(1);
  await page.getByTestId("tail-search").click();
  await expect(page.getByTestId("tail-row")).toContainText(['{"id":"seven"}']);
  await page.getByTestId("tail-row").click();
  await expect(page.getByTestId("record-schema")).toHaveText(/^Decoded as Order: shop-value, version 3, ID \d+$/);
  await expect(page.getByTestId("record-value")).toContainText('"seven"');
  await ui.open("/topics/shop?tab=messages&record=0:1");
  await expect(page.getByTestId("record-schema-fault")).toContainText("the schema 99");

  await ui.open("/topics/_schemas");
  await ui.choose("topic-menu", "delete-topic");
  await page.getByTestId("delete-topic-typed").fill("_schemas");
  await expect(page.getByText("vitrine topics delete _schemas --force")).toBeVisible();
  await expect(page.getByTestId("delete-topic-confirm")).toBeDisabled();
});
