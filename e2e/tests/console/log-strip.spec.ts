import type { Locator } from "@playwright/test";
import type { BatchesReply } from "@vitrine/api";
import { CompressionTypes, Kafka, logLevel, Partitioners, type ProducerConfig } from "kafkajs";
import { axeViolations } from "../../fixtures/browser/axe.ts";
import { expect, test } from "../../fixtures/browser/browser-cluster.ts";
import type { RunningCluster } from "../../fixtures/cluster/cluster.ts";
import { createTopic, json, produce } from "../../fixtures/cluster/topics.ts";

test.use({ clusterOptions: { args: ["--brokers", "1"], env: { VITRINE_SET_LOG_CLEANER_BACKOFF_MS: "200" } } });

async function producerOf(cluster: RunningCluster, config: ProducerConfig = {}) {
  const retry = { initialRetryTime: 100, retries: 30 };
  const kafka = new Kafka({ brokers: cluster.bootstrapServers.split(","), logLevel: logLevel.NOTHING, retry });
  const producer = kafka.producer({ createPartitioner: Partitioners.DefaultPartitioner, ...config });
  await producer.connect();
  return Object.assign(producer, { [Symbol.asyncDispose]: () => producer.disconnect() });
}

/** Each item as "OFFSET LOOK". */
function itemsOn(strip: Locator): Promise<string[]> {
  return strip
    .getByRole("option")
    .evaluateAll((items) => items.map((item) => `${item.getAttribute("data-from")} ${item.getAttribute("data-look")}`));
}

/** The strip has the records that the read API returns, which does not use the strip's route. */
async function expectRecordsOfApi(strip: Locator, cluster: RunningCluster, topic: string, isolation: string) {
  const { records } = await cluster.json<{ records: { offset: number; key: string }[] }>(
    `/topics/${topic}/partitions/0/records?offset=earliest&isolation=${isolation}`,
  );
  const looks = ["record", "tombstone", ...(isolation === "uncommitted" ? ["aborted", "open"] : [])];
  const labels = await strip
    .locator(looks.map((look) => `[role=option][data-look=${look}]`).join())
    .evaluateAll((items) => items.map((item) => item.getAttribute("aria-label")!.split(".")[0]));
  expect(labels).toEqual(records.map(({ key, offset }) => `${key}, offset ${offset}`));
}

