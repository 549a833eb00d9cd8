import { rejectRequest } from "@vitrine/api";
import type { TailStart } from "@vitrine/kafka-client";
import { ApiKey } from "@vitrine/protocol/types";
import { expect, test, vi } from "vitest";
import { failCalls } from "../../../test/engine-calls.ts";
import { append, offsetsOf } from "../../../test/log-records.ts";
import { rejectionOf } from "../../../test/rejection.ts";
import { advance, finish, settle, stopClock } from "../../../test/stopped-clock.ts";
import { TailGateway } from "../../../test/tail-gateway.ts";
import { TOPIC } from "../../../test/transactional-engine.ts";
import { isBusy } from "./delivery-queue.ts";
import type { TailContext } from "./tail-member.ts";
import { type ReaderOptions, TailReader, type Transport } from "./tail-reader.ts";

function start() {
  stopClock();
  const gateway = new TailGateway(1);
  const context = gateway.contextOf("ann");
  /** The transport takes one record at a time. `seen` has their offsets, and the types of other events. */
  const open = async (
    options: Partial<ReaderOptions> = {},
    from: TailStart = { from: "earliest" },
    own: Partial<TailContext> = {},
  ) => {
    const { reader, bounds } = await TailReader.open(
      { ...context, ...own },
      { topic: TOPIC, isolation: "committed", ...options },
      from,
    );
    const seen: (number | string)[] = [];
    const deliver = vi.fn<Transport["deliver"]>(() => {
      for (let event = reader.peek(); event !== null; event = reader.peek()) {
        seen.push(event.type === "records" ? (event.records[reader.taken]?.offset ?? "progress") : event.type);
        reader.take(reader.taken + 1);
      }
    });
    const ended = vi.fn<Transport["ended"]>();
    reader.start({ deliver, ended });
    await settle();
    return { reader, bounds, seen, deliver, ended };
  };
  return { gateway, engine: gateway.engine, tails: gateway.tails, context, open };
}

test("subscribers and their records are counted, except for group members and the console (FW4)", async () => {
  const { engine, tails, context, open } = start();
  const ofConsole = { tails: { ...context.tails, asGroupMember: () => context } };
  const all = [await open(), await open({ isGroupMember: true }), await open({}, undefined, ofConsole), await open()];
  const counts = tails.subscribers.join(TOPIC, 0, all[1]!.reader);
  tails.subscribers.leave(TOPIC, all[1]!.reader);
  append(engine, 3);
  await settle();
  expect(counts.records).toBe(6);
  expect(tails.subscribers.report(0)).toMatchObject([{ count: 2 }]);
  for (const { reader } of [all[0]!, ...all.slice(0, 3)]) reader.close();
  expect(tails.subscribers.report(performance.now())).toMatchObject([{ topic: TOPIC, count: 1 }]);
  all[3]!.reader.close();
  expect(tails.subscribers.report(performance.now())).toEqual([]);
});

test("a reader that was not admitted tries again after a second, and then stops its own fetches (TL6)", async () => {
  const { engine, tails, open } = start();
  const { seen } = await open();
  await open();
  const sharedAfter = async (waitMs: number) => {
    await advance(waitMs);
    append(engine, 1);
    await settle();
    return tails.sharedReaders;
  };
  vi.spyOn(tails.tailOf("", TOPIC, "committed"), "admit").mockResolvedValueOnce(null);
  expect([await sharedAfter(0), await sharedAfter(999), await sharedAfter(1)]).toEqual([1, 1, 2]);
  engine.calls.length = 0;
  await sharedAfter(0);
  expect([engine.count(ApiKey.Fetch), seen.filter((one) => one !== "caught-up")]).toEqual([1, [0, 1, 2, 3]]);
});

test("only leaving the shared tail for a consumer is a fallback, and an error event ends the reader", async () => {
  const { gateway, engine, tails, open } = start();
  const first = await open();
  const { seen, ended, reader } = await open();
  tails.tailOf("", TOPIC, "committed").feed!.stop();
  await settle();
  expect([tails.fallbacks, tails.sharedReaders]).toEqual([0, 1]);
  first.reader.close();
  gateway.revoke("ann");
  append(engine, 1);
  await settle();
  expect([tails.fallbacks, tails.privateReaders, seen]).toEqual([1, 0, ["caught-up", "error"]]);
  reader.close();
  await settle();
  expect(ended.mock.calls).toEqual([[null]]);
});

test("a seek leaves the old source, whether that is waiting for a fetch or shared (RD7)", async () => {
  const { engine, tails, open } = start();
  append(engine, 1);
  for (const sharedReaders of [0, 1]) {
    const { reader, seen } = await open();
    reader.seek({ from: "earliest" });
    await settle();
    expect([seen, tails.sharedReaders]).toEqual([[0, "caught-up", 0, "caught-up"], sharedReaders]);
  }
});

