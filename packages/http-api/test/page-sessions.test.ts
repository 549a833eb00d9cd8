/** What an application does with the browser client, on both transports: rooms, history, users and long lists. */
import { connect, type ConsumerRecord, type Gap, type Problem, type Start } from "@vitrine/live-client/browser";
import { openQueue } from "@vitrine/live-client/queues";
import { assert, describe, expect, onTestFinished, test } from "vitest";
import { TestSocket, until } from "./live-server.ts";
import { startSite } from "./page-site.ts";

const site = await startSite({ subscriptionsMax: 8_000 });
const range = (from: number, until: number) => Array.from({ length: until - from }, (_, at) => from + at);
const ALL = { topics: ["*"], operations: ["READ", "WRITE"] };

/** Collects a subscription's values. A reset clears them. */
function collector() {
  const seen = { values: [] as unknown[], errors: [] as Problem[], gaps: [] as Gap[], resets: 0, isCaughtUp: false };
  const onRecords = (records: readonly ConsumerRecord[]) => void seen.values.push(...records.map(({ value }) => value));
  const options = {
    onError: (problem: Problem) => void seen.errors.push(problem),
    onGap: (gap: Gap) => void seen.gaps.push(gap),
    onCaughtUp: () => void (seen.isCaughtUp = true),
    onReset: () => void Object.assign(seen, { values: [], resets: seen.resets + 1, isCaughtUp: false }),
  };
  return { seen, onRecords, options };
}

