import { ApiKey } from "@vitrine/protocol/types";
import { describe, expect, test } from "vitest";
import { interceptCalls } from "../../../test/engine-calls.ts";
import { groupBroker, HEARTBEAT_MS } from "../../../test/group-broker.ts";
import type { Frame } from "../../../test/live-server.ts";
import { append } from "../../../test/log-records.ts";
import { memorySession, type SessionClient, sessionServer, typesOf } from "../../../test/session-client.ts";
import { advance } from "../../../test/stopped-clock.ts";
import { TOPIC } from "../../../test/transactional-engine.ts";

const SUB = { t: "sub", id: 1, topics: [TOPIC], progress: true };
const NO_CREDIT = { credit: { records: 0, bytes: 1e6 } };

const reportsIn = (frames: readonly Frame[]) =>
  frames.flatMap(({ t, behind, log_start }) => (t === "progress" ? [behind] : t === "log_start" ? [log_start] : []));

/** The reports of each of the next seconds. `each` runs at the start of every second. */
async function reports(client: SessionClient, seconds: number, each = () => {}): Promise<unknown[][]> {
  const seen = [];
  for (let second = 0; second < seconds; second++) {
    each();
    await advance(1_000, 500);
    seen.push(reportsIn(client.take()));
  }
  return seen;
}

describe.each(["its own consumer", "a shared tail"])("a subscription with %s", (source) => {
  /** The probes have a full history, and the subscription is on time. */
  async function start(fields: object = {}) {
    const site = memorySession(2);
    if (source === "a shared tail") await site.connect().send({ ...SUB, progress: false });
    await site.client.send({ ...SUB, ...fields });
    expect(site.tails.sharedReaders > 0).toBe(source === "a shared tail");
    expect((await reports(site.client, 6)).flat()).toEqual([null]);
    return site;
  }

  test.each(["COMMIT", "ABORT"] as const)(
    "learns of a transaction, and of its %s after the records (AV8)",
    async (end) => {
      const { client, engine } = await start({ filter: { key: "a" } });
      engine.write(1, ["b"], true);
      engine.write(1, ["a"]);
      expect(await reports(client, 7)).toEqual([[], [], [], [], ["transaction"], [], []]);
      engine.end([...engine.open][0]!, end);
      const frames = await client.received();
      expect([typesOf(frames), reportsIn(frames)]).toEqual([["records", "caught_up", "progress"], [null]]);
      expect((await reports(client, 5)).flat()).toEqual([]);
    },
  );

  test("is not behind overlapping short transactions (AV8)", async () => {
    const { client, engine } = await start();
    const overlap = () => {
      engine.write(0, ["a"], true);
      if (engine.open.size > 2) engine.end([...engine.open][0]!, "COMMIT");
    };
    expect((await reports(client, 15, overlap)).flat()).toEqual([]);
  });

  test("is told of a known transaction before it catches up, unless it can read past it (AV8)", async () => {
    const { engine, connect } = await start();
    engine.write(1, ["a"], true);
    await advance(6_000, 500);
    const frames = await connect().send(SUB);
    expect([typesOf(frames), reportsIn(frames)]).toEqual([["subbed", "progress", "caught_up"], ["transaction"]]);
    expect(reportsIn(await connect().send({ ...SUB, partitions: [0] }))).toEqual([null]);
    const uncommitted = { ...SUB, isolation: "uncommitted", from: "earliest" };
    expect(reportsIn(await connect().send(uncommitted))).toEqual(["lagging", null]);
  });

  test("without credit, it is told each second that it lags, while its socket has room (AV9)", async () => {
    const { client, engine } = await start(NO_CREDIT);
    append(engine, 3, 1);
    expect(await reports(client, 6)).toEqual([[], [], [], [], ["lagging"], ["lagging"]]);
    client.writer.roomBytes = 0;
    expect(await reports(client, 1)).toEqual([[]]);
    client.writer.roomBytes = Infinity;
    await client.send({ t: "credit", id: 1, records: 2 });
    expect(await reports(client, 1)).toEqual([["lagging"]]);
    expect(reportsIn(await client.send({ t: "credit", id: 1, records: 2 }))).toEqual([null]);
  });

  test("stays behind until it is nearly at the end (AV9)", async () => {
    const { client, engine } = await start(NO_CREDIT);
    const write = () => append(engine, 1, 0);
    const keepPace = () => {
      write();
      client.session.receive([{ t: "credit", id: 1, records: 1 }]);
    };
    expect((await reports(client, 5, write)).flat()).toEqual(["lagging"]);
    await client.send({ t: "credit", id: 1, records: 2 });
    expect((await reports(client, 5, keepPace)).flat()).toEqual([]);
    await client.send({ t: "credit", id: 1, records: 1 });
    expect((await reports(client, 2, keepPace)).flat()).toEqual([null]);
  });

  test("does not lag while it is paused (AV9)", async () => {
    const { client, engine } = await start();
    await client.send({ t: "pause", id: 1 });
    append(engine, 3, 1);
    expect((await reports(client, 8)).flat()).toEqual([]);
    await client.send({ t: "resume", id: 1 });
    expect((await reports(client, 3)).flat()).toEqual([]);
  });

  test("gets a moved log start once, and not before the records below it (AV10)", async () => {
    const { client, engine } = await start({ credit: { records: 2, bytes: 1e6 } });
    append(engine, 3, 1);
    await client.received();
    engine.log(1).start = 3;
    expect((await reports(client, 3)).flat()).toEqual([]);
    await client.send({ t: "credit", id: 1, records: 10 });
    expect((await reports(client, 8)).flat()).toEqual(["0:0,1:3"]);
    append(engine, 1, 0);
    await reports(client, 8);
    engine.log(0).start = 1;
    expect(await reports(client, 3)).toEqual([[], ["0:1,1:3"], []]);
  });

  test("gets no log start while a backlog may have a newer record of an expired key (AV10)", async () => {
    const { client, engine } = await start({ credit: { records: 1, bytes: 1e6 } });
    append(engine, 2, 0);
    await reports(client, 6);
    engine.log(0).start = 1;
    expect(new Set((await reports(client, 3)).flat())).toEqual(new Set(["lagging"]));
    await client.send({ t: "credit", id: 1, records: 10 });
    expect(await reports(client, 1)).toEqual([["0:1,1:0"]]);
  });

  test("is not behind offsets that a truncation has removed (AV7)", async () => {
    const { client, engine } = await start();
    for (const count of [1, 5]) append(engine, count, 0);
    await reports(client, 5);
    engine.truncate(0, 1);
    expect((await reports(client, 6)).flat()).toEqual([]);
  });

  test("gets a log start behind a transaction (AV10)", async () => {
    const { client, engine } = await start();
    append(engine, 2, 0);
    engine.write(0, ["a"], true);
    await reports(client, 6);
    engine.log(0).start = 2;
    expect((await reports(client, 3)).flat()).toEqual(["0:2,1:0"]);
  });

  test("lags behind records that were fetched for it, but not sent (AV9)", async () => {
    const { client, engine } = await start({ credit: { records: 1, bytes: 1e6 } });
    append(engine, 1, 0);
    await client.received();
    append(engine, 1, 0);
    expect((await reports(client, 5)).flat()).toEqual(["lagging"]);
  });
});

