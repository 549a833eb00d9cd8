import { connect } from "node:net";
import { text } from "node:stream/consumers";
import Fastify from "fastify";
import { expect, test } from "vitest";
import { ResponseStream } from "./response-stream.ts";

test("each message is its own HTTP/1.1 chunk, also if several are sent in one tick", async () => {
  await using app = Fastify({ forceCloseConnections: true });
  app.get("/", async (_request, reply) => {
    const stream = new ResponseStream(reply, new AbortController().signal, {
      type: "text/plain",
      isChunkPerMessage: true,
    });
    await stream.send(["header"]);
    await stream.send(["one", "two"]);
    stream.end("last");
  });
  // The test reads the socket, because Node's HTTP client joins the chunks that arrive together.
  const { port } = new URL(await app.listen({ host: "127.0.0.1", port: 0 }));
  const socket = connect(Number(port), "127.0.0.1");
  socket.write("GET / HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n\r\n");
  const response = await text(socket);
  const body = response.slice(response.indexOf("\r\n\r\n") + 4);
  expect(body).toBe("6\r\nheader\r\n3\r\none\r\n3\r\ntwo\r\n4\r\nlast\r\n0\r\n\r\n");
});
