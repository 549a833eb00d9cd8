import type { IncomingMessage, ServerResponse } from "node:http";
import { PassThrough } from "node:stream";
import { brotliCompressSync, deflateSync, gzipSync, zstdCompressSync } from "node:zlib";
import { kafkaProblem } from "@vitrine/api";
import { expect, test, vi } from "vitest";
import { after, problemFrom, useFakeClock } from "../../test/write-fixtures.ts";
import { mediaType } from "./media-type.ts";
import {
  abortBody,
  afterReply,
  bufferedBody,
  IncompleteBodyError,
  readBody,
  rejectBody,
  rememberReply,
  throwIfInterrupted,
} from "./read-body.ts";

const LIMITS = { bytesMax: 5, idleMs: 60_000 };
const HELLO = Buffer.from("hello");
const CUT = { status: 400, type: "/problems/body-cut" };
const closing = (problem: object) => ({ problem, headers: { connection: "close" } });
const TOO_LARGE = closing({ status: 413, type: "/problems/body-too-large" });

/** Without a body, the request stays open. */
function requestOf(headers: Record<string, string | number> = {}, body?: Buffer | string) {
  const request = Object.assign(new PassThrough(), { headers, socket: new PassThrough() });
  if (body !== undefined) request.end(body);
  return request as unknown as PassThrough & IncomingMessage;
}

test.each([
  ["identity", HELLO],
  ["X-Gzip", gzipSync(HELLO)],
  ["zstd", zstdCompressSync(HELLO)],
  ["deflate, identity, br", brotliCompressSync(deflateSync(HELLO))],
])("the size limit applies after decoding %s", async (coding, body) => {
  const read = (bytesMax: number) =>
    readBody(requestOf({ "content-encoding": coding, "content-length": body.length }, body), { ...LIMITS, bytesMax });
  expect([await read(5), await read(500)]).toEqual([HELLO, HELLO]);
  await expect(read(4)).rejects.toMatchObject(TOO_LARGE);
});

test.each(["gzip", "deflate", "br", "zstd", "gzip, gzip"])("corrupt %s data is not worth a retry", async (coding) => {
  const request = requestOf({ "content-encoding": coding }, Buffer.alloc(20, 0xff));
  await expect(readBody(request, LIMITS)).rejects.toMatchObject(closing({ ...CUT, retriable: false }));
});

test.each([
  ["deflate", deflateSync],
  ["br", brotliCompressSync],
])("a second %s stream is rejected instead of dropped", async (coding, compress) => {
  const request = requestOf({ "content-encoding": coding }, Buffer.concat([compress(HELLO), compress(HELLO)]));
  await expect(readBody(request, LIMITS)).rejects.toMatchObject(closing({ ...CUT, retriable: false }));
});

test.each(["gzip, gzip, gzip", "lz4, gzip"])("the coding %s is rejected before the body is read", async (coding) => {
  const request = requestOf({ "content-encoding": coding }, HELLO);
  await expect(readBody(request, LIMITS)).rejects.toMatchObject({
    problem: { status: 415, type: "/problems/unsupported-coding" },
    headers: { "accept-encoding": "gzip, deflate, br, zstd" },
  });
  expect(request.read()).toEqual(HELLO);
});

test.each(["identity", "gzip"])("a connection that closes during a body in %s is worth a retry", async (coding) => {
  for (const error of [undefined, Object.assign(new Error("reset"), { code: "ECONNRESET" })]) {
    const request = requestOf({ "content-encoding": coding });
    const problem = problemFrom(() => readBody(request, LIMITS));
    request.destroy(error);
    expect(await problem).toMatchObject({ ...CUT, retriable: true });
  }
});

test("Content-Length decides without waiting for the end of the body", async () => {
  await expect(readBody(requestOf({ "content-length": 6 }), LIMITS)).rejects.toMatchObject(TOO_LARGE);
  const request = requestOf({ "content-length": 5 });
  request.write("he");
  const body = readBody(request, LIMITS);
  request.write("llo");
  expect([await body, abortBody(request.socket, "too late")]).toEqual([HELLO, false]);
});

test("a body that has arrived is read synchronously, unless it is too large or rejected", () => {
  const [whole, rejected] = [requestOf({ "content-length": 5 }, HELLO), requestOf({ "content-length": 5 }, HELLO)];
  rejectBody(rejected, kafkaProblem("INVALID_RECORD", "rejected"));
  expect([bufferedBody(whole, 4), bufferedBody(rejected, 5), bufferedBody(whole, 5)]).toEqual([null, null, HELLO]);
  expect(whole.readableFlowing).toBe(true);
});

test("a body that was buffered in several chunks is read whole", () => {
  const request = requestOf({ "content-length": 5 });
  for (const chunk of ["he", "llo"]) request.push(chunk);
  expect(bufferedBody(request, 5)).toEqual(HELLO);
});

test("a callback waits for the socket's current response, if it has one", () => {
  const [socket, reply, callback] = [{}, new PassThrough(), vi.fn<() => void>()];
  afterReply(socket, callback);
  rememberReply(socket, reply as unknown as ServerResponse);
  afterReply(socket, callback);
  expect(callback).not.toHaveBeenCalled();
  reply.emit("finish");
  expect(callback).toHaveBeenCalledOnce();
});

test("reading ends when the sender is idle, or the body is aborted or rejected", async () => {
  useFakeClock();
  const [idle, aborted, rejected] = [requestOf(), requestOf(), requestOf()];
  const problems = Promise.all([idle, aborted, rejected].map((one) => problemFrom(() => readBody(one, LIMITS))));
  const problem = kafkaProblem("TOPIC_AUTHORIZATION_FAILED", "revoked");
  rejectBody(rejected, problem);
  expect([abortBody(aborted.socket, "bad chunk"), await after(59_999, problems)]).toEqual([true, "pending"]);
  const cutBy = (reason: string) => ({ ...CUT, detail: expect.stringContaining(reason) as string });
  expect(await after(1, problems)).toMatchObject([cutBy("60 s"), cutBy("bad chunk"), problem]);
  await expect(readBody(rejected.end(HELLO), LIMITS)).rejects.toMatchObject(closing(problem));
  throwIfInterrupted(idle);
  idle.socket.destroy();
  expect(() => throwIfInterrupted(idle)).toThrow(IncompleteBodyError);
  expect(() => throwIfInterrupted(rejected)).toThrow("revoked");
});

test.each([
  [" Text/CSV ", null, null],
  ['Text/CSV ; Header="Absent" ; CHARSET=UTF-8', "utf-8", "absent"],
  ['text/csv; x charset=a; header="";', null, null],
  ['text/csv; name="a;charset=b"; header=present', null, "present"],
])("the content type %j is read without regard to case", (text, charset, header) => {
  expect(mediaType(text)).toEqual({ name: "text/csv", charset, header });
});

test("a malformed content type has no name", () => {
  expect(mediaType("csv; charset=utf-8")).toEqual({ name: "", charset: null, header: null });
});
