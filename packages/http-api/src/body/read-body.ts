/**
 * Reads request bodies, whole or in chunks, with decompression (gzip, deflate, br, zstd) and limits. Exceeding a limit
 * always produces an error message.
 */
import type { IncomingMessage, ServerResponse } from "node:http";
import type { Readable, Transform } from "node:stream";
import { createBrotliDecompress, createGunzip, createInflate, createZstdDecompress } from "node:zlib";
import { httpProblem, type Problem, ProblemError, throwProblem } from "@vitrine/api";
import { bodyMemory } from "@vitrine/http-server";
import { ChunkReader } from "./chunk-reader.ts";

export interface BodyLimits {
  /** The limit after decompression. Null for streams, which are unlimited. */
  readonly bytesMax: number | null;
  /** Reading fails after this long without data. */
  readonly idleMs: number;
}

/** The abort function of the body being read from each socket, for use after an HTTP parse error. */
const openBodies = new WeakMap<object, (reason: string) => void>();

/** Each socket's current response, which Node does not expose. */
const replies = new WeakMap<object, ServerResponse>();

export function rememberReply(socket: object, reply: ServerResponse): void {
  replies.set(socket, reply);
}

/** Calls back when the socket's current response has been written. */
export function afterReply(socket: object, then: () => void): void {
  replies.get(socket)?.once("finish", then);
}

/** Aborts the body being read from the socket. Returns false if there is none. */
export function abortBody(socket: object, reason: string): boolean {
  const abort = openBodies.get(socket);
  abort?.(reason);
  return abort !== undefined;
}

const rejectedBodies = new WeakMap<IncomingMessage, ProblemError>();

/** Fails the current or future reading of the body with this problem. */
export function rejectBody(request: IncomingMessage, problem: Problem): void {
  rejectedBodies.set(request, new ProblemError(problem, { connection: "close" }));
  if (!request.complete) abortBody(request.socket, problem.detail);
}

export function throwIfInterrupted(request: IncomingMessage): void {
  if (rejectedBodies.has(request) || request.socket.destroyed)
    throw rejectedBodies.get(request) ?? new IncompleteBodyError("the connection closed");
}

/**
 * Yields decompressed chunks as they arrive. Leaving the loop stops reading. Throws `ProblemError` or
 * `IncompleteBodyError`.
 */
export async function* bodyChunks(request: IncomingMessage, limits: BodyLimits): AsyncGenerator<Buffer> {
  const declared = declaredBytes(request);
  const codings = contentCodings(request.headers["content-encoding"]);
  if (limits.bytesMax !== null && codings.length === 0 && declared > limits.bytesMax) tooLarge(limits.bytesMax);
  const source = decoded(request, codings);
  const { socket } = request;
  const abort = (reason: string) => reader.fail(new IncompleteBodyError(reason));
  const reader = new ChunkReader(source, limits.idleMs, () => abort(`no data received for ${limits.idleMs / 1000} s`));
  openBodies.set(socket, abort);
  let total = 0;
  let heldBytes = 0;
  try {
    for (;;) {
      const chunk = reader.take() ?? (await reader.next());
      if (rejectedBodies.has(request)) throw new IncompleteBodyError("the body was rejected");
      if (chunk === null) return;
      total += chunk.length;
      if (limits.bytesMax !== null) {
        if (total > limits.bytesMax) tooLarge(limits.bytesMax);
        bodyMemory.holdUnparsed(chunk.length, total);
        heldBytes = total;
      }
      yield chunk;
      // Content-Length is reached, so there is no need to wait for the end event.
      if (source === request && total === declared) return;
    }
  } catch (error) {
    if (error instanceof ProblemError || error instanceof IncompleteBodyError)
      throw rejectedBodies.get(request) ?? error;
    if (isZlibError(error)) throw new IncompleteBodyError(`the body is not valid ${codings.join(", ")} data`, false);
    throw new IncompleteBodyError("the connection closed before the body was complete");
  } finally {
    bodyMemory.releaseUnparsed(heldBytes);
    reader.stop();
    openBodies.delete(socket);
    // The request stream must not be destroyed, because the response uses the same socket.
    if (source !== request) source.destroy();
    else if (total === declared) letEnd(request);
  }
}

/** Most requests of some routes have no body, and this avoids the cost of reading an empty stream. */
export function hasBody({ headers, httpVersionMajor }: IncomingMessage): boolean {
  // HTTP/2 needs no header to announce a body.
  if (httpVersionMajor > 1) return true;
  return headers["transfer-encoding"] !== undefined || (headers["content-length"] ?? "0") !== "0";
}

function declaredBytes({ headers }: IncomingMessage): number {
  return Number(headers["content-length"] ?? 0);
}

