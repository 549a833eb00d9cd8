/** Concurrent requests with long lists of tiny items, on every port of processes with a small heap (BM8). */
import { connect } from "node:net";
import { ApiKey } from "@vitrine/protocol";
import { afterAll, beforeAll, expect, test } from "vitest";
import { type RunningCluster, startCluster } from "../../fixtures/cluster/cluster.ts";
import { int16, int32, string } from "../../fixtures/kafka/kafka-wire.ts";

let cluster: RunningCluster;
beforeAll(async () => {
  const env = { NODE_OPTIONS: "--max-old-space-size=256" };
  cluster = await startCluster({ ephemeral: true, args: ["--brokers", "1"], env });
  await cluster.fetch("/topics/t", { method: "PUT" });
});
afterAll(() => cluster.stop());

const fourTimes = <Result>(send: () => Promise<Result>) => Promise.all([send(), send(), send(), send()]);
const listOf = (count: number) => `[${Array<string>(count).fill("{}").join()}]`;
/** It waits for a command that does not exist yet, and so keeps its objects. */
const statement = (count: number) => `{"ksql":"show streams;","commandSequenceNumber":9,"x":${listOf(count)}}`;
const connector = (count: number) => `{"name":"a","config":{},"n":12345678901234567890,"x":${listOf(count)}}`;

test.each([
  ["ksql", "/ksql", statement(1_360_000), 413],
  ["ksql", "/ksql", statement(700_000), 503],
  ["ksql", "/sql/check", "a;".repeat(499_000), 413],
  ["ksql", "/sql/check", "a;".repeat(200_000), 200],
  ["ksql", "/inserts-stream", `{"target":"s","x":${listOf(1_360_000)}}\n`, 413],
  ["connect", "/connectors", connector(1_360_000), 413],
  ["connect", "/connectors", connector(660_000), 400],
  ["schema_registry", "/subjects/a/versions", JSON.stringify({ schema: listOf(2_700_000) }), 413],
  ["schema_registry", "/subjects/a/versions", JSON.stringify({ schema: listOf(1_700_000) }), 422],
] as const)("%s responds to %s (case %#)", async (service, path, body, status) => {
  const send = async () => {
    const response = await fetch(cluster.ready[service] + path, { method: "POST", body });
    await response.arrayBuffer();
    return response.status;
  };
  expect(await fourTimes(send)).toEqual([status, status, status, status]);
});

const repeated = (count: number, item: (index: number) => Buffer[]) =>
  Buffer.concat([int32(count), ...Array.from({ length: count }, (_, index) => Buffer.concat(item(index)))]);
const produce = (count: number) =>
  Buffer.concat([
    string(null),
    int16(1),
    int32(5_000),
    int32(1),
    string("t"),
    repeated(count, (at) => [int32(at), int32(0)]),
  ]);
const describeConfigs = (count: number) =>
  Buffer.concat([repeated(count, () => [Buffer.of(2), string("t"), int32(-1)]), Buffer.of(0)]);

test.each([
  [ApiKey.Produce, 3, 400_000, false, produce],
  [ApiKey.Produce, 3, 235_000, false, produce],
  [ApiKey.Produce, 3, 140_000, true, produce],
  [ApiKey.DescribeConfigs, 1, 100_000, false, describeConfigs],
  [ApiKey.DescribeConfigs, 1, 40_000, false, describeConfigs],
  [ApiKey.DescribeConfigs, 1, 26_000, true, describeConfigs],
])("the broker survives API %i v%i with %i items", async (apiKey, version, count, isServed, bodyOf) => {
  const frame = Buffer.concat([int16(apiKey), int16(version), int32(1), string("e2e"), bodyOf(count)]);
  const { hostname, port } = new URL(`tcp://${cluster.bootstrapServers}`);
  const send = async () => {
    const socket = connect(Number(port), hostname);
    socket.write(Buffer.concat([int32(frame.length), frame]));
    const hasResponse = await new Promise((resolve) => {
      socket.once("data", () => resolve(true)).on("error", () => {});
      socket.once("close", () => resolve(false));
    });
    socket.destroy();
    return hasResponse;
  };
  expect(await fourTimes(send), cluster.output).toEqual([isServed, isServed, isServed, isServed]);
  // Such requests occupy the broker's thread for seconds, in which it can be fenced.
  await expect.poll(async () => (await cluster.fetch("/readyz")).status, { timeout: 30_000 }).toBe(200);
});
