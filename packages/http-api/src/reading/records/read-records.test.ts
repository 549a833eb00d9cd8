import { ApiKey, type FetchRequest } from "@vitrine/protocol/types";
import { describe, expect, test, vi } from "vitest";
import { failCalls, holdCalls, interceptCalls } from "../../../test/engine-calls.ts";
import { append, offsetsOf, repeated } from "../../../test/log-records.ts";
import { rejectionOf } from "../../../test/rejection.ts";
import { advance, finish, settle, stopClock, timed } from "../../../test/stopped-clock.ts";
import { TailGateway } from "../../../test/tail-gateway.ts";
import { TOPIC } from "../../../test/transactional-engine.ts";
import { readOptions } from "./read-options.ts";
import { readForCaller } from "./read-records.ts";

type Query = Parameters<typeof readOptions>[0];

/** Each partition has this many batches, of one record with three bytes. */
function start(...counts: number[]) {
  stopClock();
  const gateway = new TailGateway(counts.length);
  const { engine, tails } = gateway;
  for (const [partition, count] of counts.entries())
    for (const record of repeated(count, { key: "a", value: "12" })) append(engine, [record], partition);
  const gone = new AbortController();
  const resultOf = (query: Query) => {
    const topic = engine.topic(TOPIC)!;
    const options = readOptions(query, {
      topic,
      partition: null,
      fallback: "earliest",
      prefer: undefined,
      resume: undefined,
    });
    return readForCaller({ ...gateway.contextOf("ann"), engine }, topic, options, gone.signal);
  };
  /** Each partition as start[records]next, then `!` with each unavailable partition, and `end` if it is up to date. */
  const read = async (query: Query = {}) => {
    const { parts, unavailable, upToDate } = await resultOf(query);
    const texts = parts.map((part) => `${part.start.offset}[${offsetsOf(part.records).join()}]${part.next.offset}`);
    return [...texts, ...unavailable.map(({ partition }) => `!${partition}`), ...(upToDate ? ["end"] : [])].join(" ");
  };
  return { engine, tails, gone, read, resultOf };
}

describe("a bounded read", () => {
  test.each<[Query, string, fetches: number]>([
    [{}, "0[0,1,2,3]4 end", 2],
    [{ limit: 2 }, "0[0,1]2", 1],
    [{ limit: 3 }, "0[0,1,2]3", 2],
    [{ limit: 4 }, "0[0,1,2,3]4 end", 2],
    [{ max_bytes: 1 }, "0[0]1", 1],
    [{ max_bytes: 5 }, "0[0]1", 1],
    [{ max_bytes: 6 }, "0[0,1]2", 1],
    [{ until: 1 }, "0[0]1", 1],
    [{ until: 2 }, "0[0,1]2", 1],
    [{ until: 9 }, "0[0,1,2,3]4 end", 2],
    [{ offset: "2", until: 2, wait: "1s" }, "2[]2", 1],
    [{ key: "b", limit: 1 }, "0[]4 end", 2],
    [{ key: "a", limit: 1 }, "0[0]1", 1],
    [{ offset: "3", wait: "1s" }, "3[3]4 end", 1],
  ])("with %j returns %s at once, after %i fetches", async (query, page, fetches) => {
    const { engine, read } = start(4);
    engine.batchesPerFetch = 2;
    expect([await timed(read(query)), engine.count(ApiKey.Fetch)]).toEqual([[page, 0], fetches]);
  });

  test.each([
    [{ limit: 100 }, [100 * 2_048, 99 * 2_048]],
    [{ limit: 2 }, [65_536, 65_536]],
    [{ max_bytes: 100_000 }, [100_000, 99_997]],
  ])("with %j fetches only what the rest of the page needs", async (query, sizes) => {
    const { engine, read } = start(2);
    engine.batchesPerFetch = 1;
    await read({ offset: "0", ...query });
    expect(engine.calls.map(({ body }) => (body as FetchRequest).maxBytes)).toEqual(sizes);
  });

  test("counts the last records of a key among that key's records (TL17)", async () => {
    const { engine, read } = start(2);
    append(engine, [{ key: "b" }]);
    expect(await read({ offset: "-1", key: "a" })).toBe("1[1]3 end");
  });

  test.each([
    [{ key: "b" }, "0[]2"],
    [{ key: "b", wait: "6s" }, "0[]3"],
    [{}, "0[0,1,2,3]4 end"],
  ])("with %j and slow fetches returns %s: a filter ends it after 5 s or its wait", async (query, page) => {
    const { engine, read } = start(4);
    engine.batchesPerFetch = 1;
    interceptCalls(engine, ApiKey.Fetch, (send) => send().finally(() => vi.advanceTimersByTime(2_500)));
    expect(await read(query)).toBe(page);
  });
});