describe.each([
  ["a WebSocket", { blocksWebSockets: false }],
  ["SSE", { blocksWebSockets: true }],
])("over %s", (_name, network) => {
  test("TL17 -N gives the last records of a key, a prefix or a token's keys, and history continues", async () => {
    const topic = await site.newTopic(3);
    const keyOf = (value: number) => (value >= 60 ? `other-${value % 7}` : ["a/1", "a/2"][value % 2]);
    await site.write(
      topic,
      range(0, 300).map((value) => ({ key: keyOf(value), value, timestamp: 1_000 + value })),
    );
    const all = (await site.page(() => ALL, network)).client;
    const limited = (await site.page(() => ({ topics: [topic], keys: ["a/1", "a/2"] }), network)).client;
    for (const [client, filter, expected] of [
      [all, { filter: { key: "a/1" } }, range(0, 30).map((half) => 2 * half)],
      [all, { filter: { keyPrefix: "a/" } }, range(0, 60)],
      [limited, {}, range(0, 60)],
    ] as const) {
      const { seen, onRecords, options } = collector();
      const starts: Start[] = [];
      client.subscribe(topic, onRecords, { ...options, ...filter, from: -20, onStart: (start) => starts.push(start) });
      await until(() => seen.isCaughtUp);
      const values = (seen.values as number[]).toSorted((a, b) => a - b);
      expect([values, starts]).toMatchObject([expected.slice(-20), [{ topic, hasEarlier: true }]]);
      for (let before: string | null = starts[0]!.cursor; before !== null;) {
        const page = await client.history<number>(topic, { ...filter, before, limit: 7 });
        values.unshift(...page.records.map(({ value }) => value));
        before = page.earlier as string | null;
      }
      expect(values).toEqual(expected);
    }
  });

  test("PC3 500 subscriptions change freely", async () => {
    const topic = await site.newTopic();
    const { client } = await site.page(() => ALL, network);
    const [got, states] = [new Set<string | null>(), new Set<string>()];
    await new Promise((resolve) => client.onStatus(({ state }) => state === "live" && resolve(state)));
    client.onStatus(({ state }) => states.add(state));
    const show = (list: number) =>
      range(0, 500).map((row) =>
        client.subscribe(topic, ([first]) => void got.add(first!.key), { filter: { key: `${list}-${row}` } }),
      );
    for (const list of range(0, 7)) for (const row of show(list)) row.close();
    show(7);
    await client.produce(
      topic,
      range(0, 4_000).map((at) => ({ key: `${Math.floor(at / 500)}-${at % 500}`, value: 1 })),
    );
    await until(() => got.size >= 500);
    expect([got, states]).toEqual([new Set(range(0, 500).map((row) => `7-${row}`)), new Set(["live"])]);
  });

  test("a new room works after one renewal, and a foreign one fails after one (PC7 WB9 HA25)", async () => {
    const [topic, rooms] = [await site.newTopic(), ["old"]];
    const { client, tokens } = await site.page(() => ({ ...ALL, subject: "ann", keys: rooms }), network);
    const [old, added, foreign] = [collector(), collector(), collector()];
    client.subscribe(topic, old.onRecords, { ...old.options, from: "earliest" });
    await client.produce(topic, { key: "old", value: 0 });
    await until(() => old.seen.values.length === 1);
    rooms.push("new");
    client.subscribe(topic, added.onRecords, { ...added.options, filter: { key: "new" } });
    await Promise.all(range(1, 4).map((value) => client.produce(topic, { key: "new", value })));
    await until(() => old.seen.values.length >= 4 && added.seen.values.length >= 3);
    expect([old.seen, added.seen, tokens.count]).toMatchObject([
      { values: range(0, 4), resets: 0 },
      { values: [1, 2, 3] },
      2,
    ]);
    expect((await client.history(topic, { limit: 1 })).records).toMatchObject([{ value: 3, sender: "ann" }]);

    client.subscribe(topic, foreign.onRecords, { ...foreign.options, filter: { key: "foreign" } });
    await until(() => foreign.seen.errors.length > 0);
    await expect(client.produce(topic, { key: "foreign", value: 1 })).rejects.toMatchObject({
      problem: { status: 403 },
    });
    await expect(client.history(topic, { filter: { key: "foreign" } })).rejects.toMatchObject({
      problem: { status: 403 },
    });
    expect([foreign.seen.errors, tokens.count]).toMatchObject([[{ status: 403 }], 5]);
  });

  test.each(["with", "without"])("PC8 another user gets only its own feed, %s a subject", async (subject) => {
    const topic = await site.newTopic();
    await site.write(topic, [
      { key: "bob", value: "bob 1" },
      { key: "ann", value: "ann 1" },
    ]);
    let user = "ann";
    const grant = () => ({ ...ALL, keys: [user], ...(subject === "with" && { subject: user }) });
    const { client } = await site.page(grant, network);
    const { seen, onRecords, options } = collector();
    client.subscribe(topic, onRecords, { ...options, from: -10 });
    await until(() => seen.isCaughtUp);
    await client.renewToken();
    user = "bob";
    void client.renewToken();
    await client.produce(topic, { key: "bob", value: "bob 2" });
    await until(() => seen.values.includes("bob 2"));
    expect(seen).toMatchObject({ values: ["bob 1", "bob 2"], resets: 1, errors: [] });
  });

  test("a token that becomes limited to a key gets no further record of other keys", async () => {
    const topic = await site.newTopic();
    let limit = {};
    const { client } = await site.page(() => ({ ...ALL, ...limit }), network);
    const [all, foreign] = [collector(), collector()];
    client.subscribe(topic, all.onRecords, all.options);
    client.subscribe(topic, foreign.onRecords, { ...foreign.options, filter: { key: "bob" } });
    await until(() => all.seen.isCaughtUp && foreign.seen.isCaughtUp);
    limit = { keys: ["ann"] };
    await client.renewToken();
    await site.write(topic, [
      { key: "bob", value: "bob" },
      { key: "ann", value: "ann" },
    ]);
    await until(() => all.seen.values.includes("ann") && foreign.seen.errors.length > 0);
    expect([all.seen, foreign.seen]).toMatchObject([{ values: ["ann"] }, { values: [], errors: [{ status: 403 }] }]);
    expect((await client.history(topic, { limit: 5 })).records).toMatchObject([{ value: "ann" }]);
  });

  test("PC8 a sign-out discards the feed, and the next sign-in loads it again", async () => {
    const topic = await site.newTopic();
    await site.write(topic, [{ key: "ann", value: "private" }]);
    let isSignedIn = true;
    const grant = () => (isSignedIn ? { ...ALL, subject: "ann" } : assert.fail("signed out"));
    const { client } = await site.page(grant, network);
    const { seen, onRecords, options } = collector();
    client.subscribe(topic, onRecords, { ...options, from: -10 });
    await until(() => seen.isCaughtUp);
    isSignedIn = false;
    await expect(client.renewToken()).rejects.toThrow("signed out");
    await until(() => seen.resets > 0);
    isSignedIn = true;
    await client.renewToken();
    await until(() => seen.isCaughtUp);
    expect(seen).toMatchObject({ values: ["private"], resets: 1, errors: [] });
  });

  test("PC14 the records that a subscription passed before their key was granted are a gap", async () => {
    const [topic, inbox, keys] = [await site.newTopic(), await site.newTopic(), ["old"]];
    for (const name of [topic, inbox])
      await site.write(name, [
        { key: "new", value: 0 },
        { key: "old", value: 1 },
      ]);
    const grants = [
      { topics: [topic], keys },
      { topics: [inbox], keys: ["old"] },
    ];
    const { client } = await site.page(() => ({ subject: "ann", grants }), network);
    const [all, one] = [collector(), collector()];
    client.subscribe([topic, inbox], all.onRecords, { ...all.options, from: "earliest" });
    client.subscribe(topic, one.onRecords, { ...one.options, from: "earliest", filter: { key: "old" } });
    await until(() => all.seen.values.length === 2 && one.seen.isCaughtUp);
    keys.push("new");
    await client.renewToken();
    await site.write(topic, [{ key: "old", value: 2 }]);
    await until(() => all.seen.values.includes(2) && one.seen.values.includes(2));
    expect([all.seen.gaps, one.seen.gaps]).toEqual([[{ topic, partition: 0, from: 0, to: 2, reason: "granted" }], []]);
  });

  test("WB10 a write of one user is never stored with the next user as its sender", async () => {
    const topic = await site.newTopic();
    let user = "ann";
    const { client } = await site.page(() => ({ ...ALL, subject: user }), network);
    await client.produce(topic, { value: "ann" });
    const late = client.produce(topic, { value: "ann" }).catch(({ problem }: { problem: Problem }) => problem.type);
    user = "bob";
    void client.renewToken();
    await client.produce(topic, { value: "bob" });
    expect(await late).toBe("/problems/user-changed");
    const { records } = await client.history(topic);
    expect(records.map(({ sender, value }) => [sender, value])).toEqual([
      ["ann", "ann"],
      ["bob", "bob"],
    ]);
  });

  test("writes whose responses are lost are stored once and in order, also a large one (WB2 WB3 WB5)", async () => {
    const topic = await site.newTopic();
    const page = await site.page(() => ALL, network);
    const stored = async () =>
      (await site.admin<{ records: ConsumerRecord[] }>("GET", `/topics/${topic}/records`)).records;
    await page.client.produce(topic, { value: 0 });
    const values: unknown[] = [0];
    for (const first of ["small", "x".repeat(300_000)]) {
      page.network.dropsResponses = true;
      const calls = [first, 1, 2].map((value) => page.client.produce(topic, { value }));
      await expect.poll(async () => (await stored()).length).toBeGreaterThan(values.length);
      page.network.dropsResponses = false;
      page.network.dropConnections();
      await Promise.all(calls);
      values.push(first, 1, 2);
    }
    expect((await stored()).map(({ value }) => value)).toEqual(values);
  });

  test("PC4 a slow subscriber of a backlog gets all of it, and delays no other", async () => {
    const topic = await site.newTopic();
    for (const part of range(0, 8))
      await site.write(
        topic,
        range(0, 50).map((at) => ({ value: `${part * 50 + at} ${"😀".repeat(2_500)}` })),
      );
    const { client } = await site.page(() => ALL, network);
    const [slow, fast, release] = [collector(), collector(), Promise.withResolvers<void>()];
    client.subscribe(topic, (records) => release.promise.then(() => slow.onRecords(records)), { from: "earliest" });
    client.subscribe(topic, fast.onRecords, { from: "earliest" });
    await until(() => fast.seen.values.length >= 400);
    release.resolve();
    await until(() => slow.seen.values.length >= 400);
    const expected = range(0, 400).map((at) => `${at} ${"😀".repeat(2_500)}`);
    expect([slow.seen.values, fast.seen.values].map((values) => String(values) === String(expected))).toEqual([
      true,
      true,
    ]);
  });
});

