import { ApiKey } from "@vitrine/protocol/types";
import { describe, expect, test } from "vitest";
import { failCalls, holdCalls, interceptCalls } from "../../../test/engine-calls.ts";
import { groupBroker, HEARTBEAT_MS } from "../../../test/group-broker.ts";
import { recordsOf, sessionServer, typesOf } from "../../../test/session-client.ts";
import { advance, finish } from "../../../test/stopped-clock.ts";

const SUB = { t: "sub", id: 1, topics: ["t"], group: "g", credit: "auto" };
const ALL = ["0:0", "0:1", "0:2", "1:0", "1:1", "1:2"];
const ack = (next?: unknown, more = {}) => ({ t: "ack", id: 1, ...(next !== undefined && { next }), ...more });
const acked = (committed: unknown) => ({ t: "acked", id: 1, committed });

async function start() {
  const broker = await groupBroker();
  const server = sessionServer(broker.engine);
  const join = async (terms: object, hello = {}) => {
    const client = server.connect({}, hello);
    return { client, frames: await client.send({ ...SUB, ...terms }) };
  };
  return { ...broker, ...server, join };
}

/** The member `a` has received all records. `rebalance` adds the member `b`, and waits until `a` knows of it. */
async function startMember(terms = {}) {
  const site = await start();
  const rebalance = async () => {
    const { client } = await site.join({ ...terms, member: "b" });
    await advance(HEARTBEAT_MS);
    return client;
  };
  return { ...site, ...(await site.join({ member: "a", ...terms })), rebalance };
}

describe("joining", () => {
  test("a member gets its assignment and then the records, and does not count as a subscriber", async () => {
    const { frames, engine, members, tails } = await startMember();
    const assignment = {
      partitions: { t: [0, 1] },
      start: { t: "0:0,1:0" },
      topic_ids: { t: engine.topic("t")!.topicId },
    };
    expect(frames.slice(0, 2)).toEqual([
      { t: "subbed", id: 1 },
      { t: "assigned", id: 1, group: "g", member_id: (await members())[0]!.memberId, generation: 1, ...assignment },
    ]);
    expect(recordsOf(frames)).toEqual(ALL);
    expect(tails.subscribers.report(0)).toEqual([]);
  });

  test("from latest, only new records are delivered", async () => {
    const { client, frames, write } = await startMember({ from: "latest" });
    await write("t", 1, 1);
    expect(recordsOf([...frames, ...client.take()])).toEqual(["1:3"]);
  });

  test.each([
    ["JoinGroup", "GROUP_AUTHORIZATION_FAILED", "GROUP_AUTHORIZATION_FAILED"],
    ["OffsetFetch", "GROUP_AUTHORIZATION_FAILED", "UNKNOWN_MEMBER_ID"],
  ] as const)("a rejected %s ends the subscription and frees its slot", async (request, error, kafka_error) => {
    const { engine, join, memberSlots } = await start();
    failCalls(engine, ApiKey[request], error);
    const { frames } = await join({});
    expect(frames.at(-1)).toMatchObject({ t: "error", id: 1, problem: { kafka_error, group: "g" } });
    expect([typesOf(frames).includes("assigned"), memberSlots.open]).toEqual([false, 0]);
  });

  test("the assignment waits for offsets that a transaction is committing", async () => {
    const { engine, join } = await start();
    const restore = failCalls(engine, ApiKey.OffsetFetch, "UNSTABLE_OFFSET_COMMIT");
    const { client, frames } = await join({});
    await advance(3_000, 1_000);
    expect(typesOf([...frames, ...client.take()])).toEqual(["subbed"]);
    restore();
    await advance(2_000, 1_000);
    expect(recordsOf(client.take())).toEqual(ALL);
  });

  test("an assignment that a rebalance replaces during the offset lookup is not announced", async () => {
    const { engine, join } = await start();
    const release = holdCalls(engine, ApiKey.OffsetFetch);
    const { client } = await join({ member: "a" });
    await join({ member: "b" });
    await advance(HEARTBEAT_MS);
    release();
    const frames = await client.received();
    expect(frames.filter(({ t }) => t === "assigned")).toMatchObject([{ generation: 2, start: { t: "0:0" } }]);
    expect(recordsOf(frames)).toEqual(ALL.slice(0, 3));
  });

  test("a member that cannot read leaves the group", async () => {
    const { engine, join, members } = await start();
    failCalls(engine, ApiKey.Fetch, "TOPIC_AUTHORIZATION_FAILED");
    expect((await join({})).frames.at(-1)).toMatchObject({ t: "error", problem: { status: 403 } });
    await advance(1);
    expect(await members()).toEqual([]);
  });

  test("an idle member outlasts the poll interval, and commits nothing unasked", async () => {
    const { client, committed } = await startMember();
    await advance(320_000, 10_000);
    expect([client.take(), await committed()]).toEqual([[], {}]);
  });
});

