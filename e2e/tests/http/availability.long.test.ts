/** Every kind of reader learns that its partitions are unavailable, and that they are back. */
import { connect, latestStore } from "@vitrine/live-client/browser";
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from "vitest";
import { Network } from "../../../packages/http-api/test/page-site.ts";
import { attachTo } from "../../fixtures/cluster/attached.ts";
import { type RunningCluster, type Served, startCluster } from "../../fixtures/cluster/cluster.ts";
import { commandLine } from "../../fixtures/cluster/command-line.ts";
import { createTopic, json } from "../../fixtures/cluster/topics.ts";
import { kafkaJars } from "../../fixtures/kafka/kafka-jars.ts";
import { startKafka } from "../../fixtures/kafka/kafka-peer.ts";
import { describeWith } from "../../fixtures/system/prerequisite.ts";

/** Starts readers on all transports, disturbs the cluster, and ends that with the function that `disturb` returns. */
async function expectReports(server: Served, topic: string, disturb: () => Promise<() => unknown>, isTotal = false) {
  const seen = new Map<string, boolean>();
  const network = new Network(Number(new URL(server.url).port), true);
  const [socket, sse, ended] = [connect(server.url), connect(await network.listen()), new AbortController()];
  onTestFinished(() => {
    for (const one of [socket, sse, network]) one.close();
    ended.abort();
  });
  const reporter = (name: string) => {
    seen.set(name, false);
    return { onCurrent: (isCurrent: boolean) => void seen.set(name, isCurrent) };
  };
  const startPages = (when: string) => {
    socket.subscribe(topic, () => {}, reporter(`socket ${when}`));
    sse.subscribe(topic, () => {}, reporter(`fallback ${when}`));
    socket.joinGroup(`${topic}-${when}`, topic, () => {}, reporter(`group ${when}`));
    latestStore(socket, topic).subscribe(({ isCurrent }) => seen.set(`store ${when}`, isCurrent));
  };
  const follow = async (query: string) => {
    const { body } = await server.fetch(`/topics/${topic}/records?${query}`, { signal: ended.signal });
    seen.set(query, true);
    for await (const text of body!.pipeThrough(new TextDecoderStream()))
      for (const [, list] of text.matchAll(/"unavailable":\[(.*?)\]/g)) seen.set(query, list === "");
  };
  const untilAll = (wanted: boolean, timeout: number) =>
    expect.poll(() => [...seen].filter(([, isCurrent]) => isCurrent !== wanted), { timeout }).toEqual([]);
  const members = `/groups/${topic}-poll/members`;
  const { member } = await server.json<{ member: string }>(members, json("POST", { topics: [topic] }));
  const polls = [`${members}/${member}/records`, `/topics/${topic}/records`].map(async (path) => {
    const { status, headers } = await server.fetch(`${path}?wait=60s&availability=1`);
    return status === 503 || headers.get("up-to-date") === "false";
  });
  for (const query of ["accept=text/event-stream", "follow=1&availability=1"]) {
    seen.set(query, false);
    follow(query).catch(() => {});
  }
  startPages("before");
  if (isTotal) [socket, sse].forEach((client, at) => client.subscribe("missing", () => {}, reporter(`missing ${at}`)));
  await untilAll(true, 30_000);
  const restore = await disturb();
  const startMs = performance.now();
  try {
    await untilAll(false, 10_000);
    startPages("during");
    expect(await Promise.all(polls)).toEqual([true, true]);
    expect(performance.now() - startMs).toBeLessThan(15_000);
    await untilAll(false, 1_000);
  } finally {
    await restore();
  }
  await untilAll(true, 45_000);
}

/** Deletes the only record of a topic. A store on each transport drops its key, and stays current meanwhile. */
async function expectDeletion(server: Served, topic: string) {
  const network = new Network(Number(new URL(server.url).port), true);
  const clients = [connect(server.url), connect(await network.listen())];
  onTestFinished(() => [...clients, network].forEach((one) => one.close()));
  await server.fetch(`/topics/${topic}/records`, json("POST", { key: "a", value: 1, partition: 0 }));
  const stores = clients.map((client) => latestStore(client, topic));
  for (const store of stores) store.subscribe(() => {});
  const states = () => stores.map(({ getSnapshot }) => [getSnapshot().staleReason, getSnapshot().values.size]);
  await expect.poll(states, { timeout: 15_000 }).toEqual(stores.map(() => [null, 1]));
  await server.fetch(`/topics/${topic}/partitions/0/records?before=1`, { method: "DELETE" });
  await expect.poll(states, { timeout: 15_000 }).toEqual(stores.map(() => [null, 0]));
}

describe("three brokers", () => {
  let cluster: RunningCluster;
  beforeAll(async () => void (cluster = await startCluster({ args: ["--brokers", "3"] })));
  afterAll(() => cluster.stop());

  test.each(["refuse", "hang"])("an injected outage is reported: %s", async (outage) => {
    await createTopic(cluster, outage);
    const headers = { authorization: `Bearer ${cluster.ready.token}` };
    const inject = async () => {
      const { id } = await cluster.json<{ id: number }>("/faults", { ...json("POST", { outage }), headers });
      return () => cluster.fetch(`/faults/${id}`, { method: "DELETE", headers });
    };
    await expectReports(cluster, outage, inject, true);
  });

  test("a deletion of records reaches the stores", async () => {
    await createTopic(cluster, "trimmed", { partitions: 3 });
    await expectDeletion(cluster, "trimmed");
  });

  test("the command in the error of a store's write makes it succeed, and keeps the state", async () => {
    const client = connect(cluster.url);
    onTestFinished(() => client.close());
    await client.produce("cards", { key: "a", value: 1 });
    const store = latestStore(client, "cards");
    const message = await store.set("b", 2).then(() => "", String);
    const { run } = await commandLine(() => ({ env: { VITRINE_URL: cluster.url } }));
    expect(await run(/`npx vitrine (.*)`/.exec(message)![1]!.split(" "))).toMatchObject({ code: 0 });
    await store.set("b", 2);
    expect(Object.fromEntries((await store.load()).values)).toEqual({ a: 1, b: 2 });
  });

  test.each([
    ["freeze", [2], "unfreeze"],
    ["kill", [2], "restart"],
    ["kill", [1, 2, 3], "restart"],
  ])("a %s of the brokers %j is reported", async (action, ids, undo) => {
    const topic = `${action}-${ids.length}`;
    const control = (name: string) => Promise.all(ids.map((id) => cluster.control(`/brokers/${id}/${name}`)));
    await createTopic(cluster, topic, { partitions: 3, replication: 1 });
    await expectReports(cluster, topic, () => control(action).then(() => () => control(undo)), ids.length === 3);
  });
});

describeWith(kafkaJars(), "Apache Kafka", ({ classPath }) => {
  test("a deletion of records and a frozen broker are reported", async () => {
    const settings = { "group.initial.rebalance.delay.ms": "0", "offsets.topic.num.partitions": "1" };
    const kafka = await startKafka(classPath, { brokers: 1, settings });
    onTestFinished(() => kafka.stop());
    const attached = await attachTo(kafka.bootstrapServers);
    onTestFinished(() => attached.stop());
    for (const topic of ["trimmed", "frozen"]) await createTopic(attached, topic, { replication: 1 });
    await expectDeletion(attached, "trimmed");
    const { process: broker } = kafka.brokers[0]!;
    await expectReports(attached, "frozen", async () => {
      broker.kill("SIGSTOP");
      return () => broker.kill("SIGCONT");
    });
  });
});
