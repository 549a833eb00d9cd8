/** A page that loads a state and then follows it, on a real broker. */
import { randomBelow, seededRandom } from "@vitrine/core";
import { connect, type ConsumerRecord, latestStore } from "@vitrine/live-client/browser";
import { expect, onTestFinished, test } from "vitest";
import { Network, startSite } from "./page-site.ts";

const site = await startSite();
const PIECES = ["a", "1", '"', "\\", "é", " ", "%", "+", "\ufffd", "\0", "😀", "null"];

type Values = { readonly records: readonly Pick<ConsumerRecord, "value">[] };
type Reply = Values & { readonly end: string };
const valuesOf = ({ records }: Values) => records.map(({ value }) => value as number).toSorted((a, b) => a - b);

test.each([0, 1, 2, 3, 4, 5])("calls that continue each other select the same keys, seed %i (PC18)", async (seed) => {
  const random = seededRandom(seed);
  const text = Array.from({ length: seed }, () => PIECES[randomBelow(random, PIECES.length)]).join("");
  const quoted = JSON.stringify(text);
  const escaped = `"${text.replace(/[^]/g, (one) => `\\u${one.charCodeAt(0).toString(16).padStart(4, "0")}`)}"`;
  const keys = [...new Set([text, quoted, `${quoted} `, escaped, JSON.stringify(quoted), `${text}x`])];
  const topic = await site.newTopic(2);
  const get = (route: string, query: Record<string, string>, body?: object) =>
    site.admin<Reply>(
      body ? "POST" : "GET",
      `/topics/${topic}/${route}?${new URLSearchParams(query).toString()}`,
      body,
    );
  const { end: cursor } = await get("latest", {});
  await site.write(
    topic,
    keys.map((key, value) => ({ key, value })),
  );
  const all = (await site.page(() => ({ topics: [topic] }))).client;
  const limited = (await site.page(() => ({ topics: [topic], keys: [quoted] }))).client;
  const read = async (client: typeof all, options: { filter?: object }) => {
    const follow = (from: string | number) =>
      new Promise<Values>((resolve, onError) => {
        const records: ConsumerRecord[] = [];
        const onCurrent = () => resolve({ records });
        client.subscribe(topic, (batch) => void records.push(...batch), { ...options, from, onCurrent, onError });
      });
    return Promise.all([client.history(topic, options), client.latest(topic, options), follow(cursor), follow(-9)]);
  };
  for (const key of keys)
    for (const name of ["key", "key_prefix"]) {
      const expected = keys.flatMap((one, at) => ((name === "key" ? one === key : one.startsWith(key)) ? at : []));
      const query = { [name]: key };
      const forms = [
        { order: "newest" },
        name === "key" ? { order: "oldest" } : {},
        { cursor },
        { offset: "-9" },
      ] as const;
      const results = [
        ...(await read(all, { filter: name === "key" ? { key } : { keyPrefix: key } })),
        ...(await Promise.all(forms.map((form) => get("records", { ...query, ...form })))),
        await get("latest", query),
        await get("records/read", query, { cursor }),
      ];
      expect(results.map(valuesOf), JSON.stringify(query)).toEqual(results.map(() => expected));
    }
  for (const options of [{}, { filter: { key: quoted } }])
    expect((await read(limited, options)).map(valuesOf)).toEqual([[1], [1], [1], [1]]);
  await expect(limited.history(topic, { filter: { key: text } })).rejects.toMatchObject({ problem: { status: 403 } });
});

const WRITER = { topics: ["*"], operations: ["READ", "WRITE"] };
const overridesOf = (topic: string) => Object.fromEntries(site.engine.topic(topic)!.config);

test.each([
  [{}, "after 7 d,"],
  [{ "cleanup.policy": "compact,delete", "retention.ms": "60000" }, "after 60 s,"],
  [{ "retention.ms": "-1", "retention.bytes": "0" }, "records beyond 0 bytes"],
  [{ "retention.ms": "-1" }, undefined],
  [{ "cleanup.policy": "compact" }, undefined],
])("a store's writes to a topic with %j are rejected for %j, but no others (WP9, WB12)", async (config, text) => {
  for (const blocksWebSockets of [false, true]) {
    const topic = `state-${crypto.randomUUID()}`;
    await site.admin("PUT", `/topics/${topic}`, { partitions: 1, config });
    const { client } = await site.page(() => WRITER, { blocksWebSockets });
    const store = latestStore(client, topic);
    const writes = [store.set("a", 1), client.produce(topic, { key: "b", value: 2 }), store.tryUpdate("c", () => 3)];
    const results = await Promise.allSettled(writes);
    const problem = { status: 409, side_effects: "none", detail: expect.stringContaining(text ?? "") as unknown };
    const ofStore = text ? { reason: { problem } } : { status: "fulfilled" };
    expect(results).toMatchObject([ofStore, { status: "fulfilled" }, ofStore]);
    const { records } = await client.latest(topic);
    expect([records.length, overridesOf(topic)]).toEqual([text ? 1 : 3, config]);
  }
});

test.each([false, true])("only a store creates its topic compacted; SSE: %s (WP9)", async (blocksWebSockets) => {
  // A page token cannot create a topic.
  const { token } = await site.admin<{ token: string }>("POST", "/tokens", { name: `creator-${blocksWebSockets}` });
  const network = new Network(Number(new URL(site.url).port), blocksWebSockets);
  const client = connect(await network.listen(), { token });
  onTestFinished(() => [client, network].forEach((one) => one.close()));
  const [set, updated, produced] = ["set", "updated", "produced"].map((name) => `${name}-${blocksWebSockets}`);
  await Promise.all([
    latestStore(client, set!).set("a", 1),
    latestStore(client, updated!).update("a", () => 1),
    client.produce(produced!, { key: "a", value: 1 }),
  ]);
  const compacted = { "cleanup.policy": "compact" };
  expect([set!, updated!, produced!].map(overridesOf)).toEqual([compacted, compacted, {}]);
});

test("a large state is compressed for a client that accepts gzip, and a single key is not", async () => {
  const topic = await site.newTopic(2);
  const records = Array.from({ length: 3_000 }, (_, value) => ({ key: `Zoë ${value}`, value }));
  await site.write(topic, [...records, { key: "large", value: "x".repeat(20_000) }]);
  const get = async (query: string, coding: string) => {
    const headers = { ...site.headers, "accept-encoding": coding };
    const response = await fetch(`${site.url}/topics/${topic}/latest${query}`, { headers });
    return { coding: response.headers.get("content-encoding"), text: await response.text() };
  };
  const plain = await get("", "identity");
  expect([plain.coding, await get("", "gzip")]).toEqual([null, { coding: "gzip", text: plain.text }]);
  for (const query of ["?key=large", "?key_prefix=none"]) expect((await get(query, "gzip")).coding).toBeNull();
  const { client, network } = await site.page(() => ({ topics: [topic] }));
  expect((await client.latest(topic)).records).toHaveLength(3_001);
  expect(network.responseBytes).toBeLessThan(plain.text.length / 5);
});
