import { Kafka, logLevel, Partitioners } from "kafkajs";
import { expect, test } from "../../fixtures/browser/browser-cluster.ts";
import { createTopic, json } from "../../fixtures/cluster/topics.ts";

test.use({ clusterArgs: ["--brokers", "1"] });

const BIG = "9007199254740993";

test("RS3 SQL's numeric and windowed records are shown and found without a choice", async ({ ui }) => {
  test.setTimeout(120_000);
  const { page, cluster } = ui;
  const body = `
    CREATE STREAM sales (id BIGINT KEY, item STRING) WITH (KAFKA_TOPIC='sales', VALUE_FORMAT='JSON', PARTITIONS=1);
    CREATE TABLE hourly WITH (KAFKA_TOPIC='hourly', VALUE_FORMAT='KAFKA') AS
      SELECT id, COUNT(*) AS n FROM sales WINDOW TUMBLING (SIZE 1 HOUR) GROUP BY id;
    CREATE TABLE visits WITH (KAFKA_TOPIC='visits', KEY_FORMAT='AVRO') AS
      SELECT item, COUNT(*) AS n FROM sales WINDOW SESSION (1 HOUR) GROUP BY item;
    INSERT INTO sales VALUES (42, 'lamp');
    INSERT INTO sales VALUES (${BIG}, 'desk');`;
  const reply = await cluster.fetch("/sql", { method: "POST", body });
  expect(reply.status, await reply.text()).toBe(200);
  const found = await (await cluster.fetch("/topics/sales/search?filter=key%20%3D%2042")).text();
  expect(found.match(/lamp|desk/g)).toEqual(["lamp"]);

  const rows = page.getByTestId("tail-row");
  await ui.open("/topics/hourly?tab=messages");
  await expect(page.getByTestId("serdes").getByLabel("set")).toBeVisible();
  await rows.filter({ hasText: BIG }).click({ timeout: 60_000 });
  await expect(page.getByTestId("record-key")).toHaveText(BIG);
  await expect(page.getByTestId("record-window")).toContainText(":00.000");
  await expect(page.getByTestId("record-value")).toHaveText("1");
  await page.getByTestId("record-same-key").click();
  await expect(page.getByTestId("search-status")).toContainText("1 record found");

  await ui.open("/topics/visits?tab=messages");
  await rows.filter({ hasText: '"desk"' }).click({ timeout: 60_000 });
  await expect(page.getByTestId("record-key")).toHaveText("desk");
  await expect(page.getByTestId("record-window")).toContainText(" to ");
});

test("a chosen format applies to the list, search and record details, and survives a reload", async ({ ui }) => {
  const { page, cluster } = ui;
  await createTopic(cluster, "counts", { partitions: 1 });
  const base64 = (hex: string) => Buffer.from(hex, "hex").toString("base64");
  const records = ["0000000000000007", "0020000000000001"].map((value) => ({
    key_b64: base64("fffffffe"),
    value_b64: base64(value),
  }));
  await cluster.fetch("/topics/counts/records", json("POST", records));
  // The test above uses the WebSocket, so this one covers the SSE fallback.
  await page.routeWebSocket(/\/ws/, (socket) => socket.close({ code: 1011 }));
  await ui.open("/topics/counts?tab=messages");
  const rows = page.getByTestId("tail-row");
  await expect(rows.first()).toContainText("\\x00\\x07");
  await page.getByTestId("serdes").click();
  await page.getByTestId("serdes-key").selectOption("int");
  await page.getByTestId("serdes-value").selectOption("long");
  await expect(rows.last()).toContainText(BIG);

  await ui.open(`/topics/counts?tab=messages&find=${encodeURIComponent(`value = ${BIG}`)}`);
  await rows.click();
  await expect(page.getByTestId("record-key")).toHaveText("-2");
  await page.getByTestId("record-key-previous").click();
  await expect(page.getByTestId("record-value")).toHaveText("7");
  await page.getByTestId("dialog-close").click();
  await page.getByTestId("serdes").click();
  await page.getByTestId("serdes-reset").click();
  await expect(page.getByTestId("search-none")).toBeVisible();
});

test("Raw and Copy preserve line breaks, and a receipt survives following its link", async ({ ui }) => {
  const { page, cluster } = ui;
  await page.context().grantPermissions(["clipboard-read", "clipboard-write"]);
  await createTopic(cluster, "lines");
  const value = ' {\r\n\t"a": 1\n}\n';
  await ui.open("/topics/lines?tab=produce");
  await page.getByTestId("produce-kind-base64").click();
  await page.getByTestId("produce-value").fill(btoa(value));
  await page.getByTestId("produce-send").click();
  await page.getByTestId("receipt-offset").click();
  await page.getByRole("button", { name: "Copy value" }).click();
  await expect.poll(() => page.evaluate("navigator.clipboard.readText()")).toBe(value);
  await page.getByRole("button", { name: "Raw", exact: true }).click();
  await expect.poll(() => page.getByTestId("record-value").textContent()).toBe(value);
  await page.getByTestId("dialog-close").click();
  await page.getByTestId("tab-produce").click();
  await expect(page.getByTestId("produce-receipt")).toHaveCount(1);
});

test("a long topic name is shown in full at 1280 px", async ({ ui }) => {
  const name = "payments.eu-west.settlement-events.v2";
  await createTopic(ui.cluster, name);
  await ui.page.setViewportSize({ width: 1280, height: 800 });
  await ui.open("/topics");
  const link = ui.page.getByTestId(`topic-${name}`).getByRole("link");
  await expect
    .poll(() => link.evaluate((box: { scrollWidth: number; clientWidth: number }) => box.scrollWidth - box.clientWidth))
    .toBe(0);
});

test("binary headers are readable", async ({ ui }) => {
  const headers = { "kafka_dlt-original-partition": "\0\0\0\x02", flag: "\x01" };
  await createTopic(ui.cluster, "spring");
  await ui.cluster.json("/topics/spring/records", json("POST", { headers, value: 1 }));
  await ui.open("/topics/spring?tab=messages");
  await ui.page.getByTestId("tail-row").click();
  await expect(ui.page.getByTestId("record-headers").locator("dd")).toHaveText(["2 int32", "\\x01"]);
});

test("PB78 a topic's page explains that its records with timestamps in seconds are gone", async ({ ui }) => {
  const { page, cluster } = ui;
  await createTopic(cluster, "seconds");
  // Only a Kafka client's records expire by their timestamps.
  const kafka = new Kafka({ brokers: [cluster.bootstrapServers], logLevel: logLevel.NOTHING });
  const producer = kafka.producer({ createPartitioner: Partitioners.DefaultPartitioner });
  await producer.connect();
  await producer.send({ topic: "seconds", messages: [{ timestamp: "1700000000", value: "1" }] });
  await producer.disconnect();
  // Retention would take up to a minute.
  await cluster.json("/topics/seconds/records", { method: "DELETE" });
  await ui.open("/topics/seconds?tab=messages");
  await expect(page.getByTestId("tail-empty")).toContainText("older ones were deleted");
  await expect(page.getByTestId("problem")).toContainText(/have been deleted.*send the records again/);
  // A correct record from the same client could clear the problem.
  await cluster.json("/topics/seconds/values", { method: "POST", body: "2", headers: { "user-agent": "other" } });
  await expect(page.getByTestId("problem")).toContainText("or has already");
});