test("TL17 a scan for the last records ends at its limit, and reports the rest", async () => {
  const topic = await site.newTopic();
  await site.write(topic, [{ key: "a/1", value: "too old" }]);
  const filler = Array.from({ length: 10_000 }, () => ({ key: "b", value: 0 }));
  for (let count = 0; count < 45; count++) await site.write(topic, filler);
  await site.write(topic, [{ key: "a/1", value: "recent" }]);
  const { client } = await site.page(() => ALL);
  const { seen, onRecords, options } = collector();
  client.subscribe(topic, onRecords, { ...options, from: -5, filter: { keyPrefix: "a/" } });
  await until(() => seen.isCaughtUp);
  expect(seen).toMatchObject({ values: ["recent"], gaps: [{ partition: 0, from: 0, reason: "not_searched" }] });
  expect(await site.admin("GET", `/topics/${topic}/records?offset=-5&key_prefix=a/`)).toMatchObject({
    gaps: [{ reason: "not_searched" }],
  });
}, 60_000);

test("TL18 a subscriber of a key that starts far behind gets its records and then new ones", async () => {
  const topic = await site.newTopic(2);
  for (const part of range(0, 4))
    await site.write(
      topic,
      range(0, 10_000).map((at) => ({ key: `k${at % 2_500}`, value: part * 10_000 + at })),
    );
  const { client } = await site.page(() => ALL);
  const { seen, onRecords, options } = collector();
  client.subscribe(topic, onRecords, { ...options, from: "earliest", filter: { key: "k7" } });
  await until(() => seen.isCaughtUp);
  await client.produce(topic, { key: "k7", value: 40_007 });
  await until(() => seen.values.length >= 17);
  expect(seen.values).toEqual(range(0, 17).map((at) => 7 + 2_500 * at));
});

