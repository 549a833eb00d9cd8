/** A subscription that is connected, but several seconds behind. */
import { expect, test } from "vitest";
import { connect, latestStore, type OnRecords } from "../src/browser.ts";
import { LiveSocket } from "../src/live-socket.ts";
import { reconnect, recordsFrame, request, scriptNetwork, socket, tick, URL_A } from "./scripted-network.ts";

scriptNetwork();

const subbed = (id = 1) => ({ t: "subbed", id, start: "0:0" });
const caughtUp = (id = 1, topic = "a") => ({ t: "caught_up", id, topic, next: "0:0" });
const progress = (behind: string | null, topic = "a") => ({ t: "progress", id: 1, topic, behind });
const clock = (clock_ms: number) => ({ t: "heartbeat", clock_ms });

async function start({ topics = ["a"], onRecords = (() => {}) as OnRecords<unknown>, hasCaughtUp = true } = {}) {
  const [client, calls] = [connect(URL_A), [] as unknown[]];
  const subscription = client.subscribe(topics, onRecords, { onStaleReason: (reason) => calls.push(reason) });
  await socket().welcome();
  await socket().emit(clock(0), subbed(), ...(hasCaughtUp ? topics.map((topic) => caughtUp(1, topic)) : []));
  calls.length = 0;
  let clockMs = 0;
  /** Lets time pass, and delivers the frames without delay. Returns the reasons that were reported. */
  const after = async (ms: number, ...frames: object[]) => {
    await tick(ms);
    await socket().emit(clock((clockMs += ms)), ...frames);
    return calls.splice(0);
  };
  return { client, subscription, calls, after };
}

test.each([
  [{ onCurrent() {} }, true],
  [{}, undefined],
])("with the options %o, progress is %s (FR5)", async (options, expected) => {
  const client = connect(URL_A);
  client.subscribe("a", () => {}, options);
  client.joinGroup("g", "a", () => {}, options);
  await socket().welcome();
  const subs = socket()
    .take()
    .filter(({ t }) => t === "sub");
  expect(subs.map((frame) => frame["progress"])).toEqual([expected, expected]);
});

test("a transaction counts at once, and ends after the records that it hid (FR5, FR7)", async () => {
  const handled = Promise.withResolvers<void>();
  const { after } = await start({ topics: ["a", "b"], onRecords: () => handled.promise });
  expect(await after(0, progress("transaction", "b"))).toEqual(["transaction"]);
  expect(await after(0, progress(null, "a"), caughtUp(1, "b"), progress("lagging", "b"))).toEqual([]);
  expect(await after(0, recordsFrame(1, [0], { topic: "b" }), progress(null, "b"))).toEqual([]);
  handled.resolve();
  expect(await after(0)).toEqual([null]);
});

test("the end of one transaction does not end the next, which was reported meanwhile (FR5)", async () => {
  const { after } = await start();
  await after(0, progress("transaction"));
  expect(await after(0, progress(null), progress("transaction"))).toEqual([]);
});

test("onCurrent gets one argument, and no call for a change between two reasons (PC16)", async () => {
  const calls: unknown[] = [];
  connect(URL_A).subscribe("a", () => {}, { onCurrent: (...args) => calls.push(args) });
  await socket().welcome();
  await socket().emit(subbed(), caughtUp());
  await socket().emit(progress("transaction"));
  await reconnect();
  await socket().emit(subbed(2), caughtUp(2));
  expect(calls).toEqual([[true], [false], [true]]);
});

test.each([
  [true, [[], [], ["lagging"], [], [], []]],
  [false, [[], [], [], [], [], ["lagging"]]],
])("a backlog on the server counts once it lasts; caught up before: %s (FR6)", async (hasCaughtUp, expected) => {
  const { after } = await start({ hasCaughtUp });
  const seen = [];
  for (const _ of expected) seen.push(await after(1_000, progress("lagging")));
  expect(seen).toEqual(expected);
  expect(await after(0, caughtUp(), progress(null))).toEqual([null]);
});

