import type { ReadRecord } from "@vitrine/api";
import { expect, test } from "../../fixtures/browser/browser-cluster.ts";
import { createTopic, json } from "../../fixtures/cluster/topics.ts";

test.use({ clusterArgs: ["--brokers", "1"] });

const record = (name: string, field: string, type: unknown) => ({
  type: "record",
  name,
  fields: [{ name: field, type }],
});
const MONEY = { type: "bytes", logicalType: "decimal", precision: 10, scale: 2 };

test("a record whose schemas are in headers is listed, found and resent with its key and union branch", async ({
  ui,
}) => {
  const { page, cluster } = ui;
  const schemas = {
    key: record("Key", "customer", "long"),
    value: record("Event", "what", [record("Paid", "sum", MONEY), record("Refunded", "sum", MONEY)]),
  };
  for (const [part, schema] of Object.entries(schemas)) {
    const path = `/services/schema_registry/subjects/events-${part}/versions`;
    await cluster.fetch(path, json("POST", { schema: JSON.stringify(schema) }));
  }
  await createTopic(cluster, "events");
  const headers = { __key_schema_id: "", __value_schema_id: "" };
  const envelopes = [1001, 1002].map((customer) => ({
    key: { customer },
    value: { what: { Refunded: { sum: "12.34" } } },
    headers,
  }));
  await cluster.fetch("/topics/events/records?schema=latest&key_schema=latest", json("POST", envelopes));

  await ui.open("/topics/events?tab=messages");
  await page.getByText('{"customer":1001}').click();
  await expect(page.getByTestId("record-key")).toHaveText('{"customer":1001}');
  await expect(page.getByTestId("record-value")).toContainText('"12.34"');
  await page.getByTestId("record-again").click();
  const field = page.getByTestId("produce-value");
  await field.fill((await field.inputValue()).replace("12.34", "56.7"));
  await page.getByTestId("produce-send").click();
  await expect(page.getByTestId("produce-receipt")).toHaveAttribute("data-ok", "true");

  await ui.open(`/topics/events?tab=messages&find=${encodeURIComponent("key.customer = 1002")}`);
  await page.getByTestId("search-send").click();
  await page.getByTestId("send-records-target").selectOption("events");
  await page.getByTestId("send-records-edit").click();
  const lines = page.getByTestId("send-records-text");
  await lines.fill((await lines.inputValue()).replace("12.34", "0.01"));
  await page.getByTestId("send-records-go").click();
  await expect(page.getByTestId("send-records-status")).toHaveText("1 record written to events.");

  const { records } = await cluster.json<{ records: ReadRecord[] }>("/topics/events/records?value_format=schema");
  const stored = records[0]!.headers;
  expect(records.slice(2)).toMatchObject([
    { key_json: { customer: 1001 }, value: { what: { Refunded: { sum: "56.70" } } }, headers: stored },
    { key_json: { customer: 1002 }, value: { what: { Refunded: { sum: "0.01" } } }, headers: stored },
  ]);
});
