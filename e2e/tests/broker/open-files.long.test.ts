/** Real brokers under a low open-file limit, and more idle connections than it allows (OF1 to OF4). */
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { connect, type Socket } from "node:net";
import { join } from "node:path";
import type { ProblemList } from "@vitrine/api";
import { Client } from "undici";
import { expect, onTestFinished, test } from "vitest";
import { type RunningCluster, startCluster } from "../../fixtures/cluster/cluster.ts";

const OPEN_FILES_MAX = 512;
const POLL = { timeout: 30_000 };
const isLinux = process.platform === "linux";

/** Returns a function that closes the connections. */
async function holdIdleConnections(url: string): Promise<() => void> {
  const { hostname, port } = new URL(url);
  const sockets: Socket[] = [];
  const release = () => sockets.forEach((socket) => socket.destroy());
  onTestFinished(release);
  while (sockets.length < OPEN_FILES_MAX + 100) {
    sockets.push(connect(Number(port), hostname).on("error", () => {}));
    await once(sockets.at(-1)!, "connect");
  }
  return release;
}

/** Uses one connection throughout, because a flooded port refuses new ones. */
function clientOf(cluster: RunningCluster) {
  const client = new Client(cluster.url);
  onTestFinished(() => client.destroy());
  const send = async (method: string, path: string, json?: object) => {
    const content = json && { headers: { "content-type": "application/json" }, body: JSON.stringify(json) };
    const { statusCode, body } = await client.request({ method, path, ...content });
    const text = await body.text();
    expect(statusCode, text).toBeLessThan(300);
    return text;
  };
  return {
    /** Each retention gets its own files, so 18 topics need every shard that a broker can have. */
    async writeAndRead(prefix: string, count: number) {
      for (let days = 1; days <= count; days++) {
        const path = `/topics/${prefix}-${days}`;
        await send("PUT", path, { partitions: 3, config: { "retention.ms": String(days * 86_400_000) } });
        await send(
          "POST",
          `${path}/records`,
          [0, 1, 2].map((partition) => ({ partition, value: path })),
        );
        expect(await send("GET", `${path}/partitions/0/records?offset=earliest`)).toContain(`"value":"${path}"`);
      }
    },
    async problems() {
      const { problems } = JSON.parse(await send("GET", "/cluster/problems")) as ProblemList;
      return problems.map(({ kind, resource }) => `${kind} ${resource.name}`);
    },
  };
}

async function refusedBy(url: string, listener: string): Promise<number> {
  const metrics = await (await fetch(`${url}/metrics`)).text();
  return Number(
    new RegExp(`^vitrine_refused_connections_total\\{listener="${listener}"\\} (\\d+)`, "m").exec(metrics)![1],
  );
}

test.runIf(isLinux)("a flooded broker stores new topics, and lets a restarted peer in", async () => {
  await using cluster = await startCluster({ openFilesMax: OPEN_FILES_MAX });
  const { kafka, http } = cluster.ready.brokers[0]!;
  const client = clientOf(cluster);
  await client.writeAndRead("before", 1);
  const release = await holdIdleConnections(`tcp://${kafka}`);
  await client.writeAndRead("during", 18);
  expect((await cluster.control("/brokers/2/restart")).status).toBe(200);
  await expect.poll(() => cluster.fetch("/readyz?sync=cluster").then(({ status }) => status), POLL).toBe(200);
  await expect.poll(() => client.problems(), POLL).toEqual(["connections-refused 1"]);
  expect(await refusedBy(http, "client")).toBeGreaterThan(100);
  expect(await refusedBy(http, "peer")).toBe(0);
  const log = readFileSync(join(cluster.dataDir, "logs/broker-1.log"), "utf8");
  expect(log.match(/connections are refused/g)).toHaveLength(1);

  release();
  await client.writeAndRead("after", 1);
  await expect.poll(() => client.problems(), { timeout: 90_000, interval: 1_000 }).toEqual([]);
});

test.runIf(isLinux)("a broker that shares its process counts the HTTP connections too", async () => {
  await using cluster = await startCluster({ openFilesMax: OPEN_FILES_MAX, ephemeral: true, args: ["--brokers", "1"] });
  const client = clientOf(cluster);
  await client.writeAndRead("before", 1);
  const releases = [
    await holdIdleConnections(`tcp://${cluster.bootstrapServers}`),
    await holdIdleConnections(cluster.url),
    await holdIdleConnections(cluster.ready.schema_registry!),
  ];
  await client.writeAndRead("during", 18);
  await expect.poll(() => client.problems(), POLL).toEqual(["connections-refused 1"]);
  for (const release of releases) release();
  for (const listener of ["client", "http", "service"])
    await expect.poll(() => refusedBy(cluster.url, listener), POLL).toBeGreaterThan(100);
  await expect.poll(async () => (await fetch(`${cluster.ready.schema_registry}/subjects`)).status, POLL).toBe(200);
});