test("short backlogs do not add up, nor do those before and after a pause (FR6)", async () => {
  const { after, subscription } = await start();
  expect([await after(0, progress("lagging"), progress(null)), await after(5_000, progress("lagging"))]).toEqual([
    [],
    [],
  ]);
  subscription.pause();
  await after(5_000);
  subscription.resume();
  expect(await after(0, progress("lagging"))).toEqual([]);
});

test("a late connection concerns its quiet and its new subscriptions, and is asked whether it has drained (FR1)", async () => {
  const { client, calls } = await start();
  const later: unknown[] = [];
  for (const sentMs of [100, 200, 300]) await tick(2_500).then(() => socket().emit(clock(sentMs)));
  client.subscribe("b", () => {}, { onStaleReason: (reason) => later.push(reason) });
  socket().take();
  await tick(1_500);
  expect([calls, later, socket().take()]).toMatchObject([["lagging"], ["lagging"], [{ t: "heartbeat" }]]);
  await socket().emit(clock(9_000));
  await tick(3_000);
  expect([calls, later, socket().take()]).toEqual([["lagging", null], ["lagging", "loading"], []]);
});

test.each([
  [100, []],
  [1_000, ["lagging", null]],
])("with a handler that takes %d ms for each of 8 batches, the reasons are %j (FR4)", async (handlerMs, expected) => {
  const { after } = await start({ onRecords: () => new Promise((resolve) => setTimeout(resolve, handlerMs)) });
  await after(0, ...Array.from({ length: 8 }, (_, offset) => recordsFrame(1, [offset])));
  expect(await after(9_000)).toEqual(expected);
});

async function startSse() {
  const [live, reasons] = [new LiveSocket({ gateways: [URL_A], transport: "sse" }), [] as unknown[]];
  const obstacle = (_topic: string, reason: unknown) => {
    if (reasons.at(-1) !== reason) reasons.push(reason);
  };
  const handle = live.records({ topics: ["a"], wantsProgress: true }, { records() {}, obstacle });
  const repeat = async (...frames: object[]) => {
    handle.resume();
    await tick(30);
    await request().emit({ t: "welcome" }, ...frames);
  };
  live.start();
  await repeat();
  await repeat(clock(50_000), subbed(), caughtUp());
  reasons.splice(0, reasons.length - 1);
  return { live, reasons, repeat };
}

test("a repeated SSE request may reach a server with another clock (FR8)", async () => {
  const { live, reasons, repeat } = await startSse();
  await repeat(clock(0), subbed());
  for (const ms of [2_000, 4_000]) await tick(2_000).then(() => request().emit(clock(ms)));
  expect(reasons).toEqual([null]);
  live.stop();
});

test("a late SSE request that is repeated lags until the next one has sent its backlog (FR8)", async () => {
  const { live, reasons, repeat } = await startSse();
  for (let chunk = 0; chunk < 3; chunk++) await tick(3_000).then(() => request().write(": part of a message"));
  await repeat(clock(59_000), subbed());
  expect(reasons).toEqual([null, "lagging"]);
  await request().emit(progress(null));
  expect(reasons).toEqual([null, "lagging", null]);
  live.stop();
});

test("a latest store drops the keys below a reported log start, and opens no probe for it (CS11)", async () => {
  const store = latestStore(connect(URL_A), "a", { from: "earliest" });
  const keys = () => [...store.getSnapshot().values.keys()];
  const logStart = (offset: number) => ({ t: "log_start", id: 1, topic: "a", log_start: `0:${offset}` });
  store.subscribe(() => {});
  await socket().welcome();
  await socket().emit(subbed(), recordsFrame(1, [0, 1, 2]), logStart(1));
  expect(keys()).toEqual(["k0", "k1", "k2"]);
  await socket().emit({ ...caughtUp(), next: "0:3" }, logStart(2));
  expect(keys()).toEqual(["k2"]);
  socket().take();
  for (let second = 0; second < 70; second += 10) await tick(10_000).then(() => socket().emit(clock(second * 1_000)));
  expect(socket().take()).toEqual([]);
});
