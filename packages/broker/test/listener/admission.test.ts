/** Connections that are queued or rejected, with the broker's own quotas and real sockets. */
import { once } from "node:events";
import type { Socket } from "node:net";
import { afterEach, expect, test, vi } from "vitest";
import { ConnectionQuotas } from "../../src/quotas/connection-quotas.ts";
import { type ClientQuota, quotaKey } from "../../../metadata/src/image/image.ts";
import { requestFrame, cluster, Inbox, Opened } from "./support.ts";

let opened = new Opened();
afterEach(async () => {
  vi.restoreAllMocks();
  await opened.close();
  opened = new Opened();
});

async function limited(settings: Record<string, string>, addressRate: number | null = null) {
  const quotas = new ConnectionQuotas({ count: 2, lengthMs: 200 }, (name) => settings[name]);
  const update = () => {
    const entity = new Map([["ip", null]] as const);
    const quota: ClientQuota = { entity, values: new Map([["connection_creation_rate", addressRate ?? 0]]) };
    quotas.update(new Map(addressRate === null ? [] : [[quotaKey(entity), quota]]));
  };
  update();
  const handler = new Inbox();
  handler.auto = ({ reply }) => reply(cluster("x"));
  const listener = await opened.listen({ handler, admission: quotas });
  return { listener, quotas, settings, update };
}

/** Freezes the clock that measures rates, and returns a function that advances it. */
function stopClock(): (ms: number) => void {
  let nowMs = performance.now();
  vi.spyOn(performance, "now").mockImplementation(() => nowMs);
  return (ms) => void (nowMs += ms);
}

/** Sends a request, and resolves when it gets a response or the connection closes. */
function requestOn(socket: Socket): Promise<"answered" | "closed"> {
  return new Promise((resolve) => {
    socket.once("data", () => resolve("answered")).once("close", () => resolve("closed"));
    socket.write(requestFrame(1));
  });
}

test("a connection beyond max.connections waits unread until another one ends", async () => {
  const { listener } = await limited({ "max.connections": "1" });
  const first = await opened.raw(listener.port);
  expect(await requestOn(first)).toBe("answered");
  const second = await opened.raw(listener.port);
  let hasResponse = false;
  const outcome = requestOn(second).then((result) => {
    hasResponse = true;
    return result;
  });
  first.write(requestFrame(2));
  await once(first, "data");
  expect([hasResponse, listener.connectionCount]).toEqual([false, 1]);
  first.destroy();
  expect(await outcome).toBe("answered");
});

test("a connection beyond max.connections.per.ip is closed, and the reason is recorded", async () => {
  const { listener } = await limited({ "max.connections.per.ip": "1" });
  const first = await opened.raw(listener.port);
  expect(await requestOn(first)).toBe("answered");
  expect(await requestOn(await opened.raw(listener.port))).toBe("closed");
  expect(listener.clients().find(({ closedMs }) => closedMs !== null)).toMatchObject({
    refusal: "reached its limit of 1 connections (max.connections.per.ip)",
    refusals: 1,
  });
  first.destroy();
  await once(first, "close");
  for (;;) if ((await requestOn(await opened.raw(listener.port))) === "answered") break;
});

test("connections above max.connection.creation.rate are delayed, and all are served", async () => {
  const advance = stopClock();
  const { listener, quotas } = await limited({ "max.connection.creation.rate": "20" });
  const pace = vi.spyOn(quotas, "paceMs");
  // 20 per second are 4 per window of 200 ms.
  const early = [];
  for (let i = 0; i < 4; i++) early.push(await opened.raw(listener.port));
  for (const socket of early) expect(await requestOn(socket)).toBe("answered");
  const late = requestOn(await opened.raw(listener.port));
  await expect.poll(() => pace.mock.calls.length).toBe(5);
  expect(await requestOn(early[0]!)).toBe("answered");
  expect(listener.connectionCount).toBe(4);
  advance(200);
  expect(await late).toBe("answered");
});

test("an address above its connection_creation_rate is rejected, and admitted again later", async () => {
  const advance = stopClock();
  const { listener } = await limited({}, 10);
  const outcomes = await Promise.all(Array.from({ length: 8 }, async () => requestOn(await opened.raw(listener.port))));
  expect(new Set(outcomes)).toEqual(new Set(["answered", "closed"]));
  expect(listener.clients().find(({ closedMs }) => closedMs !== null)!.refusal).toContain("connection_creation_rate");
  advance(1_000);
  expect(await requestOn(await opened.raw(listener.port))).toBe("answered");
});

test("lowering max.connections closes the longest idle connections", async () => {
  const { listener, settings, update } = await limited({ "max.connections": "3" });
  const sockets = [await opened.raw(listener.port), await opened.raw(listener.port), await opened.raw(listener.port)];
  for (const socket of sockets) expect(await requestOn(socket)).toBe("answered");
  // Requests within the same millisecond would have equal idle times.
  for (const start = Date.now(); Date.now() === start;) await new Promise(setImmediate);
  expect(await requestOn(sockets[0]!)).toBe("answered");
  settings["max.connections"] = "1";
  const ended = Promise.all(sockets.slice(1).map((socket) => once(socket, "close")));
  update();
  await ended;
  expect(await requestOn(sockets[0]!)).toBe("answered");
});

test("closing a listener closes its queued connections", async () => {
  const { listener } = await limited({ "max.connections": "0" });
  const socket = await opened.raw(listener.port);
  const ended = once(socket, "close");
  await listener.close();
  await ended;
});
