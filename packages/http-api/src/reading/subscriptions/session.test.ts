import { CLOSE, WS_LIMITS } from "@vitrine/api";
import { CONNECTION_CLOSED, type FaultPoint, type FaultRule, type FaultSubject } from "@vitrine/core";
import { describe, expect, test, vi } from "vitest";
import { groupBroker } from "../../../test/group-broker.ts";
import { append, repeated } from "../../../test/log-records.ts";
import { memorySession, sessionServer, TIMING, typesOf } from "../../../test/session-client.ts";
import { advance, settle } from "../../../test/stopped-clock.ts";
import { TOPIC } from "../../../test/transactional-engine.ts";
import { DEFERRED_FRAMES_MAX } from "./deferred-frames.ts";
import type { SessionHost } from "./session.ts";

const SUB = { t: "sub", id: 1, topics: [TOPIC] };
const VIEW = { t: "sub", id: 1, view: "cluster" };
const RECEIVE = { t: "receive", id: 1, queue: "q" };
const ACKNOWLEDGE = { t: "acknowledge", id: 1, queue: "q", acknowledgements: [{ receipt: "r", action: "accept" }] };
const PRODUCE = { t: "produce", id: 1, topic: TOPIC, writes: [] };

describe("the connection", () => {
  test("hello is answered with the limits, and must arrive in time", async () => {
    const { open, engine, host } = memorySession();
    const [client, silent] = [open(), open()];
    await advance(TIMING.helloMs - 1);
    const { frame, subs, partitions, messages_per_second } = WS_LIMITS;
    expect(await client.send({ t: "hello" })).toEqual([
      {
        t: "welcome",
        session: client.session.id,
        broker: null,
        cluster: engine.clusterId,
        ping_ms: TIMING.pingMs,
        limits: { frame, subs, partitions, messages_per_second },
        features: expect.arrayContaining(["records", "groups"]),
        caller: client.session.caller,
      },
    ]);
    await advance(1);
    expect([client.closeCodes, silent.closeCodes]).toEqual([[], [CLOSE.helloTimeout]]);
    expect(host.countError).not.toHaveBeenCalled();
  });

  test.each([
    ["a message that is not a frame", null, CLOSE.malformed],
    ["a frame before hello", [{ t: "pong" }], CLOSE.malformed],
    ["a second hello", [{ t: "hello" }, { t: "hello" }], CLOSE.malformed],
    ...[VIEW, PRODUCE, RECEIVE, ACKNOWLEDGE].map(
      (frame) => [`a used id in ${frame.t}`, [{ t: "hello" }, SUB, frame], CLOSE.duplicateId] as const,
    ),
  ] as const)("%s closes it once, is counted, and ends the message", async (_name, frames, code) => {
    const { open, host, views } = memorySession();
    const { session, closeCodes } = open();
    session.receive(frames && [...frames, { ...VIEW, id: 2 }]);
    session.close(CLOSE.shutdown, "again");
    session.end();
    expect([closeCodes, views, host.closed.mock.calls.length]).toEqual([[code], [], 1]);
    expect(host.countError.mock.calls.map((call) => call[2])).toMatchObject([{ status: 400, type: CONNECTION_CLOSED }]);
  });

  test("the rate limit applies to each second", async () => {
    const { client, views } = memorySession();
    const frames = repeated(WS_LIMITS.messages_per_second, { t: "unsub", id: 1 });
    await client.send(...frames.slice(1));
    await advance(1_000);
    await client.send(...frames, { t: "pong" }, { t: "credit", id: 1, records: 1 }, { t: "cancel", id: 1 });
    await advance(999);
    expect(client.closeCodes).toEqual([]);
    await client.send(VIEW);
    expect([client.closeCodes, views]).toEqual([[CLOSE.tooMany], []]);
  });

  test("two unanswered pings close it, unless the client cannot answer", async () => {
    const { client, connect } = memorySession();
    const [answering, oneWay] = [connect(), connect()];
    oneWay.writer.isOneWay = true;
    vi.advanceTimersByTime(2 * TIMING.pingMs);
    expect((await answering.send({ t: "pong" })).slice(1)).toEqual([{ t: "ping", ts: Date.now() }]);
    vi.advanceTimersByTime(TIMING.pingMs);
    expect(typesOf(client.take())).toEqual(["ping", "ping"]);
    expect([client, answering, oneWay].map(({ closeCodes }) => closeCodes)).toEqual([[CLOSE.pongMissed], [], []]);
  });

  test("heartbeats are sent on request and then periodically, unless other data is unsent", async () => {
    const { client } = memorySession();
    const beat = { t: "heartbeat" };
    expect(await client.send(beat, beat)).toEqual([beat, beat]);
    await advance(TIMING.heartbeatMs);
    client.writer.unsentBytes = 1;
    await advance(TIMING.heartbeatMs);
    expect(client.take()).toEqual([beat]);
    expect(client.writer.showProgress).toHaveBeenCalled();
  });

  test("more than 4 MiB of unread responses close it, and their senders are told", () => {
    const { client } = memorySession();
    const unsent: string[] = [];
    for (const [text, bytes] of [
      ["a", 4 * 2 ** 20],
      ["b", 4 * 2 ** 20 + 1],
      ["c", 0],
    ] as const) {
      client.writer.piledUpBytes = bytes;
      client.session.send(text, () => unsent.push(text));
    }
    client.session.sendBoth("d", "e");
    client.session.send("f");
    expect([client.messages, unsent, client.closeCodes]).toEqual([["a"], ["b", "c"], [CLOSE.tooMany]]);
  });

  test("clock frames need a view, and at most 1 MiB of unsent data", async () => {
    const { client } = memorySession();
    await client.send({ ...SUB, id: 2 });
    client.session.sendClock(() => '{"t":"clock"}');
    expect(typesOf(await client.send(VIEW))).toEqual(["subbed"]);
    for (const excess of [0, 1]) {
      client.writer.unsentBytes = 2 ** 20 + excess;
      client.session.sendClock(() => String(excess));
    }
    expect(client.messages).toEqual(["0"]);
  });

  test("an error repeats a usable id, and is counted by frame type and topic", async () => {
    const { client, host } = memorySession();
    const errors = await client.send(...[7, "x", {}].map((id) => ({ t: "unknown", id })));
    expect(errors.map(({ id }) => id)).toEqual([7, "x", undefined]);
    await client.send({ ...SUB, from: "never" }, { ...SUB, topics: [TOPIC, "missing"] });
    await advance(5_000, 1_000);
    expect(host.countError.mock.calls.slice(2)).toMatchObject([
      ["a frame", { topic: undefined }, { status: 422 }],
      ["sub frame", { topic: TOPIC }, { status: 422 }],
      ["sub frame", { topic: "missing" }, { status: 404 }],
    ]);
  });

  test("a receive holds its id, and ends with a cancel or the connection", async () => {
    const { connect, host } = memorySession();
    const queues = {
      acknowledge: async () => [],
      receive: (_queue: string, { signal }: { signal: AbortSignal }) =>
        new Promise((resolve) => signal.addEventListener("abort", () => resolve([]))),
    };
    const client = connect({ services: () => ({ queues }) as unknown as ReturnType<SessionHost["services"]> });
    expect(await client.send(ACKNOWLEDGE)).toEqual([{ t: "acknowledged", id: 1, results: [] }]);
    expect(await client.send(RECEIVE)).toEqual([]);
    expect(await client.send({ t: "cancel", id: 1 })).toMatchObject([{ t: "jobs", id: 1 }]);
    await client.send(RECEIVE);
    await client.send(SUB);
    expect([client.closeCodes, host.gate.open]).toEqual([[CLOSE.duplicateId], 0]);
  });
});

