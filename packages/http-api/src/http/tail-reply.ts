/** Tails over plain HTTP: records as SSE or NDJSON, or bare values as lines. */
import type { FastifyReply, FastifyRequest } from "fastify";
import { formatCursor, type Problem, problemOf } from "@vitrine/api";
import { objectOf } from "@vitrine/core";
import type { TopicInfo } from "@vitrine/kafka-client/engine";
import { watchAvailability } from "../reading/availability/watch-availability.ts";
import { rejectParameter } from "./query.ts";
import { FIRST_RECORD_ID, isEventSource, problemText, RETRY_MS } from "../errors/error-reply.ts";
import type { RequestContext } from "../options.ts";
import { earlierPositions } from "@vitrine/kafka-client";
import { gapFields, progressFields } from "../reading/reader/event-fields.ts";
import type { Positions, RecordsEvent } from "../reading/reader/reader-state.ts";
import { decoderFor } from "../schemas/decoded-records.ts";
import { LastResult } from "../reading/shared-tail/last-result.ts";
import { encodeOnce, isShared } from "../reading/shared-tail/state/shared-record.ts";
import { TailReader } from "../reading/shared-tail/tail-reader.ts";
import { type StreamFormat, StreamPump } from "./stream-pump.ts";
import { valueLines, type ValueFormat } from "../reading/records/format.ts";
import { pieceOf } from "../reading/records/json-bytes.ts";
import {
  putWireRecord,
  outputFor,
  readRecord,
  sharedLines,
  wireLines,
  wireRecord,
  withVersion,
} from "../reading/records/record-json.ts";
import { valueNdjson } from "../reading/records/value-ndjson.ts";
import { encodeCompactCursor } from "../reading/records/compact-cursor.ts";
import { type ReadOptions, type ReadQuery, TOO_LONG_ID } from "../reading/records/read-options.ts";
import type { LogRecord, TailEvent } from "@vitrine/kafka-client";
import { countError } from "@vitrine/http-server";
import { errorLine, StreamReply } from "./stream-reply.ts";

interface TailRequest {
  readonly request: FastifyRequest<{ Querystring: ReadQuery }>;
  readonly topic: TopicInfo;
  readonly options: ReadOptions;
  readonly path: "records" | "values";
  /** The negotiated media type. */
  readonly type: string;
}

type Encoding = Omit<StreamFormat, "decoder">;

const NDJSON = "application/x-ndjson";
/** Keeps proxies from closing a quiet stream. */
const COMMENT_MS = 15_000;
/** A stalled client retains up to three fetches: one buffered and two being written. */
const FETCH_BYTES = 512 * 1024;
const COMMA = pieceOf(",");
/** Above this many partitions, ids use the compact form. */
const TEXT_IDS_MAX = 8;
/** Browsers send the id back in a header, which nginx limits to 8 KiB. That is about 1,200 partitions. */
const ID_CHARS_MAX = 7_500;

const SSE_RECORDS = new LastResult<RecordsEvent, string | Uint8Array>();
const SSE_IDS = new LastResult<Positions, string>();

/** Resolves when the response has ended. */
export async function followTail(context: RequestContext, reply: FastifyReply, read: TailRequest): Promise<void> {
  const { whole, partitions, isolation, filter, start, format, serdes } = read.options;
  const topic = read.topic.name;
  const isSse = read.type === "text/event-stream";
  const isBare = read.path === "values";
  const { reportsAvailability = isSse } = read.options;
  if (isBare && reportsAvailability)
    rejectParameter("?availability", "cannot be reported among bare values", "follow /records instead");
  const terms = { topic, isolation, filter, fetchBytes: FETCH_BYTES, isLimited: true, ...(!whole && { partitions }) };
  const resetsPastEnd = isSse && isEventSource(read.request);
  const { reader: tail } = await TailReader.open(context, { ...terms, resetsPastEnd }, start);
  // A stream of raw values cannot report a gap in its body.
  if (isBare && earlierPositions(tail, start).size > 0) reply.header("vitrine-gap", "topic_recreated");
  const linesType = isBare && read.type !== NDJSON ? "text/plain; charset=utf-8" : NDJSON;
  const out = new StreamReply(read.request, reply, isSse ? read.type : linesType);
  const encoding = isSse ? startSse(out, read, tail) : (isBare ? startValues : startNdjson)(out, read);
  const decoder = decoderFor(context, topic, format, serdes);
  const encode: Encoding["encode"] = (event) => {
    if (event.type === "error") countError(read.request, problemOf(event.failure));
    if (event.type !== "records" || !read.options.hasVersions) return encoding.encode(event);
    const records = event.records.map((record) => withVersion(record, tail.topicId, event.partition));
    return encoding.encode({ ...event, records });
  };
  const pump = new StreamPump(tail, out, { decoder, ...encoding, encode });
  if (!reportsAvailability) return pump.run();
  const stopWatching = watchAvailability(context, topic, {
    readsPartition: (_topic, partition) => whole || partitions.includes(partition),
    readerOf: () => tail,
    onAvailability(_topic, unavailable) {
      const data = JSON.stringify({ unavailable });
      pump.announce(isSse ? `event: availability\ndata: ${data}\n\n` : `{"availability":${data}}\n`);
    },
  });
  return pump.run().finally(stopWatching);
}

