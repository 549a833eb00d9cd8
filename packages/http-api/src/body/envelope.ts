/**
 * Parses the record envelopes of a `/records` body, extracting values as raw bytes. Unknown fields are rejected with a
 * hint.
 */
import { ENVELOPE_MEMBERS, httpProblem, ProblemError } from "@vitrine/api";
import type { FieldError } from "@vitrine/api";
import type { NewRecord } from "@vitrine/kafka-client";
import { closest } from "@vitrine/core";
import { parseDateMs } from "../http/parse-date.ts";
import {
  JsonSyntaxError,
  decodeBytes,
  decodeString,
  scanText,
  skipSpace,
  walkArray,
  walkObject,
} from "./json-scanner.ts";
import type { Span } from "./json-scanner.ts";
import { syntaxProblem } from "./read-json.ts";

export interface Envelope {
  readonly record: NewRecord;
  /** The explicit partition. Null to use the key's partition or the sticky one. */
  readonly partition: number | null;
  /** Its location in the body, as a JSON Pointer. */
  readonly pointer: string;
  /**
   * The JSON text of `key`, for a key schema. Null if the key was sent as `key_b64`, and absent if the envelope has no
   * key.
   */
  readonly keyJson?: Uint8Array | null | undefined;
  /** The value was sent as bytes, so the topic's schema does not encode it. */
  readonly isRawValue?: boolean;
}

/** An envelope that names its topic. */
export interface AddressedEnvelope extends Envelope {
  readonly topic: string;
}

const OPEN_BRACE = 0x7b;
const OPEN_BRACKET = 0x5b;
const QUOTE = 0x22;

/** Parses a buffered body: one envelope, an array of them, or `{"records":[...]}`. */
export function parseRecordsBody(bytes: Uint8Array, now: number): Envelope[] {
  return withPosition(bytes, () => {
    const text = scanRecords(bytes);
    const first = bytes[text.start];
    if (first === OPEN_BRACKET) return parseList(bytes, text, now, "");
    if (first !== OPEN_BRACE)
      throw invalidEnvelope(
        "",
        'must be an envelope object, an array of them, or {"records":[...]}',
        "did you mean /values?",
      );
    let list: Span | null = null;
    let members = 0;
    walkObject(bytes, text.start, text.end, (name, value) => {
      members += 1;
      if (name === "records") list = value;
    });
    if (list === null) return [parseEnvelope(bytes, text, now, "")];
    if (members > 1)
      throw invalidEnvelope("", "has other fields besides records", "put key, headers and partition into each record");
    const span: Span = list;
    if (bytes[span.start] !== OPEN_BRACKET) throw invalidEnvelope("/records", "must be an array");
    return parseList(bytes, span, now, "/records");
  });
}

/** A syntax error at the first character suggests a missing Content-Type. */
function scanRecords(bytes: Uint8Array): Span {
  try {
    return scanText(bytes);
  } catch (error) {
    if (!(error instanceof JsonSyntaxError) || error.at !== skipSpace(bytes, 0, bytes.length)) throw error;
    const hint = "send CSV rows with Content-Type: text/csv, and other text to /values";
    throw new JsonSyntaxError(error.message, error.at, hint);
  }
}

/** Parses one NDJSON line or json-seq item. */
export function parseRecordLine(bytes: Uint8Array, now: number, line = 1): Envelope {
  return withPosition(bytes, () => envelopeOf(readLine(bytes), now, ""), line);
}

function readLine(bytes: Uint8Array): EnvelopeReader {
  const read = new EnvelopeReader(bytes, "");
  try {
    scanText(bytes, 0, bytes.length, (_bytes, start, end) => read.walk({ start, end }, ENVELOPE_MEMBERS));
    return read;
  } catch (error) {
    // A syntax error takes precedence, even if the walk has not reached it.
    if (bytes[scanText(bytes).start] !== OPEN_BRACKET) throw error;
    const hint = "send an array of envelopes with Content-Type: application/json";
    throw invalidEnvelope("", "must be an envelope object", hint);
  }
}

