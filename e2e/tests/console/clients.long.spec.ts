import { connect } from "node:net";
import { Admin } from "@platformatic/kafka";
import { Kafka, logLevel } from "kafkajs";
import { ClientConnection } from "@vitrine/kafka-connections";
import { ApiKey, newGetTelemetrySubscriptionsRequest, newPushTelemetryRequest } from "@vitrine/protocol/types";
import { subscribeToClientMetrics } from "../../references/clients/kafka-requests.ts";
import { expect, numberIn, test } from "../../fixtures/browser/browser-cluster.ts";
import { waitFor } from "../../fixtures/cluster/cluster.ts";
import { createTopic, describeTopic } from "../../fixtures/cluster/topics.ts";

const kafkaOf = (bootstrapServers: string, clientId: string) =>
  new Kafka({ clientId, brokers: bootstrapServers.split(","), logLevel: logLevel.NOTHING });

test("an idempotent kafkajs producer is shown with its connection, rate, producer id, epoch and last sequence", async ({
  ui,
}) => {
  const { page, cluster } = ui;
  await createTopic(cluster, "exactly", { partitions: 2 });
  const producer = kafkaOf(cluster.bootstrapServers, "till-42").producer({ idempotent: true, maxInFlightRequests: 1 });
  await producer.connect();
  const send = () =>
    producer.send({
      topic: "exactly",
      acks: -1,
      messages: [
        { partition: 1, value: "a" },
        { partition: 1, value: "b" },
      ],
    });
  for (let i = 0; i < 5; i++) await send();

  await ui.open("/clients?q=till-42");
  const row = page.getByTestId("client-table").locator("[data-row]").first();
  await expect(row).toContainText("till-42");
  await expect(row).toContainText("127.0.0.1:");
  const { leader } = (await describeTopic(cluster, "exactly")).partitions[1]!;
  await page.getByTestId("client-filter-broker").selectOption(String(leader));
  await expect(page.getByTestId("client-table").locator("[data-row]")).toHaveCount(1);
  await expect(row).toContainText("Produce");
  await row.click();
  await expect(page.getByTestId("client-drawer")).toContainText(`broker ${leader}`);
  await expect(page.getByTestId("flow-downstream")).toContainText("exactly");
  await page.reload();
  await ui.live();
  await expect(page.getByTestId("client-drawer")).toContainText("till-42");
  await page.getByTestId("dialog-close").click();

  await ui.open("/topics/exactly?as=table");
  await page.getByTestId("partition-0").click();
  await expect(page.getByTestId("producer-none")).toBeVisible();
  await page.getByTestId("dialog-close").click();
  await page.getByTestId("partition-1").click();
  const producers = page.getByTestId("producer-table").locator("[data-row]");
  await expect(producers).toHaveCount(1);
  const id = (await producers.first().getAttribute("data-row"))!;
  const cell = (name: string) => page.getByTestId(`producer-${id}-${name}`);
  await expect(cell("epoch")).toHaveText("0");
  // The partition's ten records have the sequences 0 to 9.
  await expect(cell("sequence")).toHaveText("9");
  await expect(cell("offset")).toHaveText("9");
  await send();
  await expect(cell("sequence")).toHaveText("11");
  const { high_watermark } = (await describeTopic(cluster, "exactly")).partitions[1]!;
  await expect.poll(async () => numberIn(await cell("offset").textContent())).toBe(high_watermark! - 1);

  // The new leader recovers the producer's state from the log.
  expect((await cluster.control(`/brokers/${leader}/kill`)).status).toBe(200);
  await waitFor(async () => (await describeTopic(cluster, "exactly")).partitions[1]!.leader !== leader, {
    what: "the election",
  });
  await send();
  await expect(cell("sequence")).toHaveText("13");
  await producer.disconnect();
  expect((await cluster.control(`/brokers/${leader}/restart`)).status).toBe(200);
  await ui.open("/clients?q=till-42");
  await expect(page.getByTestId("client-table")).toBeHidden();
});

test("HTTP writers are listed by name, with their topics", async ({ ui }) => {
  await ui.cluster.fetch("/topics/named-writes", { method: "PUT" });
  const headers = { "content-type": "application/json", "user-agent": "checkout/1.2" };
  const written = await ui.cluster.fetch("/topics/named-writes/records", {
    method: "POST",
    headers,
    body: '{"value":1}',
  });
  expect(written.status).toBe(201);
  await ui.open("/clients");
  await expect(ui.page.getByTestId("http-writers")).toContainText(/checkout \(HTTP\)\s*named-writes/);
  await ui.page.getByTestId("client-search").fill("another");
  await expect(ui.page.getByTestId("http-writers")).toBeHidden();
});

