/** Record subscriptions over `/v1/ws` on a real cluster: every process serves them, and they resume. */
import { mergeCursor, parseCursor, formatCursor, type Cursor } from "@vitrine/api";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { startCluster, type RunningCluster } from "../../fixtures/cluster/cluster.ts";
import { LiveClient, upgradeStatus } from "../../fixtures/http/live-client.ts";
import { expectProblemBody, type ProblemBody } from "../../fixtures/http/problems.ts";
import { createTopic, json, produce } from "../../fixtures/cluster/topics.ts";
import { WriteLoad } from "../../fixtures/workloads/write-load.ts";

let cluster: RunningCluster;

beforeAll(async () => {
  cluster = await startCluster();
});
afterAll(() => cluster?.stop());

/** Produces `count` records in one request: one batch. */
async function produceBatch(topic: string, from: number, count: number): Promise<void> {
  const records = Array.from({ length: count }, (_, i) => ({ partition: 0, value: from + i }));
  expect((await cluster.fetch(`/topics/${topic}/records`, json("POST", records))).status).toBeLessThan(202);
}

const range = (from: number, until: number) => Array.from({ length: until - from }, (_, i) => from + i);

describe("connecting", () => {
  test("the subprotocol is negotiated, and an upgrade without a known one is 400", async () => {
    const client = await LiveClient.open(cluster.url);
    expect(client.socket.protocol).toBe("vitrine.v1+json");
    expect(client.socket.extensions, "no compression on live sockets").toBe("");
    const welcome = client.frames[0]!;
    expect(welcome).toMatchObject({
      t: "welcome",
      ping_ms: 25_000,
      limits: { frame: 1_048_576, subs: 1_000, partitions: 1_000 },
    });
    client.terminate();
    const second = await LiveClient.open(cluster.url, { protocols: ["vitrine.v9+cbor", "vitrine.v1+json"] });
    expect(second.socket.protocol).toBe("vitrine.v1+json");
    second.terminate();
    expect(await upgradeStatus(cluster.url, { protocols: "graphql-ws" })).toBe(400);
    expect(await upgradeStatus(cluster.url, { protocols: [] })).toBe(400);
  });

  test("every broker has the same endpoint", async () => {
    await createTopic(cluster, "everywhere");
    await produce(cluster, "everywhere", "1");
    for (const broker of cluster.ready.brokers) {
      const client = await LiveClient.open(broker.http);
      expect(client.frames[0]).toMatchObject({ t: "welcome", broker: broker.id });
      client.send({ t: "sub", id: 1, topics: ["everywhere"], from: "earliest" });
      await client.next("records", 1);
      client.terminate();
    }
  });

  test("one message can contain several frames", async () => {
    await createTopic(cluster, "array");
    const client = await LiveClient.open(cluster.url);
    client.send([
      { t: "sub", id: 1, topics: ["array"], from: "earliest" },
      { t: "sub", id: "second", view: "topic:array" },
    ]);
    await client.each("subbed", [1, "second"]);
    await client.each("snap", ["second"]);
    client.terminate();
  });
});

