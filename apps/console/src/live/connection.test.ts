import { partitionColumns } from "@vitrine/api";
import { LiveSocket } from "@vitrine/live-client";
import { expect, onTestFinished, test, vi } from "vitest";
import { partition } from "../../test/fixtures.ts";
import { failure, show, showHook } from "../../test/page.ts";
import { http, liveHttp } from "../rest/http.ts";
import { connection } from "./connection.ts";
import { isPointInTime, pointInTimeStore, useIsChanged } from "./point-in-time.ts";
import { forgetView, liveStore, viewState } from "./store.ts";

const VIEW = "topic:orders";
const cols = [...viewState(VIEW)!.cols];
const snap = (...partitions: ReturnType<typeof partition>[]) => ({
  t: "snap",
  seq: 1,
  ts: 5,
  cols,
  rows: partitions.map((one) => partitionColumns.row(one)),
});
const shown = (column: "hw" | "epoch") =>
  [...(liveStore.getState().views.get(VIEW)?.rows.values() ?? [])].map(({ row }) => partitionColumns.get(row, column));

/** The real connection, over a socket that never connects. `open` holds the socket's subscriptions. */
async function connect(responses: Record<string, unknown> = {}) {
  const page = await show(null, { http: responses });
  vi.mocked(connection).watch.mockRestore();
  const open = new Map<string, Parameters<LiveSocket["watch"]>[1]>();
  vi.spyOn(LiveSocket.prototype, "watch").mockImplementation((name, handlers) => {
    open.set(name, handlers);
    return () => void open.delete(name);
  });
  const own = new (connection.constructor as new () => typeof connection)();
  onTestFinished(() => forgetView(VIEW));
  const send = async (hw: number) => {
    open.get(VIEW)!.frame(snap(partition(0, { hw })) as never);
    await page.pass(200);
  };
  return { page, open, own, send };
}

test("a subscription outlasts its last user by a moment, so that the next page can take it over", async () => {
  const { page, open, own } = await connect();
  const [first, second] = [own.watch(VIEW), own.watch(VIEW)];
  const subscription = open.get(VIEW);
  first();
  first();
  await page.pass(5_000);
  second();
  await page.pass(2_000);
  const third = own.watch(VIEW);
  await page.pass(5_000);
  expect(open.get(VIEW)).toBe(subscription);
  third();
  await page.pass(3_000);
  expect(open.size).toBe(0);
});

test("frames wait while the view is paused, and a denied view is emptied until it is retried", async () => {
  const { page, open, own, send } = await connect();
  own.watch(VIEW);
  await send(1);
  own.togglePause();
  await send(2);
  expect([shown("hw"), liveStore.getState().paused]).toEqual([[1], true]);
  own.togglePause();
  await page.pass(200);
  expect(shown("hw")).toEqual([2]);
  const denied = open.get(VIEW)!;
  denied.frame(snap(partition(0)) as never);
  denied.failed?.({ status: 403 } as never);
  await page.pass(200);
  expect(shown("hw")).toEqual([]);
  own.retryDeniedViews();
  expect(open.get(VIEW)).not.toBe(denied);
});

test("at an earlier time, only events stay live, unknown figures are not zero, and changes are marked", async () => {
  const at = (offset: number, epoch: number) => ({
    ...snap(partition(0, { hw: null as never }), partition(1, { hw: null as never, epoch })),
    at: offset,
  });
  const live = (url: URL) =>
    ({ "-5m": at(70, 4), 69: at(69, 3) })[url.searchParams.get("at")!] ?? failure(410, "Too old.")();
  const { page, open, own, send } = await connect({ "GET /live": live });
  own.watch(VIEW);
  own.watch("events");
  open.get(VIEW)!.frame(snap(partition(7)) as never);
  await page.run(() => own.showPointInTime("-5m"));
  await page.pass(200);
  expect([[...open.keys()], shown("epoch"), shown("hw")]).toEqual([["events"], [10, 4], [Number.NaN, Number.NaN]]);
  expect(pointInTimeStore.getState()).toEqual({
    pointInTime: { at: "-5m", offset: 70, ts: 5, error: null },
    changes: new Map([[VIEW, new Set(["1"])]]),
  });
  expect(own.showPointInTime("-5m")).toBe(false);
  await page.run(() => own.showPointInTime("-9w"));
  expect([shown("hw"), pointInTimeStore.getState().pointInTime?.error]).toEqual([
    [],
    expect.stringContaining("Too old."),
  ]);
  own.showPointInTime(null);
  await send(8);
  expect(shown("hw")).toEqual([8]);
});

test("at an earlier time, pages read metadata as it was, and cannot write", async () => {
  const paths = ["/topics?limit=1", "/topics/a/config", "/brokers/2", "/topics/a/records", "/groups"];
  const { page, own } = await connect(Object.fromEntries(paths.map((path) => [`GET ${path.split("?")[0]}`, {}])));
  own.showPointInTime("-5m");
  for (const path of paths) await http.json("GET", path);
  await liveHttp.json("GET", "/brokers/2");
  await expect(http.text("DELETE", "/topics/a", { query: { dry_run: 1 } })).rejects.toMatchObject({
    problem: { status: 409 },
  });
  expect(page.requests.map(([request]) => request.slice(4))).toEqual([
    "/topics?limit=1&at=-5m",
    "/topics/a/config?at=-5m",
    "/brokers/2?at=-5m",
    "/topics/a/records",
    "/groups",
    "/brokers/2",
  ]);
});

test("`at` is an offset, a date or a relative time, but not an event id", () => {
  const times = ["70", "2026-06-15", "2026-06-15T12:00:00.5+02:00", "-1.5h", "-300"];
  expect([...times, "now", "5m", "70-3", "a1:70", "", undefined].filter(isPointInTime)).toEqual(times);
});

test("a row is marked as changed only in its own view, and only at an earlier time", async () => {
  const { page, result } = await showHook(() => [
    useIsChanged("a", "1"),
    useIsChanged("a", "2"),
    useIsChanged("b", "1"),
  ]);
  await page.run(() => pointInTimeStore.setState({ changes: new Map([["a", new Set(["1"])]]) }));
  expect(result()).toEqual([false, false, false]);
  await page.run(() => pointInTimeStore.setState({ pointInTime: { at: "7", offset: 7, ts: 1, error: null } }));
  expect(result()).toEqual([true, false, false]);
});
