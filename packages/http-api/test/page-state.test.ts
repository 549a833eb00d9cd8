/** A page that loads a state and then follows it, on a real broker. */
import { randomBelow, seededRandom } from "@vitrine/core";
import { type ConsumerRecord, latestStore } from "@vitrine/live-client/browser";
import { expect, onTestFinished, test, vi } from "vitest";
import { until } from "./live-server.ts";
import { startSite } from "./page-site.ts";

const site = await startSite();
const PIECES = ["a", "1", '"', "\\", "é", " ", "%", "+", "\ufffd", "\0", "😀", "null"];

type Values = { readonly records: readonly Pick<ConsumerRecord, "value">[] };
type Reply = Values & { readonly end: string; readonly warning?: string };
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
      const query = { [name]: key, key_match: "stored" };
      const forms = [
        { order: "newest" },
        name === "key" ? { order: "oldest" } : {},
        { cursor },
        { offset: "-9" },
      ] as const;
      const results = [
        ...(await read(all, { filter: { [name]: key } })),
        ...(await Promise.all(forms.map((form) => get("records", { ...query, ...form })))),
        await get("latest", query),
        await get("records/read", query, { cursor }),
      ];
      expect(results.map(valuesOf), JSON.stringify(query)).toEqual(results.map(() => expected));
      expect(results[4]).not.toHaveProperty("warning");
    }
  for (const options of [{}, { filter: { key: quoted } }])
    expect((await read(limited, options)).map(valuesOf)).toEqual([[1], [1], [1], [1]]);
  await expect(limited.history(topic, { filter: { key: text } })).rejects.toMatchObject({ problem: { status: 403 } });
  const loose = await get("records", { key: quoted });
  expect([valuesOf(loose).slice(0, 3), loose.warning]).toEqual([[0, 1, 2], expect.stringContaining("key_match")]);
});

test.each([
  [{ "cleanup.policy": null }, "after 7 d,"],
  [{ "cleanup.policy": "compact,delete", "retention.ms": "60000" }, "after 60 s,"],
  [{ "retention.ms": "-1", "retention.bytes": "0" }, "records beyond 0 bytes"],
  [{ "retention.ms": "-1" }, undefined],
  [{ "cleanup.policy": "compact" }, undefined],
])("the state of a topic with %j has the warning %j (LV8)", async (config, text) => {
  const topic = await site.newTopic();
  await site.admin("GET", `/topics/${topic}/latest`);
  await site.admin("PATCH", `/topics/${topic}/config`, config);
  const { warning } = await site.admin<Reply>("GET", `/topics/${topic}/latest`);
  expect(warning).toEqual(text && expect.stringContaining(text));
});

test.each([false, true])("stores warn once about retention, with or without a load; SSE: %s (LV8)", async (isSse) => {
  const warn = vi
    .spyOn(console, "warn")
    .mockImplementation(() => {})
    .mockClear();
  const { client } = await site.page(() => ({ topics: ["*"] }), { blocksWebSockets: isSse });
  for (const kind of ["load", "initial", "key"]) {
    const topic = `state-${kind}-${isSse}`;
    const initial = kind === "initial" ? await client.latest(topic) : undefined;
    await site.admin("PUT", `/topics/${topic}`, {});
    const store = latestStore(client, topic, { initial, ...(kind === "key" && { filter: { key: "a" } }) });
    onTestFinished(store.subscribe(() => {}));
    await until(() => store.getSnapshot().status === "caught-up");
    expect(warn.mock.calls.splice(0)).toEqual([[expect.stringContaining(`topics alter ${topic} `)]]);
  }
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
