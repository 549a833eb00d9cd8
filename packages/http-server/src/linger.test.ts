import { once } from "node:events";
import type { IncomingMessage, ServerResponse } from "node:http";
import { connect } from "node:net";
import { PassThrough } from "node:stream";
import { setImmediate } from "node:timers/promises";
import { afterEach, beforeEach, expect, onTestFinished, test, vi } from "vitest";
import { discardRest, lingerBeforeClose } from "./linger.ts";
import { createServer } from "./server.ts";

beforeEach(() => void vi.useFakeTimers({ toFake: ["setTimeout", "clearTimeout"] }));
afterEach(() => void vi.useRealTimers());

function discard(body = new PassThrough()) {
  const result = discardRest(body as unknown as IncomingMessage);
  const after = async (ms: number) => {
    await setImmediate();
    vi.advanceTimersByTime(ms);
    return Promise.race([result, setImmediate("reading")]);
  };
  return { body, after };
}

test.each<[string, (body: PassThrough) => unknown, boolean]>([
  ["ends", (body) => body.end("rest"), true],
  ["is closed", (body) => body.destroy(), false],
  ["fails", (body) => body.destroy(new Error("reset")), false],
])("discarding stops when the body %s, or if it already has", async (_name, end, isEnded) => {
  const { body, after } = discard();
  end(body);
  expect([await after(0), await discard(body).after(0)]).toEqual([isEnded, isEnded]);
});

test("a body is taken away from its earlier readers", async () => {
  const [body, earlier] = [new PassThrough().on("readable", () => {}), new PassThrough()];
  body.end("rest").pipe(earlier);
  await setImmediate();
  expect([await discard(body).after(0), earlier.readableLength]).toEqual([true, 0]);
});

test.each([
  [0, 2_000],
  [14, 1_000],
])("after %d s of data, discarding stops %d ms later", async (seconds, ms) => {
  const { body, after } = discard();
  for (let second = 0; second < seconds; second++) {
    await after(1_000);
    body.write("x");
  }
  expect([await after(ms - 1), await after(1), body.listenerCount("readable")]).toEqual(["reading", false, 0]);
});

test("discarding stops after 256 MiB", async () => {
  // Object mode does not concatenate the chunks.
  const { body, after } = discard(new PassThrough({ objectMode: true }));
  const mebibyte = Buffer.alloc(2 ** 20);
  for (let count = 0; count < 256; count++) body.push(mebibyte);
  expect(await after(0)).toBe("reading");
  body.push(Buffer.alloc(1));
  expect(await after(0)).toBe(false);
});

test.each([
  ["/text", "content-length: 1\r\nconnection: close", true],
  ["/closing", "transfer-encoding: chunked", true],
  ["/text", "content-length: 1", false],
  ["/closing", "content-length: 0", false],
  ["/empty", "content-length: 1\r\nconnection: close", false],
])("the response of %s to %j is sent at once, and waits for the body: %s", async (path, headers, isLingering) => {
  const app = createServer({ forceCloseConnections: true });
  lingerBeforeClose(app);
  app.get("/text", () => "no");
  app.get("/closing", (_request, reply) => reply.header("connection", "close").send(Buffer.from("no")));
  app.get("/empty", (_request, reply) => reply.send());
  const { port } = new URL(await app.listen({ host: "127.0.0.1", port: 0 }));
  const client = connect(Number(port), "127.0.0.1");
  onTestFinished(async () => {
    client.destroy();
    await app.close();
  });
  client.write(`GET ${path} HTTP/1.1\r\nhost: localhost\r\n${headers}\r\n\r\n`);
  const [, response] = (await once(app.server, "request")) as [IncomingMessage, ServerResponse];
  expect(String(await once(client, "data"))).toMatch(/^HTTP\/1.1 200.*content-length: [02]\r/is);
  expect(response.writableEnded).toBe(!isLingering);
});