test("the strip follows a log through a compaction, an aborted transaction and a deletion", async ({ ui }) => {
  const { page, cluster } = ui;
  const topic = "accounts";
  const config = { "cleanup.policy": "compact,delete", "segment.ms": "600000", "min.cleanable.dirty.ratio": "0.01" };
  await createTopic(cluster, topic, { config });
  const messages = (keys: string, timestampMs = Date.now()) =>
    keys.split(" ").map((key) => ({ key, value: `{"of":"${key}"}`, timestamp: String(timestampMs) }));
  await using producer = await producerOf(cluster);
  await ui.open(`/topics/${topic}`);
  const strip = page.getByTestId("log-0");
  const expectItems = (items: string) => expect.poll(async () => (await itemsOn(strip)).join(", ")).toBe(items);
  await expect(strip).toContainText("No records");

  const old = messages("ann bob ann ann bob", Date.now() - 3_600_000);
  await producer.send({ topic, messages: old, compression: CompressionTypes.GZIP });
  await expectItems("0 record, 1 record, 2 record, 3 record, 4 record");
  await expectRecordsOfApi(strip, cluster, topic, "committed");
  await expect(strip.getByTestId("log-batch")).toHaveText(["0 gzip"]);

  // Its timestamp rolls the segment, which can then be compacted.
  await producer.send({ topic, messages: [{ key: "cy", value: null }] });
  await expectItems("0 gap, 3 record, 4 record, 5 tombstone");
  await expectRecordsOfApi(strip, cluster, topic, "committed");

  await using writer = await producerOf(cluster, { transactionalId: "till", idempotent: true, maxInFlightRequests: 1 });
  const aborted = await writer.transaction();
  await aborted.send({ topic, messages: messages("dee eve") });
  await expectItems("0 gap, 3 record, 4 record, 5 tombstone, 6 open, 7 open");
  await expect(strip.getByTestId("log-stable")).toBeVisible();
  await aborted.abort();
  const committed = await writer.transaction();
  await committed.send({ topic, messages: messages("fay") });
  await committed.commit();
  await expectItems("0 gap, 3 record, 4 record, 5 tombstone, 6 aborted, 7 aborted, 8 abort, 9 record, 10 commit");
  await expectRecordsOfApi(strip, cluster, topic, "committed");
  await expectRecordsOfApi(strip, cluster, topic, "uncommitted");
  const described = await cluster.json<BatchesReply>(`/topics/${topic}/partitions/0/batches`);
  await expect(strip.getByTestId("log-batch")).toHaveCount(described.batches.length);
  await expect(strip.getByTestId("log-end")).toHaveAttribute("data-offset", String(described.high_watermark));

  await cluster.fetch("/groups/billing/offsets", json("PUT", { [topic]: { 0: 4 } }));
  await expect(strip.getByTestId("log-group-billing")).toHaveText(/billing\s*lag 7/);
  for (const colorScheme of ["dark", "light"] as const) {
    await page.emulateMedia({ colorScheme, reducedMotion: "reduce" });
    await expect(page.locator("html")).toHaveAttribute("data-theme", colorScheme);
    expect(await axeViolations(page)).toEqual([]);
  }

  await strip.getByRole("option", { name: "dee, offset 6" }).click();
  await expect(page.getByTestId("record-key")).toHaveText("dee");
  await expect(page.getByTestId("record-transaction")).toHaveText("Aborted");
  await page.keyboard.press("Escape");
  await expect(strip.getByRole("listbox")).toBeFocused();
  for (const key of ["ArrowLeft", "ArrowLeft", "Enter"]) await page.keyboard.press(key);
  await expect(page.getByTestId("record-offset")).toHaveText("4");
  await page.keyboard.press("Escape");

  await cluster.fetch(`/topics/${topic}/partitions/0/records?before=9`, { method: "DELETE" });
  await expectItems("9 record, 10 commit");
  await expect(strip.getByTestId("log-start")).toHaveAttribute("data-offset", "9");
  await expect(strip.getByTestId("log-group-billing")).toContainText("missed 5");

  await strip.getByRole("option", { name: "fay, offset 9" }).click();
  await page.getByTestId("record-same-key").click();
  await expect(page.getByTestId("tab-messages")).toHaveAttribute("aria-selected", "true");
});

test("only the drawn partitions are read, and a strip moves through its log and traces a record", async ({ ui }) => {
  const { page, cluster } = ui;
  const topic = "wide";
  await createTopic(cluster, topic, { partitions: 20 });
  await using producer = await producerOf(cluster);
  await producer.send({ topic, messages: Array.from({ length: 300 }, () => ({ partition: 14, value: "v" })) });
  const read = new Set<number>();
  page.on("request", (request) => {
    const partition = /\/partitions\/(\d+)\/batches/.exec(request.url())?.[1];
    if (partition !== undefined) read.add(Number(partition));
  });
  await ui.open(`/topics/${topic}?strips=14`);
  const strip = page.getByTestId("log-14");
  const [first, last] = [strip.getByRole("option").first(), strip.getByRole("option").last()];
  await expect(last).toHaveAttribute("data-to", "300");

  const from = (await first.getAttribute("data-from"))!;
  await strip.getByTestId("log-earlier").click();
  await expect(last).toHaveAttribute("data-to", from);
  await page.reload();
  await expect(last).toHaveAttribute("data-to", from);
  await strip.getByRole("listbox").press("Home");
  await expect(first).toHaveAttribute("data-from", "0");
  await strip.getByTestId("log-to-latest").click();
  await expect(last).toHaveAttribute("data-to", "300");

  await strip.getByTestId("log-trace").click();
  await expect(strip.getByTestId("trace-state")).toHaveAttribute("data-state", "waiting");
  await produce(cluster, topic, "traced", "partition=14");
  await expect(strip.getByTestId("trace-state")).toContainText("offset 300");
  await expect(last).toHaveAttribute("data-to", "301");
  expect(Math.min(...read)).toBe(14);

  await page.getByTestId("log-first").fill("3");
  await page.keyboard.press("Enter");
  await expect(page.getByTestId("log-3")).toContainText("No records");
  await page.getByTestId("log-toggle").click();
  await page.reload();
  await expect(page.getByTestId("log-toggle")).toHaveText("Show");
  await expect(page.getByTestId("log-3")).toBeHidden();
});
