import type { ApiCodec } from "./codec.ts";
import { apiName, apiRow, type ApiKeyNumber, type ResponseOf } from "./api-keys.ts";
import { API_CODECS } from "./gen/codecs.ts";
import { readRequestHeader, readResponseHeader, type RequestFrameHeader } from "./header.ts";
import { ProtocolError } from "./protocol-error.ts";
import { Reader } from "./reader.ts";

const byKey: (ApiCodec | undefined)[] = [];
for (const codec of API_CODECS) byKey[codec.key] = codec;

/** Reader and writer of a key at a version; ProtocolError UNSUPPORTED_VERSION when the tables have none. */
export function codecOf(apiKey: number, apiVersion: number): ApiCodec {
  const codec = byKey[apiKey];
  const row = apiRow(apiKey);
  if (!codec || !row) throw new ProtocolError(`unknown API key ${apiKey}`, "UNSUPPORTED_VERSION");
  if (apiVersion < row.min || apiVersion > row.max)
    throw new ProtocolError(
      `${row.name} supports versions ${row.min} to ${row.max}, not ${apiVersion}`,
      "UNSUPPORTED_VERSION",
    );
  return codec;
}

export interface DecodedRequest {
  readonly header: RequestFrameHeader;
  /** `RequestOf<header.apiKey>`; bytes and records in it are views on the frame. */
  readonly body: unknown;
}

/** The fixed numeric fields at the start of a request. */
export interface RequestNumbers {
  readonly apiKey: number;
  readonly apiVersion: number;
  readonly correlationId: number;
}

/**
 * Reads just enough of a request to reject it, without trusting the rest. Throws ProtocolError if even that is missing.
 */
export function peekRequest(frame: Uint8Array): RequestNumbers {
  if (frame.length < 8)
    throw new ProtocolError(`a request must have at least 8 bytes, but this one has ${frame.length}`);
  return { apiKey: int16At(frame, 0), apiVersion: int16At(frame, 2), correlationId: int32At(frame, 4) };
}

function int16At(bytes: Uint8Array, at: number): number {
  return (((bytes[at]! << 8) | bytes[at + 1]!) << 16) >> 16;
}

function int32At(bytes: Uint8Array, at: number): number {
  return (bytes[at]! << 24) | (bytes[at + 1]! << 16) | (bytes[at + 2]! << 8) | bytes[at + 3]!;
}

/**
 * The limit on array elements across all arrays of one request. Legitimate requests have far fewer: 50,000 partitions
 * with their replicas have 400,000. Without it, a malicious 17 MiB frame, a sixth of the allowed size, could create
 * eight million objects and use a hundred times its size in memory.
 */
export const REQUEST_ELEMENTS_MAX = 1_000_000;

/**
 * Decodes a request frame without its length prefix. Throws ProtocolError. Like Kafka, it ignores trailing bytes:
 * librdkafka leaves three after its request for all topics.
 */
export function decodeRequest(frame: Uint8Array, budget = { elementsLeft: REQUEST_ELEMENTS_MAX }): DecodedRequest {
  const reader = new Reader(frame);
  reader.elementsLeft = budget.elementsLeft;
  const { apiKey, apiVersion } = peekRequest(frame);
  const codec = codecOf(apiKey, apiVersion);
  try {
    const header = readRequestHeader(reader);
    return { header, body: codec.readRequest(reader, apiVersion) };
  } catch (error) {
    throw withContext(error, `${apiName(apiKey)} request v${apiVersion}`);
  } finally {
    budget.elementsLeft = reader.elementsLeft;
  }
}

export interface DecodedResponse<Body = unknown> {
  readonly correlationId: number;
  readonly body: Body;
}

/** Decodes a frame, without its length prefix, as the response for this key and version. Throws ProtocolError. */
export function decodeResponse<K extends ApiKeyNumber>(
  apiKey: K,
  apiVersion: number,
  frame: Uint8Array,
): DecodedResponse<ResponseOf<K>>;
export function decodeResponse(apiKey: number, apiVersion: number, frame: Uint8Array): DecodedResponse;
export function decodeResponse(apiKey: number, apiVersion: number, frame: Uint8Array): DecodedResponse {
  const codec = codecOf(apiKey, apiVersion);
  const reader = new Reader(frame);
  try {
    const correlationId = readResponseHeader(reader, apiKey, apiVersion);
    const body = codec.readResponse(reader, apiVersion);
    reader.finish();
    return { correlationId, body };
  } catch (error) {
    throw withContext(error, `${apiName(apiKey)} response v${apiVersion}`);
  }
}

function withContext(error: unknown, what: string): unknown {
  return error instanceof ProtocolError ? new ProtocolError(`${what}: ${error.message}`, error.errorName) : error;
}
