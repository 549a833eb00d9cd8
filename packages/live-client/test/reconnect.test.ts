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
