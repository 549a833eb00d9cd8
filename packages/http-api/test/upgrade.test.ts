import { once } from "node:events";
import { connect } from "node:net";
import { afterAll, beforeAll, expect, test } from "vitest";
import { liveServer, type LiveServer } from "./live-server.ts";
import { MemoryEngine } from "./memory-engine.ts";

const engine = new MemoryEngine();
let server: LiveServer;

beforeAll(async () => {
  engine.create("orders", 1);
  server = await liveServer(engine);
});
afterAll(() => server.close());

/** Sends the requests sequentially on one connection, and returns the responses. */
async function exchange(...requests: string[]): Promise<string[]> {
  const socket = connect(server.port, "127.0.0.1").setEncoding("latin1");
  const responses: string[] = [];
  for (const request of requests) {
    socket.write(request);
    responses.push(String((await once(socket, "data"))[0]));
  }
  socket.destroy();
  return responses;
}

const offer = (protocol: string) =>
  `Host: localhost\r\nConnection: Upgrade, HTTP2-Settings\r\nUpgrade: ${protocol}\r\nHTTP2-Settings: AAMAAABkAAQAoAAAAAIAAAAA\r\n`;

test.each(["h2c", "TLS/1.2", "h2c, websocket"])(
  "an upgrade to %s is ignored: the request and its body are served, and the connection stays open",
  async (protocol) => {
    const responses = await exchange(
      `GET /topics/orders HTTP/1.1\r\n${offer(protocol)}\r\n`,
      `POST /topics/orders/values HTTP/1.1\r\n${offer(protocol)}Content-Length: 5\r\n\r\nhello`,
      `POST /topics/orders/values HTTP/1.1\r\n${offer(protocol)}Transfer-Encoding: chunked\r\n\r\n5\r\nworld\r\n0\r\n\r\n`,
      "GET /livez HTTP/1.1\r\nHost: localhost\r\n\r\n",
    );
    expect(responses.map((response) => response.slice(0, 12))).toEqual([
      "HTTP/1.1 200",
      "HTTP/1.1 201",
      "HTTP/1.1 201",
      "HTTP/1.1 200",
    ]);
  },
);

test("a body that is sent with an upgrade offer is stored unchanged", async () => {
  const values = await (await fetch(`${server.url}/topics/orders/values`)).text();
  expect(values.split("\n").slice(0, 2)).toEqual(["hello", "world"]);
});

test("a WebSocket upgrade on the wrong path is given the right one", async () => {
  const [text] = await exchange(`GET /topics HTTP/1.1\r\n${offer("websocket")}\r\n`);
  expect(text).toMatch(/^HTTP\/1\.1 404 /);
  expect(text).toContain("; use /v1/ws");
});