test("a paused reader delivers nothing, and a failure after its end is not reported (RD8)", async () => {
  const { engine, open } = start();
  const { reader, deliver, seen, ended } = await open();
  reader.pauseFor(new Promise((resolve) => setTimeout(resolve, 10)));
  deliver.mockClear();
  append(engine, 1);
  await advance(9);
  expect(deliver).not.toHaveBeenCalled();
  await advance(1);
  reader.pauseFor(Promise.reject(new Error("too late")));
  reader.close();
  await settle();
  expect([seen, ended.mock.calls]).toEqual([["caught-up", 0, "caught-up"], [[null]]]);
});

test("a problem of the transport ends the reader, and is not counted as a bug (RD9)", async () => {
  const { open } = start();
  const rejection = () => rejectRequest("share-group", "no");
  const [throwing, pausing] = [await open(), await open()];
  throwing.deliver.mockImplementation(rejection);
  throwing.reader.notify();
  pausing.reader.pauseFor(Promise.resolve().then(rejection));
  await settle();
  for (const { ended } of [throwing, pausing]) expect(ended.mock.calls).toMatchObject([[{ status: 409 }]]);
});

test("a reader that fails to open, or opens while the server closes, leaves nothing behind", async () => {
  const { engine, tails, open } = start();
  await open({}, undefined, { closing: AbortSignal.abort() });
  failCalls(engine, ApiKey.ListOffsets, "TOPIC_AUTHORIZATION_FAILED");
  expect([(await finish(rejectionOf(open())))?.status, tails.privateReaders]).toEqual([403, 0]);
});

test.each<[Partial<ReaderOptions>, TailStart, seen: unknown[], isSearched: boolean]>([
  [{}, { from: "last", count: 1 }, [1], true],
  [{}, { from: "earliest" }, [0, 1], true],
  [{ isGroupMember: true }, { from: "earliest" }, [0, 1], false],
])("a reader of a key with %j and %j gets %j, from a search: %s (RD5)", async (options, from, offsets, isSearched) => {
  const { engine, tails, open } = start();
  engine.write(0, ["a", "a"]);
  engine.log(0).end = 10_000;
  engine.write(0, ["b"]);
  const { seen, bounds } = await open({ filter: { key: "a" }, ...options }, from);
  await settle();
  expect([seen, bounds && offsetsOf(bounds.latest)]).toEqual([[...offsets, "caught-up"], isSearched ? [10_001] : null]);
  expect([tails.fallbacks, tails.privateStreams.open]).toEqual([0, 0]);
});

test.each([
  ["is recreated", false, ["gap", 0, "caught-up"]],
  ["gets a substitute id", true, []],
])("a shared reader whose topic %s follows its new id (TL8 CO8)", async (_name, hasSubstituteId, events) => {
  const { engine, open } = start();
  append(engine, 1);
  await open();
  const { reader, seen } = await open();
  seen.length = 0;
  const topicOf = engine.topic.bind(engine);
  vi.spyOn(engine, "topic").mockImplementation((name) => ({
    ...topicOf(name)!,
    ...(hasSubstituteId && { hasSubstituteId }),
  }));
  engine.create(TOPIC);
  append(engine, 1);
  await advance(500);
  expect([seen, reader.topicId]).toEqual([events, engine.topic(TOPIC)!.topicId]);
});

test.each([
  { records: 30, hasLiveRecord: true, pauses: true },
  { records: 30, hasLiveRecord: false, pauses: false },
  { records: 4, hasLiveRecord: true, pauses: false },
])("only a long replay beside live records pauses, and none makes the queue busy: %o (TL20)", async (given) => {
  const { engine, open } = start();
  append(engine, given.records - 1);
  await open();
  const { reader, deliver } = await open();
  append(engine, 1);
  await advance(given.hasLiveRecord ? 0 : 1_000);
  const offsets: number[] = [];
  deliver.mockImplementation(() => {
    const event = reader.peek();
    if (event?.type !== "records") return;
    offsets.push(event.records[reader.taken]!.offset);
    vi.advanceTimersByTime(15);
    reader.take(reader.taken + 1);
    reader.notify();
  });
  reader.seek({ from: "earliest" });
  await settle();
  expect([offsets.length < given.records, isBusy(performance.now())]).toEqual([given.pauses, false]);
  await advance(30 * 15, 15);
  expect(offsets).toEqual(Array.from({ length: given.records }, (_, offset) => offset));
});
