import { httpProblem, PRODUCE_LIMITS, type ProduceFrame } from "@vitrine/api";
import { expect, test } from "vitest";
import { type Routes, WriteQueue } from "./write-queue.ts";

const WRITTEN = { offsets: [{ partition: 0, first_offset: 0, last_offset: 0, timestamp: 0 }] };
const DENIED = httpProblem("key-not-allowed", "");

/** A queue with one call in flight. Calls are numbered from 1, and their body is their number. */
function setUp(mayRenew = false) {
  let [ids, number] = [0, 0];
  const queue = new WriteQueue(() => `id${ids++}`);
  const outcomes: unknown[] = [];
  const settle = (outcome: unknown) => void outcomes.push(outcome);
  const add = (padding = "", topic = "t", startMs = 0) =>
    queue.add(topic, {
      write: { body: `${++number}${padding}` },
      startMs,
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

test("a topic has four frames in flight and a connection 16, and the longest wait goes first (WB1)", () => {
  const { add, take, settleFrame, frame } = setUp();
  const counts = [10, 20, 30, 40].map((nowMs) => {
    add();
    return take(nowMs).length;
  });
  for (let at = 0; at < 14; at++) add("", `t${at}`);
  expect([counts, take(50).length]).toEqual([[1, 1, 1, 0], 12]);
  settleFrame(frame);
  const [fifth] = take(60);
  add();
  settleFrame(fifth!);
  expect([fifth, ...take(70)]).toMatchObject([{ topic: "t" }, { topic: "t12" }]);
});

test.each([
  [[125_000, 125_000], [["socket", 2]]],
  [[125_000, 125_001], [["socket", 1]]],
  [[250_000], [["socket", 1]]],
  [[250_001, 1], [["http", 1]]],
])("calls of %j characters start with the frames %j (WB3)", (lengths, frames) => {
  const { add, takeFramed, settleFrame, frame } = setUp();
  settleFrame(frame);
  for (const length of lengths) add(" ".repeat(length - 1));
  expect(takeFramed().map(({ route, calls }) => [route, calls.length])).toEqual(frames);
});

test("a request waits for the frames in flight, and outlives the socket (WB3)", () => {
  const { queue, add, take, respond, frame } = setUp();
  add(" ".repeat(250_000));
  expect(take(10)).toEqual([]);
  expect(respond(frame).producer).toEqual({ id: "id0", seq: 1 });
  queue.onSocketLost();
  expect(take(20)).toEqual([]);
});

test.each(["", "a/b", "x".repeat(250), 7])(
  "calls for an invalid topic are plain requests, one at a time (%#)",
  (topic) => {
    const { add, take, outcomes } = setUp();
    for (let count = 0; count < 2; count++) {
      add("", topic as string);
      expect([take(), outcomes]).toEqual([[], ["posted"]]);
    }
  },
);

test("the error of a topic's first, empty frame fails its calls, and that of a later frame only its own", () => {
  const { queue, add, take, frame, outcomes } = setUp();
  for (const topic of ["u", "u", "t"]) add("", topic);
  for (const { id } of [...take(), frame, frame]) queue.onResponse({ t: "error", id, problem: DENIED });
  expect([outcomes, bodiesOf(take())]).toEqual([[DENIED, DENIED, DENIED], ["4"]]);
});

test.each([
  [{ problem: { ...DENIED, status: 422 } }, "none"],
  [{ problem: { ...DENIED, side_effects: "possible" } }, "possible"],
  [{ problem: DENIED, ...WRITTEN }, "possible"],
])("only a 403 that wrote nothing waits for a new token (WB9, %#)", (result, sideEffects) => {
  const { settleFrame, frame, outcomes } = setUp(true);
  settleFrame(frame, result);
  expect(outcomes).toEqual([{ ...result.problem, side_effects: sideEffects }]);
});

test("a 403 is final if a later frame is resent (WB9)", () => {
  const { queue, add, take, settleFrame, frame, outcomes } = setUp(true);
  add();
  take(10);
  settleFrame(frame, { problem: DENIED });
  queue.onSocketLost();
  expect(outcomes).toEqual([DENIED]);
});

test("calls around a renewal share no frame, and only the earlier ones fail for another user (WB10)", () => {
  const { queue, add, take, settleFrame, frame, outcomes } = setUp(true);
  for (let count = 0; count < 3; count++) add();
  const frames = [10, 20].flatMap((nowMs) => take(nowMs, { renewedAt: 3 }));
  expect(bodiesOf(frames)).toEqual(["2", "3,4"]);
  for (const denied of [frames[1]!, frame]) settleFrame(denied, { problem: DENIED });
  queue.onCallerChanged(2);
  const retried = take(30);
  settleFrame(retried[0]!, { problem: DENIED });
  expect([bodiesOf(retried), outcomes]).toMatchObject([["3,4"], [{ type: "/problems/user-changed" }, DENIED, DENIED]]);
});

test("each timeout counts from its own start, and a frame that timed out is not taken back (WB4)", () => {
  const { queue, add, takeFramed, settleFrame, frame, outcomes } = setUp();
  settleFrame(frame);
  add(" ".repeat(19));
  const [framed] = takeFramed(100);
  add("", "t", 200);
  const counts = [40_109, 40_110, 40_199, 40_200].map((nowMs) => {
    queue.expire(nowMs);
    return outcomes.length;
  });
  queue.unframe(framed!);
  expect([counts, takeFramed(50_000)]).toEqual([[1, 2, 2, 3], []]);
});

test.each([
  [999, WRITTEN, "1001"],
  [1_000, WRITTEN, ""],
  [1_000, { problem: DENIED }, "1,1002"],
])("beside %d other topics, only an idle topic beyond the 1,000th is forgotten (%#)", (others, result, bodies) => {
  const { queue, add, take, respond, frame } = setUp(true);
  for (let at = 0; at < others; at++) add("", `/${at}`);
  respond(frame, result);
  add();
  queue.takeDenied()?.();
  expect(bodiesOf(take())).toEqual([bodies]);
});