describe("acknowledgements", () => {
  test("an ack commits its cursor in the assigned partitions, or everything that was sent (HM4)", async () => {
    const { client, committed } = await startMember();
    expect(await client.send(ack("0:2", { commit: false }))).toEqual([acked("")]);
    expect(await client.send(ack("0:1@0,7:1"))).toEqual([acked("0:1@0")]);
    expect(await client.send(ack({ t: "1:9" }))).toEqual([acked("1:9")]);
    expect(await committed()).toEqual({ "t-0": 1, "t-1": 9 });
    expect(await client.send(ack())).toEqual([acked("0:3@0,1:3@0")]);
  });

  test("with several topics, cursors are given by topic; other cursors and seeks are rejected", async () => {
    const { create, join } = await start();
    await create("u", [1]);
    const { client } = await join({ topics: ["t", "u"] });
    for (const frame of [
      ack("0:1"),
      ack({ v: "0:1" }),
      ack({ t: "x" }),
      { t: "seek", id: 1, from: "earliest", gen: 1 },
    ])
      expect(await client.send(frame)).toMatchObject([{ t: "error", id: 1, problem: { status: 422 } }]);
    expect(await client.send(ack({ t: "1:2", u: "0:1" }))).toEqual([acked({ t: "1:2", u: "0:1" })]);
  });

  test("a failed commit is reported, and the subscription continues", async () => {
    const { client, engine } = await startMember();
    const restore = failCalls(engine, ApiKey.OffsetCommit, "OFFSET_METADATA_TOO_LARGE");
    const problem = { kafka_error: "OFFSET_METADATA_TOO_LARGE", side_effects: "none" };
    expect(await client.send(ack("0:1"))).toMatchObject([{ t: "error", id: 1, problem }]);
    restore();
    expect(await client.send(ack("0:1"))).toEqual([acked("0:1")]);
  });

  test("an ack from an earlier ownership does not rewind the group (HM2)", async () => {
    const { client, rebalance, committed } = await startMember();
    await client.send(ack("0:3,1:3"));
    const other = await rebalance();
    expect(await client.send(ack("1:2"))).toContainEqual(acked(""));
    await other.send({ t: "unsub", id: 1 });
    await advance(HEARTBEAT_MS);
    expect(client.take()).toContainEqual(expect.objectContaining({ t: "assigned", start: { t: "0:3,1:3" } }));
    expect(await client.send(ack("0:2,1:2"))).toEqual([acked("")]);
    expect(await committed()).toEqual({ "t-0": 3, "t-1": 3 });
    expect(await client.send(ack("1:3"))).toEqual([acked("1:3")]);
  });

  test("a recreated topic is reported as a gap, and offsets of the old one are not committed (HM5)", async () => {
    const { client, admin, create, engine, committed } = await startMember();
    await client.send(ack());
    client.session.receive([{ t: "pause", id: 1 }]);
    await finish(admin.deleteTopic("t"));
    await advance(HEARTBEAT_MS);
    await create("t", [1]);
    await advance(HEARTBEAT_MS);
    const frames = await client.send({ t: "resume", id: 1 });
    const gap = { p: 0, from: 3, to: 0, reason: "topic_recreated", topic_id: engine.topic("t")!.topicId };
    expect(frames.filter(({ t }) => t === "gap")).toMatchObject([gap]);
    expect(recordsOf(frames)).toEqual(["0:0"]);
    expect([await client.send(ack("0:2")), await committed()]).toEqual([[acked("")], {}]);
    expect(await client.send(ack("0:1"))).toEqual([acked("0:1")]);
  });

  test("commit: delivered sends no commit while nothing is delivered", async () => {
    const { engine } = await startMember({ commit: "delivered" });
    let commits = 0;
    interceptCalls(engine, ApiKey.OffsetCommit, (send) => send().finally(() => commits++));
    await advance(7_000, 1_000);
    expect(commits).toBe(1);
  });

  test("an ack without a cursor includes a gap that was sent", async () => {
    const { admin, client } = await startMember();
    await client.send(ack("0:1"), { t: "unsub", id: 1 });
    await finish(admin.deleteRecords({ topic: "t", partition: 0 }, 3));
    expect(typesOf(await client.send({ ...SUB, member: "a" }))).toContain("gap");
    expect(await client.send(ack())).toEqual([acked(expect.stringMatching(/^0:3/))]);
  });

  test("commit: delivered commits what has changed every five seconds, and before leaving (HM4)", async () => {
    const { client, write, committed } = await startMember({ commit: "delivered" });
    await advance(1_000);
    await write("t", 0, 1);
    await advance(4_000);
    expect(await committed()).toEqual({ "t-0": 3, "t-1": 3 });
    await advance(1_000);
    expect(await committed()).toEqual({ "t-0": 4, "t-1": 3 });
    await write("t", 1, 2);
    await client.send({ t: "unsub", id: 1 });
    await advance(1);
    expect(await committed()).toEqual({ "t-0": 4, "t-1": 5 });
  });
});

