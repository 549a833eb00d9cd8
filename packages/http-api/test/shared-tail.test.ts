/** The cost of shared tail readers, and the events that detach them. */
import { createHook } from "node:async_hooks";
import { ApiKey } from "@vitrine/protocol/types";
import { expect, onTestFinished, test, vi } from "vitest";
import { JsonBytes } from "../src/reading/records/json-bytes.ts";
import { isBusy, runSoon } from "../src/reading/shared-tail/delivery-queue.ts";
import { TailState } from "../src/reading/shared-tail/state/tail-state.ts";
import { TailReader } from "../src/reading/shared-tail/tail-reader.ts";
import { serve } from "./harness.ts";
import { TestSocket, liveServer, until } from "./live-server.ts";
import { Subscriber, TailGateway } from "./tail-gateway.ts";
import { TOPIC, TransactionalEngine } from "./transactional-engine.ts";
import { Users } from "./users.ts";

const SMALL = { partitionBytes: 4_000, totalBytes: 1_000_000, rejoinBackoffMs: 0 };
const numbers = (count: number, from = 0) => Array.from({ length: count }, (_, index) => from + index);

type Options = ConstructorParameters<typeof Subscriber>[1];

async function subscribe(gateway: TailGateway, count: number, optionsOf: (index: number) => Options = () => ({})) {
  const context = gateway.contextOf("bob");
  const all = await Promise.all(numbers(count).map((index) => new Subscriber(context, optionsOf(index)).connect()));
  await until(() => all.every(({ isCaughtUp }) => isCaughtUp) && gateway.tails.privateReaders === 0);
  return all;
}

/** Writes one record, and waits until these subscribers have it. */
async function deliver({ engine }: TailGateway, to: readonly Subscriber[], key: string | null = null, partition = 0) {
  engine.write(partition, [key]);
  await until(() => to.every(({ values }) => values.at(-1) === engine.written - 1));
}

test("TL2: fetches and encodings do not grow with WebSocket, SSE, NDJSON and long-poll readers", async () => {
  const engine = new TransactionalEngine();
  engine.create(TOPIC);
  const server = await liveServer(engine);
  const encode = vi.spyOn(JsonBytes.prototype, "value");
  const lines: TestSocket[] = [];
  const streams: { text: string }[] = [];
  onTestFinished(async () => {
    encode.mockRestore();
    for (const line of lines) line.close();
    await server.close();
  });
  const get = (query: string) => fetch(`${server.url}/topics/${TOPIC}/records?${query}`);
  const follow = async (query: string) => {
    const stream = { text: "" };
    streams.push(stream);
    const sink = new WritableStream<Uint8Array>({
      write: (chunk) => void (stream.text += Buffer.from(chunk).toString()),
    });
    void (await get(query)).body!.pipeTo(sink).catch(() => undefined);
  };
  const costWith = async (count: number) => {
    while (lines.length < count) {
      const line = await TestSocket.ready(server.port);
      line.send({ t: "sub", id: lines.push(line), topics: [TOPIC] });
      await line.next("caught_up");
      await follow("accept=text/event-stream");
      await follow("follow=1&key_prefix=k");
    }
    // The first reader has its own consumer until its next record.
    engine.write(0, ["other"]);
    const polls = numbers(count).map(async () => (await get(`key=k&wait=60s&offset=${engine.written}`)).json());
    const metrics = async () => (await fetch(`${server.url}/metrics`)).text();
    await expect.poll(metrics, { timeout: 20_000 }).toContain(`vitrine_http_shared_tail_readers ${4 * count}\n`);
    const isEverywhere = (text: string, from: readonly { text: string }[]) =>
      lines.every(({ all }) => JSON.stringify(all).includes(text)) && from.every((one) => one.text.includes(text));
    await until(() => isEverywhere(`"v":${engine.written - 1}}`, []));
    const [fetches, value] = [engine.count(ApiKey.Fetch), engine.written];
    encode.mockClear();
    engine.write(0, ["k"]);
    for (const poll of await Promise.all(polls))
      expect(poll).toMatchObject({ records: [{ value }], up_to_date: true, high_watermark: { 0: value + 1 } });
    await until(() => isEverywhere(`"v":${value}}`, streams));
    return { fetches: engine.count(ApiKey.Fetch) - fetches, encodings: encode.mock.calls.length };
  };
  // WebSocket and SSE share an encoding.
  for (const count of [1, 8]) expect(await costWith(count)).toEqual({ fetches: 1, encodings: 3 });
  expect(streams[1]!.text).not.toContain("other");
  // A poll's limit and its timeout leave exact cursors.
  const next = (offset: number) => `0:${offset}@0${engine.mark(TOPIC)}`;
  expect(await (await get("offset=1&wait=60s&limit=2")).json()).toMatchObject({ next: next(3), up_to_date: false });
  expect(await (await get("offset=1&wait=10ms&key=none")).json()).toMatchObject({ records: [], next: next(4) });
});