test("PC9 a cursor taken inside the handler is after its batch, and one taken outside is not", async () => {
  const topic = await site.newTopic();
  await site.write(topic, [{ value: 0 }, { value: 1 }]);
  const { client } = await site.page(() => ALL);
  const cursors: (string | null)[] = [];
  const subscription = client.subscribe(
    topic,
    (_records, batch) => {
      cursors.push(subscription.cursor(), batch.cursor);
      return new Promise(() => {});
    },
    { from: "earliest" },
  );
  await until(() => cursors.length > 0);
  expect([...cursors, subscription.cursor()].map((cursor) => /^0:\d+/.exec(cursor!)![0])).toEqual([
    "0:2",
    "0:2",
    "0:0",
  ]);
});

test("PC9 a subscription to several topics resumes from a cursor for each, and rejects a single one", async () => {
  const topics = [await site.newTopic(), await site.newTopic()];
  const { client } = await site.page(() => ALL);
  const [first, resumed, wrong] = [collector(), collector(), collector()];
  for (const topic of topics) await site.write(topic, [{ value: "old" }]);
  const subscription = client.subscribe(topics, first.onRecords, { from: "earliest" });
  await until(() => topics.every((topic) => subscription.cursor(topic)?.startsWith("0:1")));
  const from = Object.fromEntries(topics.map((topic) => [topic, subscription.cursor(topic)!]));
  for (const topic of topics) await site.write(topic, [{ value: "new" }]);
  client.subscribe(topics, resumed.onRecords, { ...resumed.options, from });
  client.subscribe(topics, wrong.onRecords, { ...wrong.options, from: from[topics[0]!]! });
  await until(() => resumed.seen.values.length >= 2);
  expect(resumed.seen).toMatchObject({ values: ["new", "new"], gaps: [] });
  expect(wrong.seen.errors).toMatchObject([{ detail: expect.stringContaining("is of one topic") }]);
});

