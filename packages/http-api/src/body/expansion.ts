/**
 * Estimates the heap that a body needs once it is parsed, without building its objects. The sizes are those of V8 on a
 * 64-bit machine, rounded up. Invalid JSON is left to the parser, which rejects it before it builds anything.
 */
import { type Expansion, parsedHeapBytes } from "@vitrine/http-server";
import { JsonSyntaxError, skipSpace, type Span, walkArray, walkObject } from "./json-scanner.ts";

/** A record with a value, from the parser to the producer's queue. */
export const RECORD_HEAP_BYTES = 400;
export const HEADER_HEAP_BYTES = 250;
/** Each step that copies all records: applying a schema, a delay, or a page token's sender. */
const COPY_HEAP_BYTES = 350;
/** Headers, the only list in an envelope, are counted separately. A tombstone needs a lookup of its key. */
const FIELD_HEAP_BYTES = new Map([
  ["key", 250],
  ["key_b64", 250],
  ["tombstone", 600],
  ["timestamp", 50],
  ["topic", 400],
]);
/** The densest inputs are `{"value":1},` for records, and `{},` for events. */
const RECORDS_RATIO_MAX = 200;
const EVENTS_RATIO_MAX = 900;

const OPEN_BRACKET = 0x5b;
const OPEN_BRACE = 0x7b;

const STREAM_ADVICE = "send fewer records per request, or stream them as application/x-ndjson, which has no limit";

interface RecordsOptions {
  /** The number of steps that will copy the records. */
  readonly copies: number;
  /** Called with the number of records, if the body is scanned. It may throw. */
  readonly checkCount?: ((count: number) => void) | undefined;
  readonly advice?: string;
}

/** For bodies of envelopes: those of `/records`, of a transaction, and of the writes in a `produce` frame. */
export function recordsExpansion(bodies: readonly (Uint8Array | string)[], options: RecordsOptions): Expansion {
  let sizeBytes = 0;
  for (const body of bodies) sizeBytes += body.length;
  const measure = () => {
    const tally = { records: 0, headers: 0, heapBytes: sizeBytes };
    for (const body of bodies) tallyBody(typeof body === "string" ? Buffer.from(body) : body, tally);
    const { records, headers } = tally;
    options.checkCount?.(records);
    const recordBytes = RECORD_HEAP_BYTES + options.copies * COPY_HEAP_BYTES;
    const counts = `${records} ${records === 1 ? "record" : "records"}${headers > 0 ? ` and ${headers} headers` : ""}`;
    const contents = `${sizeBytes} bytes with ${counts}`;
    return { heapBytes: tally.heapBytes + records * recordBytes + headers * HEADER_HEAP_BYTES, contents };
  };
  return { sizeBytes, heapBytesMax: sizeBytes * RECORDS_RATIO_MAX, measure, advice: options.advice ?? STREAM_ADVICE };
}

/** For a CloudEvents batch. Each event becomes a record with one header. */
export function eventsExpansion(bytes: Uint8Array, { copies, checkCount }: RecordsOptions): Expansion {
  const measure = () => {
    let events = 0;
    ignoringSyntax(() => eachItem(bytes, spanOf(bytes), () => events++));
    checkCount?.(events);
    const eventBytes = RECORD_HEAP_BYTES + HEADER_HEAP_BYTES + copies * COPY_HEAP_BYTES;
    return { heapBytes: bytes.length + events * eventBytes, contents: `${events} events` };
  };
  const advice = "send fewer events per batch";
  return { sizeBytes: bytes.length, heapBytesMax: bytes.length * EVENTS_RATIO_MAX, measure, advice };
}

/** For a body that is one value, and stays bytes. */
export function valueExpansion({ length }: Uint8Array): Expansion {
  const heapBytes = length + RECORD_HEAP_BYTES;
  const measure = () => ({ heapBytes, contents: `a value of ${length} bytes` });
  return { sizeBytes: length, heapBytesMax: heapBytes, measure, advice: "send a smaller value" };
}

interface Tally {
  records: number;
  headers: number;
  /** Whatever the two counts do not cover. */
  heapBytes: number;
}

function tallyBody(bytes: Uint8Array, tally: Tally): void {
  const tallyList = (list: Span) => eachItem(bytes, list, (envelope) => tallyEnvelope(bytes, envelope, tally));
  ignoringSyntax(() => {
    const body = spanOf(bytes);
    if (bytes[body.start] !== OPEN_BRACE) return tallyList(body);
    let hasList = false;
    walkObject(bytes, body.start, body.end, (name, value) => {
      if (name !== "records" && name !== "offsets" && name !== "members") return;
      hasList = true;
      if (name === "records") tallyList(value);
      // A transaction parses the other two, and then copies their entries.
      else tally.heapBytes += 2 * parsedHeapBytes(bytes.subarray(value.start, value.end));
    });
    if (!hasList) tallyEnvelope(bytes, body, tally);
  });
}

function tallyEnvelope(bytes: Uint8Array, { start, end }: Span, tally: Tally): void {
  tally.records++;
  if (bytes[start] !== OPEN_BRACE) return;
  walkObject(bytes, start, end, (name, value) => {
    if (name === "headers") eachItem(bytes, value, () => tally.headers++);
    else tally.heapBytes += FIELD_HEAP_BYTES.get(name) ?? 0;
  });
}

/** Visits the elements of an array, or the values of an object. */
function eachItem(bytes: Uint8Array, { start, end }: Span, visit: (item: Span) => void): void {
  if (bytes[start] === OPEN_BRACKET) walkArray(bytes, start, end, visit);
  else if (bytes[start] === OPEN_BRACE) walkObject(bytes, start, end, (_name, value) => visit(value));
}

function spanOf(bytes: Uint8Array): Span {
  return { start: skipSpace(bytes, 0, bytes.length), end: bytes.length };
}

function ignoringSyntax(scan: () => void): void {
  try {
    scan();
  } catch (error) {
    if (!(error instanceof JsonSyntaxError)) throw error;
  }
}
