/** A change builds on the previous one, although that went through another server. */
import { afterAll, beforeAll, expect, test } from "vitest";
import { type RunningCluster, startCluster } from "../../fixtures/cluster/cluster.ts";
import { json } from "../../fixtures/cluster/topics.ts";

let cluster: RunningCluster;
beforeAll(async () => void (cluster = await startCluster({ secure: true })));
afterAll(() => cluster?.stop());

type Step = readonly [method: string, path: string, status: number, body?: object];

test.each<[string, Step[]]>([
  [
    "a topic",
    [
      ["PUT", "/topics/t", 201, { partitions: 1 }],
      ["PATCH", "/topics/t", 200, { partitions: 2 }],
      ["PATCH", "/topics/t", 422, { partitions: 1 }],
      ["PATCH", "/topics/t/config", 200, { "retention.ms": 60_000 }],
      ["PUT", "/topics/t", 200, { partitions: 2, config: { "retention.ms": 60_000 } }],
      ["PATCH", "/topics/t/config", 200, { "retention.ms": null }],
      ["PUT", "/topics/t", 409, { config: { "retention.ms": 60_000 } }],
      ["DELETE", "/topics/t", 204],
    ],
  ],
  [
    "a queue",
    [
      ["PUT", "/queues/q", 201, { dead_letter_topic: null }],
      ["DELETE", "/queues/q", 204],
      ["DELETE", "/topics/q", 204],
    ],
  ],
  [
    "a user",
    [
      ["PUT", "/users/u", 201, { role: "viewer" }],
      ["DELETE", "/users/u", 204],
    ],
  ],
])("%s", async (_subject, steps) => {
  const servers = [cluster.url, ...cluster.ready.brokers.map(({ http }) => http)];
  for (let round = 0; round < servers.length; round++)
    for (const [index, [method, path, status, body]] of steps.entries()) {
      const url = new URL(path, servers[(round * 3 + index) % servers.length]).href;
      const response = await cluster.fetch(url, body ? json(method, body) : { method });
      expect(response.status, `${method} ${url}: ${await response.text()}`).toBe(status);
    }
});
