/** Browsers on a gateway for Apache Kafka. The gateway runs in this process, so that the tests see its requests. */
import { type Cluster, connect } from "@vitrine/live-client/browser";
import { ApiKey, type FetchResponse } from "@vitrine/protocol";
import { afterAll, afterEach, beforeAll, expect, test } from "vitest";
import { waitFor } from "../../../fixtures/cluster/cluster.ts";
import { type FaultyGateway, startFaultyGateway } from "../../../fixtures/cluster/faulty-gateway.ts";
import { createTopic, produce, valuesOf } from "../../../fixtures/cluster/topics.ts";

const SUBSCRIBERS = 20;

export function browsersOnKafka(bootstrapServers: () => string): void {
  let gateway: FaultyGateway;
  const pages: Cluster[] = [];
  beforeAll(async () => {
    gateway = await startFaultyGateway(bootstrapServers());
  });
  afterEach(() => {
    gateway.intercept = null;
    for (const page of pages.splice(0)) page.close();
  });
  afterAll(() => gateway?.stop());

  /** Its first record shows that the leader is ready. */
  async function readyTopic(topic: string): Promise<void> {
    await createTopic(gateway, topic, { replication: bootstrapServers().split(",").length });
    await produce(gateway, topic, "first");
  }

  async function openPage(): Promise<Cluster> {
    const page = connect(gateway.url);
    pages.push(page);
    await new Promise<void>((resolve) => page.onStatus(({ state }) => state === "live" && resolve()));
    return page;
  }

  async function subscribe(topic: string, filter?: { key: string } | { keyPrefix: string }) {
    const page = await openPage();
    const values: unknown[] = [];
    const { promise, resolve, reject } = Promise.withResolvers<unknown>();
    page.subscribe(topic, (records) => void values.push(...records.map(({ value }) => value)), {
      ...(filter && { filter }),
      onCaughtUp: resolve,
      onError: reject,
    });
    await promise;
    return { values };
  }

  test("caught-up subscribers cost one consumer: Kafka sends a record once for all of them", async () => {
    await readyTopic("broadcast");
    const subscribers = await Promise.all(Array.from({ length: SUBSCRIBERS }, () => subscribe("broadcast")));
    const sent: string[] = [];
    const broadcast = async (value: string) => {
      await produce(gateway, "broadcast", value);
      sent.push(value);
      await expect.poll(() => subscribers.map(({ values }) => values)).toEqual(subscribers.map(() => sent));
    };
    // The first subscriber starts with its own consumer, and joins the others after a record.
    await waitFor(
      async () => {
        await broadcast("warm-up");
        const metrics = await (await gateway.fetch("/metrics")).text();
        return metrics.includes(`vitrine_http_shared_tail_readers ${SUBSCRIBERS}\n`);
      },
      { what: "all subscribers to share the tail" },
    );
    let copies = 0;
    gateway.intercept = async ({ apiKey }, send) => {
      const result = await send();
      if (apiKey === ApiKey.Fetch && result.ok)
        for (const { records } of (result.body as FetchResponse).responses.flatMap(({ partitions }) => partitions))
          if (records !== null && Buffer.from(records).includes("counted")) copies++;
      return result;
    };
    await broadcast("completes the fetch that was already waiting");
    await broadcast("counted");
    expect(copies).toBe(1);
  });

  test("subscribers by key and by prefix get only their records, also across a reconnect", async () => {
    await readyTopic("inboxes");
    const ann = await subscribe("inboxes", { key: "ann" });
    const team = await subscribe("inboxes", { keyPrefix: "team-" });
    const send = async (...keys: string[]) => {
      for (const key of keys) await produce(gateway, "inboxes", `to ${key}`, `key=${key}`);
    };
    await send("anna", "team-a", "ann");
    await expect.poll(() => [ann.values, team.values]).toEqual([["to ann"], ["to team-a"]]);
    gateway.dropWebSockets();
    await send("team", "ann", "team-b");
    await expect.poll(() => ann.values).toEqual(["to ann", "to ann"]);
    await expect.poll(() => team.values).toEqual(["to team-a", "to team-b"]);
  });

  test("the last records of a key and their history are found without a key index", async () => {
    await readyTopic("rooms");
    const page = await openPage();
    const range = (from: number, until: number) => Array.from({ length: until - from }, (_, at) => from + at);
    await page.produce(
      "rooms",
      range(0, 30).map((value) => ({ key: "quiet", value })),
    );
    for (let batch = 0; batch < 10; batch++)
      await page.produce(
        "rooms",
        range(0, 1_000).map((value) => ({ key: `busy-${value}`, value })),
      );
    const [values, filter] = [[] as unknown[], { key: "quiet" }];
    const start = Promise.withResolvers<{ readonly cursor: string }>();
    page.subscribe("rooms", (records) => void values.push(...records.map(({ value }) => value)), {
      from: -20,
      filter,
      onStart: start.resolve,
    });
    await expect.poll(() => values).toEqual(range(10, 30));
    const earlier = await page.history("rooms", { filter, before: (await start.promise).cursor });
    expect(earlier).toMatchObject({ records: range(0, 10).map((value) => ({ value })), earlier: null });
  });

  test("records produced over the WebSocket are stored once if the connection drops before the response", async () => {
    await readyTopic("resent");
    const page = await openPage();
    let requests = 0;
    gateway.intercept = async ({ apiKey }, send) => {
      const result = await send();
      if (apiKey === ApiKey.Produce && ++requests === 1) gateway.dropWebSockets();
      return result;
    };
    const values = ["a", "b", "c"];
    const results = await Promise.all(values.map((value) => page.produce("resent", { value })));
    expect(requests).toBeGreaterThan(1);
    results.push(await page.produce("resent", { value: "next" }));
    expect(results.flat().map(({ firstOffset }) => firstOffset)).toEqual([1, 2, 3, 4]);
    expect(await valuesOf(gateway, "resent")).toEqual(["first", ...values, "next"]);
  });
}