/** Converts a syntax error from `parse` into a 400 problem with its position. */
export function withPosition<Result>(bytes: Uint8Array, parse: () => Result, firstLine = 1): Result {
  try {
    return parse();
  } catch (error) {
    if (error instanceof JsonSyntaxError) throw new ProblemError(syntaxProblem(bytes, error, firstLine));
    throw error;
  }
}

function parseList(bytes: Uint8Array, list: Span, now: number, pointer: string): Envelope[] {
  const envelopes: Envelope[] = [];
  walkArray(bytes, list.start, list.end, (element) => {
    envelopes.push(parseEnvelope(bytes, element, now, `${pointer}/${envelopes.length}`));
  });
  return envelopes;
}

/** Parses the array at `list`, whose envelopes each have a `topic`. */
export function parseAddressedRecords(
  bytes: Uint8Array,
  list: Span,
  now: number,
  pointer: string,
): AddressedEnvelope[] {
  const envelopes: AddressedEnvelope[] = [];
  if (bytes[list.start] !== OPEN_BRACKET) throw invalidEnvelope(pointer, "must be an array");
  walkArray(bytes, list.start, list.end, (element) => {
    const at = `${pointer}/${envelopes.length}`;
    const read = readEnvelope(bytes, element, at, ADDRESSED_MEMBERS);
    envelopes.push({ ...envelopeOf(read, now, at), topic: read.topic() });
  });
  return envelopes;
}

const ADDRESSED_MEMBERS = [...ENVELOPE_MEMBERS, "topic"];

function parseEnvelope(bytes: Uint8Array, span: Span, now: number, pointer: string): Envelope {
  return envelopeOf(readEnvelope(bytes, span, pointer, ENVELOPE_MEMBERS), now, pointer);
}

function readEnvelope(bytes: Uint8Array, span: Span, pointer: string, known: readonly string[]): EnvelopeReader {
  const read = new EnvelopeReader(bytes, pointer);
  read.walk(span, known);
  return read;
}

function envelopeOf(read: EnvelopeReader, now: number, pointer: string): Envelope {
  const [key, value, headers, ownMs] = [read.key(), read.value(), read.headers(), read.timestampMs()];
  return {
    record:
      ownMs === null
        ? { key, value, headers, timestampMs: now }
        : { key, value, headers, timestampMs: ownMs, hasOwnTimestamp: true },
    partition: read.partition(),
    pointer,
    isRawValue: read.isRawValue(),
    keyJson: read.keyJson(),
  };
}

class EnvelopeReader {
  readonly #bytes: Uint8Array;
  readonly #members = new Map<string, Span>();
  readonly #pointer: string;

  constructor(bytes: Uint8Array, pointer: string) {
    this.#bytes = bytes;
    this.#pointer = pointer;
  }

