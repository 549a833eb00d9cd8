/**
 * Handles a streamed body (NDJSON, lines, json-seq, CSV). Records are produced as they arrive, in batches that grow
 * while earlier ones are in flight. Receipts are returned in order, one per line, or summarized if the client does not
 * read them. Each record succeeds or fails independently. Record size, bytes in flight and idle time are limited; total
 * size is not. If the body is truncated, the complete records are produced and a final line reports the error.
 */
import type { IncomingMessage } from "node:http";
import { discardRest } from "@vitrine/http-server";
import type { FastifyReply, FastifyRequest } from "fastify";
import type { Problem } from "@vitrine/api";
import type { RequestContext } from "../options.ts";
import { StreamReply } from "../http/stream-reply.ts";
import type { Producer } from "@vitrine/kafka-client";
import { ProblemError } from "@vitrine/operations";
import { ReceiptLines } from "./receipt-lines.ts";
import { StreamRun, type StreamWrite } from "./stream-run.ts";
import { Totals } from "./totals.ts";

export async function produceStream<Piece>(
  context: RequestContext,
  producer: Producer,
  exchange: { request: FastifyRequest; reply: FastifyReply },
  write: StreamWrite<Piece>,
): Promise<FastifyReply> {
  const { request, reply } = exchange;
  const { prefer } = request.headers;
  if (prefer !== undefined && /(?:^|[,;\s])return=minimal/.test(String(prefer))) {
    const totals = new Totals();
    const run = new StreamRun(context, producer, write, totals);
    await run.read(request);
    return sendTotals(reply, { topic: write.topic.name, hint: hintOf(write) }, run, totals);
  }
  const out = new StreamReply(request, reply, "application/x-ndjson");
  // Reading the body fails too, and the last line then reports the problem after the outstanding receipts.
  out.onRevoked = () => {};
  const receipts = new ReceiptLines(out, context.limits.streamUnreadBytes);
  const run = new StreamRun(context, producer, write, receipts);
  await run.read(request);
  const { streamError, records } = run;
  const { taken } = receipts;
  const hint = hintOf(write);
  if (streamError !== null) receipts.finish(`${JSON.stringify({ error: streamError, records, taken })}\n`);
  else receipts.finish(hint === undefined ? "" : `${JSON.stringify({ records, taken, hint })}\n`);
  if (streamError === null) out.end();
  else await endEarly(out, request.raw);
  return reply;
}

function hintOf<Piece>({ source }: StreamWrite<Piece>): string | undefined {
  return source.splitter.warning ?? undefined;
}

function sendTotals(
  reply: FastifyReply,
  { topic, hint }: { readonly topic: string; readonly hint: string | undefined },
  { streamError, records }: { readonly streamError: Problem | null; readonly records: number },
  totals: Totals,
): FastifyReply {
  const { taken, failed, failures, warning } = totals;
  if (streamError === null && taken === 0 && failed > 0) throw new ProblemError(failures[0]!.problem);
  if (streamError !== null) reply.header("connection", "close");
  return reply.code(streamError !== null ? 400 : failed > 0 ? 207 : 200).send({
    topic,
    records,
    taken,
    failed,
    offsets: totals.ranges(),
    warning,
    ...(failed === 0 ? {} : { errors: failures }),
    ...(streamError === null ? {} : { error: streamError }),
    ...(streamError !== null || hint === undefined ? {} : { hint }),
  });
}

/** If the body was not read completely, the whole response is sent before the connection closes. */
async function endEarly(out: StreamReply, body: IncomingMessage): Promise<void> {
  if (out.staysOpen) out.end();
  const isDrained = await discardRest(body);
  if (!out.staysOpen) out.end();
  else if (!isDrained) body.socket.destroySoon();
}
