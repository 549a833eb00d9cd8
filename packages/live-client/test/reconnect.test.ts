import { CLOSE } from "@vitrine/api";
import { expect, test } from "vitest";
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
