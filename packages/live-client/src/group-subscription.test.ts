import { expect, test, vi } from "vitest";
import {
  around,
  problem,
  reconnect,
  recordsFrame,
  scriptNetwork,
  socket,
  tick,
  URL_A,
} from "../test/scripted-network.ts";
import { joinGroup } from "./group-subscription.ts";
import { LiveSocket } from "./live-socket.ts";
import type { GroupRequest } from "./live-types.ts";

scriptNetwork();

const ASSIGNED = { t: "assigned", id: 1, generation: 3, member_id: "m", partitions: { a: [0, 1] } };
const REVOKING = { t: "revoking", id: 1 };
const revoked = (partitions: object) => ({ t: "revoked", id: 1, partitions, reason: "lost" });
const gap = (reason: string) => ({ t: "gap", id: 1, p: 0, from: 2, to: 8, reason, next: "0:8" });
const ack = (next: unknown) => ({ t: "ack", id: 1, next });

async function join(options: Partial<GroupRequest> = {}, hasHandlers = true) {
  const live = new LiveSocket({ gateways: [URL_A] });
  const on = {
    records: vi.fn(),
    gap: vi.fn(),
    caughtUp: vi.fn(),
    assigned: vi.fn(),
    revoked: vi.fn(),
    committed: vi.fn(),
    failed: vi.fn(),
  };
  const member = joinGroup(live, { group: "g", topics: ["a"], ...options }, hasHandlers ? on : { records() {} });
  live.start();
  await socket().welcome();
  return { on, member, sub: socket().take()[0] };
}

test("a member states its options, and controls its flow", async () => {
  const same = { member: "m", assignor: "range", commit: "manual", from: "latest" } as const;
  const { member, sub } = await join({ ...same, graceMs: 5 });
  expect(sub).toMatchObject({ t: "sub", group: "g", topics: ["a"], ...same, grace_ms: 5 });
  member.pause();
  await socket().emit({ t: "subbed", id: 1 });
  member.resume();
  member.credit(1, 2);
  member.close();
  expect(
    socket()
      .take()
      .map(({ t }) => t),
  ).toEqual(["pause", "pause", "resume", "credit", "unsub"]);
});

test.each([true, false])(
  "the group's events reach the handlers, which are optional (given: %s)",
  async (hasHandlers) => {
    const { on } = await join({}, hasHandlers);
    const acked = ["0:1", { a: "0:2" }].map((committed) => ({ t: "acked", id: 1, committed }));
    await socket().emit(ASSIGNED, { t: "caught_up", id: 1 }, gap("sampled"), ...acked, revoked({ a: [1] }), REVOKING);
    expect(socket().take()).toEqual([{ t: "ack", id: 1, commit: false }]);
    if (!hasHandlers) return;
    expect(on.assigned.mock.calls).toEqual([[{ partitions: { a: [0, 1] }, generation: 3, memberId: "m" }]]);
    expect(on.gap.mock.calls).toEqual([[{ topic: "a", partition: 0, from: 2, to: 8, reason: "sampled" }]]);
    expect(on.caughtUp.mock.calls).toEqual([["a"]]);
    expect(on.committed.mock.calls).toEqual([["0:1"], [{ a: "0:2" }]]);
    expect(on.revoked.mock.calls).toEqual([[{ a: [1] }, "lost"]]);
  },
);

test("processed and expired offsets are acknowledged once a second, and before leaving", async () => {
  const { member } = await join();
  await socket().emit(recordsFrame(1, [0]));
  await tick(400);
  await socket().emit(recordsFrame(1, [], { next: "0:2" }));
  expect(await around(600, () => socket().take())).toEqual([[], [ack("0:2")]]);
  await socket().emit(gap("retention"));
  expect(await around(1_000, () => socket().take())).toEqual([[], [ack("0:8")]]);
  await socket().emit(recordsFrame(1, [8]));
  member.close();
  expect(socket().take()).toEqual([ack("0:9"), { t: "unsub", id: 1 }]);
});

test("a revocation is acknowledged at once, and revoked partitions never again", async () => {
  await join({ topics: ["a", "b"] });
  await socket().emit(
    recordsFrame(1, [0]),
    recordsFrame(1, [4], { p: 1 }),
    recordsFrame(1, [6], { topic: "b" }),
    REVOKING,
  );
  expect(socket().take()).toEqual([ack({ a: "0:1,1:5", b: "0:7" })]);
  await socket().emit(revoked({ a: [0], b: [0] }), REVOKING);
  await tick(1_000);
  expect(socket().take()).toEqual([ack({ a: "1:5" })]);
});

test("offsets of an earlier connection are not acknowledged", async () => {
  await join();
  await socket().emit(recordsFrame(1, [0]));
  await reconnect();
  await tick(1_000);
  expect(socket().take()).toMatchObject([{ t: "sub", id: 2 }]);
});

test("a member whose records count when they are delivered acknowledges nothing", async () => {
  await join({ commit: "delivered" });
  await socket().emit(recordsFrame(1, [0]), REVOKING);
  expect(socket().take()).toEqual([]);
});

test.each([true, false])(
  "a failed commit is repeated if it is retriable (%s), and else ends the member",
  async (retriable) => {
    const { on } = await join();
    const error = problem(503, "commit", { retriable });
    await socket().emit(recordsFrame(1, [0]), REVOKING);
    socket().take();
    await socket().emit({ t: "error", id: 1, problem: error });
    await tick(1_000);
    expect([socket().take(), on.failed.mock.calls]).toEqual(retriable ? [[ack("0:1")], []] : [[], [[error]]]);
    await reconnect();
    expect(socket().take()).toHaveLength(retriable ? 1 : 0);
  },
);

test.each([true, false])(
  "a recreated topic is reported once, whether or not the server does (%s)",
  async (isReported) => {
    const { on } = await join();
    const assigned = (id: string) => ({ ...ASSIGNED, topic_ids: { a: id } });
    const recreated = { from: 7, to: 0, reason: "topic_recreated" };
    await socket().emit(assigned("old"), recordsFrame(1, [5]), recordsFrame(1, [6]));
    await socket().emit(isReported ? { t: "gap", id: 1, ...recreated, next: "0:0", topic_id: "new" } : assigned("new"));
    await socket().emit(recordsFrame(1, [0]), recordsFrame(1, [1]));
    expect(on.gap.mock.calls).toEqual([[{ topic: "a", partition: 0, ...recreated }]]);
  },
);
