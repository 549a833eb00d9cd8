/**
 * Handlers and status listeners that call back into the client: each subscription is sent once, and `stop` is final.
 */
import type { ClientFrame } from "@vitrine/api";
import { afterEach, beforeEach, describe, expect, test, vi } from "vitest";
import { joinGroup, LiveSocket, type LiveStatus, type OpenTransport, type TransportEvents } from "../src/index.ts";

const handlers = { records: () => undefined };

beforeEach(() => void vi.useFakeTimers());
afterEach(() => {
  vi.useRealTimers();
  vi.unstubAllGlobals();
});

describe("PC4 subscriptions over SSE share one stream, and each is in it once", () => {
  test.each(["before", "after"])("if they are created %s the connection is live", async (when) => {
    const streams: string[][] = [];
    vi.stubGlobal("fetch", async (_url: string, { body }: { body: string }) => {
      const { frames } = JSON.parse(body) as { frames: { topics?: string[] }[] };
      streams.push(frames.flatMap(({ topics }) => topics ?? []));
      const welcome = new TextEncoder().encode('data: {"t":"welcome","session":"s","broker":null}\n\n');
      return { ok: true, body: new ReadableStream({ start: (controller) => controller.enqueue(welcome) }) };
    });
    const socket = new LiveSocket({ gateways: ["http://gateway.invalid"], transport: "sse" });
    socket.start();
    if (when === "after") await vi.advanceTimersByTimeAsync(0);
    expect(socket.status.state).toBe(when === "after" ? "live" : "connecting");
    for (const topics of [["a", "b"], ["c"]]) socket.records({ topics }, handlers);
    await vi.advanceTimersByTimeAsync(1_000);
    expect(streams).toEqual([[], ["a", "b", "c"]]);
    socket.stop();
  });
});

describe("a status listener", () => {
  /** A started socket on scripted connections. `action` runs the first time that the socket reaches `state`. */
  function start(state: LiveStatus["state"], action: (socket: LiveSocket) => unknown) {
    const connections: TransportEvents[] = [];
    const sent: ClientFrame[] = [];
    const open: OpenTransport = (_url, events) => {
      connections.push(events);
      return { kind: "websocket", send: (frame) => void sent.push(frame), close: () => undefined };
    };
    const socket = new LiveSocket({ gateways: ["http://gateway.invalid"], open: { websocket: open, sse: open } });
    const stopListening = socket.onStatus((status) => {
      if (status.state !== state) return;
      stopListening();
      action(socket);
    });
    socket.start();
    const welcome = () => connections.at(-1)!.frame('{"t":"welcome","session":"s","broker":null}', 0);
    return { socket, connections, sent, welcome };
  }

  test.each<[string, (socket: LiveSocket) => unknown]>([
    ["records", (socket) => socket.records({ topics: ["a"] }, handlers)],
    ["a group", (socket) => joinGroup(socket, { group: "g", topics: ["a"] }, handlers)],
    ["a view", (socket) => socket.watch("topics", { frame: () => undefined })],
  ])("that subscribes to %s when the connection is live subscribes once", (_name, subscribe) => {
    const { sent, welcome } = start("live", subscribe);
    welcome();
    expect(sent.map(({ t }) => t)).toEqual(["heartbeat", "sub"]);
  });

  test("that stops a connecting socket prevents the connection", () => {
    const { connections } = start("connecting", (socket) => socket.stop());
    expect(connections).toHaveLength(0);
  });

  test("that stops a waiting socket prevents the reconnect", () => {
    const { socket, connections } = start("waiting", (socket) => socket.stop());
    connections[0]!.closed(1006, "");
    vi.advanceTimersByTime(5_000);
    expect(socket.status.state).toBe("stopped");
    expect(connections).toHaveLength(1);
  });

  test("that retries at once cancels the backoff", () => {
    const { socket, connections, welcome } = start("waiting", (socket) => socket.retryNow());
    connections[0]!.closed(1006, "");
    welcome();
    vi.advanceTimersByTime(5_000);
    expect(socket.status.state).toBe("live");
    expect(connections).toHaveLength(2);
  });
});
