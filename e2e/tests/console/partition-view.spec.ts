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
function itemsOn(picture: Locator): Promise<string[]> {
  return picture
    .getByRole("option")
    .evaluateAll((items) => items.map((item) => `${item.getAttribute("data-from")} ${item.getAttribute("data-look")}`));
}

/** The picture has the records that the read API returns, which does not use the picture's route. */
async function expectRecordsOfApi(picture: Locator, cluster: RunningCluster, topic: string, isolation: string) {
  const { records } = await cluster.json<{ records: { offset: number; key: string }[] }>(
    `/topics/${topic}/partitions/0/records?offset=earliest&isolation=${isolation}`,
  );
  const looks = ["record", "tombstone", ...(isolation === "uncommitted" ? ["aborted", "open"] : [])];
  const labels = await picture
    .locator(looks.map((look) => `[role=option][data-look=${look}]`).join())
    .evaluateAll((items) => items.map((item) => item.getAttribute("aria-label")!.split(".")[0]));
  expect(labels).toEqual(records.map(({ key, offset }) => `${key}, offset ${offset}`));
}

test("the picture follows a log through a compaction, an aborted transaction and a deletion", async ({ ui }) => {
  const { page, cluster } = ui;
  const topic = "accounts";
  const config = { "cleanup.policy": "compact,delete", "segment.ms": "600000", "min.cleanable.dirty.ratio": "0.01" };
  await createTopic(cluster, topic, { config });
  const messages = (keys: string, timestampMs = Date.now()) =>
    keys.split(" ").map((key) => ({ key, value: `{"of":"${key}"}`, timestamp: String(timestampMs) }));
  await using producer = await producerOf(cluster);
  await ui.open(`/topics/${topic}`);
  const picture = page.getByTestId("log-0");
  const expectItems = (items: string) => expect.poll(async () => (await itemsOn(picture)).join(", ")).toBe(items);
  await expect(picture).toContainText("No records");

  const old = messages("ann bob ann ann bob", Date.now() - 3_600_000);
  await producer.send({ topic, messages: old, compression: CompressionTypes.GZIP });
  await expectItems("0 record, 1 record, 2 record, 3 record, 4 record");
  await expectRecordsOfApi(picture, cluster, topic, "committed");
  await picture.getByRole("option", { name: "bob, offset 1" }).hover();
  await expect(page.getByTestId("log-card")).toContainText(/5 records, \d+ B, gzip/);
  await page.mouse.move(0, 0);

  // Its timestamp rolls the segment, which can then be compacted.
  await producer.send({ topic, messages: [{ key: "cy", value: null }] });
  await expectItems("0 gap, 3 record, 4 record, 5 tombstone");
  await expectRecordsOfApi(picture, cluster, topic, "committed");

  await using writer = await producerOf(cluster, { transactionalId: "till", idempotent: true, maxInFlightRequests: 1 });
  const aborted = await writer.transaction();
  await aborted.send({ topic, messages: messages("dee eve") });
  await expectItems("0 gap, 3 record, 4 record, 5 tombstone, 6 open, 7 open");
  await expect(picture.getByTestId("log-stable")).toBeVisible();
  await aborted.abort();
  const committed = await writer.transaction();
  await committed.send({ topic, messages: messages("fay") });
  await committed.commit();
  await expectItems("0 gap, 3 record, 4 record, 5 tombstone, 6 aborted, 7 aborted, 8 abort, 9 record, 10 commit");
  await expectRecordsOfApi(picture, cluster, topic, "committed");
  await expectRecordsOfApi(picture, cluster, topic, "uncommitted");
  const described = await cluster.json<BatchesReply>(`/topics/${topic}/partitions/0/batches`);
  await expect(picture.getByTestId("log-end")).toHaveAttribute("data-offset", String(described.high_watermark));

  await cluster.fetch("/groups/billing/offsets", json("PUT", { [topic]: { 0: 4 } }));
  await expect(picture.getByTestId("log-group-billing")).toHaveText(/^billing.*At offset 4\..*lag 7$/);
  for (const colorScheme of ["dark", "light"] as const) {
    await page.emulateMedia({ colorScheme, reducedMotion: "reduce" });
    await expect(page.locator("html")).toHaveAttribute("data-theme", colorScheme);
    expect(await axeViolations(page)).toEqual([]);
  }

  await picture.getByRole("option", { name: "dee, offset 6" }).click();
  await expect(page.getByTestId("record-key")).toHaveText("dee");
  await expect(page.getByTestId("record-transaction")).toHaveText("Aborted");
  await page.keyboard.press("Escape");
  await expect(picture.getByRole("listbox")).toBeFocused();
  for (const key of ["ArrowLeft", "ArrowLeft", "Enter"]) await page.keyboard.press(key);
  await expect(page.getByTestId("record-offset")).toHaveText("4");
  await page.keyboard.press("Escape");

  await cluster.fetch(`/topics/${topic}/partitions/0/records?before=9`, { method: "DELETE" });
  await expectItems("9 record, 10 commit");
  await expect(picture.getByTestId("log-start")).toHaveAttribute("data-offset", "9");
  await expect(picture.getByTestId("log-group-billing")).toContainText("missed 5");

  await picture.getByRole("option", { name: "fay, offset 9" }).click();
  await page.getByTestId("record-same-key").click();
  await expect(page.getByTestId("tab-messages")).toHaveAttribute("aria-selected", "true");
});