test("TL11: a delivery is one write, without a promise or a timer", async () => {
  const gateway = new TailGateway(1);
  const all = await subscribe(gateway, 1_000, () => ({ max_wait_ms: 20 }));
  let resources = 0;
  const hook = createHook({
    init: (_id, type) => void (resources += Number(type === "PROMISE" || type === "Timeout")),
  }).enable();
  await deliver(gateway, all).finally(() => hook.disable());
  expect(resources).toBeLessThan(all.length);
  expect(
    new Set(all.map(({ writes, messages, frames }) => `${writes} ${messages} ${frames.map(({ t }) => t).join()}`)),
  ).toEqual(new Set(["2 3 caught_up,records,caught_up"]));
});

test.each([
  ["a lone subscriber", 1],
  ["the subscribers of a shared tail", 3],
])("TL15: by default, each record is sent to %s without a wait", async (_name, count) => {
  const gateway = new TailGateway(1);
  const context = gateway.contextOf("bob");
  const all = await Promise.all(
    numbers(count).map(() => new Subscriber(context, { max_wait_ms: undefined as never }).connect()),
  );
  await until(() => all.every(({ isCaughtUp }) => isCaughtUp));
  await until(() => !isBusy(performance.now()));
  // With a stopped clock, a delayed message would never be due.
  const now = vi.spyOn(performance, "now").mockReturnValue(performance.now());
  onTestFinished(() => now.mockRestore());
  for (let record = 0; record < 20; record++) await deliver(gateway, all);
  expect(all.map(({ frames }) => frames.filter(({ t }) => t === "records").length)).toEqual(all.map(() => 20));
});

test("TL15: the queue is busy after deliveries took 40 of 100 ms, and recovers", async () => {
  await until(() => !isBusy(performance.now()));
  let nowMs = performance.now();
  const now = vi.spyOn(performance, "now").mockImplementation(() => nowMs);
  onTestFinished(() => now.mockRestore());
  const work = (ms: number) => new Promise((resolve) => runSoon(TOPIC, () => resolve((nowMs += ms))));
  nowMs += 100;
  await work(39);
  expect(isBusy(nowMs)).toBe(false);
  await work(2);
  expect([isBusy(nowMs), isBusy(nowMs + 499), isBusy(nowMs + 500)]).toEqual([true, true, false]);
});

test("TL11: a delivery waits for one slice of another topic's broadcast", async () => {
  let nowMs = performance.now();
  const now = vi.spyOn(performance, "now").mockImplementation(() => nowMs);
  onTestFinished(() => now.mockRestore());
  const order: string[] = [];
  for (const topic of [...numbers(9).map(() => "busy"), "quiet"])
    runSoon(topic, () => {
      order.push(topic);
      nowMs += 1.1;
    });
  await until(() => order.length === 10);
  expect(order.indexOf("quiet")).toBe(3);
});

