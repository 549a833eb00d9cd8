import { expect, test } from "vitest";
import { TransportChoice } from "./transport-choice.ts";

/** Emulates `LiveConnection`. `open` returns the transports that work. Returns those tried until one was accepted. */
function connect(choice: TransportChoice, open: (tried: number) => readonly string[]): string[] {
  const tried: string[] = [];
  let attempt = 0;
  for (;;) {
    const kind = choice.next(attempt);
    const gotThrough = open(tried.length).includes(kind);
    tried.push(kind);
    if (gotThrough && choice.welcomed(kind)) return tried;
    if (gotThrough) continue;
    choice.failed(kind);
    attempt++;
  }
}

test("SSE is used if a proxy blocks WebSockets, also after a reconnect", () => {
  const choice = new TransportChoice();
  const proxy = () => ["sse"];
  expect(connect(choice, proxy)).toEqual(["websocket", "websocket", "sse", "websocket", "sse"]);
  expect(connect(choice, proxy)).toEqual(["websocket", "sse", "websocket", "sse"]);
});

test.each([1, 2, 3, 4, 5, 6, 7, 8, 9])("a server that returns after %d attempts is reached by WebSocket", (waiting) => {
  const choice = new TransportChoice();
  const tried = connect(choice, (before) => (before < waiting ? [] : ["websocket", "sse"]));
  expect(tried.at(-1)).toBe("websocket");
  expect(tried.length).toBeLessThanOrEqual(waiting + 2);
});

test("an outage during the probe does not affect the later choice", () => {
  const choice = new TransportChoice();
  const responses = [[], [], ["sse"], [], [], [], ["websocket", "sse"]];
  expect(connect(choice, (tried) => responses[tried] ?? ["websocket", "sse"]).at(-1)).toBe("websocket");
});

test("after a WebSocket has worked, a restart causes no SSE probe, but a new proxy is still detected", () => {
  const choice = new TransportChoice();
  connect(choice, () => ["websocket"]);
  expect(connect(choice, (tried) => (tried < 6 ? [] : ["websocket", "sse"]))).not.toContain("sse");
  expect(connect(choice, () => ["sse"]).at(-1)).toBe("sse");
});

test("a WebSocket that is replaced on purpose is followed by another", () => {
  const choice = new TransportChoice();
  choice.keep("websocket");
  expect(choice.next(1)).toBe("websocket");
});
