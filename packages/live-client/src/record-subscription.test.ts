import { expect, test, vi } from "vitest";
import { problem, reconnect, recordsFrame, scriptNetwork, socket, tick, URL_A } from "../test/scripted-network.ts";
import { LiveSocket } from "./live-socket.ts";
import type { RecordsRequest } from "./live-types.ts";

scriptNetwork();

const GAP = { t: "gap", id: 1, p: 1, from: 2, to: 8, reason: "retention", next: "1:8" };
const CAUGHT_UP = { t: "caught_up", id: 1, next: "0:9" };
const SUBBED = { t: "subbed", id: 1, start: "0:0" };

async function subscribe(options: Partial<RecordsRequest> = {}) {
  const live = new LiveSocket({ gateways: [URL_A] });
  const on = { records: vi.fn(), gap: vi.fn(), caughtUp: vi.fn(), opened: vi.fn(), logStart: vi.fn(), failed: vi.fn() };
  const handle = live.records({ topics: ["a"], ...options }, on);
  live.start();
  await socket().welcome();
  /** The handler's next call lasts until the result is called. */
  const hold = (handler = on.records) => {
    const { promise, resolve } = Promise.withResolvers<void>();
    handler.mockReturnValueOnce(promise);
    return async () => {
      resolve();
      await tick();
    };
  };
  return { live, on, handle, hold, sub: socket().take()[0], cursor: () => handle.cursors().get("a") };
}

test("the sub frame has exactly the requested options", async () => {
  const plain = { t: "sub", id: 1, topics: ["a"], credit: { records: 500, bytes: 2 ** 20 } };
  expect((await subscribe()).sub).toEqual(plain);
  const same = { partitions: [1], from: "-5", isolation: "committed", preview: 9, filter: { key: "k" } } as const;
  const { sub } = await subscribe({ ...same, maxWaitMs: 7, valueFormat: "schema" });
  expect(sub).toEqual({ ...plain, ...same, max_wait_ms: 7, value_format: "schema" });
});

test("the confirmation reports the starts, the log starts and the topics that have earlier records", async () => {
  const { on } = await subscribe({ topics: ["a", "b", "c", "d"] });
  const start = { a: "0:5", b: "0:0,1:5", c: "0:1" };
  await socket().emit({
    ...SUBBED,
    start: { ...start, d: "" },
    log_start: { a: "0:5", b: "1:4" },
    key_ids: { a: ["k"] },
  });
  expect(on.opened.mock.calls).toEqual([
    [new Map(Object.entries(start)), new Set(["b", "c"]), new Map([["a", ["k"]]])],
  ]);
  await socket().emit(recordsFrame(1, [7]), recordsFrame(1, [8], { log_start: 6 }));
  expect(on.logStart.mock.calls).toEqual([
    [0, 5],
    [1, 4],
    [0, 6],
  ]);
  expect(on.records.mock.lastCall).toMatchObject([{ topic: "a", partition: 0, highWatermark: 100, lag: 9 }]);
});

const BYTES = JSON.stringify(recordsFrame(1, [0])).length;

test.each([
  [{ credit: { records: 4, bytes: 1e6 } }, true],
  [{ credit: { records: 1e6, bytes: 4 * BYTES } }, true],
  [{ credit: { records: 4, bytes: 1e6 }, autoCredit: false }, false],
])("with %j, each half of the window is returned: %s", async (options, isReturned) => {
  const { handle } = await subscribe(options);
  for (const offset of [0, 1, 2, 3]) {
    await socket().emit(recordsFrame(1, [offset]));
    expect(socket().take()).toEqual(
      isReturned && offset % 2 === 1 ? [{ t: "credit", id: 1, records: 2, bytes: 2 * BYTES }] : [],
    );
  }
  handle.credit(3, 4);
  expect(socket().take()).toEqual([{ t: "credit", id: 1, records: 3, bytes: 4 }]);
});

test.each([
  [{}, 2_000],
  [{ credit: { records: 500, bytes: 1e6 } }, 500],
])("with %j, the window grows to %i records after a long backlog", async (options, grown) => {
  await subscribe(options);
  const granted: unknown[] = [];
  for (let from = 0; from < 3_000; from += 500) {
    const offsets = Array.from({ length: 500 }, (_, at) => from + at);
    await socket().emit(recordsFrame(1, offsets));
    granted.push(...socket().take());
  }
  expect(granted).toMatchObject([500, 500, 500, grown, 500, 500].map((records) => ({ t: "credit", records })));
});

test("a reconnect continues after the frames that had arrived, once they are processed (PC2)", async () => {
  const { on, handle, hold, cursor } = await subscribe();
  const release = hold();
  await socket().emit(SUBBED, recordsFrame(1, [0]), GAP, CAUGHT_UP, { t: "acked", id: 1 });
  await reconnect();
  handle.pause();
  expect([socket().take(), cursor()]).toEqual([[], "0:0"]);
  await release();
  await socket().emit({ ...SUBBED, id: 2, start: "0:0,2:3" });
  expect(socket().take()).toMatchObject([
    { t: "sub", from: "0:9,1:8" },
    { t: "pause", id: 2 },
  ]);
  expect(on.gap.mock.calls).toEqual([[{ topic: "a", partition: 1, from: 2, to: 8, reason: "retention" }]]);
  expect([on.caughtUp.mock.calls, cursor()]).toEqual([[["a"]], "0:9,1:8,2:3"]);
  handle.resume();
  await socket().emit({ ...SUBBED, id: 2 });
  expect(socket().take()).toEqual([{ t: "resume", id: 2 }]);
});

test("a handler that throws ends the subscription before its batch", async () => {
  const { on, cursor } = await subscribe();
  on.records.mockRejectedValue(new Error("disk full"));
  await socket().emit(SUBBED, recordsFrame(1, [0]), CAUGHT_UP);
  expect(on.failed.mock.calls).toMatchObject([
    [{ type: "/problems/handler-failed", detail: expect.stringMatching(/disk full.*cursor/) }],
  ]);
  expect([socket().take(), cursor()]).toEqual([[{ t: "unsub", id: 1 }], "0:0"]);
});

test("a handler's error after it has closed the subscription is not reported", async () => {
  const { on, handle } = await subscribe();
  on.records.mockImplementation(() => {
    handle.close();
    throw new Error("closed");
  });
  await socket().emit(recordsFrame(1, [0]));
  expect(on.failed).not.toHaveBeenCalled();
});

test("the server's error follows the batches before it, and is final", async () => {
  const { on, handle, hold, cursor } = await subscribe();
  const release = hold();
  await socket().emit(SUBBED, recordsFrame(1, [0]), { t: "error", id: 1, problem: problem(403) });
  expect(on.failed).not.toHaveBeenCalled();
  await release();
  handle.pause();
  expect([on.failed.mock.calls, cursor(), socket().take()]).toEqual([[[problem(403)]], "0:1", []]);
});

test("only the records handler is required", async () => {
  const { live } = await subscribe();
  const handle = live.records({ topics: ["b"] }, { records() {} });
  const frames = [
    { ...SUBBED, log_start: "0:0" },
    recordsFrame(1, [1], { log_start: 1 }),
    GAP,
    CAUGHT_UP,
    recordsFrame(1, [9]),
  ];
  await socket().emit(...frames.map((frame) => ({ ...frame, id: 2 })), { t: "error", id: 2, problem: problem(403) });
  expect(handle.cursors()).toEqual(new Map([["b", "0:10,1:8"]]));
});