  /** Finds the members, and returns the index after the envelope. */
  walk({ start, end }: Span, known: readonly string[]): number {
    const pointer = this.#pointer;
    if (this.#bytes[start] !== OPEN_BRACE)
      throw invalidEnvelope(pointer, "must be an envelope object", 'wrap it: {"value": ...}, or did you mean /values?');
    return walkObject(this.#bytes, start, end, (name, value) => {
      if (!known.includes(name)) throw unknownMember(pointer, name);
      if (this.#members.has(name)) throw invalidEnvelope(`${pointer}/${name}`, "is specified twice");
      this.#members.set(name, value);
    });
  }

  key(): Uint8Array | null {
    const plain = this.#members.get("key");
    const base64 = this.#members.get("key_b64");
    if (plain !== undefined && base64 !== undefined)
      throw invalidEnvelope(`${this.#pointer}/key_b64`, "cannot be combined with key");
    if (base64 !== undefined) return this.#base64("key_b64", base64);
    if (plain === undefined || this.#isLiteral(plain, "null")) return null;
    return this.#isString(plain) ? this.#textBytes(plain) : this.#raw(plain);
  }

  keyJson(): Envelope["keyJson"] {
    const plain = this.#members.get("key");
    if (plain === undefined) return this.#members.has("key_b64") ? null : undefined;
    return this.#isLiteral(plain, "null") ? undefined : this.#raw(plain);
  }

  isRawValue(): boolean {
    return this.#members.has("value_b64");
  }

  value(): Uint8Array | null {
    const given = ["value", "value_text", "value_b64"].filter((name) => this.#members.has(name));
    if (given.length > 1)
      throw invalidEnvelope(`${this.#pointer}/${given[1]!}`, `cannot be combined with ${given[0]!}`);
    const value = this.#members.get("value");
    const isNull = value !== undefined && this.#isLiteral(value, "null");
    const isTombstone = this.#flag("tombstone");
    if (isTombstone === true && given.length > 0 && !isNull)
      throw invalidEnvelope(`${this.#pointer}/tombstone`, "cannot be true for a record with a value");
    if (isTombstone === false && isNull) {
      const hint = 'to store the JSON text null, send "value_text":"null"';
      throw invalidEnvelope(`${this.#pointer}/tombstone`, "cannot be false for a null value", hint);
    }
    if (isTombstone === true || isNull) return null;
    if (value !== undefined) return this.#raw(value);
    const text = this.#members.get("value_text");
    if (text !== undefined) {
      if (!this.#isString(text)) throw this.#notStringError("value_text");
      return this.#textBytes(text);
    }
    const base64 = this.#members.get("value_b64");
    if (base64 !== undefined) return this.#base64("value_b64", base64);
    throw invalidEnvelope(
      this.#pointer,
      "has no value",
      'specify "value", "value_text", "value_b64" or "tombstone": true; or did you mean /values?',
    );
  }

  headers(): NewRecord["headers"] {
    const span = this.#members.get("headers");
    if (span === undefined || this.#isLiteral(span, "null")) return [];
    const headers: { key: string; value: Uint8Array | null }[] = [];
    const first = this.#bytes[span.start];
    if (first === OPEN_BRACE)
      walkObject(this.#bytes, span.start, span.end, (name, value) =>
        headers.push({ key: name, value: this.#headerValue(value, name) }),
      );
    else if (first === OPEN_BRACKET)
      walkArray(this.#bytes, span.start, span.end, (pair) => {
        const parts: Span[] = [];
        if (this.#bytes[pair.start] === OPEN_BRACKET)
          walkArray(this.#bytes, pair.start, pair.end, (part) => parts.length > 3 || parts.push(part));
        const [name, value, encoding] = parts;
        const at = `headers/${headers.length}`;
        const isKnown = encoding === undefined || this.#isLiteral(encoding, '"base64"');
        if (parts.length > 3 || !isKnown || name === undefined || value === undefined || !this.#isString(name))
          throw invalidEnvelope(`${this.#pointer}/${at}`, 'must be ["name", "value"] or ["name", "...", "base64"]');
        const bytes = encoding ? this.#base64(at, value) : this.#headerValue(value, String(headers.length));
        headers.push({ key: this.#text(name), value: bytes });
      });
    else throw invalidEnvelope(`${this.#pointer}/headers`, "must be an object or an array of pairs");
    return headers;
  }

  timestampMs(): number | null {
    const span = this.#members.get("timestamp");
    if (span === undefined || this.#isLiteral(span, "null")) return null;
    const text = this.#isString(span) ? this.#text(span) : this.#ascii(span);
    const ms = /^\d{1,16}$/.test(text) ? Number(text) : this.#isString(span) ? parseDateMs(text) : Number.NaN;
    if (!Number.isSafeInteger(ms) || ms < 0)
      throw invalidEnvelope(`${this.#pointer}/timestamp`, "must be milliseconds since 1970 or an ISO 8601 time");
    return ms;
  }

  topic(): string {
    const span = this.#members.get("topic");
    if (span === undefined) throw invalidEnvelope(this.#pointer, "has no topic");
    return this.#string("topic", span);
  }

  partition(): number | null {
    const span = this.#members.get("partition");
    if (span === undefined || this.#isLiteral(span, "null")) return null;
    const text = this.#ascii(span);
    if (!/^\d{1,9}$/.test(text)) throw invalidEnvelope(`${this.#pointer}/partition`, "must be a partition number");
    return Number(text);
  }

  #flag(name: string): boolean | undefined {
    const span = this.#members.get(name);
    if (span === undefined) return undefined;
    if (this.#isLiteral(span, "false")) return false;
    if (this.#isLiteral(span, "true")) return true;
    throw invalidEnvelope(`${this.#pointer}/${name}`, "must be true or false");
  }

  #headerValue(span: Span, name: string): Uint8Array | null {
    if (this.#isLiteral(span, "null")) return null;
    if (!this.#isString(span))
      throw invalidEnvelope(
        `${this.#pointer}/headers/${name}`,
        "must be a string or null",
        "header values are bytes: send JSON as a string",
      );
    return this.#textBytes(span);
  }

  #string(name: string, span: Span): string {
    if (!this.#isString(span)) throw this.#notStringError(name);
    return this.#text(span);
  }

  #notStringError(name: string): ProblemError {
    return invalidEnvelope(`${this.#pointer}/${name}`, "must be a string");
  }

  #base64(name: string, span: Span): Uint8Array {
    const text = this.#string(name, span);
    const digits = /^([A-Za-z0-9+/_-]*)={0,2}$/.exec(text)?.[1];
    // Node would drop a last digit that completes no byte.
    if (digits === undefined || digits.length % 4 === 1)
      throw invalidEnvelope(`${this.#pointer}/${name}`, "is not valid base64");
    return Buffer.from(text, "base64");
  }

  #raw(span: Span): Uint8Array {
    return this.#bytes.subarray(span.start, span.end);
  }

  #text(span: Span): string {
    return decodeString(this.#bytes, span.start, span.end);
  }

  #textBytes(span: Span): Uint8Array {
    return decodeBytes(this.#bytes, span.start, span.end);
  }

  #ascii(span: Span): string {
    return Buffer.from(this.#raw(span)).toString("latin1");
  }

  #isString(span: Span): boolean {
    return this.#bytes[span.start] === QUOTE;
  }

  #isLiteral(span: Span, word: string): boolean {
    return span.end - span.start === word.length && this.#ascii(span) === word;
  }
}

export function invalidEnvelope(pointer: string, detail: string, hint?: string): ProblemError {
  const error: FieldError = hint === undefined ? { pointer, detail } : { pointer, detail, hint };
  return new ProblemError(
    httpProblem("invalid-envelope", `${pointer === "" ? "the body" : pointer} ${detail}`, { hint, errors: [error] }),
  );
}

/** Fields of read responses, which indicate that the client is posting one back. */
const READ_MEMBERS = new Set(["offset", "encoding", "p", "o", "ts", "k", "h", "v", "enc"]);

function unknownMember(pointer: string, name: string): ProblemError {
  const near = closest(name, ENVELOPE_MEMBERS);
  const hint = READ_MEMBERS.has(name)
    ? "this is the format of read responses; GET .../search?order=oldest&download=ndjson exports envelopes that " +
      "can be produced again. Send bare values to /values"
    : `${near === undefined ? "" : `did you mean ${near}? `}/records takes envelopes: did you mean /values, or wrap the data in "value"?`;
  const path = `${pointer}/${name.slice(0, 100).replaceAll("~", "~0").replaceAll("/", "~1")}`;
  return invalidEnvelope(path, "is not an envelope field", hint);
}

/** Validates and trims a JSON body for `/values`. Fails with 400 if it is invalid. */
export function jsonValue(bytes: Uint8Array, firstLine = 1): Uint8Array {
  return withPosition(
    bytes,
    () => {
      const { start, end } = scanText(bytes);
      return start === 0 && end === bytes.length ? bytes : bytes.subarray(start, end);
    },
    firstLine,
  );
}
