import type { JoinGroupBody } from "@vitrine/api";
import { ANONYMOUS, randomBelow, seededRandom } from "@vitrine/core";
import { ApiKey } from "@vitrine/protocol/types";
import { describe, expect, onTestFinished, test } from "vitest";
import { failCalls, holdCalls } from "../../test/engine-calls.ts";
import { groupBroker, HEARTBEAT_MS } from "../../test/group-broker.ts";
import { rejectionOf } from "../../test/rejection.ts";
import { advance, finish, settle, timed } from "../../test/stopped-clock.ts";
import type { MemberSession } from "./member-session.ts";
import { memberLimit, MemberSessions } from "./member-sessions.ts";
import { ATTACHED } from "../../../kafka-client/test/fake-engine.ts";

const { signal } = new AbortController();
const ALL = ["0:0", "0:1", "0:2", "1:0", "1:1", "1:2"];
const POLL = { limit: 100, bytes: 1_000_000, waitMs: 0, isolation: "committed", signal } as const;
const NOTHING = { records: [], offsets: [], lag: 0, rebalanced: false, gaps: [] };
const at = (partition: number, offset = 0) => ({ topic: "t", partition, offset, leaderEpoch: -1, metadata: "" });
const errorOf = async (work: Promise<unknown>) => (await finish(rejectionOf(work)))?.kafka_error;

async function poll(session: MemberSession, options: Partial<Parameters<MemberSession["poll"]>[0]> = {}) {
  const { batches, positions, lag, rebalanced, gaps } = await session.poll({ ...POLL, ...options });
  const records = batches.flatMap((batch) => batch.records.map(({ offset }) => `${batch.partition}:${offset}`));
  return {
    records: records.toSorted(),
    offsets: positions.toSorted((a, b) => a.partition - b.partition).map(({ next }) => next.offset),
    lag,
    rebalanced,
    gaps,
  };
}

async function start() {
  const broker = await groupBroker();
  const slots = memberLimit();
  const sessions = new MemberSessions(broker.engine, () => slots.take(ANONYMOUS));
  onTestFinished(async () => {
    await finish(sessions.closeAll());
    expect([slots.open, sessions.isEmpty]).toEqual([0, true]);
  });
  const join = (body: Partial<JoinGroupBody> = {}) =>
    sessions.join("g", { topics: ["t"], member: "a", ...body }).session;
  return { ...broker, sessions, join };
}

async function startMember(body: Partial<JoinGroupBody> = {}) {
  const site = await start();
  const session = site.join(body);
  expect(await timed(session.untilStable(5_000, signal))).toEqual([undefined, 0]);
  return { ...site, session };
}