test("TL11: deliveries yield to other work", async () => {
  let hasYielded = false;
  const task = () => hasYielded || runSoon(TOPIC, task);
  runSoon(TOPIC, task);
  hasYielded = await new Promise((resolve) => setImmediate(resolve, true));
  expect(hasYielded).toBe(true);
});

test("TL4, TL5: readers that resume from older cursors share their requests, also across a leader change", async () => {
  const requestsOf = async (count: number) => {
    const gateway = new TailGateway(1);
    for (const offset of numbers(20)) {
      if (offset === 10) gateway.engine.moveLeader(0);
      gateway.engine.write(0, [null]);
    }
    const offsetOf = (index: number) => 20 - (index % 16);
    const all = await subscribe(gateway, count, (at) => ({ from: `0:${offsetOf(at)}@${Number(offsetOf(at) > 10)}` }));
    expect(all.map(({ values }) => values)).toEqual(all.map((_, at) => numbers(at % 16, offsetOf(at))));
    return gateway.engine.calls.length;
  };
  expect(await requestsOf(500)).toBe(await requestsOf(20));
});

test("TL4: a new reader gets neither earlier records from latest, nor deleted ones from the buffer", async () => {
  const gateway = new TailGateway(1);
  const first = await subscribe(gateway, 2);
  await deliver(gateway, first);
  gateway.engine.write(0, [null]);
  gateway.engine.log(0).start = 1;
  const later = await subscribe(gateway, 3, (index) => ({ from: ["latest", "earliest", "0:0"][index]! }));
  expect(later.map(({ values }) => values)).toEqual([[], [1], [1]]);
  expect(later[2]!.frames[0]).toMatchObject({ t: "gap", from: 0, to: 1, reason: "retention" });
});

test("TL9, TL10: a record costs only the readers of its key, and the other cursors advance too", async () => {
  const gateway = new TailGateway(2);
  const sweep = vi.spyOn(TailState.prototype, "reportProgress").mockReturnValue();
  const all = await subscribe(gateway, 100, (at) => ({
    filter: at % 2 ? { key: `u${at}/` } : { key_prefix: `u${at}/` },
  }));
  const poll = vi.spyOn(TailReader.prototype, "peek");
  onTestFinished(() => void vi.restoreAllMocks());
  await deliver(gateway, [all[0]!], "u0/");
  poll.mockClear();
  await deliver(gateway, [all[7]!], "u7/");
  await deliver(gateway, [all[8]!], "u8/inbox", 1);
  expect(new Set(poll.mock.contexts).size).toBe(2);
  sweep.mockRestore();
  await until(() => all.every(({ cursor }) => cursor.get(0)!.offset === 2 && cursor.get(1)!.offset === 1));
  expect(all.flatMap(({ values }) => values)).toEqual([0, 1, 2]);
});

test.each([SMALL, { ...SMALL, partitionBytes: 1_000_000, totalBytes: 4_000 }])(
  "TL3, TL6: a slow reader does not grow the buffer, reads the log, and rejoins (%o)",
  async (limits) => {
    const gateway = new TailGateway(1, limits);
    const [slow, ...fast] = await subscribe(gateway, 2);
    slow!.subscription.pause();
    while (gateway.engine.written < 40) await deliver(gateway, fast);
    expect(gateway.tails.sizeBytes).toBeLessThan(5_000);
    slow!.subscription.resume();
    await until(() => slow!.values.length === 40 && gateway.tails.sharedReaders === 2);
    await deliver(gateway, [slow!]);
    expect([slow!.values, gateway.tails.fallbacks]).toEqual([numbers(41), 1]);
  },
);

test("TL7: a burst does not outrun all readers", async () => {
  const gateway = new TailGateway(1, { ...SMALL, partitionBytes: 2_000_000, totalBytes: Infinity });
  const all = await subscribe(gateway, 2, () => ({ credit: { records: 1, bytes: 1e9 } }));
  gateway.engine.batchesPerFetch = 1;
  while (gateway.engine.written < 60) gateway.engine.write(0, ["k".repeat(30_000)]);
  for (const count of numbers(60, 1)) {
    await until(() => all.every(({ values }) => values.length === count));
    for (const { subscription } of all) subscription.credit({ t: "credit", id: 1, records: 1 });
  }
  expect(gateway.tails.fallbacks).toBe(0);
});

