/** Responses sent while the client is still uploading arrive complete, and the connection closes cleanly. */
import { connect } from "node:net";
import type { AddressInfo } from "node:net";
import { gzipSync } from "node:zlib";
import { expect, test } from "vitest";
import { serve } from "./harness.ts";
import type { Harness } from "./harness.ts";

interface Exchange {
  readonly text: string;
  /** Code of the error that the socket ended with. */
  readonly error: string | null;
}

/** Writes a raw request regardless of any early response, and then reads until the server closes the connection. */
async function upload(h: Harness, head: readonly string[], chunks: Iterable<Buffer>): Promise<Exchange> {
  if (!h.app.server.listening) await h.app.listen({ port: 0, host: "127.0.0.1" });
  const socket = connect((h.app.server.address() as AddressInfo).port, "127.0.0.1");
  let text = "";
  let error: string | null = null;
  socket.on("error", (cause: NodeJS.ErrnoException) => (error = cause.code ?? cause.message));
  const closed = new Promise<void>((resolve) => socket.once("close", () => resolve()));
  socket.write(`${head.join("\r\n")}\r\nHost: localhost\r\n\r\n`);
  for (const chunk of chunks) {
    if (socket.destroyed) break;
    if (!socket.write(chunk)) await new Promise((resolve) => setTimeout(resolve, 1));
  }
  // Reading starts only now, so that a connection reset would have destroyed the response.
  socket.on("data", (data: Buffer) => (text += data.toString()));
  socket.once("end", () => socket.end());
  await closed;
  return { text, error };
}

function* blocks(count: number, bytes = 64 * 1024): Iterable<Buffer> {
  const block = Buffer.alloc(bytes, "x");
  for (let i = 0; i < count; i++) yield block;
}

function* chunked(parts: Iterable<Buffer>): Iterable<Buffer> {
  for (const part of parts)
    yield Buffer.concat([Buffer.from(`${part.length.toString(16)}\r\n`), part, Buffer.from("\r\n")]);
  yield Buffer.from("0\r\n\r\n");
}

test("an oversized Content-Length gets its error response, even if the whole body is sent", async () => {
  const h = await serve({ limits: { bufferedBodyBytes: 1_000 } });
  const response = await upload(
    h,
    ["POST /topics/t/values HTTP/1.1", `Content-Length: ${100 * 64 * 1024}`],
    blocks(100),
  );
  expect(response.error).toBeNull();
  expect(response.text).toMatch(/^HTTP\/1\.1 413 /);
  expect(response.text.toLowerCase()).toContain("\r\nconnection: close\r\n");
  expect(response.text).toContain('"type":"/problems/body-too-large"');
});

test("a body that exceeds the limit after decompression", async () => {
  const h = await serve({ limits: { bufferedBodyBytes: 1_000 } });
  // Concatenated gzip members decompress as one stream, here of 300 MiB.
  const member = gzipSync(Buffer.alloc(1 << 20, "x"), { level: 1 });
  const bomb = Buffer.concat(Array.from({ length: 300 }, () => member));
  const response = await upload(
    h,
    ["POST /topics/t/values HTTP/1.1", "Content-Encoding: gzip", `Content-Length: ${bomb.length}`],
    [bomb],
  );
  expect(response.error).toBeNull();
  expect(response.text).toContain('"type":"/problems/body-too-large"');
});

test.each([["receipts"], ["return=minimal"]])(
  "a stream that is ended at a record over the limit (%s)",
  async (prefer) => {
    const h = await serve({ limits: { recordBytes: 100 } });
    const response = await upload(
      h,
      [
        "POST /topics/t/values HTTP/1.1",
        "Content-Type: application/x-ndjson",
        `Prefer: ${prefer}`,
        "Transfer-Encoding: chunked",
        // Closing the connection lets the test detect the end of the response.
        "Connection: close",
      ],
      chunked([Buffer.from("1\n"), ...blocks(100)]),
    );
    expect(response.error).toBeNull();
    expect(response.text).toContain('"status":413');
    if (prefer === "receipts") expect(response.text).toMatch(/^HTTP\/1\.1 413 .*"instance":"[^"]+"\}\n$/s);
  },
);

test("an endless upload is disconnected after the response", async () => {
  const h = await serve({ limits: { recordBytes: 100 } });
  // `upload` pauses after each chunk, so large chunks reach the server's discard limit sooner.
  const [chunk] = chunked(blocks(1, 1 << 20));
  function* endless() {
    for (;;) yield chunk!;
  }
  const response = await upload(
    h,
    ["POST /topics/t/values HTTP/1.1", "Content-Type: application/x-ndjson", "Transfer-Encoding: chunked"],
    endless(),
  );
  // The connection may be reset, so a client that does not read may miss the response.
  expect(response.error === null || /ECONNRESET|EPIPE/.test(response.error)).toBe(true);
});

test("a keep-alive connection is reusable after the rest of the body arrives", async () => {
  const h = await serve({ limits: { recordBytes: 100 } });
  await h.app.listen({ port: 0, host: "127.0.0.1" });
  const socket = connect((h.app.server.address() as AddressInfo).port, "127.0.0.1");
  let text = "";
  socket.on("data", (data: Buffer) => (text += data.toString()));
  socket.write(
    "POST /topics/t/values HTTP/1.1\r\nHost: localhost\r\nContent-Type: application/x-ndjson\r\nTransfer-Encoding: chunked\r\n\r\n",
  );
  for (const chunk of chunked(blocks(4))) socket.write(chunk);
  await expect.poll(() => text).toMatch(/^HTTP\/1\.1 413 .*\}\n$/s);
  socket.write("GET /livez HTTP/1.1\r\nHost: localhost\r\n\r\n");
  await expect.poll(() => text).toContain("\r\n\r\nok\n");
  socket.destroy();
});