describe("a revoked partition is released (HM3)", () => {
  test("when all its records are acknowledged, and none is sent meanwhile", async () => {
    const { client, rebalance, write } = await startMember();
    const other = await rebalance();
    await write("t", 1, 1);
    const revocation = { id: 1, partitions: { t: [0, 1] }, generation: 1 };
    expect(client.take()).toMatchObject([{ t: "revoking", ...revocation }]);
    expect(typesOf(await client.send(ack("0:3,1:2")))).toEqual(["acked"]);
    const frames = await client.send(ack("1:3", { commit: false }));
    expect(frames[0]).toEqual({ t: "revoked", ...revocation, reason: "rebalance" });
    expect(frames[2]).toMatchObject({ t: "assigned", generation: 2, partitions: { t: [0] } });
    expect(recordsOf(other.take())).toEqual(["1:2", "1:3"]);
  });

  test.each(["an ack without a cursor", "a disconnect"])("by %s", async (cause) => {
    const { client, rebalance } = await startMember();
    const other = await rebalance();
    if (cause === "a disconnect") client.session.end();
    else await client.send(ack(undefined, { commit: false }));
    expect(recordsOf(await other.received())).toEqual(["1:0", "1:1", "1:2"]);
  });

  test("at the announced deadline", async () => {
    const { client, rebalance } = await startMember();
    await rebalance();
    await advance((client.take()[0]!["deadline_ms"] as number) - 1, 10_000);
    expect(client.take()).toEqual([]);
    await advance(1);
    expect(client.take().slice(0, 2)).toMatchObject([{ t: "revoked", reason: "rebalance" }, { t: "assigned" }]);
  });

  test("at once if the client is disconnected", async () => {
    const { client, rebalance } = await startMember();
    client.session.end();
    expect(recordsOf((await rebalance()).take())).toEqual(["1:0", "1:1", "1:2"]);
  });

  test("after a commit with commit: delivered", async () => {
    const { write, rebalance } = await startMember({ commit: "delivered" });
    await advance(1_000);
    await write("t", 1, 1);
    expect((await rebalance()).take()[0]).toMatchObject({ t: "assigned", start: { t: "1:4@0" } });
  });

  test("while a cooperative member continues with its other partition", async () => {
    const { client, write, rebalance } = await startMember({ assignor: "cooperative-sticky" });
    await rebalance();
    expect(client.take().find(({ t }) => t === "revoking")).toMatchObject({ partitions: { t: [1] } });
    for (const partition of [0, 1]) await write("t", partition, 1);
    expect(recordsOf(client.take())).toEqual(["0:3"]);
    expect(typesOf(await client.send(ack("1:3")))).toEqual(["revoked", "acked"]);
    await advance(HEARTBEAT_MS);
    expect(client.take()).toMatchObject([{ t: "assigned", start: { t: "0:4@0" } }]);
  });

  test("and its deadline does not apply to a later revocation", async () => {
    const { client, rebalance } = await startMember();
    const other = await rebalance();
    const deadlineMs = client.take()[0]!["deadline_ms"] as number;
    await client.send(ack(undefined, { commit: false }));
    await other.send({ t: "unsub", id: 1 });
    await advance(deadlineMs, 10_000);
    expect(typesOf(client.take())).toEqual(["revoking"]);
  });

  test("as lost if the coordinator has removed the member, which joins again", async () => {
    const { client, admin, members, engine, write } = await startMember();
    await finish(admin.removeGroupMembers("g", await members(), "a test"));
    const release = holdCalls(engine, ApiKey.JoinGroup);
    await advance(HEARTBEAT_MS);
    await write("t", 1, 1);
    expect(client.take()).toMatchObject([{ t: "revoked", reason: "lost", partitions: { t: [0, 1] } }]);
    release();
    await advance(500);
    expect(recordsOf(client.take())).toEqual([...ALL, "1:3"]);
  });
});