describe("joining", () => {
  test("the reply describes the member", async () => {
    const { session, members } = await startMember({ assignor: "roundrobin" });
    expect(session.reply()).toEqual({
      group: "g",
      member: "a",
      member_id: (await members())[0]!.memberId,
      state: "stable",
      generation: 1,
      protocol: "roundrobin",
      assignment: { t: [0, 1] },
      served_by: "broker 7",
      records: "/v1/groups/g/members/a/records",
    });
  });

  test("requests wait for the assignment only as long as the client asked", async () => {
    const { engine, join } = await start();
    const release = holdCalls(engine, ApiKey.JoinGroup);
    const session = join();
    expect(await timed(session.untilStable(700, signal))).toEqual([undefined, 700]);
    expect(await timed(session.untilStable(700, AbortSignal.abort()))).toEqual([undefined, 0]);
    expect(await timed(poll(session, { waitMs: 700 }))).toEqual([{ ...NOTHING, rebalanced: true }, 700]);
    expect(session.reply()).toMatchObject({ state: "joining", protocol: null });
    expect(await errorOf(session.identityFor([at(0)]))).toBe("REBALANCE_IN_PROGRESS");
    const waiting = poll(session, { waitMs: 700 });
    release();
    expect(await timed(waiting)).toMatchObject([{ records: ALL, rebalanced: true }, 0]);
  });

  test("from latest, the member is ready once its start is committed, even without a request", async () => {
    const { engine, join, committed, write } = await start();
    const release = holdCalls(engine, ApiKey.ListOffsets);
    const session = join({ from: "latest" });
    await settle();
    expect([session.isStable, session.isReady]).toEqual([true, false]);
    release();
    await settle();
    expect([session.isReady, await committed()]).toEqual([true, { "t-0": 3, "t-1": 3 }]);
    await write("t", 0, 1);
    expect((await poll(session)).records).toEqual(["0:3"]);
  });

  test("a join repeats a failed lookup of the latest offsets", async () => {
    const { engine, join } = await start();
    const restore = failCalls(engine, ApiKey.OffsetFetch, "GROUP_AUTHORIZATION_FAILED");
    const session = join({ from: "latest" });
    await settle();
    restore();
    expect([await timed(session.untilStable(700, signal)), session.isReady]).toEqual([[undefined, 0], true]);
  });

  test("a rejected join fails at once with the coordinator's error", async () => {
    const joined = (await start()).join({ session_timeout_ms: 1 }).untilStable(5_000, signal);
    expect(await timed(rejectionOf(joined))).toMatchObject([{ kafka_error: "INVALID_SESSION_TIMEOUT" }, 0]);
  });

  test("joining again ends the open poll, and returns to the committed offsets without a rebalance (HM7)", async () => {
    const { session, sessions } = await startMember();
    await poll(session);
    await session.commit(null);
    await session.commit([at(0, 2), at(1, 3)]);
    const open = poll(session, { waitMs: 5_000 });
    await settle();
    expect(sessions.join("g", { topics: ["t"], member: "a" }).created).toBe(false);
    expect(await timed(open)).toEqual([NOTHING, 0]);
    expect(await poll(session)).toEqual({ ...NOTHING, records: ["0:2"], offsets: [3, 3] });
    expect(await session.commit(null)).toEqual({ t: { 0: 3 } });
  });

  test("joining again with other topics changes the assignment", async () => {
    const { session, join, create } = await startMember();
    await create("u", [1]);
    await finish(join({ topics: ["u"] }).untilStable(5_000, signal));
    expect([session.topics, session.assigned]).toEqual([["u"], { u: [0] }]);
  });
});

