import { httpProblem, PRODUCE_LIMITS, type ProduceFrame } from "@vitrine/api";
import { expect, test } from "vitest";
import { type Routes, WriteQueue } from "./write-queue.ts";

const WRITTEN = { offsets: [{ partition: 0, first_offset: 0, last_offset: 0, timestamp: 0 }] };
const DENIED = httpProblem({ status: 403, slug: "denied", title: "", detail: "" });

/** A queue with one call in flight. Calls are numbered from 1, and their body is their number. */
function setUp(mayRenew = false) {
  let [ids, number] = [0, 0];
  const queue = new WriteQueue(() => `id${ids++}`);
  const outcomes: unknown[] = [];
  const settle = (outcome: unknown) => void outcomes.push(outcome);
  const add = (padding = "") =>
    queue.add("t", {
      write: { body: `${++number}${padding}` },
      startMs: 0,
      number,
      mayRenew,
      settle,
      post: () => settle("posted"),
    });
  const takeFramed = (nowMs = 0, routes: Partial<Routes> = {}) =>
    queue.takeFrames(nowMs, {
      hasSocket: true,
      hasFramesRoute: true,
      heldFrom: () => Infinity,
      renewedAt: 0,
      ...routes,
    });
  const take = (...args: Parameters<typeof takeFramed>) => takeFramed(...args).map((framed) => framed.frame);
  const settleFrame = ({ id, writes }: ProduceFrame, result: object = WRITTEN, partition = 0) => {
    const results = writes.map(() => ({ offsets: [], ...result }));
    queue.onResponse({ t: "produced", id, results, partitions: 3, keyless_partition: partition });
  };
  const respond = (...args: Parameters<typeof settleFrame>) => {
    settleFrame(...args);
    return take()[0]!;
  };
  add();
  return { queue, outcomes, add, take, takeFramed, settleFrame, respond, frame: respond(take()[0]!) };
}

const bodiesOf = (frames: readonly ProduceFrame[]) => frames.map(({ writes }) => writes.map(({ body }) => body).join());

test("WB1 a producer id is used until its sequences end", () => {
  const { add, respond, frame } = setUp();
  let last = frame;
  for (let seq = 0; seq <= PRODUCE_LIMITS.seq; seq++) {
    add();
    last = respond(last);
  }
  expect(last.producer).toEqual({ id: "id1", seq: 0 });
});

test("WB1 while a frame is in flight, the next waits for 10 ms, the response, or until it is full", () => {
  const { take, add, respond, frame } = setUp();
  const sizesAt = (nowMs: number) => take(nowMs).map(({ writes }) => writes.length);
  add();
  expect(sizesAt(9)).toEqual([]);
  expect(respond(frame).writes).toHaveLength(1);
  add();
  add();
  expect(sizesAt(10)).toEqual([2]);
  for (let count = 0; count <= PRODUCE_LIMITS.writes; count++) add();
  expect(sizesAt(10)).toEqual([PRODUCE_LIMITS.writes]);
});

test("WB1 a redirected call is sent in a new frame", () => {
  const { respond, frame, outcomes } = setUp();
  const next = respond(frame, { redirected: true }, 2);
  expect([next, outcomes]).toMatchObject([{ writes: frame.writes, keyless_partition: 2, producer: { seq: 1 } }, []]);
});

test("WB2 the rejection of a resent frame has possible side effects", () => {
  const { queue, take, frame, outcomes } = setUp();
  queue.onSocketLost();
  expect(take()).toMatchObject([{ producer: { id: "id0", seq: 0, resent_partitions: 3 } }]);
  queue.onResponse({ t: "error", id: frame.id, problem: DENIED });
  expect(outcomes).toMatchObject([{ status: 403, side_effects: "possible" }]);
});

test("WB4 calls time out, and only those that were sent may have been written", () => {
  const { queue, add, take, outcomes } = setUp();
  add();
  queue.expire(39_999);
  expect(outcomes).toEqual([]);
  queue.expire(40_000);
  queue.onSocketLost();
  expect([outcomes, take()]).toMatchObject([[{ side_effects: "possible" }, { side_effects: "none" }], []]);
});

test("WB4 a large frame has time for its upload, but only while it is in flight", () => {
  const { queue, add, respond, frame, outcomes } = setUp();
  add(" ".repeat(200_000));
  respond(frame);
  queue.expire(139_000);
  expect(outcomes).toEqual([WRITTEN]);
  queue.onSocketLost();
  queue.expire(139_000);
  expect(outcomes).toMatchObject([WRITTEN, { side_effects: "possible" }]);
});

test("WB3 WB5 frames of a lost socket continue over HTTP one at a time, and nothing overtakes a request", () => {
  const { queue, add, take, takeFramed, settleFrame, frame } = setUp();
  add();
  const [second] = take(10);
  add();
  queue.onSocketLost();
  const [first, ...others] = takeFramed(20, { hasSocket: false });
  expect([first, others]).toMatchObject([{ route: "http", frame: { producer: { resent_partitions: 3 } } }, []]);
  expect(take(30)).toEqual([]);
  queue.retry(first!, true, 100);
  expect([take(99, { hasSocket: false }), take(100, { hasSocket: false })]).toEqual([[], [frame]]);
  settleFrame(frame);
  expect(take(100, { hasSocket: false })).toEqual([second]);
  settleFrame(second!);
  expect(bodiesOf(take(100))).toEqual(["3"]);
});

test("WB5 a frame that may have been written is never repeated as a plain request", () => {
  const { queue, add, take, takeFramed, outcomes } = setUp();
  add();
  add();
  queue.onSocketLost();
  queue.unframe(takeFramed(0, { hasSocket: false })[0]!);
  expect(take(0, { hasSocket: false, hasFramesRoute: false })).toEqual([]);
  expect(outcomes).toMatchObject([{ status: 0, side_effects: "possible" }, "posted"]);
});

test("WB8 only the calls after a subscription wait for its start", () => {
  const { add, take, settleFrame, frame } = setUp();
  settleFrame(frame);
  add();
  add();
  expect(bodiesOf([...take(0, { heldFrom: () => 3 }), ...take(50, { heldFrom: () => 3 })])).toEqual(["2"]);
  expect(bodiesOf(take(50))).toEqual(["3"]);
});

test("WB9 denied calls are retried once and in order, when the topic's other frames have their results", () => {
  const { queue, add, take, settleFrame, frame, outcomes } = setUp(true);
  add();
  settleFrame(take(10)[0]!, { problem: DENIED });
  add();
  expect([queue.takeDenied(), take(20)]).toEqual([undefined, []]);
  settleFrame(frame, { problem: DENIED });
  const retry = queue.takeDenied()!;
  expect([queue.takeDenied(), take(20)]).toEqual([undefined, []]);
  retry();
  const retried = take(20);
  expect(bodiesOf(retried)).toEqual(["1,2,3"]);
  settleFrame(retried[0]!, { problem: DENIED });
  expect(outcomes).toEqual([DENIED, DENIED]);
});

test("WB10 the calls of one user are not sent for the next", () => {
  const { queue, add, take, outcomes } = setUp();
  add();
  add();
  queue.onSocketLost();
  queue.onCallerChanged(3);
  const changed = { type: "/problems/user-changed" };
  expect(outcomes).toMatchObject([
    { ...changed, side_effects: "possible" },
    { ...changed, side_effects: "none" },
  ]);
  expect(bodiesOf(take())).toEqual(["3"]);
});
