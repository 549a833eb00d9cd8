/**
 * When a topic is deleted and recreated, every kind of reader is notified and resumes at the new topic's first record.
 */
import { LiveSocket } from "@vitrine/live-client";
import { afterAll, beforeAll, expect, test } from "vitest";
import { serve } from "./harness.ts";
import type { Harness } from "./harness.ts";
import { TestSocket, liveServer, type LiveServer, produce, until } from "./live-server.ts";
import { MemoryEngine } from "./memory-engine.ts";

const engine = new MemoryEngine();
let server: LiveServer;
let h: Harness;
beforeAll(async () => {
  server = await liveServer(engine);
  h = await serve({ engine });
});
afterAll(() => server.close());

/** Creates a topic with five records, and recreates it with eight. Returns a cursor at the end of the old one. */
async function recreate(name: string, partitions = 1, after = partitions): Promise<string> {
  engine.create(name, partitions);
  await produce(server, name, ["old", "old", "old", "old", "old"]);
  const cursor = String((await h.send("GET", `/topics/${name}/records`)).json["next"]);
  await h.send("DELETE", `/topics/${name}`);
  engine.create(name, after);
  await produce(server, name, [0, 1, 2, 3, 4, 5, 6, 7]);
  return cursor;
}

const offsets = (json: Record<string, unknown>) => (json["records"] as { offset: number }[]).map((row) => row.offset);
const all = [0, 1, 2, 3, 4, 5, 6, 7];

test("a read with an old cursor starts at the first record, and reports the gap in the body and a header", async () => {
  const cursor = await recreate("plain");
  const { json, headers } = await h.send("GET", `/topics/plain/records?cursor=${cursor}`);
  expect(offsets(json)).toEqual(all);
  expect(json["gaps"]).toEqual([{ partition: 0, from: 5, to: 0, reason: "topic_recreated" }]);
  expect(headers["vitrine-gap"]).toBe("topic_recreated");
  const values = await h.send("GET", `/topics/plain/values?cursor=${cursor}`);
  expect(values).toMatchObject({ text: "0\n1\n2\n3\n4\n5\n6\n7\n", headers: { "vitrine-gap": "topic_recreated" } });
  const stop = new AbortController();
  const follow = await fetch(`${server.url}/topics/plain/values?follow=1&cursor=${cursor}`, { signal: stop.signal });
  expect(follow.headers.get("vitrine-gap")).toBe("topic_recreated");
  stop.abort();
  // The next read does not report the gap again.
  const next = await h.send("GET", `/topics/plain/records?cursor=${String(json["next"])}`);
  expect(next.json).toMatchObject({ records: [], up_to_date: true });
  expect(next.json).not.toHaveProperty("gaps");
});

test("a process with stale metadata accepts a cursor of the new topic", async () => {
  engine.create("late");
  await produce(server, "late", ["old"]);
  const stale = engine.byName.get("late")!;
  engine.create("late");
  await produce(server, "late", [0, 1, 2]);
  const fresh = engine.byName.get("late")!;
  const cursor = `0:2${engine.mark("late")}`;
  engine.byName.set("late", stale);
  const reading = h.send("GET", `/topics/late/records?cursor=${cursor}`);
  setTimeout(() => {
    engine.byName.set("late", fresh);
    engine.changed();
  }, 5);
  const { json } = await reading;
  expect(offsets(json)).toEqual([2]);
  expect(json).not.toHaveProperty("gaps");
});

test("a cursor without a topic id refers to the current topic", async () => {
  await recreate("by-hand");
  const { json } = await h.send("GET", "/topics/by-hand/records?cursor=0:5");
  expect(offsets(json)).toEqual([5, 6, 7]);
  expect(json).not.toHaveProperty("gaps");
});

test("an unknown partition is allowed in the old topic's cursor, but not in the current topic's", async () => {
  const cursor = await recreate("smaller", 3, 1);
  const { json } = await h.send("GET", `/topics/smaller/records?cursor=${cursor}`);
  expect(json["gaps"]).toEqual([{ partition: 0, from: 5, to: 0, reason: "topic_recreated" }]);
  expect((await h.send("GET", "/topics/smaller/records?cursor=0:5,2:0")).status).toBe(404);
});

/** Reads server-sent events up to `end`, and disconnects. */
async function events(path: string, id: string, end: string): Promise<string> {
  const stop = new AbortController();
  const headers = { accept: "text/event-stream", "last-event-id": id };
  const response = await fetch(server.url + path, { headers, signal: stop.signal });
  let text = "";
  for await (const chunk of response.body!.pipeThrough(new TextDecoderStream())) {
    text += chunk;
    if (text.includes(end)) break;
  }
  stop.abort();
  return text;
}

