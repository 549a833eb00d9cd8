import { httpProblem, PRODUCE_LIMITS, type ProduceFrame } from "@vitrine/api";
import { expect, test } from "vitest";
import { WriteQueue } from "./write-queue.ts";

const WRITTEN = { offsets: [{ partition: 0, first_offset: 0, last_offset: 0, timestamp: 0 }] };

/** A queue with one call in flight. */
function setUp() {
  let ids = 0;
  const queue = new WriteQueue(() => `id${ids++}`);
  const outcomes: unknown[] = [];
  const settle = (outcome: unknown) => void outcomes.push(outcome);
  const add = () => queue.add("t", { write: { body: "[]" }, startMs: 0, settle, post: () => settle("posted") });
  const respond = ({ id, writes }: ProduceFrame, result: object = WRITTEN, partition = 0) => {
    const results = writes.map(() => ({ offsets: [], ...result }));
    queue.onResponse({ t: "produced", id, results, partitions: 3, keyless_partition: partition });
    return queue.takeFrames(0)[0]!;
  };
  add();
  return { queue, outcomes, add, respond, frame: respond(queue.takeFrames(0)[0]!) };
}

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
  const { queue, add, respond, frame } = setUp();
  const sizesAt = (nowMs: number) => queue.takeFrames(nowMs).map(({ writes }) => writes.length);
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
  const { queue, frame, outcomes } = setUp();
  expect(queue.resend()).toMatchObject([{ producer: { id: "id0", seq: 0, resent_partitions: 3 } }]);
  const problem = httpProblem({ status: 403, slug: "denied", title: "", detail: "" });
  queue.onResponse({ t: "error", id: frame.id, problem });
  expect(outcomes).toMatchObject([{ status: 403, side_effects: "possible" }]);
});

test("WB4 calls time out, and only those that were sent may have been written", () => {
  const { queue, add, outcomes } = setUp();
  add();
  queue.expire(39_999);
  expect(outcomes).toEqual([]);
  queue.expire(40_000);
  expect([outcomes, queue.resend()]).toMatchObject([[{ side_effects: "possible" }, { side_effects: "none" }], []]);
});

test("WB5 a call that was sent in a frame is never repeated over HTTP", () => {
  const { queue, add, outcomes } = setUp();
  add();
  queue.postAll();
  expect(outcomes).toMatchObject([{ status: 0, side_effects: "possible" }, "posted"]);
});