/** Server-sent events: `records` or unnamed ones, with the whole cursor as id, `gap`, `caught_up`, `error`. */
function startSse(out: StreamReply, { request, topic, options }: TailRequest, tail: TailReader): Encoding {
  const { ids: withIds = true, events } = request.query;
  out.endIfRevoked(sseError);
  out.write(`: connected\nretry: ${RETRY_MS}\n\n`);
  if (withIds) {
    const start = formatCursor(tail.positions());
    const subbed = { topic: topic.name, start, topic_ids: objectOf([[topic.name, tail.topicId]]) };
    out.write(`id: ${idOf(tail.positions(), tail.topicId)}\nevent: subbed\ndata: ${JSON.stringify(subbed)}\n\n`);
  }
  // No later id would replace this one, so every reconnect would replay the topic.
  if (!withIds && request.headers["last-event-id"] === FIRST_RECORD_ID) out.write("id:\n\n");
  const comments = setInterval(() => out.write(": alive\n\n"), COMMENT_MS);
  out.gone.addEventListener("abort", () => clearInterval(comments));
  const { format } = options;
  return {
    splitsBatches: events === "unnamed",
    prefix: (event) => (withIds && event.type !== "error" ? `id: ${idOf(tail.positions(), tail.topicId)}\n` : ""),
    encode(event) {
      switch (event.type) {
        case "records":
          if (events === "unnamed") return sseMessage(event, format);
          return SSE_RECORDS.of(event, format, () => sseRecords(event, format));
        case "gap":
          return `event: gap\ndata: {${gapFields(event, tail.topicId)}}\n\n`;
        case "caught-up":
          return "event: caught_up\ndata: {}\n\n";
        case "error":
          return sseError(problemOf(event.failure));
      }
    },
  };
}

/** Without a record, the event only advances the id, and the page does not see it. */
function sseMessage({ partition, records: [record] }: RecordsEvent, format: ValueFormat): string {
  return record === undefined ? "\n" : `data: ${readRecord(record, partition, format)}\n\n`;
}

function sseRecords(event: RecordsEvent, format: ValueFormat): string | Uint8Array {
  const { partition, records } = event;
  const before = `event: records\ndata: {"p":${partition},"r":[`;
  const after = `],${progressFields(event)}}\n\n`;
  if (isShared(records)) {
    const texts = records.map((record) => encodeOnce(record, format, () => wireRecord(record, { format })));
    return before + texts.join(",") + after;
  }
  const to = outputFor(records, before.length + after.length);
  to.text(before);
  let isFirst = true;
  for (const record of records) {
    if (!isFirst) to.raw(COMMA);
    isFirst = false;
    putWireRecord(to, record, { format });
  }
  to.text(after);
  return to.bytes();
}

function sseError(problem: Problem): string {
  return `event: error\ndata: ${problemText(problem)}\n`;
}

/** Text form for up to 8 partitions and compact form beyond, so that ids stay small relative to small records. */
function idOf(positions: Positions, topicId: string): string {
  return SSE_IDS.of(positions, topicId, () => {
    if (positions.size <= TEXT_IDS_MAX) return formatCursor(positions, topicId);
    const encoded = encodeCompactCursor(positions, topicId);
    return encoded.length <= ID_CHARS_MAX ? encoded : TOO_LONG_ID;
  });
}

/** One record per line; gaps and errors are lines of their own, with `gap` or `error` as their only member. */
function startNdjson(out: StreamReply, { options }: TailRequest): Encoding {
  out.endIfRevoked(errorLine);
  const encode = (event: TailEvent) => {
    switch (event.type) {
      case "records":
        return (isShared(event.records) ? sharedLines : wireLines)(event.records, {
          format: options.format,
          partition: event.partition,
        });
      case "gap":
        return `{"gap":{${gapFields(event, null)}}}\n`;
      case "caught-up":
        return "";
      case "error":
        return errorLine(problemOf(event.failure));
    }
  };
  return { encode };
}

/** Streams raw values, like `tail -f`. */
function startValues(out: StreamReply, { type, options: { format } }: TailRequest): Encoding {
  const encodeValue = (record: LogRecord) => Buffer.from(valueNdjson([record], format)).toString();
  const encode = (event: TailEvent) => {
    // Bare values have no error format, and a normal end would look like success.
    if (event.type === "error") out.abort();
    if (event.type !== "records") return "";
    if (type !== NDJSON) return valueLines(event.records);
    if (!isShared(event.records)) return valueNdjson(event.records, format);
    return event.records.map((record) => encodeOnce(record, `value ${format}`, encodeValue)).join("");
  };
  return { encode };
}
