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

function open() {
  const socket = Object.assign(new EventTarget(), { close() {} });
  const events = { open() {}, progress: vi.fn(), frame: vi.fn(), closed: vi.fn() };
  const raise = (type: string, fields = {}) => socket.dispatchEvent(Object.assign(new Event(type), fields));
  return { events, raise, transport: socketTransport(socket as unknown as WebSocket, events) };
}

test("parts are joined, the first frame of a message uses all its credit, and nothing follows close()", () => {
  const { events, raise, transport } = open();
  for (const data of ["+[1,", "+2", new ArrayBuffer(1), "=2]", "+3", "=3", "4"]) raise("message", { data });
  transport.close();
  raise("message", { data: "5" });
  raise("close");
  expect(events.frame.mock.calls).toEqual([
    ["1", 6],
    ["22", 0],
    ["33", 2],
    ["4", 1],
  ]);
  expect([events.progress.mock.calls.length, events.closed.mock.calls]).toEqual([3, []]);
});

test.each([
  [["error", "close"], 1006],
  [["open", "error", "close"], 4000],
])("the events %j close the transport once, with %d", (types, code) => {
  const { events, raise } = open();
  for (const type of types) raise(type, { code: 4000, reason: "bye" });
  expect(events.closed.mock.calls).toEqual([[code, expect.any(String)]]);
});