describe("a position outside the readable log (RD13)", () => {
  test("behind an open transaction is rejected, and aborted records are passed", async () => {
    const { engine, read } = start(1);
    engine.write(0, ["a", "a"], true);
    for (const offset of ["2", "3"]) expect(await rejectionOf(read({ offset }))).toMatchObject({ status: 416, end: 1 });
    expect([await read({ offset: "1" }), await read({ offset: "2", clamp: true })]).toEqual(["1[]1 end", "2[]2 end"]);
    engine.end([...engine.open][0]!, "ABORT");
    expect(await read({ offset: "1" })).toBe("1[]4 end");
  });

  test("after a truncation is rejected with the offset to resume at, or clamped to it", async () => {
    const { engine, read } = start(4);
    engine.truncate(0, 2);
    append(engine, 3);
    expect(await rejectionOf(read({ cursor: "0:4@0" }))).toMatchObject({ status: 410, partition: 0, truncated_to: 2 });
    expect(await read({ cursor: "0:4@0", clamp: true })).toBe("4[2,3,4]5 end");
  });

  test("below the log start is clamped, even if another partition fills the page", async () => {
    const { engine, read } = start(3, 3);
    engine.log(1).start = 2;
    expect(await read({ offset: "0", clamp: true, limit: 1 })).toBe("0[0]1 2[]2");
  });

  test("of a deleted topic starts at the log start, even if retention moves that after its lookup", async () => {
    const { engine, read } = start(3);
    interceptCalls(engine, ApiKey.ListOffsets, (send) => send().finally(() => (engine.log(0).start = 2)));
    expect(await read({ cursor: "0:13~BwcHBwcHBwcHBwcHBwcHBw" })).toMatch(/^2\[2\]3 end/);
  });

  test("is rejected if retention overtakes a read that has begun", async () => {
    const { engine, read } = start(3);
    engine.batchesPerFetch = 1;
    interceptCalls(engine, ApiKey.Fetch, (send) => send().finally(() => (engine.log(0).start = 2)));
    expect(await rejectionOf(read())).toMatchObject({ status: 410, log_start: 2, end: 3 });
  });

  test("in a topic that is recreated during the read is rejected permanently", async () => {
    const { engine, read } = start(0);
    setTimeout(() => engine.create(TOPIC), 100);
    expect(await finish(rejectionOf(read({ wait: "5s" })))).toMatchObject({
      status: 404,
      retriable: false,
      topic: TOPIC,
    });
  });
});

describe("an unavailable partition", () => {
  test.each([
    [0, "0[]0 0[]0 !1", 1_000],
    [1, "0[0]1 0[]0 !1", 0],
  ])("beside one with %i records gives %s after %i ms", async (count, page, elapsedMs) => {
    const { engine, read, resultOf } = start(count, 1);
    engine.setLeader(TOPIC, 1, -1);
    expect(await timed(read({ offset: "0" }))).toEqual([page, elapsedMs]);
    expect((await finish(resultOf({ offset: "0" }), 500)).parts[1]).toMatchObject({ end: -1, highWatermark: -1 });
  });

  test.each([
    ["NOT_LEADER_OR_FOLLOWER", 503, 5_000, 51],
    ["TOPIC_AUTHORIZATION_FAILED", 403, 0, 1],
  ] as const)("with %s alone fails with %i after %i ms and %i fetches", async (error, status, elapsedMs, fetches) => {
    const { engine, read } = start(1);
    failCalls(engine, ApiKey.Fetch, error);
    expect(await timed(rejectionOf(read()), 100)).toMatchObject([{ status }, elapsedMs]);
    expect(engine.count(ApiKey.Fetch)).toBe(fetches);
  });

  test("is read at the first retry after it recovers", async () => {
    const { engine, read } = start(1);
    setTimeout(failCalls(engine, ApiKey.Fetch, "NOT_LEADER_OR_FOLLOWER"), 150);
    expect(await timed(read())).toEqual(["0[0]1 end", 200]);
  });

  test("does not discard the records that it has already returned", async () => {
    const { engine, read } = start(2);
    engine.batchesPerFetch = 1;
    interceptCalls(engine, ApiKey.Fetch, (send) => send().finally(() => engine.denied.add("")));
    expect(await read()).toBe("0[0]1 !0");
  });

  test("is one that has not responded when the read is interrupted", async () => {
    const { engine, read, gone } = start(1);
    holdCalls(engine, ApiKey.Fetch);
    setTimeout(() => gone.abort(), 100);
    expect(await timed(rejectionOf(read()))).toMatchObject([{ retriable: true }, 100]);
  });
});

