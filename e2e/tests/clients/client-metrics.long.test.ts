/** Clients push their own metrics to the brokers once a subscription exists (KIP-714). */
import { afterAll, beforeAll, expect, test } from "vitest";
import { subscribeToClientMetrics } from "../../references/clients/kafka-requests.ts";
import type { ClientName } from "../../references/clients/available.ts";
import { CLIENTS, reportMissingClients } from "../../references/clients/client-harness.ts";
import { RecordingProxy } from "../../references/clients/recording-proxy.ts";
import { checkSent } from "../../references/clients/sent-requests.ts";
import { type RunningCluster, startCluster, waitFor } from "../../fixtures/cluster/cluster.ts";
import { produce } from "../../fixtures/cluster/topics.ts";

const FAMILY = "vitrine_client_metric{";
/** These push metrics by default. */
const PUSHING: readonly ClientName[] = ["java", "librdkafka"];
const clients = CLIENTS.filter(({ name }) => PUSHING.includes(name));
reportMissingClients(PUSHING);

let cluster: RunningCluster;
let proxy: RecordingProxy;
beforeAll(async () => {
  cluster = await startCluster();
  proxy = await RecordingProxy.start(cluster.ready.brokers.map((broker) => broker.kafka));
  await subscribeToClientMetrics(cluster.ready.brokers[0]!.kafka, 500);
  await produce(cluster, "measured", "1");
});
afterAll(async () => {
  await proxy?.stop();
  await cluster?.stop();
  checkSent("client-metrics.test.ts", proxy.served, clients);
});

async function pushedMetrics(): Promise<string[]> {
  const pages = await Promise.all(
    cluster.ready.brokers.map(async ({ http }) => (await fetch(`${http}/metrics`)).text()),
  );
  return pages.flatMap((page) => page.split("\n")).filter((line) => line.startsWith(FAMILY));
}

test.concurrent.each(clients)("the metrics that $name pushes appear in /metrics", async (client) => {
  const agent = client.start(proxy.bootstrapServers);
  try {
    const lines = await waitFor(
      async () => {
        await agent.call("produce", { topic: "measured", codec: "none", records: [{ key: null, value: "2" }] });
        const own = (await pushedMetrics()).filter((line) => line.includes(`client_id="${client.name}`));
        return own.length > 0 ? own : null;
      },
      { what: `${client.label} to push its metrics`, timeoutMs: 60_000 },
    );
    expect(lines.some((line) => line.includes("producer") && line.includes("connection.creation"))).toBe(true);
  } finally {
    await agent.kill();
  }
});