test("only expanded partitions are read, and a picture moves through its log and traces a record", async ({ ui }) => {
  const { page, cluster } = ui;
  const topic = "wide";
  await createTopic(cluster, topic, { partitions: 20 });
  await using producer = await producerOf(cluster);
  await producer.send({ topic, messages: Array.from({ length: 300 }, () => ({ partition: 14, value: "v" })) });
  const read = new Set<string | null>();
  page.on("request", (request) => {
    if (request.url().includes("/replica-logs")) read.add(new URL(request.url()).searchParams.get("partitions"));
  });
  await ui.open(`/topics/${topic}?open=14`);
  const picture = page.getByTestId("log-14");
  const [first, last] = [picture.getByRole("option").first(), picture.getByRole("option").last()];
  await expect(last).toHaveAttribute("data-to", "300");

  const from = (await first.getAttribute("data-from"))!;
  await picture.getByTestId("log-earlier").click();
  await expect(last).toHaveAttribute("data-to", from);
  await page.reload();
  await expect(last).toHaveAttribute("data-to", from);
  await picture.getByRole("listbox").press("Home");
  await expect(first).toHaveAttribute("data-from", "0");
  await picture.getByTestId("log-to-latest").click();
  await expect(last).toHaveAttribute("data-to", "300");

  await picture.getByTestId("log-trace").click();
  await expect(picture.getByTestId("trace-state")).toHaveAttribute("data-state", "waiting");
  await produce(cluster, topic, "traced", "partition=14");
  await expect(picture.getByTestId("trace-state")).toContainText("offset 300");
  await expect(last).toHaveAttribute("data-to", "301");
  expect([...read]).toEqual(["14"]);

  await expect(page.getByTestId("partition-14")).toBeHidden();
  await page.getByTestId("log-find").fill("3");
  await page.keyboard.press("Enter");
  await expect(page.getByTestId("log-3")).toContainText("No records");
  await page.getByTestId("partition-7").click();
  await expect(page.getByTestId("log-7")).toBeVisible();
  await picture.getByTestId("log-collapse").click();
  await expect(page.getByTestId("partition-14-high-watermark")).toHaveText("301");
  await expect(picture).toBeHidden();

  await page.getByTestId("log-toggle").click();
  await ui.open(`/topics/${topic}?open=3`);
  await expect(page.getByTestId("partition-table")).toBeVisible();
  await expect(page.getByTestId("log-3")).toBeHidden();
});

test("a busy partition comes first, and is drawn as ranges without reading its records", async ({ ui }) => {
  const { page, cluster } = ui;
  const topic = "busy";
  await createTopic(cluster, topic, { partitions: 60 });
  await using producer = await producerOf(cluster);
  const messages = Array.from({ length: 500 }, () => ({ partition: 41, key: "k", value: "v" }));
  const whileWriting = (check: () => Promise<void>) =>
    expect(async () => {
      await producer.send({ topic, messages });
      await check();
    }).toPass({ intervals: [100], timeout: 30_000 });
  const soon = { timeout: 300 };
  await ui.open(`/topics/${topic}`);
  const firstLine = page.getByTestId("partition-lines").getByRole("row").nth(1);
  await whileWriting(() => expect(firstLine).toHaveAttribute("data-testid", "partition-41", soon));

  const request = page.waitForRequest(/replica-logs/);
  await firstLine.click();
  expect(new URL((await request).url()).searchParams.get("outline")).toBe("none");
  const picture = page.getByTestId("log-41");
  await whileWriting(() => expect(picture.getByTestId("log-range")).toHaveAttribute("data-from", "0", soon));
  await expect(picture.getByRole("option")).toHaveCount(0);
  await picture.getByTestId("log-show-records").click();
  await expect(picture.getByRole("option").last()).toHaveAccessibleName(/^k, offset [\d,]*[49]99\./);
});

test("a practice write asks before it adds to a topic's data, and Compact now says what it removed", async ({ ui }) => {
  const { page, cluster } = ui;
  await createTopic(cluster, "prices", { config: { "cleanup.policy": "compact", "segment.ms": "600000" } });
  await produce(cluster, "prices", "1", "key=tea");
  await ui.open("/topics/prices");
  await expect(page.getByTestId("topic-records")).toHaveText("1");
  const picture = page.getByTestId("log-0");
  await page.getByTestId("practice-key").fill("tea");
  await page.getByTestId("practice-write").click();
  await expect(page.getByTestId("practice-confirm")).toContainText("each replaces the value of its key");
  await page.getByTestId("practice-confirm-write").click();
  await expect(page.getByTestId("practice-receipt")).toContainText("The key tea selects partition 0. At offset 1");
  await page.getByTestId("practice-write").click();
  await expect.poll(() => itemsOn(picture)).toEqual(["0 record", "1 record", "2 record"]);

  await page.getByTestId("practice-compact").click();
  await page.getByTestId("practice-compact-confirm").click();
  await expect(page.getByTestId("practice-compacted")).toContainText("Compaction removed 2 records");
  await expect.poll(() => itemsOn(picture)).toEqual(["0 gap", "2 record"]);
  await expectRecordsOfApi(picture, cluster, "prices", "committed");
});