describe("after an election (RD14)", () => {
  test("only the ends that may be stale are listed, once", async () => {
    const { engine, read } = start(1, 1);
    engine.moveLeader(1);
    expect([await read({ offset: "0" }), engine.count(ApiKey.ListOffsets)]).toEqual(["0[0]1 0[0]1 end", 1]);
  });

  test("a read continues to the listed end, and a full page reports that end", async () => {
    const { engine, read, resultOf } = start(1, 1);
    const growAtNextListing = () => {
      engine.moveLeader(1);
      const restore = interceptCalls(engine, ApiKey.ListOffsets, (send) => {
        restore();
        append(engine, 1, 1);
        return send();
      });
    };
    growAtNextListing();
    expect(await resultOf({ offset: "0", limit: 2 })).toMatchObject({
      upToDate: false,
      parts: [{ end: 1 }, { end: 2, highWatermark: 2 }],
    });
    engine.moveLeader(0);
    growAtNextListing();
    expect(await timed(read({ cursor: "0:1,1:2" }))).toEqual(["1[]1 2[2]3 end", 0]);
  });

  test("a partition is unavailable until its end is confirmed", async () => {
    const { engine, read } = start(1);
    engine.moveLeader(0);
    setTimeout(failCalls(engine, ApiKey.ListOffsets, "OFFSET_NOT_AVAILABLE"), 150);
    expect(await timed(read({ offset: "0" }))).toEqual(["0[0]1 !0", 0]);
    expect(await timed(read({ offset: "1" }))).toEqual(["1[]1 end", 200]);
  });
});

describe.each([1, 3])("%i long polls", (count) => {
  async function waiting() {
    const site = start(1, 1);
    const pages = Promise.all(repeated(count, { offset: "latest", wait: "2s" }).map(site.read));
    await advance(500);
    expect([site.tails.privateStreams.open, site.tails.sharedReaders]).toEqual([1, count - 1]);
    return { ...site, pages };
  }

  test.each([
    ["their timeout", "1[]1 1[]1 end", 1_500],
    ["a record", "1[]1 1[1]2 end", 0],
    ["a disconnect", "1[]1 1[]1 end", 0],
    ["their original timeout if the feed stops", "1[]1 1[]1 end", 1_500],
  ])("end at %s", async (cause, page, elapsedMs) => {
    const { engine, gone, tails, pages } = await waiting();
    if (cause === "a record") append(engine, 1, 1);
    if (cause === "a disconnect") gone.abort();
    if (cause.endsWith("stops")) tails.tailOf("", TOPIC, "committed").feed?.stop();
    expect(await timed(pages, 250)).toEqual([repeated(count, page), elapsedMs]);
    expect([tails.privateStreams.open, tails.sharedReaders, tails.privateReaders]).toEqual([0, 0, 0]);
  });

  test("report a partition that has lost its leader", async () => {
    const { engine, pages } = await waiting();
    engine.setLeader(TOPIC, 1, -1);
    await settle();
    expect(await finish(pages, 250)).toEqual(repeated(count, "1[]1 1[]1 !1"));
  });
});

test("a long poll with an end offset keeps it beside other readers", async () => {
  const { read } = start(3);
  expect(await Promise.all(repeated(2, { until: 2, wait: "1s" }).map(read))).toEqual(["0[0,1]2", "0[0,1]2"]);
});
