import { randomBelow, seededRandom } from "@vitrine/core";
import { failureOf, type LogRecord, type TailEvent } from "@vitrine/kafka-client";
import { expect, test } from "vitest";
import { cursorAt, type Positions, ReaderState, type Request, type Source } from "./reader-state.ts";

const at = (offset: number) => ({ offset, epoch: 0 });
const positionsOf = (offsets: readonly number[]): Positions => new Map(offsets.map(at).entries());
const offsetsOf = (positions: Positions) => Array.from(positions.values(), ({ offset }) => offset);

function batch(partition: number, from: number, count: number, next = from + count): TailEvent {
  const records = Array.from({ length: count }, (_, index) => ({ offset: from + index }) as LogRecord);
  return { type: "records", partition, records, next: at(next), highWatermark: next, logStart: 0, leader: 1 };
}

function sourceOf(offset: number, ...events: TailEvent[]): Source {
  return { isDone: true, poll: () => events.shift() ?? null, positions: () => positionsOf([offset]) };
}

function readerOf(source: Source): ReaderState {
  const reader = new ReaderState({ from: "earliest" });
  reader.nextRequest();
  reader.completed(source);
  return reader;
}

/** A correct source of a random kind, on an endless log with retention, truncations and recreations. */
function randomSource(below: (end: number) => number, start: Positions, onPoll: () => void): Source {
  const offsets = offsetsOf(start);
  return {
    isDone: below(2) === 0,
    ...(below(2) === 0 && { load: () => Promise.resolve(), mayRejoin: () => below(2) === 0 }),
    positions: () => positionsOf(offsets),
    poll() {
      onPoll();
      const [kind, partition] = [below(10), below(offsets.length)];
      const from = offsets[partition]!;
      if (kind > 5) return kind > 7 ? null : { type: "caught-up" };
      const to = (offsets[partition] = [from + 9, below(from), 0][kind] ?? from + below(5));
      const reason = (["retention", "truncated", "topic_recreated"] as const)[kind];
      return reason ? { type: "gap", partition, from, to, reason, next: at(to) } : batch(partition, from, to - from);
    },
  };
}

test.each([1, 2, 3])("each record is taken once and in order (seed %i) (RD1 RD2 RD3 RD4 RD5 RD7 RD8)", (seed) => {
  const random = seededRandom(seed + Number(process.env["VITRINE_TEST_SEED"] ?? 0));
  const below = (end: number) => randomBelow(random, end);
  let cursor = [0, 0];
  let isLive = false;
  let inFlight = null as Request | null;
  const reader = new ReaderState(cursorAt(positionsOf(cursor)));
  const seen = new Set<string>();
  const onPoll = () => expect([inFlight, reader.isPaused]).toEqual([null, false]);
  const take = (event: TailEvent) => {
    expect(reader.peek()).toBe(event);
    const until = reader.taken + below(4);
    if (event.type === "records")
      for (const { offset } of event.records.slice(reader.taken, until))
        expect(offset).toBe(cursor[event.partition]!++);
    else if (event.type === "gap") expect(cursor.splice(event.partition, 1, event.to)).toEqual([event.from]);
    else expect(isLive).toBe(false);
    isLive = event.type === "caught-up";
    reader.take(until);
    expect(offsetsOf(reader.positions())).toEqual(cursor);
    seen.add(event.type);
  };
  const complete = (request: Request) => {
    seen.add(request.type);
    inFlight = null;
    if (request.type === "load" || (request.type === "rejoin" && below(2) === 0)) reader.completed(null);
    else if (request.start.from === "cursor") reader.completed(randomSource(below, request.start.positions, onPoll));
  };
  for (let step = 0; step < 3_000; step++) {
    const action = below(30);
    if (action === 0) {
      [cursor, isLive] = [[below(50), below(50)], false];
      reader.seek(cursorAt(positionsOf(cursor)));
    } else if (action < 5) reader.isPaused = action === 1;
    else if (action < 15 && inFlight !== null) complete(inFlight);
    else {
      const [event, request] = [reader.peek(), reader.nextRequest()];
      if (request !== null) onPoll();
      inFlight ??= request;
      if (event !== null && action < 27) take(event);
    }
  }
  expect([...seen].toSorted().join(" ")).toBe("caught-up gap load records rejoin resume seek");
});

test("caught-up is reported again only after another event or a seek (RD3)", () => {
  const end: TailEvent = { type: "caught-up" };
  const gap: TailEvent = { type: "gap", partition: 0, from: 1, to: 5, reason: "retention", next: at(5) };
  const reader = readerOf(sourceOf(0, end, end, batch(0, 0, 1), end, gap, end));
  for (const type of ["caught-up", "records", "caught-up", "gap", "caught-up"]) {
    expect(reader.peek()?.type).toBe(type);
    reader.take();
  }
  reader.seek({ from: "latest" });
  reader.nextRequest();
  reader.completed(sourceOf(5, end));
  expect(reader.peek()).toBe(end);
});

test("an ended reader stays so, although it seeks or its source opens", () => {
  const failed = readerOf(sourceOf(0, { type: "error", failure: failureOf("CORRUPT_MESSAGE", "") }, batch(0, 0, 1)));
  failed.peek();
  failed.take();
  failed.seek({ from: "latest" });
  const closed = new ReaderState({ from: "latest" });
  closed.nextRequest();
  closed.end();
  closed.completed(sourceOf(0, batch(0, 0, 1)));
  for (const one of [failed, closed]) expect([one.peek(), one.nextRequest(), one.isEnded]).toEqual([null, null, true]);
});

test.each([
  ["repeats a record", batch(0, 1, 2)],
  ["only moves back", batch(0, 1, 0)],
  ["has a record at its next offset", batch(0, 2, 2, 3)],
])("RD10: a batch that %s is a violation", (_name, event) => {
  const reader = readerOf(sourceOf(0, batch(0, 0, 2), event));
  reader.peek();
  reader.take();
  expect(() => reader.peek()).toThrow("RD10");
});

test("RD11: taking a record or an event again is a violation", () => {
  const reader = readerOf(sourceOf(0, batch(0, 0, 3)));
  reader.peek();
  reader.take(2);
  expect(() => reader.take(1)).toThrow("RD11");
  reader.take();
  expect(() => reader.take()).toThrow("RD11");
});

test.each([4, 6])("RD12: resuming offset 5 at %i is a violation", (offset) => {
  const reader = readerOf(sourceOf(5));
  expect([reader.peek(), reader.nextRequest()?.type]).toEqual([null, "resume"]);
  expect(() => reader.completed(sourceOf(offset))).toThrow("RD12");
});

test("completing a request that was not made is a violation (RD4)", () => {
  expect(() => readerOf(sourceOf(0)).completed(null)).toThrow("RD4");
});

test("a source that rejoins elsewhere is a violation, unless the reader has ended (RD12)", () => {
  const rejoining = () => {
    const reader = readerOf({ ...sourceOf(5, { type: "caught-up" }), mayRejoin: () => true });
    expect([reader.peek()?.type, reader.nextRequest()?.type]).toEqual(["caught-up", "rejoin"]);
    return reader;
  };
  expect(() => rejoining().completed(sourceOf(6))).toThrow("RD12");
  const ended = rejoining();
  ended.end();
  ended.completed(sourceOf(6));
  expect(ended.peek()).toBeNull();
});
