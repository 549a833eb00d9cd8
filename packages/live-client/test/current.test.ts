import { describe, expect, test } from "vitest";
import { connect } from "../src/browser.ts";
import { LiveSocket } from "../src/live-socket.ts";
import { problem, reconnect, recordsFrame, request, scriptNetwork, socket, tick, URL_A } from "./scripted-network.ts";

scriptNetwork();

const subbed = (id: number) => ({ t: "subbed", id, start: "0:0" });
const caughtUp = (id: number, topic = "a") => ({ t: "caught_up", id, topic, next: "0:1" });
const availability = (unavailable: number[], topic = "a") => ({ t: "availability", id: 1, topic, unavailable });

async function start(call: string, topics = ["a", "b"]) {
  const [client, calls] = [connect(URL_A), [] as unknown[]];
  const options = { onCurrent: (isCurrent: boolean) => void calls.push(isCurrent), onError() {} };
  const onRecords = async () => void calls.push(await Promise.resolve("records"));
  const subscription =
    call === "subscribe"
      ? client.subscribe(topics, onRecords, options)
      : client.joinGroup("g", topics, onRecords, options);
  await socket().welcome({ caller: "ann" });
  socket().take();
  const after = async (...frames: object[]) => {
    await socket().emit(...frames);
    return calls.splice(0);
  };
  return { subscription, after };
}

describe.each(["subscribe", "joinGroup"])("onCurrent of %s (PC16)", (call) => {
  test("needs every topic to be caught up and available, and ignores later records", async () => {
    const { after, subscription } = await start(call);
    expect(await after(subbed(1), caughtUp(1, "b"), availability([0]), availability([]))).toEqual([]);
    expect(await after(recordsFrame(1, [0]), caughtUp(1))).toEqual(["records", true]);
    expect(await after(recordsFrame(1, [1]), caughtUp(1))).toEqual(["records"]);
    expect(await after(availability([1]), availability([0], "b"))).toEqual([false]);
    expect(await after(availability([], "b"), caughtUp(1))).toEqual([]);
    expect(await after(availability([]))).toEqual([true]);
    subscription.close();
    expect(await after()).toEqual([]);
  });

  test.each([[[]], [[0]]])("starts over on a new connection, after %j, and ends with an error", async (unavailable) => {
    const { after } = await start(call, ["a"]);
    await after(subbed(1), caughtUp(1));
    await socket().emit(availability(unavailable));
    await reconnect();
    expect(await after(subbed(2))).toEqual([false]);
    expect(await after(caughtUp(2))).toEqual([true]);
    expect(await after({ t: "error", id: 2, problem: problem(500) })).toEqual([false]);
  });
});

test("a missing topic is current only while the server can confirm that it is missing (PC16)", async () => {
  const { after } = await start("subscribe", ["a"]);
  const missing = problem(404, "unknown-topic", { kafka_error: "UNKNOWN_TOPIC_OR_PARTITION", topic: "a" });
  expect(await after({ t: "error", id: 1, problem: missing })).toEqual([true]);
  await reconnect({ caller: "ann" });
  const clock = { t: "clock", ts: 1, ages: {} };
  const list = (...rows: string[][]) => ({ t: "snap", id: 3, cols: ["name"], rows });
  expect(await after()).toEqual([false]);
  expect(await after(list(), clock)).toEqual([true]);
  expect(await after({ ...clock, outage: true })).toEqual([false]);
  expect(await after(clock)).toEqual([true]);
  expect(await after(list(["a"]), clock)).toEqual([false]);
  expect(await after(list())).toEqual([true]);
  await reconnect({ caller: "bob" });
  expect(await after()).toEqual([false]);
});

test("a member that is rejected during an outage joins again, and is current without partitions (PC16)", async () => {
  const { after } = await start("joinGroup");
  await after({ t: "error", id: 1, problem: problem(503, "outage", { retriable: true }) });
  await tick(1_000);
  expect(socket().take()).toMatchObject([{ t: "sub", id: 1, group: "g" }]);
  expect(await after(subbed(1), { t: "assigned", id: 1, partitions: { a: [0] } })).toEqual([]);
  expect(await after(caughtUp(1))).toEqual([true]);
});

test("a repeated SSE request interrupts only if it hangs, and ends an earlier unavailability (PC16)", async () => {
  const [live, calls] = [new LiveSocket({ gateways: [URL_A], transport: "sse" }), [] as boolean[]];
  const handle = live.records(
    { topics: ["a"] },
    { records() {}, obstacle: (_topic, value) => calls.push(value === null) },
  );
  const repeat = async (...frames: object[]) => {
    handle.resume();
    await tick(30);
    await request().emit({ t: "welcome" }, ...frames);
  };
  live.start();
  await repeat();
  await repeat(subbed(1), caughtUp(1), availability([0]));
  expect(calls.at(-1)).toBe(false);
  await repeat(subbed(1), caughtUp(1));
  await tick(6_000);
  await repeat();
  await tick(4_500);
  expect(calls.at(-1)).toBe(true);
  await tick(1_000);
  expect(calls.at(-1)).toBe(false);
  live.stop();
});

test.each([true, false])("a missing topic stays current only if a clock frame follows: %s (PC16)", async (hasClock) => {
  const { after } = await start("subscribe", ["a"]);
  const missing = problem(404, "unknown-topic", { kafka_error: "UNKNOWN_TOPIC_OR_PARTITION", topic: "a" });
  expect(await after({ t: "error", id: 1, problem: missing })).toEqual([true]);
  if (hasClock) await after({ t: "clock", ts: 1, ages: {} });
  await tick(4_000);
  expect(await after()).toEqual(hasClock ? [] : [false]);
});