describe("records", () => {
  test("a subscription without a position starts at the end of the log", async () => {
    await createTopic(cluster, "now");
    await produceBatch("now", 0, 10);
    const client = await LiveClient.open(cluster.url);
    client.send({ t: "sub", id: 1, topics: ["now"] });
    await client.next("subbed", 1);
    await produce(cluster, "now", "new");
    await client.next("records", 1);
    expect(client.offsetsOf(1)).toEqual([10]);
    client.terminate();
  });

  test("resuming by cursor after repeated disconnects skips and duplicates nothing", async () => {
    await createTopic(cluster, "resumed", { partitions: 3 });
    const load = new WriteLoad(cluster, "resumed", { partitions: 3, writersPerPartition: 1 });
    const seen = new Map<number, number[]>([0, 1, 2].map((partition) => [partition, []]));
    let cursor: Cursor = new Map();
    const take = (client: LiveClient, from: number): number => {
      for (const frame of client.frames.slice(from))
        if (frame.t === "records") {
          seen.get(frame.p)!.push(...frame.r.map((record) => record.o));
          cursor = mergeCursor(cursor, parseCursor(frame.next)!);
        }
      return client.frames.length;
    };
    for (let cut = 0; cut < 8; cut++) {
      const client = await LiveClient.open(cut % 2 === 0 ? cluster.url : cluster.ready.brokers[cut % 3]!.http);
      const from = cursor.size === 0 ? "earliest" : formatCursor(cursor);
      client.send({ t: "sub", id: 1, topics: ["resumed"], from, credit: { records: 10_000, bytes: 1 << 20 } });
      const before = [...seen.values()].reduce((sum, offsets) => sum + offsets.length, 0);
      let taken = 0;
      const fresh = () => (
        (taken = take(client, taken)),
        [...seen.values()].reduce((sum, offsets) => sum + offsets.length, 0) - before
      );
      await client.nextWhere(() => fresh() > 20, "twenty more records");
      client.terminate();
    }
    const report = await load.stop();
    const last = await LiveClient.open(cluster.url);
    last.send({
      t: "sub",
      id: 1,
      topics: ["resumed"],
      from: formatCursor(cursor),
      credit: { records: 10_000, bytes: 1 << 20 },
    });
    await last.next("caught_up", 1);
    take(last, 0);
    last.terminate();
    for (const [partition, offsets] of seen) {
      expect(offsets).toEqual(range(0, offsets.length));
      const acknowledged = report.acknowledged
        .filter((item) => item.partition === partition)
        .map((item) => item.offset);
      expect(Math.max(...acknowledged)).toBeLessThan(offsets.length);
    }
  });

  test("deleted records are reported as a gap with offsets, and reading continues after it", async () => {
    await createTopic(cluster, "gone");
    // More than a subscription without credit may buffer.
    for (let i = 0; i < 20; i++) await produce(cluster, "gone", JSON.stringify("x".repeat(60_000)));
    const client = await LiveClient.open(cluster.url);
    client.send({ t: "sub", id: 1, topics: ["gone"], from: "0:0", credit: { records: 1, bytes: 1 << 20 } });
    await client.next("records", 1);
    expect((await cluster.fetch("/topics/gone/partitions/0/records?before=18", { method: "DELETE" })).status).toBe(200);
    client.send({ t: "credit", id: 1, records: 100, bytes: 8 << 20 });
    const gap = await client.next("gap", 1);
    const before = client.offsetsOf(1);
    expect(before).toEqual(range(0, before.length));
    expect(gap).toMatchObject({ p: 0, from: before.length, to: 18, reason: "retention" });
    await client.nextWhere(() => client.offsetsOf(1).at(-1) === 19, "the records behind the gap");
    expect(client.offsetsOf(1)).toEqual([...before, 18, 19]);
    // A cursor that has already expired gets the same gap frame.
    client.send({ t: "sub", id: 2, topics: ["gone"], from: "0:2" });
    expect(await client.next("gap", 2)).toMatchObject({ p: 0, from: 2, to: 18, reason: "retention" });
    client.terminate();
  });

  test("seek moves the position and tags records with its generation; pause, resume and unsub work", async () => {
    await createTopic(cluster, "seek");
    await produceBatch("seek", 0, 10);
    const client = await LiveClient.open(cluster.url);
    client.send({ t: "sub", id: 1, topics: ["seek"], from: "earliest" });
    await client.next("caught_up", 1);
    client.send({ t: "seek", id: 1, from: "0:7", gen: 4 });
    const again = await client.next("records", 1);
    expect(again.gen).toBe(4);
    expect(again.r.map((record) => record.o)).toEqual([7, 8, 9]);
    await client.next("caught_up", 1);
    client.send({ t: "pause", id: 1 });
    client.send({ t: "sub", id: 2, topics: ["seek"] });
    await client.next("subbed", 2);
    await produceBatch("seek", 10, 2);
    await client.next("records", 2);
    const before = client.offsetsOf(1).length;
    client.send({ t: "resume", id: 1 });
    await client.next("records", 1);
    expect(client.offsetsOf(1).slice(before)).toEqual([10, 11]);
    client.send({ t: "unsub", id: 1 });
    await produceBatch("seek", 12, 1);
    await client.next("records", 2);
    expect(client.offsetsOf(1).slice(before)).toEqual([10, 11]);
    client.terminate();
  });

  test("a bad subscription is an error frame with a problem, never a close", async () => {
    await createTopic(cluster, "sound");
    await produce(cluster, "sound", "1");
    const client = await LiveClient.open(cluster.url);
    const bad: [frame: object, status: number[]][] = [
      [{ topics: ["nowhere"] }, [404]],
      [{ view: "nothing" }, [404, 422]],
      [{ topics: ["sound"], view: "topics" }, [400, 422]],
      [{ topics: ["sound"], from: "not a cursor" }, [400, 422]],
      [{ topics: ["sound"], from: "0:999" }, [416]],
      [{ topics: ["sound"], partitions: [9] }, [404]],
      [{}, [400, 422]],
      [{ topics: ["sound"], superUser: true }, [400, 422]],
      [JSON.parse('{"topics":["sound"],"__proto__":{"polluted":1}}') as object, [400, 422]],
    ];
    for (const [at, [frame, status]] of bad.entries()) {
      // Built as a string, so that __proto__ stays an ordinary key.
      client.send(
        `{"t":"sub","id":${at}${JSON.stringify(frame).replace("{", Object.keys(frame).length > 0 ? "," : "")}`,
      );
      const error = await client.next("error", at);
      expectProblemBody(error.problem as unknown as ProblemBody, { status });
    }
    client.send({ t: "sub", id: "fine", topics: ["sound"], from: "earliest" });
    await client.next("records", "fine");
    client.terminate();
  });
});
