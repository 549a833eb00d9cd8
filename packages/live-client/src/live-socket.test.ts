import { expect, test, vi } from "vitest";
import {
  around,
  problem,
  reconnect,
  recordsFrame,
  scriptNetwork,
  socket,
  sockets,
  tick,
  URL_A,
} from "../test/scripted-network.ts";
import { LiveSocket } from "./live-socket.ts";
import { openNodeConnection } from "./node-connection.ts";
import { watchView } from "./watch-view.ts";

scriptNetwork();

async function start(welcome: object = {}) {
  const owner = { frame() {}, scopeChanged: vi.fn() };
  const live = new LiveSocket({ gateways: [URL_A] }, owner);
  live.start();
  await socket().welcome(welcome);
  return { live, owner };
}

const watcher = () => ({ frame: vi.fn(), restart: vi.fn(), failed: vi.fn() });
const sub = (id: number, fields = {}) => ({ t: "sub", id, view: "topics", ...fields });
const unsub = (id: number) => ({ t: "unsub", id });
const snap = (id: number) => ({ t: "snap", id, seq: 1, next: "e:1@0", cols: ["name"], rows: [["a"]] });

test("the watchers of a view share a subscription at the highest rate, until the last one leaves", async () => {
  const { live } = await start();
  const [a, b, c] = [watcher(), watcher(), watcher()];
  const stops = [
    live.watch("topics", a),
    live.watch("topics", b, { hz: 4, from: "-5" }),
    live.watch("topics", c, { hz: 2 }),
  ];
  expect(socket().take()).toEqual([
    sub(1),
    unsub(1),
    sub(2, { hz: 4, from: "-5" }),
    unsub(2),
    sub(3, { hz: 4, from: "-5" }),
  ]);
  stops[0]!();
  await socket().emit(snap(2), snap(3), recordsFrame(3, [0]));
  expect([a, b, c].map(({ frame }) => frame.mock.calls)).toEqual([[], [[snap(3)]], [[snap(3)]]]);
  for (const stop of [...stops, ...stops]) stop();
  await socket().emit(snap(3));
  expect(socket().take()).toEqual([unsub(3)]);
  await reconnect();
  expect(socket().take()).toEqual([]);
});

test("a view that misses a frame or loses its connection resumes after its last event", async () => {
  const { live } = await start();
  const seen = watcher();
  live.watch("topics", seen, { from: "earliest" });
  socket().take();
  const frames = [
    snap(1),
    { t: "event", id: 1, next: "e:2@0" },
    { t: "gap", id: 1, seq: 3 },
    { t: "delta", id: 1, seq: 4 },
  ];
  await socket().emit({ t: "subbed", id: 1, seq: 1 }, { t: "gap", id: 1 }, ...frames, { t: "delta", id: 1, seq: 6 });
  expect(seen.frame.mock.calls.flat()).toEqual(frames);
  expect(socket().take()).toEqual([unsub(1), sub(2, { from: "e:2@0" })]);
  await socket().emit(snap(2));
  await reconnect();
  await socket().emit(snap(2));
  expect([socket().take(), seen.restart.mock.calls.length, seen.frame.mock.calls.length]).toEqual([
    [sub(3, { from: "e:1@0" })],
    3,
    5,
  ]);
});

test("a rejected view is reported once and not retried", async () => {
  const { live } = await start();
  const seen = watcher();
  live.watch("topics", { frame() {} });
  live.watch("topics", seen);
  const error = { t: "error", id: 2, problem: problem(403) };
  await socket().emit(error, error);
  await reconnect();
  expect([seen.failed.mock.calls, socket().take()]).toEqual([[[problem(403)]], []]);
});

