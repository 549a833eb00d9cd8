/** The rules of a reader that need a server. Those of the state machine are tested beside it. */
import { ApiKey } from "@vitrine/protocol/types";
import { expect, onTestFinished, test, vi } from "vitest";
import { openRecordTail, RecordTail } from "@vitrine/kafka-client";
import { TestSocket, liveServer, until } from "./live-server.ts";
import { TOPIC, TransactionalEngine } from "./transactional-engine.ts";

async function start(partitions: number) {
  const engine = new TransactionalEngine();
  engine.create(TOPIC, partitions);
  const server = await liveServer(engine);
  onTestFinished(() => server.close());
  return { engine, server, get: (path: string) => fetch(`${server.url}/topics/${TOPIC}/${path}`) };
}

test("RD9: a source that repeats a batch ends its reader with a counted error, and nothing else", async () => {
  const { engine, server, get } = await start(1);
  engine.write(0, [null]);
  const tail = await openRecordTail(
    { engine, closing: new AbortController().signal },
    { topic: TOPIC, start: { from: "earliest" }, isolation: "committed" },
  );
  const batch = await tail.next().finally(tail.close);
  const poll = vi.spyOn(RecordTail.prototype, "poll").mockReturnValue(batch);
  onTestFinished(() => poll.mockRestore());
  for (const query of ["accept=text/event-stream", "follow=1"]) {
    const text = await (await get(`records?offset=0&${query}`)).text();
    expect(text.match(/"v":0|internal-error/g)).toEqual(['"v":0', "internal-error"]);
  }
  await expect((await get("values?offset=0&follow=1")).text()).rejects.toThrow("terminated");
  const socket = await TestSocket.ready(server.port);
  onTestFinished(() => socket.close());
  socket.send({ t: "sub", id: 1, topics: [TOPIC], from: "earliest" });
  expect(await socket.next("error")).toMatchObject({ id: 1, problem: { status: 500 } });
  expect(socket.all.filter(({ t }) => t === "records")).toHaveLength(1);
  poll.mockRestore();
  socket.send({ t: "sub", id: 2, topics: [TOPIC] });
  expect(await socket.next("caught_up")).toMatchObject({ id: 2 });
  expect(await (await fetch(`${server.url}/metrics`)).text()).toMatch(/^vitrine_contained_errors\S*"news"\S* 4$/m);
});

test("RD13 CO18: a long poll still watches a leader that returned only an aborted transaction", async () => {
  const { engine, get } = await start(2);
  const response = get("records?wait=60s");
  // Each of the two leaders gets a fetch that does not wait, and then one that does.
  await until(() => engine.count(ApiKey.Fetch) === 4);
  engine.write(0, [null], true);
  engine.end([...engine.open][0]!, "ABORT");
  await until(() => engine.count(ApiKey.Fetch) > 4);
  engine.write(0, [null]);
  expect(await (await response).json()).toMatchObject({ records: [{ partition: 0, value: 1 }] });
});

test("RD2: a page fills leader by leader, and keeps the position of a batch that does not fit", async () => {
  const { engine, get } = await start(4);
  for (const partition of [0, 1, 2, 3]) engine.write(partition, ["k"]);
  const next = `0:1@0,1:0,2:0,3:1@0${engine.mark(TOPIC)}`;
  expect(await (await get("records?max_bytes=5")).json()).toMatchObject({ next });
});

test("the ETag of a clamped range changes when some of its records are deleted", async () => {
  const { engine, get } = await start(1);
  engine.write(0, [null, null, null]);
  const tagOf = async () => (await get("records?offset=0&until=3&clamp=1")).headers.get("etag");
  const before = await tagOf();
  engine.log(0).start = 1;
  expect(await tagOf()).not.toBe(before);
});