describe("polling", () => {
  test("a poll returns records up to its limit, and a commit covers the partitions that had some (HM4)", async () => {
    const { session } = await startMember();
    const first = { records: ["0:0", "0:1"], offsets: [2, 0], lag: 4, rebalanced: true, gaps: [] };
    expect(await poll(session, { limit: 2, bytes: 1_000 })).toEqual(first);
    expect(await session.commit(null)).toEqual({ t: { 0: 2 } });
    expect(await poll(session)).toEqual({ ...NOTHING, records: ALL.slice(2), offsets: [3, 3] });
  });

  test("a long poll ends at its time, a newer poll, a disconnect or a record", async () => {
    const { session, write, committed } = await startMember();
    await poll(session);
    await session.commit(null);
    expect(await timed(poll(session, { waitMs: 700 }))).toEqual([{ ...NOTHING, offsets: [3, 3] }, 700]);
    const older = poll(session, { waitMs: 700 });
    await settle();
    const gone = new AbortController();
    const newer = poll(session, { waitMs: 700, signal: gone.signal });
    expect(await timed(older)).toEqual([NOTHING, 0]);
    gone.abort();
    expect(await timed(newer)).toEqual([NOTHING, 0]);
    const last = poll(session, { waitMs: 700 });
    await write("t", 1, 1);
    expect(await timed(last)).toMatchObject([{ records: ["1:3"] }, 0]);
    await finish(session.leave("a test"));
    expect(await committed()).toEqual({ "t-0": 3, "t-1": 3 });
  });

  test.each([1, 2, 3])("no commit passes a record that the client did not receive, seed %i (HM9)", async (seed) => {
    const { session, write, committed, admin } = await startMember();
    const random = seededRandom(seed);
    const pick = (count: number) => randomBelow(random, count);
    const received = new Set<string>();
    const ends = [3, 3];
    for (let step = 0; step < 30; step++) {
      const partition = pick(2);
      await write("t", partition, 1);
      ends[partition]!++;
      const { batches, takeBack } = await finish(session.poll({ ...POLL, limit: 1 + pick(4) }));
      const fate = (["lost", "not sent", "uncommitted", "partly committed", "committed"] as const)[pick(5)];
      if (fate === "lost") continue;
      if (fate === "not sent") takeBack();
      else
        for (const batch of batches)
          for (const { offset } of batch.records) received.add(`${batch.partition}:${offset}`);
      if (fate === "partly committed")
        await session.commit([at(batches[0]!.partition, batches[0]!.records[0]!.offset + 1)]);
      else if (fate !== "uncommitted") await session.commit(null);
      for (const { partition: own, offset } of await finish(admin.fetchOffsets("g")))
        for (let below = 0; below < offset; below++) expect(received).toContain(`${own}:${below}`);
    }
    await finish(poll(session));
    await session.commit(null);
    expect(await committed()).toEqual({ "t-0": ends[0], "t-1": ends[1] });
  });

  test("a commit of {} that a poll has overtaken commits nothing (HM9)", async () => {
    const { session, committed } = await startMember();
    await poll(session);
    const arrivedMs = performance.now();
    await advance(1);
    await poll(session);
    await expect(session.commit(null, arrivedMs)).rejects.toMatchObject({ problem: { status: 409 } });
    expect(await committed()).toEqual({});
    await session.commit(null, performance.now());
    expect(await committed()).not.toEqual({});
  });

  test("commit: delivered does not commit a response that was not sent (HM9)", async () => {
    const { session, committed } = await startMember({ commit: "delivered" });
    (await session.poll(POLL)).takeBack();
    expect([(await poll(session)).records, await committed()]).toEqual([ALL, {}]);
  });

  test("each request keeps the member alive for a poll interval, after which all of them fail", async () => {
    const { session, join, sessions, engine } = await startMember({ max_poll_interval_ms: 1_000 });
    const slowPoll = () => {
      setTimeout(holdCalls(engine, ApiKey.OffsetFetch), 1_400);
      return finish(poll(session));
    };
    for (const request of [
      slowPoll,
      () => session.commit(null),
      () => session.identityFor([at(0)]),
      async () => join(),
    ]) {
      await advance(900);
      await request();
    }
    await advance(900);
    expect(await sessions.find("g", "a")).toBe(session);
    await advance(200);
    const requests = [poll(session), session.commit([at(0)]), session.identityFor([at(0)]), sessions.find("g", "a")];
    for (const problem of await Promise.all(requests.map(rejectionOf)))
      expect(problem).toMatchObject({ status: 404, kafka_error: "UNKNOWN_MEMBER_ID", group: "g", member: "a" });
  });

  test("commit: delivered commits at the next poll and before leaving, and a join does not rewind (HM4)", async () => {
    const { session, committed, join } = await startMember({ commit: "delivered" });
    await poll(session, { limit: 1 });
    expect((await poll(join())).records).toEqual(ALL.slice(1));
    expect(await committed()).toEqual({ "t-0": 1 });
    await finish(session.leave("a test"));
    expect(await committed()).toEqual({ "t-0": 3, "t-1": 3 });
  });

  test("several gaps of a partition between two responses are reported as one", async () => {
    const { admin, session, write } = await startMember();
    await poll(session, { limit: 1 });
    await session.commit(null);
    for (const partition of [0, 1]) await finish(admin.deleteRecords(at(partition), 3));
    const gone = new AbortController();
    setTimeout(() => gone.abort(), 100);
    await finish(poll(session, { waitMs: 700, signal: gone.signal }));
    await write("t", 0, 3);
    await finish(admin.deleteRecords(at(0), 5));
    const { records, gaps } = await finish(poll(session, { waitMs: 700 }));
    expect([records, gaps.filter(({ partition }) => partition === 0)]).toMatchObject([["0:5"], [{ from: 1, to: 5 }]]);
  });

  test("records that are deleted before a member's first commit are a gap (HM9)", async () => {
    const { session, admin, write } = await startMember();
    await poll(session);
    await write("t", 0, 3);
    await finish(admin.deleteRecords(at(0), 5));
    const gaps: unknown[] = [];
    const records: string[] = [];
    // The other partition's records may come first.
    while (!records.includes("0:5")) {
      const polled = await finish(poll(session, { waitMs: 700 }));
      gaps.push(...polled.gaps);
      records.push(...polled.records);
      await session.commit(null);
    }
    expect(gaps).toEqual([{ topic: "t", partition: 0, from: 0, to: 5, reason: "retention" }]);
  });

  test("offsets outside the log are reported once as gaps, to a client that is still connected", async () => {
    const { admin, join } = await start();
    await finish(admin.alterOffsets("g", [at(0, 1), at(1, 9)]));
    await finish(admin.deleteRecords(at(0), 3));
    await finish(admin.deleteRecords(at(1), 3));
    const [session, gone] = [join(), new AbortController()];
    setTimeout(() => gone.abort(), 500);
    await finish(poll(session, { waitMs: 700, signal: gone.signal }));
    expect((await poll(session)).gaps).toEqual([
      { topic: "t", partition: 0, from: 1, to: 3, reason: "retention" },
      { topic: "t", partition: 1, from: 9, to: 3, reason: "truncated" },
    ]);
    expect((await poll(session)).gaps).toEqual([]);
  });
});

