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
  // A client that asks a broker without the subscription does not ask again for five minutes.
  await cluster.untilMetadataApplied();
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
    // One producer must stay open, because its first push comes 250 to 750 ms after it subscribes.
    const sending = agent.call("sequence", { topic: "measured", more: 10 }).catch((error: Error) => error);
    const lines = await waitFor(
      async () => {
        const own = (await pushedMetrics()).filter((line) => line.includes(`client_id="${client.name}`));
        return own.length > 0 ? own : null;
      },
      { what: `${client.label} to push its metrics`, timeoutMs: 60_000 },
    );
    expect(lines.some((line) => line.includes("producer") && line.includes("connection.creation"))).toBe(true);
    await agent.call("finish", {});
    expect(await sending).toEqual({ count: expect.any(Number) });
  } finally {
    await agent.kill();
  }
});
