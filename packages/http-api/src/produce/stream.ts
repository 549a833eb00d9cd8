/**
 * Handles a streamed body (NDJSON, lines, json-seq, CSV). Records are produced as they arrive, in batches that grow
 * while earlier ones are in flight. Receipts are returned in order, one per line, or summarized if the client does not
 * read them. Each record succeeds or fails independently. Record size, bytes in flight and idle time are limited; total
 * size is not. If the body is truncated, the complete records are produced and the error is reported. SPEC.md has the
 * rules for the status.
 */
import type { IncomingMessage } from "node:http";
import { countRejection, discardRest } from "@vitrine/http-server";
import type { FastifyReply, FastifyRequest } from "fastify";
import type { Problem } from "@vitrine/api";
import type { RequestContext } from "../options.ts";
import { StreamReply } from "../http/stream-reply.ts";
import type { Producer } from "@vitrine/kafka-client";
import { ProblemError } from "@vitrine/operations";
import { HeldReceipts } from "./held-receipts.ts";
import { ReceiptLines } from "./receipt-lines.ts";
import { StreamRun, type StreamWrite } from "./stream-run.ts";
import { Totals } from "./totals.ts";
import { TICK_MS } from "./upload-status.ts";

export async function produceStream<Piece>(
  context: RequestContext,
  producer: Producer,
  exchange: { request: FastifyRequest; reply: FastifyReply },
  write: StreamWrite<Piece>,
): Promise<FastifyReply> {
  const { request, reply } = exchange;
  const { prefer } = request.headers;
  const isMinimal = prefer !== undefined && /(?:^|[,;\s])return=minimal/.test(String(prefer));
  const output = isMinimal ? new Totals() : new ReceiptLines(() => startReply(reply), context.limits.streamUnreadBytes);
  const held = new HeldReceipts(request, output);
  const run = new StreamRun(context, producer, write, held);
  const hasLength = request.headers["content-length"] !== undefined;
  const timer = setInterval(() => {
    if (held.state !== "held" || request.raw.complete || run.streamError !== null) clearInterval(timer);
    else if (held.status.tick(run, hasLength)) held.decide();
  }, TICK_MS).unref();
  await run.read(request).finally(() => clearInterval(timer));

  const { streamError, records } = run;
  const { taken } = held.status;
  const hint = write.source.splitter.warning ?? undefined;
  const problem = held.status.problem(streamError);
  if (problem !== null) countRejection(request, problem);
  if (output instanceof Totals) return sendTotals(reply, { topic: write.topic.name, hint, problem }, run, output);
  if (problem !== null && held.state !== "live") {
    // `lingerBeforeClose` discards the body of a connection that closes.
    if (streamError !== null && reply.raw.shouldKeepAlive) void discardOrClose(request.raw);
    const receipts = held.summary.receipts();
    throw new ProblemError({ ...problem, error: problem, records, taken, truncated: streamError !== null, receipts });
  }
  const out = output.start();
  if (streamError !== null) output.finish(`${JSON.stringify({ error: streamError, records, taken })}\n`);
  else output.finish(hint === undefined ? "" : `${JSON.stringify({ records, taken, hint })}\n`);
  if (streamError === null) out.end();
  else await endEarly(out, request.raw);
  return reply;
}

function startReply(reply: FastifyReply): StreamReply {
  const out = new StreamReply(reply.request, reply, "application/x-ndjson");
  // Reading the body fails too, and the last line then reports the problem after the outstanding receipts.
  out.onRevoked = () => {};
  return out;
}

function sendTotals(
  reply: FastifyReply,
  { topic, hint, problem }: { topic: string; hint: string | undefined; problem: Problem | null },
  { streamError, records }: { readonly streamError: Problem | null; readonly records: number },
  totals: Totals,
): FastifyReply {
  const { taken, failed, failures, warning } = totals;
  if (streamError !== null) reply.header("connection", "close");
  const isOutage = problem !== null && problem.status >= 500;
  if (problem !== null && taken === 0 && (isOutage || streamError === null)) throw new ProblemError(problem);
  return reply.code(isOutage ? problem.status : problem !== null ? 400 : failed > 0 ? 207 : 200).send({
    topic,
    records,
    taken,
    failed,
    offsets: totals.ranges(),
    warning,
    ...(failed === 0 ? {} : { errors: failures }),
    ...(problem === null ? { hint } : { error: problem }),
  });
}

/** If the body was not read completely, the whole response is sent before the connection closes. */
async function endEarly(out: StreamReply, body: IncomingMessage): Promise<void> {
  if (!out.staysOpen) await discardRest(body);
  out.end();
  if (out.staysOpen) await discardOrClose(body);
}

/** The close is deferred, so that an error that was just thrown is sent first. */
async function discardOrClose(body: IncomingMessage): Promise<void> {
  if (!(await discardRest(body))) setImmediate(() => body.socket.destroySoon());
}
