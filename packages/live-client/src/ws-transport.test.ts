import { expect, test, vi } from "vitest";
import { socketTransport } from "./ws-transport.ts";

test("a substitute WebSocket without state constants sends frames, but only while it is open", () => {
  const socket = Object.assign(new EventTarget(), { readyState: 0, send: vi.fn<(text: string) => void>() });
  const transport = socketTransport(socket as unknown as WebSocket, { open() {}, frame() {}, closed() {} });
  for (const readyState of [0, 1, 2, 3]) {
    socket.readyState = readyState;
    transport.send({ t: "unsub", id: readyState });
  }
  expect(socket.send.mock.calls).toEqual([['{"t":"unsub","id":1}']]);
});
