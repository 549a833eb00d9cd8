import { ApiKey } from "@vitrine/protocol/types";
import { describe, expect, test } from "vitest";
import { failCalls, holdCalls, interceptCalls } from "../../../test/engine-calls.ts";
import { groupBroker, HEARTBEAT_MS } from "../../../test/group-broker.ts";
import { append } from "../../../test/log-records.ts";
import { memorySession, type SessionClient, sessionServer, typesOf } from "../../../test/session-client.ts";
import { advance, timed } from "../../../test/stopped-clock.ts";
import { TOPIC } from "../../../test/transactional-engine.ts";
import type { RequestContext } from "../../options.ts";
import { readOptions } from "../records/read-options.ts";
import { readForCaller } from "../records/read-records.ts";
import { pollWhileAvailable } from "./watch-availability.ts";

const SUB = { t: "sub", id: 1, topics: [TOPIC] };

async function reports(client: SessionClient, durationMs: number): Promise<unknown[]> {
  await advance(durationMs, 500);
  return client.take().flatMap(({ t, unavailable }) => (t === "availability" ? [unavailable] : []));
}

describe.each(["its own consumer", "a shared tail"])("a subscription with %s", (source) => {
  async function start() {
    const site = memorySession(2);
    if (source === "a shared tail") await site.connect().send(SUB);
    await site.client.send(SUB);
    expect(site.tails.sharedReaders > 0).toBe(source === "a shared tail");
    return site;
  }

  test("is told once about a lost leader, while other records arrive, and about its return (AV2, AV3)", async () => {
    const { client, engine, connect } = await start();
    const other = connect();
    await other.send({ ...SUB, partitions: [0] });
    engine.setLeader(TOPIC, 1, -1);
    const seen = [];
    for (let second = 0; second < 6; second++) {
      append(engine, 1, 0);
      seen.push(await reports(client, 1_000));
    }
    expect(seen).toEqual([[], [], [], [[1]], [], []]);
    expect((await connect().send(SUB))[0]).toEqual({ t: "availability", id: 1, topic: TOPIC, unavailable: [1] });
    engine.setLeader(TOPIC, 1, 1);
    expect([await reports(client, 3_000), await reports(other, 0)]).toEqual([[[]], []]);
  });

  test("is not told about quick elections (AV2)", async () => {
    const { client, engine } = await start();
    for (const leader of [-1, 1, -1, 1]) {
      engine.setLeader(TOPIC, 1, leader);
      expect(await reports(client, 2_000)).toEqual([]);
    }
  });

  test("gets the records that it missed before a frozen leader counts as back (AV4)", async () => {
    const { client, engine } = await start();
    await client.send({ t: "pause", id: 1 });
    const unfreeze = holdCalls(engine, ApiKey.ListOffsets);
    expect(await reports(client, 4_000)).toEqual([[0, 1]]);
    append(engine, 2, 1);
    unfreeze();
    expect(await reports(client, 3_000)).toEqual([[1]]);
    expect(typesOf(await client.send({ t: "resume", id: 1 }))).toContain("records");
    await client.send({ t: "pause", id: 1 });
    append(engine, 2, 1);
    expect(await reports(client, 1_000)).toEqual([[]]);
  });
});

test("readers share one probe per leader, which ends after the last of them (AV1)", async () => {
  const { client, engine } = memorySession();
  await client.send(SUB, { ...SUB, id: 2 });
  let count = 0;
  interceptCalls(engine, ApiKey.ListOffsets, (send) => (count++, send()));
  await advance(10_000, 1_000);
  expect(count).toBe(10);
  client.session.end();
  await advance(10_000, 1_000);
  expect(count).toBe(16);
});

test("an injected outage is reported only to readers that are not exempt (AV3)", async () => {
  const { client: exempt, connect, host } = memorySession(2);
  const faults = { hasHttpOutage: false };
  const client = connect({ context: { ...host.context, faults } as unknown as RequestContext });
  for (const one of [client, exempt]) await one.send(SUB);
  faults.hasHttpOutage = true;
  expect([await reports(client, 1_000), await reports(exempt, 0)]).toEqual([[[0, 1]], []]);
  faults.hasHttpOutage = false;
  expect(await reports(client, 1_000)).toEqual([[]]);
});

test("a group member is told about its own partitions (AV3)", async () => {
  const { engine } = await groupBroker();
  const { connect } = sessionServer(engine);
  const [a, b] = [connect(), connect()];
  const sub = { ...SUB, topics: ["t"], group: "g", commit: "delivered" };
  await a.send({ ...sub, member: "a" });
  await b.send({ ...sub, member: "b" });
  await advance(3 * HEARTBEAT_MS);
  const recover = failCalls(engine, ApiKey.ListOffsets, "NOT_LEADER_OR_FOLLOWER");
  expect(new Set([await reports(a, 4_000), await reports(b, 0)])).toEqual(new Set([[[0]], [[1]]]));
  recover();
  expect(await reports(a, 2_000)).toEqual([[]]);
});

test.each([
  [{ availability: true }, [1], [5, 1]],
  [{}, [], [6, 6]],
])("long polls with %j at a frozen leader report %j after %j s (AV5)", async (query, partitions, durationsS) => {
  const { engine, host } = memorySession(2);
  const topic = engine.topic(TOPIC)!;
  const terms = { topic, partition: 1, fallback: "latest", prefer: undefined, resume: undefined } as const;
  const options = readOptions({ ...query, wait: "6s", cursor: "1:0" }, terms);
  holdCalls(engine, ApiKey.ListOffsets);
  for (const durationS of durationsS) {
    const [result, ms] = await timed(readForCaller(host.context, topic, options, new AbortController().signal), 500);
    const reported = result.unavailable.map(({ partition }) => partition);
    expect([reported, result.upToDate, ms / 1_000]).toEqual([partitions, partitions.length === 0, durationS]);
  }
});

test("a frozen leader has one probe in flight, and a poll forgets its outage and leaves no probes (AV1)", async () => {
  const { engine, host } = memorySession();
  const unfreeze = holdCalls(engine, ApiKey.ListOffsets);
  let count = 0;
  interceptCalls(engine, ApiKey.ListOffsets, (send) => (count++, send()));
  const watched = { topics: [TOPIC, "deleted"], readsPartition: () => true };
  const { unavailable } = await pollWhileAvailable(host.context, watched, async (signal) => {
    await advance(6_000, 1_000);
    expect([count, signal.aborted]).toEqual([1, true]);
    unfreeze();
    await advance(1_000);
  });
  await advance(20_000, 1_000);
  expect([unavailable.size, count]).toEqual([0, 8]);
});
