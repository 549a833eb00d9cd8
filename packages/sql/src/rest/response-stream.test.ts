import { once } from "node:events";
import { get, type IncomingMessage } from "node:http";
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
  const chunks: string[] = [];
  const url = await app.listen({ host: "127.0.0.1", port: 0 });
  const response = await new Promise<IncomingMessage>((resolve) => get(url, resolve));
  response.on("data", (chunk: Buffer) => chunks.push(chunk.toString()));
  await once(response, "end");
  expect(chunks).toEqual(["header", "one", "two", "last"]);
});
