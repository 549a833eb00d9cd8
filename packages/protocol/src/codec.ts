import type { Reader } from "./reader.ts";
import type { Writer } from "./writer.ts";

/**
 * The generated readers and writers of an API key. They are methods rather than properties, so that a row for
 * `FetchRequest` fits in a table of rows for `unknown`. Callers that look up a row by key know its type (`RequestOf`).
 */
export interface ApiCodec<Request = unknown, Response = unknown> {
  readonly key: number;
  readRequest(reader: Reader, version: number): Request;
  writeRequest(writer: Writer, request: Request, version: number): void;
  readResponse(reader: Reader, version: number): Response;
  writeResponse(writer: Writer, response: Response, version: number): void;
}

/** The generated reader and writer of a standalone message. */
export interface SchemaCodec<T = unknown> {
  readonly name: string;
  /** Record type, -1 when it has none. */
  readonly type: number;
  readonly min: number;
  readonly max: number;
  read(reader: Reader, version: number): T;
  write(writer: Writer, value: T, version: number): void;
}