describe("reconnecting", () => {
  test.each([
    [{}, 10_000],
    [{ grace_ms: 700 }, 700],
  ])("with %j, a disconnected member leaves after %i ms", async (terms, graceMs) => {
    const { client, members, join } = await startMember(terms);
    client.session.end();
    await advance(graceMs - 1, 2_000);
    expect(await members()).toHaveLength(1);
    await advance(1);
    expect(await members()).toEqual([]);
    expect(recordsOf((await join({ member: "a" })).frames)).toEqual(ALL);
  });

  test.each([
    [{}, "0:3@0,1:1"],
    [{ commit: "delivered" }, "0:3@0,1:3@0"],
  ])("with %j, a resumed session continues at %s without a rebalance (HM7)", async (given, cursor) => {
    const { join, members } = await start();
    const terms = { ...given, grace_ms: 100 };
    let { client } = await join(terms);
    await client.send(ack("0:3,1:1"));
    for (let count = 0; count < 2; count++) {
      client.session.end();
      const resumed = await join(terms, { resume: client.session.id });
      expect(resumed.frames[1]).toMatchObject({ t: "assigned", generation: 1, start: { t: cursor } });
      client = resumed.client;
    }
    await advance(100);
    expect(await members()).toHaveLength(1);
  });

  test("an unnamed member is resumed only by its session, once disconnected, and with the same terms", async () => {
    const { join, memberSlots } = await start();
    const { session } = (await join({})).client;
    await join({}, { resume: session.id });
    session.end();
    await join({}, { resume: "s-0" });
    await join({ from: "latest" }, { resume: session.id });
    expect(memberSlots.open).toBe(4);
  });

  test("a subscription that takes over a name fences the old one, and waits for all its commits (HM7)", async () => {
    const { client, engine, join } = await startMember();
    const release = holdCalls(engine, ApiKey.OffsetCommit);
    await client.send(ack("0:1"), ack("1:2"));
    const next = await join({ member: "a" });
    expect(typesOf(next.frames)).toEqual(["subbed"]);
    release();
    const frames = await next.client.received();
    expect(frames.filter(({ t }) => t === "assigned")).toMatchObject([{ start: { t: "0:1,1:2" } }]);
    expect(recordsOf(frames)).toEqual(["0:1", "0:2", "1:2"]);
    expect(client.take()).toMatchObject([{ t: "error", problem: { kafka_error: "FENCED_INSTANCE_ID", group: "g" } }]);
  });

  test("a subscription that takes over during the offset lookup gets one complete assignment", async () => {
    const { engine, join } = await start();
    const release = holdCalls(engine, ApiKey.OffsetFetch);
    await join({ member: "a" });
    const { client, frames } = await join({ member: "a" });
    expect(typesOf(frames)).toEqual(["subbed"]);
    release();
    expect(recordsOf(await client.received())).toEqual(ALL);
  });
});
