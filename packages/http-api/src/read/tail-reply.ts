/**
 * Tails over plain HTTP: records as SSE or NDJSON, or bare values as lines. Waits for the socket to drain after each
 * batch.
 */
import type { FastifyReply, FastifyRequest } from "fastify";
import { formatCursor, formatPosition } from "@vitrine/api";
import { objectOf, lagOf } from "@vitrine/core";
import type { TopicInfo } from "@vitrine/engine";
import { problemText, RETRY_MS } from "../errors/error-reply.ts";
import type { RequestContext } from "../options.ts";
import { earlierPositions, openRecordTail } from "@vitrine/kafka-client";
import { inFormat } from "../schemas/decoded-records.ts";
import { valueLines, type ValueFormat } from "./format.ts";
import { pieceOf } from "./json-bytes.ts";
import { putWireRecord, roomFor, wireLines } from "./record-json.ts";
import { valueNdjson } from "./value-ndjson.ts";
import { encodeCompactCursor } from "./compact-cursor.ts";
import { type ReadOptions, TOO_LONG_ID } from "./read-options.ts";
import type { RecordTail, TailEvent } from "@vitrine/kafka-client";
import { problemOf } from "@vitrine/operations";
import { errorLine, StreamReply } from "../http/stream-reply.ts";

interface Exchange {
  readonly request: FastifyRequest;
  readonly reply: FastifyReply;
}

/** Keeps proxies from closing a quiet stream. */
const COMMENT_MS = 15_000;
/** Of one fetch. A reader that takes nothing holds up to three of them: one fetched, two on their way. */
const FETCH_BYTES = 512 * 1024;
/** What stands around the records of an event. */
const AROUND_RECORDS_BYTES = 200;
const COMMA = pieceOf(",");
/** Above this many partitions, ids use the compact form. */
const TEXT_IDS_MAX = 8;
/** Browsers send the id back in a header, and nginx takes 8 KiB of one: some 1,200 partitions. */
const ID_CHARS_MAX = 7_500;

type RecordsEvent = Extract<TailEvent, { type: "records" }>;

/** Server-sent events: `records` with the whole cursor as id, `gap`, `caught_up`, `error`. */
export async function followSse(
  context: RequestContext,
  exchange: Exchange,
  topic: TopicInfo,
  options: ReadOptions,
  withIds: boolean,
): Promise<void> {
  const tail = await open(context, topic, options);
  const out = new StreamReply(exchange.request, exchange.reply, "text/event-stream");
  out.endIfRevoked((problem) => `event: error\ndata: ${problemText(problem)}\n`);
  out.write(`: connected\nretry: ${RETRY_MS}\n\n`);
  if (withIds) {
    const start = formatCursor(tail.positions());
    const subbed = { topic: topic.name, start, topic_ids: objectOf([[topic.name, tail.topicId]]) };
    out.write(`id: ${idOf(tail)}\nevent: subbed\ndata: ${JSON.stringify(subbed)}\n\n`);
  }
  const comments = setInterval(() => out.write(": alive\n\n"), COMMENT_MS);
  out.gone.addEventListener("abort", () => clearInterval(comments));
  await pump(context, tail, out, { topic: topic.name, format: options.format }, (event) => {
    const id = withIds && event.type !== "error" ? `id: ${idOf(tail)}\n` : "";
    if (event.type === "records") return sseRecords(event, id, options.format);
    const [name, data] = sseBody(event, tail);
    return `${id}event: ${name}\ndata: ${data}\n\n`;
  });
  out.end();
}

function sseRecords(
  { partition, records, next, logStart, highWatermark }: RecordsEvent,
  id: string,
  format: ValueFormat,
): Uint8Array {
  const to = roomFor(records, AROUND_RECORDS_BYTES + id.length);
  to.text(`${id}event: records\ndata: {"p":${partition},"r":[`);
  let isFirst = true;
  for (const record of records) {
    if (!isFirst) to.raw(COMMA);
    isFirst = false;
    putWireRecord(to, record, { format });
  }
  const lag = lagOf(next.offset, { logStart, end: highWatermark });
  to.text(`],"next":"${formatPosition(partition, next)}","hw":${highWatermark},"lag":${lag}}\n\n`);
  return to.bytes();
}