test("TL5, TL8: truncation is reported to attached readers, and to a cursor from before it", async () => {
  const gateway = new TailGateway(1);
  const all = await subscribe(gateway, 3);
  while (gateway.engine.written < 2) await deliver(gateway, all);
  const [away, ...attached] = all;
  away!.subscription.close();
  gateway.engine.truncate(0, 1);
  while (gateway.engine.written < 4) await deliver(gateway, attached);
  await until(() => gateway.tails.sharedReaders === 2);
  await away!.connect();
  await deliver(gateway, all);
  for (const { frames, values } of all) {
    expect(frames.filter(({ t }) => t === "gap")).toMatchObject([{ from: 2, to: 1, reason: "truncated" }]);
    expect(values).toEqual(numbers(5));
  }
});

test("TL8: readers follow added partitions and a recreated topic, and end with a deleted one", async () => {
  const gateway = new TailGateway(1);
  const { engine, tails } = gateway;
  const all = await subscribe(gateway, 3);
  engine.grow(engine.byName.get(TOPIC)!, 2);
  await deliver(gateway, all, null, 1);
  expect(tails.fallbacks).toBe(0);
  engine.create(TOPIC, 1);
  await deliver(gateway, all);
  const { topicId } = engine.topic(TOPIC)!;
  for (const { frames } of all)
    expect(frames.filter(({ t }) => t === "gap")).toMatchObject([{ reason: "topic_recreated", topic_id: topicId }]);
  await until(() => tails.sharedReaders === 3);
  engine.byName.delete(TOPIC);
  engine.changed();
  await until(() => all.every(({ problem }) => problem?.kafka_error === "UNKNOWN_TOPIC_OR_PARTITION"));
});

test("TL13: readers fetch for themselves while they have a quota", async () => {
  const gateway = new TailGateway(1);
  const { engine, tails } = gateway;
  const all = await subscribe(gateway, 3);
  engine.quotas.set("fetch", { bytesPerSecond: 1_000, waitMs: 0 });
  engine.changed();
  await deliver(gateway, all);
  expect(tails.privateReaders).toBe(3);
  engine.quotas.clear();
  await deliver(gateway, all);
  await until(() => tails.sharedReaders === 3);
});

test("TL12: without the cluster's ACLs, a feed fetches as its readers' user and serves no other user", async () => {
  const [engine, users] = [new TransactionalEngine(), new Users()];
  engine.create(TOPIC);
  users.set("bob", `READ TOPIC ${TOPIC}`);
  engine.denied.add("bob");
  const { send } = await serve({ engine, security: users.security });
  const poll = (user: string) =>
    send("GET", `/topics/${TOPIC}/records?offset=0&wait=60s`, undefined, { authorization: `User ${user}` });
  await send("GET", "/metrics");
  const allowed = [poll("alice"), poll("alice")];
  const metrics = async () => (await send("GET", "/metrics")).text;
  await expect.poll(metrics, { timeout: 20_000 }).toMatch(/vitrine_http_shared_tail_readers [12]/);
  engine.write(0, [null]);
  const responses = await Promise.all([...allowed, poll("bob"), poll("bob")]);
  expect(responses.map(({ status }) => status)).toEqual([200, 200, 403, 403]);
});

test("TL14: only streams that fetch for themselves count against their limit", async () => {
  const gateway = new TailGateway(1, { privateStreamsMax: 0 });
  const options = { topic: TOPIC, isolation: "committed", isLimited: true } as const;
  const open = () => TailReader.open(gateway.contextOf("bob"), options, { from: "latest" });
  await expect(open()).rejects.toMatchObject({ problem: { status: 503, type: "/problems/too-many-tails" } });
  await subscribe(gateway, 2);
  await open();
});
