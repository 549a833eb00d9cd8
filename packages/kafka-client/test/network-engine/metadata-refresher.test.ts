import { errorCode, type Uuid } from "@vitrine/core";
import {
  ApiKey,
  type DescribeConfigsRequest,
  type MetadataRequest,
  newDescribeClusterResponse,
  newMetadataResponse,
  newMetadataResponseMetadataResponsePartition as newPartition,
  newMetadataResponseMetadataResponseTopic as newTopic,
} from "@vitrine/protocol/types";
import { expect, onTestFinished, test, vi } from "vitest";
import { MetadataRefresher } from "../../src/network-engine/metadata-refresher.ts";

const DYNAMIC_TOPIC_CONFIG = 1;

/** A refresher on a virtual clock, for a cluster whose topics have one partition each. */
async function start(topics: readonly string[], tracksCluster = false) {
  vi.useFakeTimers({ toFake: ["setTimeout", "clearTimeout", "performance"] });
  const cluster = { leaderId: 1, hasQuorum: true, isControllerFrozen: false, delayMs: 0, requested: new Set<string>() };
  const describe = (name: string) => {
    if (!topics.includes(name)) return newTopic({ name, errorCode: errorCode("UNKNOWN_TOPIC_OR_PARTITION") });
    const partitions = [newPartition({ leaderId: cluster.leaderId, replicaNodes: [1, 2] })];
    return newTopic({ name, topicId: name.padEnd(22, "A") as Uuid, partitions });
  };
  const respond = (apiKey: number, body: unknown) => {
    if (apiKey === ApiKey.DescribeCluster) return newDescribeClusterResponse();
    if (apiKey === ApiKey.DescribeQuorum)
      return cluster.hasQuorum ? { topics: [{ partitions: [{ errorCode: 0, leaderId: 3, leaderEpoch: 1 }] }] } : null;
    if (apiKey === ApiKey.DescribeConfigs) {
      const configs = [{ name: "max.message.bytes", value: "1000", configSource: DYNAMIC_TOPIC_CONFIG }];
      const { resources } = body as DescribeConfigsRequest;
      return { results: resources.map(({ resourceName }) => ({ errorCode: 0, resourceName, configs })) };
    }
    const names = (body as MetadataRequest).topics?.map(({ name }) => name!);
    for (const name of names ?? []) cluster.requested.add(name);
    return newMetadataResponse({ controllerId: 1, topics: (names ?? topics).map(describe) });
  };
  const refresher = new MetadataRefresher({
    tracksCluster,
    async request(apiKey, body) {
      if (cluster.delayMs > 0) await new Promise((resolve) => setTimeout(resolve, cluster.delayMs));
      if (apiKey === ApiKey.DescribeQuorum && cluster.isControllerFrozen) return new Promise(() => {});
      const response = respond(apiKey, body);
      return response && { body: response as never, elapsedMs: 0 };
    },
    onBrokers() {},
    onChange() {},
    onRefreshed() {},
  });
  onTestFinished(() => {
    refresher.close();
    vi.useRealTimers();
  });
  await refresher.start();
  const load = (names: readonly string[] | null) =>
    Promise.all([refresher.load(names), vi.advanceTimersByTimeAsync(10)]);
  return { cluster, refresher, load, leader: () => refresher.topic("a")?.partitions[0]?.leader };
}

test("MD1: the successor of a frozen leader is found within a second, without any error", async () => {
  const { cluster, load, leader } = await start(["a"]);
  await load(["a"]);
  expect(leader()).toBe(1);
  cluster.leaderId = 2;
  await vi.advanceTimersByTimeAsync(1_000);
  expect(leader()).toBe(2);
});

test("MD14: a frozen controller does not delay the discovery of new leaders", async () => {
  const { cluster, load, leader } = await start(["a"], true);
  await load(["a"]);
  cluster.isControllerFrozen = true;
  for (const leaderId of [2, 1]) {
    cluster.leaderId = leaderId;
    await vi.advanceTimersByTimeAsync(1_250);
    expect(leader()).toBe(leaderId);
  }
});