test("clients are shown with their software name and version, or a note that they sent none", async ({ ui }) => {
  const { page, cluster } = ui;
  const identified = new Admin({ clientId: "teller", bootstrapBrokers: cluster.bootstrapServers.split(",") });
  await identified.metadata({ topics: [] });
  const silent = kafkaOf(cluster.bootstrapServers, "silent").admin();
  await silent.connect();
  await ui.open("/clients?q=platformatic");
  const rows = page.getByTestId("client-table").locator("[data-row]");
  await expect(rows.first()).toContainText("teller");
  // Name and version as ApiVersions carries them (KIP-511).
  await expect(rows.first()).toContainText(/platformatic-kafka \d+\.\d+\.\d+/);
  await page.getByTestId("client-search").fill("silent");
  await expect(rows.first()).toContainText("not reported");
  // HTTP requests reach the brokers through the gateway, which identifies itself too.
  expect((await cluster.fetch("/groups")).status).toBe(200);
  await page.getByTestId("client-search").fill("vitrine-http");
  await expect(rows.first()).toContainText(/vitrine-http \d+\.\d+\.\d+/);
  await ui.open("/clients");
  await expect(page.getByTestId("client-teller")).toBeVisible();
  await expect(page.getByTestId("client-vitrine-http")).toBeHidden();
  await page.getByTestId("client-filter-internal").click();
  await page.getByTestId("client-vitrine-http").click();
  await expect(page.getByTestId("client-count")).toHaveText(/connections? of vitrine-http/);
  await identified.close();
  await silent.disconnect();
});

test("a request with an unsupported version is shown as rejected, with the client's name", async ({ ui }) => {
  const { page, cluster } = ui;
  const [host, port] = cluster.ready.brokers[0]!.kafka.split(":");
  const socket = connect(Number(port), host);
  socket.on("error", () => {});
  const responded = new Promise((resolve) => socket.once("data", resolve));
  socket.write(request({ apiKey: 18, version: 0, clientId: "time-traveller" }));
  await responded;
  // A Metadata version that does not exist yet.
  socket.write(request({ apiKey: 3, version: 99, clientId: "time-traveller" }));
  await ui.open("/clients?refused=1");
  await expect(page.getByTestId("client-errors")).toContainText("time-traveller");
  await expect(page.getByTestId("client-errors")).toContainText(/version 99/);
  socket.destroy();
});

test("an oversized batch is shown with its client, and does not count as a write", async ({ ui }) => {
  const { page, cluster } = ui;
  await createTopic(cluster, "narrow", { config: { "max.message.bytes": "1000" } });
  const producer = kafkaOf(cluster.bootstrapServers, "uploader").producer();
  await producer.connect();
  const send = (bytes: number) => producer.send({ topic: "narrow", messages: [{ value: "x".repeat(bytes) }] });
  await expect(send(2_000)).rejects.toThrow();
  await ui.open("/clients?refused=1");
  await expect(page.getByTestId("client-errors")).toContainText(
    /1 time.*uploader: MESSAGE_TOO_LARGE for Produce, topic narrow/,
  );
  await ui.open("/topics");
  await expect(page.getByTestId("topic-narrow-last-written")).toHaveText("\u2013");
  await send(10);
  await expect(page.getByTestId("topic-narrow-last-written")).toHaveText(/just now|\d+ s ago/);
  await ui.open("/topics/narrow");
  await expect(page.getByTestId("topic-last-written")).toHaveText(/\d+ s ago/);
  await producer.disconnect();
});

test("a client's pushed metrics are shown beside its connection with readable labels", async ({ ui }) => {
  const { page, cluster } = ui;
  const [host, port] = cluster.ready.brokers[0]!.kafka.split(":");
  await subscribeToClientMetrics(`${host}:${port}`, 100);
  const client = await ClientConnection.open({ host: host!, port: Number(port), clientId: "measuring" });
  // The subscription may not have reached this broker yet.
  const { clientInstanceId, subscriptionId } = await waitFor(
    async () => {
      const reported = await client.request(ApiKey.GetTelemetrySubscriptions, 0, newGetTelemetrySubscriptionsRequest());
      return reported.requestedMetrics[0] === "*" ? reported : null;
    },
    { what: "the broker to request metrics" },
  );
  await ui.open("/clients?q=measuring");
  const row = page.getByTestId("client-table").locator("[data-row]").first();
  await row.click();
  await expect(page.getByTestId("client-metrics")).toContainText("kafka-client-metrics.sh --bootstrap-server");
  const latency = gauge("org.apache.kafka.consumer.node.request.latency.avg", 12.5);
  const push = newPushTelemetryRequest({ clientInstanceId, subscriptionId, metrics: latency });
  expect((await client.request(ApiKey.PushTelemetry, 0, push)).errorCode).toBe(0);
  await expect(page.getByTestId("client-metrics")).toContainText("Request latency, average");
  await expect(page.getByTestId("client-metrics")).toContainText("12.5 ms");
  client.close();
});

/** Encodes one gauge in OpenTelemetry's Protobuf format. */
function gauge(name: string, value: number): Uint8Array {
  const field = (tag: number, ...parts: Buffer[]) => {
    const bytes = Buffer.concat(parts);
    return Buffer.concat([Buffer.of((tag << 3) | 2, bytes.length), bytes]);
  };
  const number = Buffer.alloc(9, (4 << 3) | 1);
  number.writeDoubleLE(value, 1);
  return field(1, field(2, field(2, field(1, Buffer.from(name)), field(5, field(1, number)))));
}

/** A Kafka request with a header and no body. */
function request({ apiKey, version, clientId }: { apiKey: number; version: number; clientId: string }): Buffer {
  const frame = Buffer.alloc(14 + clientId.length);
  frame.writeInt32BE(frame.length - 4);
  frame.writeInt16BE(apiKey, 4);
  frame.writeInt16BE(version, 6);
  frame.writeInt32BE(7, 8);
  frame.writeInt16BE(clientId.length, 12);
  frame.write(clientId, 14);
  return frame;
}