describe("before the process has caught up", () => {
  function starting() {
    const server = memorySession();
    const setCaughtUp = (is: boolean) => Object.assign(server.engine, { hasCaughtUp: () => is }).changed();
    setCaughtUp(false);
    return { ...server, setCaughtUp };
  }

  test("subscriptions that need metadata wait with their later frames", async () => {
    const { client, views, setCaughtUp } = starting();
    await client.send({ ...VIEW, id: 0 }, { t: "resume" }, { ...VIEW, view: "topics" }, { t: "pause", id: 0 });
    const frames = [{ t: "pause" }, { t: "resume" }, { t: "heartbeat" }, { t: "pause", id: 1 }];
    expect(typesOf(await client.send(...frames))).toEqual(["heartbeat"]);
    setCaughtUp(false);
    expect(views.map(({ calls }) => calls.splice(0))).toEqual([["begin", "resume", "pause", "pause", "resume"]]);
    setCaughtUp(true);
    expect(typesOf(await client.send({ t: "unsub", id: 1 }))).toEqual(["subbed"]);
    expect(views.map(({ calls }) => calls.join(" "))).toEqual(["pause resume", "begin pause resume pause close"]);
  });

  test("too many waiting frames close the connection, and are discarded", async () => {
    const { client, views, setCaughtUp } = starting();
    const credit = { t: "credit", id: 1, records: 1 };
    await client.send({ ...VIEW, view: "topics" }, ...repeated(DEFERRED_FRAMES_MAX - 1, credit));
    expect(client.closeCodes).toEqual([]);
    await client.send(credit);
    setCaughtUp(true);
    expect([client.closeCodes, views]).toEqual([[CLOSE.tooMany], []]);
  });
});