test("the samples of a deleted topic do not apply to the one that replaces it (AV7)", async () => {
  const { client, engine, connect } = memorySession();
  append(engine, 5);
  engine.log(0).start = 4;
  await client.send(SUB);
  await reports(client, 6);
  engine.byName.delete(TOPIC);
  engine.create(TOPIC, 1);
  append(engine, 5);
  const late = connect();
  const first = reportsIn(await late.send(SUB));
  expect([...first, ...(await reports(late, 6)).flat()]).not.toContain("0:4");
});

test("only a subscription with progress causes samples and reports, and all share the samples (AV7)", async () => {
  const { client, engine, connect } = memorySession();
  await client.send({ ...SUB, progress: undefined });
  const other = connect();
  await other.send(SUB, { ...SUB, id: 2 });
  engine.write(0, ["a"], true);
  let count = 0;
  interceptCalls(engine, ApiKey.ListOffsets, (send) => (count++, send()));
  expect([(await reports(client, 10)).flat(), count]).toEqual([[], 30]);
  expect([client, other].map(({ writer }) => writer.showClock.mock.calls.length > 0)).toEqual([false, true]);
  other.session.end();
  await reports(client, 6);
  count = 0;
  await reports(client, 10);
  expect(count).toBe(10);
});

test("a group member lags only in its own partitions (AV9)", async () => {
  const { engine } = await groupBroker();
  const { connect } = sessionServer(engine);
  const [a, b] = [connect(), connect()];
  const sub = { ...SUB, topics: ["t"], group: "g", commit: "delivered", from: "earliest" };
  await a.send({ ...sub, member: "a", ...NO_CREDIT });
  const ofB = await b.send({ ...sub, member: "b" });
  await advance(3 * HEARTBEAT_MS);
  await advance(6_000, 500);
  expect([reportsIn(a.take()).at(-1), reportsIn([...ofB, ...b.take()])]).toEqual(["lagging", [null]]);
});