test("MD4, MD6: at the end of a long election, the new leader is found within the retry backoff", async () => {
  const { cluster, load, leader } = await start(["a"]);
  cluster.leaderId = -1;
  await load(["a"]);
  await vi.advanceTimersByTimeAsync(18_300);
  cluster.leaderId = 2;
  await vi.advanceTimersByTimeAsync(100);
  expect(leader()).toBe(2);
});

test("MD9: a topic that was only listed has its configs at its first lookup", async () => {
  const { refresher, load } = await start(["a"]);
  await load(null);
  expect(refresher.topic("a")?.config.get("max.message.bytes")).toBe("1000");
});

test("MD11: a client sends controller requests to the broker that Metadata names", async () => {
  const { refresher } = await start([]);
  expect([refresher.controller.id, refresher.controllerHint]).toEqual([-1, 1]);
});

test("MD11: a gateway knows the active controller, and notices a lost quorum", async () => {
  const { cluster, refresher } = await start([], true);
  expect([refresher.controller.id, refresher.controller.state()]).toEqual([3, "available"]);
  cluster.hasQuorum = false;
  await vi.advanceTimersByTimeAsync(7_000);
  expect(refresher.controller.state()).toBe("unknown");
  await vi.advanceTimersByTimeAsync(30_000);
  expect(refresher.controller.state()).toBe("lost");
  cluster.hasQuorum = true;
  await vi.advanceTimersByTimeAsync(2_000);
  expect(refresher.controller.state()).toBe("available");
});

test("MD19: a lost quorum stays lost until a controller is confirmed, however slow Metadata becomes", async () => {
  const { cluster, refresher } = await start([], true);
  cluster.hasQuorum = false;
  await vi.advanceTimersByTimeAsync(37_000);
  cluster.delayMs = 1_500;
  await vi.advanceTimersByTimeAsync(20_000);
  expect(refresher.controller.state()).toBe("lost");
  cluster.hasQuorum = true;
  await vi.advanceTimersByTimeAsync(20_000);
  expect(refresher.controller.state()).toBe("available");
});

test.for([1_500, 4_000, 8_000])(
  "MD11: a cluster that takes %d ms to respond has not lost its quorum",
  async (delayMs) => {
    const { cluster, refresher } = await start([], true);
    cluster.delayMs = delayMs;
    const states = new Set<string>();
    for (let second = 0; second < 600; second++) {
      // In the second half, the polls of the quorum time out.
      cluster.hasQuorum = second < 300;
      await vi.advanceTimersByTimeAsync(1_000);
      states.add(refresher.controller.state());
    }
    expect([...states]).toEqual(["available", "unknown"]);
  },
);

test.for([false, true])("MD12: a missing internal topic is never named (tracksCluster: %s)", async (tracksCluster) => {
  const { cluster, refresher, load } = await start(["a", "__consumer_offsets"], tracksCluster);
  await load(["__consumer_offsets", "__transaction_state"]);
  refresher.request(["__transaction_state"], "first");
  await vi.advanceTimersByTimeAsync(2_000);
  expect([...cluster.requested]).toEqual([]);
  expect([...refresher.cache.topics.keys()]).toEqual([...(tracksCluster ? ["a"] : []), "__consumer_offsets"]);
});

test.for([null, ["a"]])("MD18: a reload of %j returns a change that no refresh was due for", async (names) => {
  const { cluster, refresher, leader } = await start(["a"], true);
  cluster.leaderId = 2;
  const reloaded = refresher.reload(names).then((succeeded) => [succeeded, leader()]);
  await vi.advanceTimersByTimeAsync(1);
  expect(await reloaded).toEqual([true, 2]);
});

test("MD18: a reload does not accept a refresh that was already in flight", async () => {
  const { cluster, refresher, leader } = await start(["a"], true);
  cluster.isControllerFrozen = true;
  await vi.advanceTimersByTimeAsync(1_100);
  cluster.leaderId = 2;
  const reloaded = refresher.reload(null).then(leader);
  await vi.advanceTimersByTimeAsync(300);
  expect(await reloaded).toBe(2);
});