describe("fault rules (FI14)", () => {
  /** While `ruleCount` is positive, the rule selects every request. */
  function faultsOf(effect: Partial<FaultRule>, ruleCount = 1) {
    const rule = { id: 4, delayMs: 0, responseDelayMs: 0, error: null, disconnect: null, ...effect } as FaultRule;
    const subjects: FaultSubject[] = [];
    const claim: FaultPoint["claim"] = (subject, decide) => {
      subjects.push(subject);
      decide({ rule, wait: (delayMs, onEnd) => (delayMs === 0 ? onEnd() : setTimeout(onEnd, delayMs)) });
    };
    return { rule, subjects, faults: { ruleCount, claim } as FaultPoint & { ruleCount: number } };
  }

  test("frames wait behind a delayed one, even after its rule is gone", async () => {
    const { faults } = faultsOf({ delayMs: 100 });
    const client = memorySession().connect({ faults });
    await client.send(SUB);
    faults.ruleCount = 0;
    expect(await client.send({ t: "heartbeat" })).toEqual([]);
    await advance(100);
    expect(typesOf(client.take()).toSorted()).toEqual(["caught_up", "heartbeat", "subbed"]);
  });

  test("too many delayed frames close the connection, and none is served or claimed afterwards", async () => {
    const { faults, subjects } = faultsOf({ delayMs: 100 });
    const { connect, host } = memorySession();
    const client = connect({ faults });
    await client.send(SUB, { ...SUB, id: 2 }, ...repeated(DEFERRED_FRAMES_MAX, { t: "pong" }));
    await advance(100);
    expect([client.closeCodes, subjects.length, host.subscriptions.open]).toEqual([[CLOSE.tooMany], 1, 0]);
  });

  test("a new rule cuts the connections with a record subscription that rules apply to", async () => {
    const { faults, rule, subjects } = faultsOf({ disconnect: "before" }, 0);
    const { connect, client: exempt, engine } = memorySession();
    const [reader, viewer] = [connect({ faults }), connect({ faults })];
    await Promise.all([reader.send(SUB), viewer.send(VIEW), exempt.send(SUB)]);
    for (const { session } of [reader, viewer, exempt]) session.offerSubscriptions(rule);
    await settle();
    append(engine, 1);
    expect([reader, viewer, exempt].map(({ writer }) => writer.destroy.mock.calls.length)).toEqual([1, 0, 0]);
    expect([subjects.length, await reader.received()]).toEqual([1, []]);
  });

  test("an injected error replaces the response to a commit that was applied", async () => {
    const { engine, committed } = await groupBroker();
    const { faults, subjects } = faultsOf({ error: "REQUEST_TIMED_OUT", isApplied: true }, 0);
    const client = sessionServer(engine).connect({ faults });
    await client.send({ ...SUB, topics: ["t"], group: "g" });
    faults.ruleCount = 1;
    const frames = await client.send({ t: "ack", id: 9 }, { t: "ack", id: 1, next: "0:2" });
    expect(frames).toMatchObject([{ t: "error", id: 1, problem: { fault_rule: 4 } }]);
    expect([subjects, await committed()]).toMatchObject([[{ groups: ["g"] }], { "t-0": 2 }]);
  });
});
