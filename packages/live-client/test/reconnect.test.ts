import { CLOSE } from "@vitrine/api";
import { expect, onTestFinished, test, vi } from "vitest";
import { LiveSocket, type OpenTransport, type TransportEvents } from "../src/index.ts";

test.each([
  [CLOSE.helloTimeout, "waiting"],
  [CLOSE.malformed, "refused"],
])("after close code %d the client is %s", (code, state) => {
  const opened: TransportEvents[] = [];
  const open: OpenTransport = (_url, events) => {
    opened.push(events);
    return { kind: "websocket", send() {}, close() {} };
  };
  const socket = new LiveSocket({ gateways: ["http://127.0.0.1"], open: { websocket: open, sse: open } });
  socket.start();
  opened[0]!.closed(code, "");
  expect(socket.status.state).toBe(state);
  socket.stop();
});

test("after an outage, a client waits longer in the gateway's queue", () => {
  vi.useFakeTimers();
  onTestFinished(() => void vi.useRealTimers());
  const opened: TransportEvents[] = [];
  const open: OpenTransport = (_url, events) => {
    opened.push(events);
    return { kind: "websocket", send() {}, close() {} };
  };
  const socket = new LiveSocket({ gateways: ["http://127.0.0.1"], open: { websocket: open, sse: open } });
  socket.start();
  opened[0]!.frame('{"t":"welcome","session":"s","broker":null,"features":[]}', 0);
  for (const attempt of [0, 1]) {
    opened[attempt]!.closed(1006, "");
    socket.retryNow();
  }
  vi.advanceTimersByTime(19_000);
  expect(socket.status.attempt).toBe(2);
  vi.advanceTimersByTime(3_000);
  expect(socket.status.attempt).toBe(3);
  socket.stop();
});

/** A live socket on scripted connections and a fake clock, in a page that gets events. */
function startLive() {
  vi.useFakeTimers();
  const page = new EventTarget();
  vi.stubGlobal("addEventListener", page.addEventListener.bind(page));
  const opened: TransportEvents[] = [];
  const sent: string[] = [];
  const open: OpenTransport = (_url, events) => {
    opened.push(events);
    return { kind: "websocket", send: ({ t }) => void sent.push(t), close() {} };
  };
  const socket = new LiveSocket({ gateways: ["http://127.0.0.1"], open: { websocket: open, sse: open } });
  onTestFinished(() => {
    socket.stop();
    vi.useRealTimers();
    vi.unstubAllGlobals();
  });
  const limits = { messages_per_second: 100 };
  const welcome = () => opened.at(-1)!.frame(JSON.stringify({ t: "welcome", features: ["heartbeat"], limits }), 0);
  const states: string[] = [];
  socket.start();
  welcome();
  socket.onStatus(({ state }) => states.push(state));
  return { socket, opened, sent, states, welcome, emit: (type: string) => page.dispatchEvent(new Event(type)) };
}

test("PC5 a slow download keeps the connection, and silence ends it within 15 s", () => {
  const { opened, states } = startLive();
  for (let part = 0; part < 10; part++) {
    vi.advanceTimersByTime(12_000);
    opened[0]!.progress!();
  }
  expect(states).toEqual([]);
  vi.advanceTimersByTime(15_000);
  expect(states[0]).toBe("waiting");
});

test.each(["online", "offline", "visibilitychange"])("PC5 the event %s probes the connection", (type) => {
  const { opened, sent, states, emit } = startLive();
  emit(type);
  expect(sent).toEqual(["heartbeat", "heartbeat"]);
  opened[0]!.frame('{"t":"heartbeat"}', 0);
  vi.advanceTimersByTime(5_000);
  expect(states).toEqual([]);
  emit(type);
  vi.advanceTimersByTime(5_000);
  expect(states[0]).toBe("waiting");
});

test("PC5 coming online ends the backoff", () => {
  const { opened, emit } = startLive();
  opened[0]!.closed(1006, "");
  emit("offline");
  expect(opened).toHaveLength(1);
  emit("online");
  expect(opened).toHaveLength(2);
});

test("PC3 subscriptions are paced, those that are closed meanwhile are not sent, and a rate limit halves the pace", () => {
  const { socket, opened, sent, welcome } = startLive();
  const subscribe = () => socket.records({ topics: ["t"] }, { records() {} });
  const handles = Array.from({ length: 100 }, subscribe);
  expect(sent).toHaveLength(45);
  for (const handle of handles.slice(50)) handle.close();
  vi.advanceTimersByTime(5_000);
  expect(sent).toEqual(["heartbeat", ...Array.from({ length: 50 }, () => "sub")]);
  opened[0]!.closed(CLOSE.tooMany, "");
  vi.advanceTimersByTime(250);
  sent.length = 0;
  welcome();
  Array.from({ length: 100 }, subscribe);
  expect([socket.status.state, sent.length]).toEqual(["live", 23]);
});
