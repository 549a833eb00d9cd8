/**
 * Handles a streamed body (NDJSON, lines, json-seq, CSV). Records are produced as they arrive, in batches that grow
 * while earlier ones are in flight. Receipts are returned in order, one per line, or summarized if the client does not
 * read them. An invalid record ends the upload, and fails it. Record size, bytes in flight and idle time are limited;
 * total size is not. If the body is truncated, the complete records are produced and the error is reported. SPEC.md has
 * the rules for the status.
 */
import type { IncomingMessage } from "node:http";
import { ProblemError } from "@vitrine/api";
import { countRejection, discardRest } from "@vitrine/http-server";
import type { FastifyReply, FastifyRequest } from "fastify";
import type { RequestContext } from "../options.ts";
import { StreamReply } from "./stream-reply.ts";
import type { Producer } from "@vitrine/kafka-client";
import { HeldReceipts } from "./held-receipts.ts";
import { ReceiptLines } from "./receipt-lines.ts";
import { StreamRun, type StreamWrite } from "../writing/produce/stream-run.ts";
import { Totals } from "../writing/produce/totals.ts";
import { TICK_MS } from "../writing/produce/upload-status.ts";

export async function produceStream<Piece>(
  context: RequestContext,
  producer: Producer,
  exchange: { request: FastifyRequest; reply: FastifyReply },
  write: StreamWrite<Piece>,
): Promise<FastifyReply> {
  const { request, reply } = exchange;
  const preferences = String(request.headers["prefer"] ?? "").split(/[,;\s]/);
  const isMinimal = preferences.includes("return=minimal");
  const isStrict = preferences.includes("handling=strict");
  const source = isStrict ? { ...write.source, continuesAfterInvalid: false } : write.source;
  const output = isMinimal ? new Totals() : new ReceiptLines(() => startReply(reply), context.limits.streamUnreadBytes);
  const held = new HeldReceipts(request, output);
  const run = new StreamRun(context, producer, { ...write, source }, held);
  const hasLength = request.headers["content-length"] !== undefined;
  const timer = setInterval(() => {
    if (held.isDecided || request.raw.complete || run.streamError !== null) clearInterval(timer);
    else if (held.status.tick(run, hasLength)) held.decide();
  }, TICK_MS).unref();
  await run.read(request).finally(() => clearInterval(timer));

  const { streamError, records } = run;
  const { taken } = held.status;
  const isTruncated = streamError !== null || run.hasInvalidEnd;
  const problem = held.status.problem(held.isStopped ? null : streamError);
  if (problem !== null && !held.isLive) {
    // `lingerBeforeClose` discards the body of a connection that closes.
    if (isTruncated && reply.raw.shouldKeepAlive) void discardOrClose(request.raw);
    const receipts = held.summary.receipts();
    throw new ProblemError({ ...problem, error: problem, records, taken, truncated: isTruncated, receipts });
  }
  if (output instanceof Totals) {
    return reply.send({ topic: write.topic.name, records, taken, failed: 0, offsets: output.ranges() });
  }
  const out = output.start();
  if (problem === null) {
    output.finish("");
    out.end();
    return reply;
  }
  // UP6. The status is already 200, so only an incomplete response makes curl and fetch fail.
  countRejection(request, problem);
  output.finish(`${JSON.stringify({ error: problem, records, taken })}\n`);
  out.abort();
  const { socket } = request.raw;
  await discardRest(request.raw);
  setImmediate(() => socket.destroySoon());
  return reply;
}

function startReply(reply: FastifyReply): StreamReply {
  const out = new StreamReply(reply.request, reply, "application/x-ndjson");
  // Reading the body fails too, and the last line then reports the problem after the outstanding receipts.
  out.onRevoked = () => {};
  return out;
}

/** The close is deferred, so that an error that was just thrown is sent first. */
async function discardOrClose(body: IncomingMessage): Promise<void> {
  if (!(await discardRest(body))) setImmediate(() => body.socket.destroySoon());
}
