/** Clients that write their whole body before they read anything, as most HTTP libraries do. */
import { connect } from "node:net";
import type { AddressInfo } from "node:net";
import { expect, test } from "vitest";
import { serve } from "./harness.ts";

interface Line {
  readonly n: number;
  readonly offset?: number;
  readonly last_n?: number;
  readonly last_offset?: number;
  readonly records?: number;
  readonly error?: object;
}

/** The lines of a chunked reply. */
function linesOf(reply: Buffer): Line[] {
  const chunks: Buffer[] = [];
  for (let at = reply.indexOf("\r\n\r\n") + 4; at < reply.length;) {
    const start = reply.indexOf("\r\n", at) + 2;
    const length = Number.parseInt(reply.toString("latin1", at, start), 16);
    // The invalid record aborts the response, so the empty last chunk is missing.
    expect(length).toBeGreaterThan(0);
    chunks.push(reply.subarray(start, start + length));
    at = start + length + 2;
  }
  return Buffer.concat(chunks)
    .toString()
    .trimEnd()
    .split("\n")
    .map((line) => JSON.parse(line) as Line);
}

test("a body is fully consumed while its receipts are unread, and they account for every record", async () => {
  const h = await serve({ limits: { streamUnreadBytes: 100_000 } });
  h.engine.create("t");
  await h.app.listen({ port: 0, host: "127.0.0.1" });
  // More receipts than the socket buffers can hold.
  const count = 500_000;
  const isBad = (n: number) => n === count - 1;
  const body = Buffer.from(Array.from({ length: count }, (_, n) => (isBad(n) ? "x\n" : "1\n")).join(""));
  const socket = connect((h.app.server.address() as AddressInfo).port, "127.0.0.1").pause();
  const head = ["POST /topics/t/values HTTP/1.1", "Host: localhost", "Content-Type: application/x-ndjson"];
  socket.write(`${head.join("\r\n")}\r\nContent-Length: ${body.length}\r\nConnection: close\r\n\r\n`);
  await new Promise<void>((resolve) => socket.write(body, () => resolve()));
  const written = count - 1;
  await expect.poll(() => h.engine.byName.get("t")!.logs[0]!.end, { timeout: 30_000 }).toBe(written);

  const reply: Buffer[] = [];
  for await (const chunk of socket) reply.push(chunk as Buffer);
  const lines = linesOf(Buffer.concat(reply));
  expect(lines.pop()).toMatchObject({ error: { status: 422 }, records: count, taken: written });
  const odd: Line[] = [];
  let n = 0;
  let offset = 0;
  for (const line of lines) {
    const { last_n = line.n, records = 1 } = line;
    const isRight =
      line.error === undefined
        ? line.offset === offset && (line.last_offset ?? line.offset) === offset + records - 1
        : isBad(line.n) && records === 1;
    if (!isRight || line.n !== n || records !== last_n - n + 1) odd.push(line);
    n = last_n + 1;
    if (line.error === undefined) offset += records;
  }
  expect({ odd: odd.slice(0, 5), n, offset }).toEqual({ odd: [], n: count, offset: written });
  expect(lines.some(({ records }) => records !== undefined)).toBe(true);
}, 60_000);