test.each([1, 12])("SSE with Last-Event-ID, %d partitions: a gap, then every record", async (partitions) => {
  const name = `sse-${partitions}`;
  engine.create(name, partitions);
  await produce(server, name, ["old", "old"]);
  const before = await events(`/topics/${name}/records?offset=earliest`, "", "caught_up");
  const id = /id: (\S+)\nevent: caught_up/.exec(before)![1]!;
  await h.send("DELETE", `/topics/${name}`);
  engine.create(name, partitions);
  await produce(server, name, ["new", "new", "new"]);
  const after = await events(`/topics/${name}/records`, id, "caught_up");
  const { topicId } = engine.topic(name)!;
  expect(after).toContain(
    `event: gap\ndata: {"p":0,"from":2,"to":0,"reason":"topic_recreated","next":"0:0","topic_id":"${topicId}"}`,
  );
  expect(after.match(/"v":"new"/g)).toHaveLength(3);
  // A client that disconnects before the gap receives it on its next connection.
  const subbed = /id: (\S+)\nevent: subbed/.exec(after)![1]!;
  expect(await events(`/topics/${name}/records`, subbed, "caught_up")).toContain("topic_recreated");
});

test("a multi-topic subscription reports which topic was recreated", async () => {
  engine.create("steady");
  await produce(server, "steady", [1, 2]);
  const cursor = await recreate("fresh");
  const line = await TestSocket.ready(server.port);
  line.send({ t: "sub", id: 1, topics: ["steady", "fresh"], from: { steady: "0:1", fresh: cursor } });
  expect(await line.next("gap")).toEqual({
    t: "gap",
    id: 1,
    topic: "fresh",
    p: 0,
    from: 5,
    to: 0,
    reason: "topic_recreated",
    next: `0:0${engine.mark("fresh")}`,
    topic_id: engine.topic("fresh")!.topicId,
  });
  await line.next("caught_up", (frame) => frame["topic"] === "fresh");
  const seen = line.all.filter((frame) => frame.t === "records");
  expect(
    seen.flatMap((frame) => (frame["r"] as { o: number }[]).map(({ o }) => `${String(frame["topic"])}/${o}`)).sort(),
  ).toEqual([...all.map((o) => `fresh/${o}`), "steady/1"]);
  line.close();
});

test.each(["records", "caught_up"])("resuming at the next of a %s frame finds a recreated topic", async (type) => {
  const name = `resumed-${type}`;
  engine.create(name);
  await produce(server, name, ["old", "old"]);
  const first = await TestSocket.ready(server.port);
  first.send({ t: "sub", id: 1, topics: [name], from: "earliest" });
  const from = (await first.next(type))["next"];
  first.close();
  await h.send("DELETE", `/topics/${name}`);
  engine.create(name);
  await produce(server, name, all);
  const second = await TestSocket.ready(server.port);
  second.send({ t: "sub", id: 1, topics: [name], from });
  expect(await second.next("gap")).toMatchObject({ from: 2, to: 0, reason: "topic_recreated" });
  expect(await second.next("records")).toMatchObject({ r: all.map((o) => ({ o })) });
  second.close();
});

test("an open tail continues in the recreated topic", async () => {
  engine.create("open", 2);
  await produce(server, "open", [1, 2, 3]);
  const line = await TestSocket.ready(server.port);
  line.send({ t: "sub", id: 1, topics: ["open"], from: "earliest" });
  await line.next("caught_up");
  await h.send("DELETE", "/topics/open");
  engine.create("open", 1);
  const { topicId } = engine.topic("open")!;
  expect(await line.next("gap")).toMatchObject({ p: 0, from: 3, to: 0, reason: "topic_recreated", topic_id: topicId });
  await produce(server, "open", [4]);
  expect(await line.next("records")).toMatchObject({ p: 0, next: `0:1@0${engine.mark("open")}` });
  line.close();
});

test.each(["websocket", "sse"] as const)(
  "the client resumes in the new topic after a reconnect (%s)",
  async (transport) => {
    const name = `client-${transport}`;
    engine.create(name);
    const first = await liveServer(engine);
    await produce(first, name, [0, 1, 2]);
    const socket = new LiveSocket({ gateways: [first.url, server.url], transport, random: () => 0 });
    const reported: string[] = [];
    socket.records(
      { topics: [name], from: "earliest" },
      {
        records: ({ records }) => void reported.push(...records.map((record) => String(record.offset))),
        gap: ({ reason, from, to }) => void reported.push(`${reason} ${from} ${to}`),
      },
    );
    socket.start();
    await until(() => reported.length >= 3);
    await first.close();
    engine.create(name);
    await produce(server, name, ["a", "b", "c", "d"]);
    await until(() => reported.length >= 8);
    expect(reported).toEqual(["0", "1", "2", "topic_recreated 3 0", "0", "1", "2", "3"]);
    socket.stop();
  },
);
