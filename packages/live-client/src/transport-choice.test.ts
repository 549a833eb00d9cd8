import { expect, test } from "vitest";
import { TransportChoice } from "./transport-choice.ts";

/** Connects as `LiveConnection` does; `open` says what would get through. Gives the ways tried until one was kept. */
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

test("where a proxy blocks WebSockets it is SSE, also the next time", () => {
  const choice = new TransportChoice();
  const proxy = () => ["sse"];
  expect(connect(choice, proxy)).toEqual(["websocket", "websocket", "sse", "websocket", "sse"]);
  expect(connect(choice, proxy)).toEqual(["websocket", "sse", "websocket", "sse"]);
});

test.each([1, 2, 3, 4, 5, 6, 7, 8, 9])("a server that is back after %d attempts is spoken to by WebSocket", (away) => {
  const choice = new TransportChoice();
  const tried = connect(choice, (before) => (before < away ? [] : ["websocket", "sse"]));
  expect(tried.at(-1)).toBe("websocket");
  expect(tried.length).toBeLessThanOrEqual(away + 2);
});

test("a server that goes away while it is found out leaves nothing behind", () => {
  const choice = new TransportChoice();
  const answers = [[], [], ["sse"], [], [], [], ["websocket", "sse"]];
  expect(connect(choice, (tried) => answers[tried] ?? ["websocket", "sse"]).at(-1)).toBe("websocket");
});

test("after a WebSocket has worked, a restart causes no SSE probe, but a new proxy is still detected", () => {
  const choice = new TransportChoice();
  connect(choice, () => ["websocket"]);
  expect(connect(choice, (tried) => (tried < 6 ? [] : ["websocket", "sse"]))).not.toContain("sse");
  expect(connect(choice, () => ["sse"]).at(-1)).toBe("sse");
});