describe("committing", () => {
  test("partitions are released at the next poll, and their offsets are stale until announced (HM2 HM3)", async () => {
    const { session, join, members } = await startMember();
    await poll(session);
    const other = join({ member: "b" });
    await advance(HEARTBEAT_MS);
    expect([other.isReady, await session.commit([at(1, 2)])]).toEqual([false, { t: { 1: 2 } }]);
    await poll(session, { signal: AbortSignal.abort() });
    await settle();
    expect((await poll(other)).records).toEqual(["1:2"]);
    expect(await errorOf(session.commit([at(0, 3)]))).toBe("ILLEGAL_GENERATION");
    expect(await errorOf(session.identityFor([at(0)]))).toBe("ILLEGAL_GENERATION");
    expect(await session.commitAsOwner([at(0, 2)])).toEqual({ t: { 0: 2 } });
    expect(await poll(session)).toEqual({ ...NOTHING, records: ["0:2"], offsets: [3], rebalanced: true });
    expect(await session.commit([at(0, 3)])).toEqual({ t: { 0: 3 } });
    expect(await errorOf(session.commit([at(0, 3), at(1, 3)]))).toBe("ILLEGAL_GENERATION");
    const { memberId } = (await members()).find(({ instanceId }) => instanceId === "a")!;
    expect(await session.identityFor([at(0)])).toEqual({ member: "a", memberId, generation: 2, instanceId: "a" });
  });

  test("an open poll takes part in a rebalance, and a failed read lets the client commit past it (HM2)", async () => {
    const { session, join, engine } = await startMember();
    await poll(session);
    await session.commit(null);
    const open = rejectionOf(poll(session, { waitMs: 10_000 }));
    await settle();
    failCalls(engine, ApiKey.Fetch, "TOPIC_AUTHORIZATION_FAILED");
    join({ member: "b" });
    await advance(HEARTBEAT_MS);
    expect(await timed(open)).toMatchObject([{ status: 403 }, 0]);
    expect(await session.commit([at(0, 1)])).toEqual({ t: { 0: 1 } });
  });

  test("a join releases revoked partitions, and announces the new ones (HM3)", async () => {
    const { session, join } = await startMember();
    join({ member: "b" });
    await advance(HEARTBEAT_MS);
    expect(await timed(session.untilStable(5_000, signal))).toEqual([undefined, 0]);
    expect([session.assigned, await session.commit([at(0, 1)])]).toEqual([{ t: [0] }, { t: { 0: 1 } }]);
  });

  test("a rejected commit names its partition", async () => {
    const { session } = await startMember();
    const problem = await rejectionOf(session.commit([{ ...at(1), metadata: "x".repeat(5_000) }]));
    expect(problem).toMatchObject({ kafka_error: "OFFSET_METADATA_TOO_LARGE", side_effects: "none" });
    expect(problem!.detail).toContain("t-1");
  });

  test("offsets of a deleted topic are rejected until the client has been sent the gap (HM5)", async () => {
    const { session, admin, create } = await startMember();
    await poll(session);
    await finish(admin.deleteTopic("t"));
    await create("t", [1, 0]);
    expect(await errorOf(session.commit([at(0, 3)]))).toBe("ILLEGAL_GENERATION");
    expect(await errorOf(session.identityFor([at(0)]))).toBe("ILLEGAL_GENERATION");
    expect(await session.commit(null)).toEqual({});
    const gaps = [0, 1].map((partition) => ({ topic: "t", partition, from: 3, to: 0, reason: "topic_recreated" }));
    expect(await finish(poll(session, { waitMs: 5_000 }))).toMatchObject({ records: ["0:0"], gaps });
    expect(await session.commit([at(0, 1)])).toEqual({ t: { 0: 1 } });
  });

  test.each(["leave", "rebalance"])(
    "on an attached cluster, a %s waits for a commit's topic check (HM6)",
    async (step) => {
      const { session, engine, join, committed } = await startMember();
      await poll(session);
      join({ member: "b" });
      await advance(HEARTBEAT_MS);
      const release = holdCalls(Object.assign(engine, ATTACHED), ApiKey.Metadata);
      const done = Promise.all([session.commit(null), step === "leave" ? session.leave("a test") : poll(session)]);
      await settle();
      expect(await committed()).toEqual({});
      release();
      await finish(done);
      expect(await committed()).toEqual({ "t-0": 3, "t-1": 3 });
    },
  );
});

