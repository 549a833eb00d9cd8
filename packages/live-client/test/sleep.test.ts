/** A page whose machine sleeps, or whose clock jumps. */
import { expect, test } from "vitest";
import { type Cluster, connect, latestStore } from "../src/browser.ts";
import { LiveSocket } from "../src/live-socket.ts";
import {
  outcomeOf,
  request,
  requests,
  scriptNetwork,
  skippableClock,
  socket,
  tick,
  URL_A,
} from "./scripted-network.ts";

scriptNetwork();

const FEATURES = { features: ["heartbeat", "versions", "progress", "produce", "echo"] };
const HOUR_MS = 3_600_000;

test.each<[string, (client: Cluster) => Promise<unknown>]>([
  ["produce", (client) => client.produce("a", { value: 1 })],
  ["history", (client) => client.history("a")],
  ["set", (client) => latestStore(client, "a").set("k", 1)],
  ["load", (client) => latestStore(client, "a", { from: "earliest" }).load()],
])("%s() does not fail because of a sleep (WB4)", async (_name, call) => {
  const skip = skippableClock();
  const client = connect(URL_A);
  client.onStatus(() => {});
  await socket().welcome(FEATURES);
  const outcome = outcomeOf(call(client));
  for (let sleeps = 0; sleeps < 3; sleeps++) {
    await tick(1_000);
    skip(HOUR_MS);
  }
  await tick(10_000);
  expect(outcome).toEqual({});
  client.close();
});

test("a write without a response still fails after 40 s in which the page has run (WB4)", async () => {
  const skip = skippableClock();
  const outcome = outcomeOf(connect(URL_A).produce("a", { value: 1 }));
  await tick(20_000);
  skip(HOUR_MS);
  await tick(15_000);
  expect(outcome).toEqual({});
  await tick(6_000);
  expect(outcome).toMatchObject({ error: { type: "/problems/no-answer" } });
});

test.each([
  [8_000, 0, []],
  [HOUR_MS, 200, []],
  [0, 5_000, ["lagging"]],
  [4_000, 5_000, ["lagging"]],
])("after a jump of %d ms, messages that take %d ms make a page report %j (FR9)", async (jumpMs, delayMs, expected) => {
  const skip = skippableClock();
  const reasons: unknown[] = [];
  connect(URL_A).subscribe("a", () => {}, { onStaleReason: (reason) => reasons.push(reason) });
  const line = socket();
  await line.welcome(FEATURES);
  await line.emit({ t: "heartbeat", clock_ms: 0 }, { t: "subbed", id: 1, start: "0:0" });
  await line.emit({ t: "caught_up", id: 1, next: "0:0" });
  expect(reasons.splice(0)).toEqual([null]);
  skip(jumpMs);
  const inTransit: { t: string; clock_ms: number; echo?: unknown }[] = [];
  for (let serverMs = 100; serverMs <= 30_000; serverMs += 100) {
    await tick(100);
    for (const { t, echo } of line.take()) if (t === "heartbeat") inTransit.push({ t, clock_ms: serverMs, echo });
    if (serverMs % 1_000 === 0) inTransit.push({ t: "heartbeat", clock_ms: serverMs });
    while (inTransit[0] && inTransit[0].clock_ms + delayMs <= serverMs) await line.emit(inTransit.shift()!);
  }
  expect([reasons, line.isClosed]).toEqual([expected, false]);
});

test("an SSE request is repeated once after a jump, which gives it a new clock (FR9)", async () => {
  const skip = skippableClock();
  const reader = new LiveSocket({ gateways: [URL_A], transport: "sse" });
  reader.start();
  await tick();
  await request().emit({ t: "welcome", session: "s", ...FEATURES });
  await tick(1_000);
  expect(requests).toHaveLength(1);
  skip(8_000);
  await tick(500);
  await request().emit({ t: "welcome", session: "s", ...FEATURES });
  await tick(2_000);
  expect(requests).toHaveLength(2);
  reader.stop();
});