/**
 * Fast path for a body that is already fully buffered, as short ones are. Returns null if the general path is needed.
 */
export function bufferedBody(request: IncomingMessage, bytesMax: number): Buffer | null {
  const declared = declaredBytes(request);
  if (declared === 0 || declared > bytesMax || request.headers["content-encoding"] !== undefined) return null;
  if (request.destroyed || request.readableLength !== declared || rejectedBodies.has(request)) return null;
  // Without a size, Node returns only the first chunk.
  const body = request.read(declared) as Buffer;
  letEnd(request);
  return body;
}

/** Lets a fully read request emit its end event, which Node expects of every request. */
function letEnd(request: IncomingMessage): void {
  request.resume();
}

/**
 * The body ended early because of a closed connection, an idle timeout or corrupt compression. The data before that
 * point is valid.
 */
export class IncompleteBodyError extends Error {
  override readonly name = "IncompleteBodyError";
  /** False for corrupt compression, which a retry would repeat. */
  readonly retriable: boolean;

  constructor(message: string, retriable = true) {
    super(message);
    this.retriable = retriable;
  }
}

/** Reads the whole body. Fails with 413 over the limit, and with 400 if it is incomplete. */
export async function readBody(
  request: IncomingMessage,
  limits: { bytesMax: number; idleMs: number },
): Promise<Buffer> {
  const buffered = bufferedBody(request, limits.bytesMax);
  if (buffered !== null) return buffered;
  const chunks: Buffer[] = [];
  try {
    for await (const chunk of bodyChunks(request, limits)) chunks.push(chunk);
  } catch (error) {
    if (!(error instanceof IncompleteBodyError)) throw error;
    throwProblem(httpProblem("body-cut", `${error.message}; no changes were made`, { retriable: error.retriable }), {
      connection: "close",
    });
  }
  return chunks.length === 1 ? chunks[0]! : Buffer.concat(chunks);
}

function tooLarge(bytesMax: number): never {
  throwProblem(
    httpProblem(
      "body-too-large",
      `a buffered body is limited to ${bytesMax} bytes after decompression; when producing, stream many records ` +
        "as application/x-ndjson, or as text/plain with split=lines, which have no total limit",
    ),
    { connection: "close" },
  );
}

const CODINGS_MAX = 2;

function contentCodings(header: string | undefined): string[] {
  const codings = (header ?? "")
    .toLowerCase()
    .split(",")
    .map((coding) => coding.trim())
    .filter((coding) => coding !== "" && coding !== "identity");
  // Nested codings amplify decompression bombs, and are rarely intended.
  if (codings.length > CODINGS_MAX) unsupportedCoding(codings.join(", "));
  return codings;
}

function decoded(request: IncomingMessage, codings: readonly string[]): Readable {
  let source: Readable = request;
  // All decoders are created before any is piped, so that an unknown coding leaves the body unread.
  for (const decoder of codings.toReversed().map(decoderOf)) {
    const before = source;
    before.on("error", (error: Error) => decoder.destroy(error));
    before.on("close", () => {
      if (!before.readableEnded) decoder.destroy(new Error("the connection closed"));
    });
    decoder.on("close", () => {
      if (before !== request) before.destroy();
    });
    source = before.pipe(decoder);
  }
  return source;
}

/** These formats have one stream. A second one after it would otherwise be dropped without an error. */
const WHOLE_BODY = { rejectGarbageAfterEnd: true };

function decoderOf(coding: string): Transform {
  switch (coding) {
    case "gzip":
    case "x-gzip":
      return createGunzip();
    case "deflate":
      return createInflate(WHOLE_BODY);
    case "br":
      return createBrotliDecompress(WHOLE_BODY);
    case "zstd":
      return createZstdDecompress();
    default:
      return unsupportedCoding(coding);
  }
}

function unsupportedCoding(coding: string): never {
  throwProblem(
    httpProblem(
      "unsupported-coding",
      `Content-Encoding ${JSON.stringify(coding)} is not supported; use gzip, deflate, br or zstd`,
    ),
    { "accept-encoding": "gzip, deflate, br, zstd" },
  );
}

function isZlibError(error: unknown): boolean {
  const code = (error as { code?: unknown }).code;
  return (
    typeof code === "string" &&
    (code.startsWith("Z_") ||
      code.startsWith("ERR_BROTLI") ||
      code.startsWith("ERR__ERROR") ||
      code.startsWith("ZSTD") ||
      code.startsWith("ERR_ZLIB") ||
      code.startsWith("ERR_TRAILING_JUNK") ||
      code.startsWith("ERR_PADDING"))
  );
}