describe("the members of a process", () => {
  test("a partition's owner is found by group, topic and partition", async () => {
    const { session, sessions } = await startMember();
    expect(sessions.ownerOf("g", at(1))).toBe(session);
    expect(sessions.ownerOf("h", at(1))).toBeNull();
    for (const other of [at(2), { topic: "u", partition: 0 }]) expect(sessions.ownerOf("g", other)).toBeNull();
    expect(sessions.isEmpty).toBe(false);
  });

  test("a gateway's members are named after it", async () => {
    const { engine } = await start();
    const sessions = new MemberSessions(Object.defineProperty(engine, "selfId", { value: null }), () => () => {});
    const { names } = sessions.join("g", { topics: ["t"] }).session;
    expect(names).toEqual({ group: "g", member: expect.stringMatching(/^gateway-\w{10}$/), servedBy: "gateway" });
    await finish(sessions.closeAll());
  });

  test("a generated name identifies the process, and a missing member's problem says where it is", async () => {
    const { session, sessions, engine, members } = await startMember();
    const unnamed = sessions.join("h", { topics: ["t"] });
    expect([unnamed.created, unnamed.session.names.member]).toEqual([true, expect.stringMatching(/^broker7-\w{10}$/)]);
    const elsewhere = new MemberSessions(engine, () => () => {});
    const detailOf = async (member: string, host = elsewhere) => (await rejectionOf(host.find("g", member)))!.detail;
    expect(await detailOf("broker72-0123456789")).toContain("broker 72");
    expect(await detailOf("gateway-0123456789")).toContain("the gateway");
    expect(await detailOf("a")).toContain(`client ${(await members())[0]!.clientId}`);
    for (const name of ["b", "broker7-0123456789", "my-broker2-0123456789", "broker2-0123456789a"])
      expect(await detailOf(name)).toMatch(/broker 7 .*restarted/);
    await finish(session.leave("its own reason"));
    expect(await detailOf("a", sessions)).toContain("its own reason");
  });
});