test("a pause is sent once, and again for each new connection or subscription", async () => {
  const { live } = await start();
  live.resume();
  live.watch("topics", watcher());
  live.pause();
  live.pause();
  live.watch("topics", watcher());
  expect(socket().take()).toEqual([sub(1), { t: "pause" }, unsub(1), sub(2), { t: "pause", id: 2 }]);
  await reconnect();
  live.resume();
  expect([socket().take(), live.status.paused]).toEqual([[sub(3), { t: "pause" }, { t: "resume" }], false]);
});

test("the clock reaches every listener, even after one that throws", async () => {
  const { live } = await start();
  const [reportError, listener, error] = [vi.fn(), vi.fn(), new Error("bug")];
  vi.stubGlobal("reportError", reportError);
  const remove = live.onClock(() => {
    throw error;
  });
  live.onClock(listener);
  await socket().emit({ t: "clock", ts: 5, ages: {} });
  remove();
  await socket().emit({ t: "clock", ts: 6, ages: { 2: 30 } });
  expect([listener.mock.calls, reportError.mock.calls, live.ages()]).toEqual([
    [5, 6].map((ts) => [ts, false]),
    [[error]],
    new Map([[2, 30]]),
  ]);
});

test("silence ends a connection early only while it has a view", async () => {
  const { live } = await start();
  await tick(11_000);
  expect(sockets).toHaveLength(1);
  live.watch("topics", watcher());
  await tick(2_000);
  expect(sockets).toHaveLength(2);
});

const ann = (...keys: string[]) => ({ caller: "ann", ...(keys.length > 0 && { key_ids: keys }) });

test.each([
  [ann(), ann(), "reconnect"],
  [ann(), { caller: "bob" }, "user"],
  [ann("a", "b"), ann("a"), "lostKeys"],
  [ann("a"), ann("a", "b"), "reconnect"],
  [ann("a"), ann(), "reconnect"],
  [ann(), ann("a"), "narrowed"],
  [{ ...ann(), key_ids: [] }, ann("a"), "narrowed"],
  [{ ...ann(), subject_key_ids: [] }, { ...ann(), subject_key_ids: [] }, "reconnect"],
  [{ ...ann(), subject_key_ids: ["a"] }, { ...ann(), subject_key_ids: ["a", "b"] }, "reconnect"],
  [{ ...ann(), subject_key_ids: ["a"] }, { ...ann(), subject_key_ids: ["b"] }, "narrowed"],
])("a welcome of %j and then of %j is the change %s (PC8)", async (before, after, change) => {
  const { owner } = await start(before);
  await reconnect(after);
  expect(owner.scopeChanged.mock.calls).toEqual([[change]]);
});

test("a watched view reports its changed keys, also after a reconnect", async () => {
  const { live } = await start();
  expect(() => watchView(live, "nothing")).toThrow(/"nothing"/);
  const listener = vi.fn();
  const remove = watchView(live, "topics").onChange(listener);
  await socket().emit(snap(1));
  await reconnect();
  await socket().emit({ ...snap(2), rows: [["a"], ["b"]] });
  remove();
  await socket().emit({ ...snap(2), seq: 2 });
  expect(listener.mock.calls).toEqual([[["a"]], [["b"]]]);
});

test("the gateway's connection to a broker reports contact and losses, and retries even a rejection", async () => {
  const handlers = { frame: vi.fn(), onContact: vi.fn(), down: vi.fn() };
  const connection = openNodeConnection(URL_A, handlers);
  expect(await socket().welcome()).toEqual({ t: "hello", client: "vitrine-gateway" });
  expect([socket().protocols, socket().take()]).toEqual([["vitrine.v1+json"], [sub(1, { view: "node" })]]);
  await socket().emit(snap(1), { t: "clock" });
  await reconnect();
  await tick(100);
  await socket().drop(4403);
  expect(await around(5_000, () => sockets.length)).toEqual([2, 3]);
  connection.close();
  expect(socket().isClosed).toBe(true);
  expect(Object.values(handlers).map(({ mock }) => mock.calls.length)).toEqual([1, 2, 2]);
});