function sseBody(event: Exclude<TailEvent, RecordsEvent>, { topicId }: RecordTail): [string, string] {
  switch (event.type) {
    case "gap":
      return [
        "gap",
        JSON.stringify({
          p: event.partition,
          from: event.from,
          to: event.to,
          reason: event.reason,
          next: formatPosition(event.partition, event.next),
          ...(event.reason === "topic_recreated" ? { topic_id: topicId } : {}),
        }),
      ];
    case "caught-up":
      return ["caught_up", "{}"];
    case "error":
      return ["error", problemText(problemOf(event.failure)).trimEnd()];
  }
}

/** Text form for up to 8 partitions and compact form beyond, so that ids stay small relative to small records. */
function idOf(tail: RecordTail): string {
  const positions = tail.positions();
  if (positions.size <= TEXT_IDS_MAX) return formatCursor(positions, tail.topicId);
  const packed = encodeCompactCursor(positions, tail.topicId);
  return packed.length <= ID_CHARS_MAX ? packed : TOO_LONG_ID;
}

/** One record per line; gaps and errors are lines of their own, with `gap` or `error` as their only member. */
export async function followNdjson(
  context: RequestContext,
  exchange: Exchange,
  topic: TopicInfo,
  options: ReadOptions,
): Promise<void> {
  const tail = await open(context, topic, options);
  const out = new StreamReply(exchange.request, exchange.reply, "application/x-ndjson");
  out.endIfRevoked(errorLine);
  await pump(context, tail, out, { topic: topic.name, format: options.format }, (event) => {
    switch (event.type) {
      case "records":
        return wireLines(event.records, { format: options.format, partition: event.partition });
      case "gap":
        return `${JSON.stringify({ gap: { p: event.partition, from: event.from, to: event.to, reason: event.reason } })}\n`;
      case "caught-up":
        return "";
      case "error":
        return errorLine(problemOf(event.failure));
    }
  });
  out.end();
}

/** Bare values as they come: `tail -f` over HTTP. */
export async function followValues(
  context: RequestContext,
  exchange: Exchange,
  topic: TopicInfo,
  options: ReadOptions,
  ndjson: boolean,
): Promise<void> {
  const tail = await open(context, topic, options);
  // Between bare values there is no place to say it.
  if (earlierPositions(tail, options.start).size > 0) exchange.reply.header("vitrine-gap", "topic_recreated");
  const out = new StreamReply(
    exchange.request,
    exchange.reply,
    ndjson ? "application/x-ndjson" : "text/plain; charset=utf-8",
  );
  await pump(context, tail, out, { topic: topic.name, format: options.format }, (event) => {
    if (event.type !== "records") return "";
    return ndjson ? valueNdjson(event.records, options.format) : valueLines(event.records);
  });
  out.end();
}

function open(context: RequestContext, topic: TopicInfo, options: ReadOptions): Promise<RecordTail> {
  return openRecordTail(context, {
    topic: topic.name,
    ...(options.whole ? {} : { partitions: options.partitions }),
    start: options.start,
    isolation: options.isolation,
    fetchBytes: FETCH_BYTES,
  });
}

async function pump(
  context: RequestContext,
  tail: RecordTail,
  out: StreamReply,
  read: Pick<ReadOptions, "format"> & { readonly topic: string },
  write: (event: TailEvent) => string | Uint8Array,
): Promise<void> {
  const signal = AbortSignal.any([out.gone, context.closing]);
  try {
    for (;;) {
      const next = await tail.next(signal);
      if (next === null) break;
      const event =
        next.type === "records"
          ? { ...next, records: await inFormat(context, read.topic, read.format, next.records) }
          : next;
      const data = write(event);
      if (data.length > 0) await out.writeAhead(data);
      if (event.type === "error") break;
    }
  } finally {
    tail.close();
  }
}