test("PC15 a rejected fixed token ends the subscriptions, also later ones", async () => {
  const client = connect(site.url, { token: "vitrine_page_expired.token" });
  onTestFinished(() => client.close());
  const { seen, onRecords, options } = collector();
  for (const count of [1, 2]) {
    client.subscribe("any", onRecords, options);
    await until(() => seen.errors.length >= count);
  }
  expect(seen.errors.map(({ type }) => type)).toEqual(Array(2).fill("/problems/connection-refused"));
});

test.each([
  [{ from: { other: "earliest" } }, "from has no entry for the topic any"],
  [{ filter: { key: undefined } }, "filter.key must be a string, but got undefined"],
  [{ filter: { key: null } }, "filter.key must be a string, but got null"],
  [{ filter: { prefix: "a" } }, "filter.prefix is unknown"],
  [{ filter: "a" }, "filter must be { key }"],
  [{ key: "a" }, "key is not an option"],
  [{ from: 42 }, "from 42 is not a position"],
  [{ from: new Date(NaN) }, "from NaN is not a position"],
])("PC1 PC10 the options %j fail the subscription without a connection", async (given, detail) => {
  const { client, tokens } = await site.page(() => ALL);
  const { seen, onRecords, options } = collector();
  client.subscribe("any", onRecords, { ...options, ...(given as object) });
  await until(() => seen.errors.length > 0);
  expect([seen.errors[0]!.detail, tokens.count]).toEqual([expect.stringContaining(detail), 0]);
});

test.each([
  new Blob(["a"]),
  new Map([[1, 2]]),
  { tags: new Set([1]) },
  [NaN],
  new Error("a"),
  new Date(NaN),
  { bytes: new Uint8Array(1) },
  new Float32Array(1),
])("PC10 the value %o is rejected, because JSON would lose it", async (value) => {
  await expect(connect(site.url).produce("any", { value })).rejects.toThrow(/^produce\(\) cannot store/);
});

test("PC11 an expired token that the callback replaces is not reported", async () => {
  const { token } = await site.admin<{ token: string }>("POST", "/page-tokens", ALL);
  const tokens = [token, "vitrine_page_expired.token"];
  const client = connect(site.url, { token: () => tokens.pop()! });
  onTestFinished(() => client.close());
  const states = new Set<string>();
  client.onStatus(({ state }) => states.add(state));
  await until(() => states.has("live"));
  expect(states).toEqual(new Set(["connecting", "waiting", "live"]));
});

test("WB5 one add() survives a lost response, and is stored once", async () => {
  const topic = await site.newTopic();
  const { client, network } = await site.page(() => ALL);
  const { token } = await site.admin<{ token: string }>("POST", "/page-tokens", ALL);
  const queue = openQueue(topic, { url: client.url, token });
  const count = async () =>
    (await site.admin<{ records: unknown[] }>("GET", `/topics/${topic}/records`)).records.length;
  await queue.add({ value: 0 });
  network.dropsResponses = true;
  const added = queue.add({ value: 1 });
  await expect.poll(count).toBe(2);
  network.dropsResponses = false;
  network.dropConnections();
  expect([await added, await count()]).toEqual([[{ partition: 0, firstOffset: 1, lastOffset: 1 }], 2]);
});

test("a connection has up to 1,000 subscriptions, and closing it frees the process's", async () => {
  const topic = await site.newTopic();
  const open = async () =>
    /^vitrine_http_open_subscriptions (\d+)/m.exec(await (await fetch(`${site.url}/metrics`, site)).text())![1];
  const line = await TestSocket.ready(Number(new URL(site.url).port), site.headers);
  line.send(range(0, 1_001).map((id) => ({ t: "sub", id, topics: [topic] })));
  expect(await line.next("error")).toMatchObject({ id: 1_000, problem: { status: 429 } });
  await expect.poll(open).toBe("1000");
  line.close();
  await expect.poll(open).toBe("0");
});
