/** A router for JSON services. It matches method and path, and returns errors as `{"error_code":...,"message":...}`. */
import type { IncomingMessage, RequestListener, ServerResponse } from "node:http";
import { type ConnectValue, jsonOf, parseJson } from "@vitrine/connect/plugin";
import { bodyText } from "../services/body-text.ts";
import { readTarget } from "../services/request-target.ts";

export interface JsonRequest {
  /** What stood in the path for `:name`, in its order. */
  readonly names: readonly string[];
  readonly query: URLSearchParams;
  /** Parsed; undefined where there was none. */
  readonly body: unknown;
}

/** An absent body is an empty answer. */
export interface JsonReply {
  readonly status: number;
  readonly body?: unknown;
  readonly headers?: Readonly<Record<string, string>>;
}

export type JsonHandler = (request: JsonRequest) => Promise<JsonReply> | JsonReply;

/** `GET /connectors/:name`. */
export type JsonRoutes = Readonly<Record<string, JsonHandler>>;

/** A client error. It may be thrown anywhere inside a handler. */
export class JsonRefusal extends Error {
  readonly status: number;

  constructor(status: number, message: string) {
    super(message);
    this.status = status;
  }
}

const BODY_BYTES_MAX = 4 * 1024 * 1024;

interface Route {
  readonly method: string;
  readonly parts: readonly string[];
  readonly handle: JsonHandler;
}

/** `onError` hears of what nobody foresaw; its caller gets 500 with the message. */
export function serveJson(routes: JsonRoutes, onError: (error: unknown) => void): RequestListener {
  const table = Object.entries(routes).map(([name, handle]): Route => {
    const [method = "", path = ""] = name.split(" ");
    return { method, parts: partsOf(path), handle };
  });
  return (request, reply) =>
    void answer(table, request, onError)
      .then((given) => send(reply, request.method, given))
      .catch((error: unknown) => {
        onError(error);
        reply.destroy();
      });
}

async function answer(
  table: readonly Route[],
  request: IncomingMessage,
  onError: (error: unknown) => void,
): Promise<JsonReply> {
  try {
    const { pathname, searchParams } = readTarget(request.url);
    const parts = partsOf(pathname);
    const fitting = table.filter((route) => fits(route.parts, parts));
    const method = request.method === "HEAD" ? "GET" : request.method;
    // A name in full goes before one that stands for any.
    const route = fitting.filter((one) => one.method === method).toSorted((a, b) => wildcards(a) - wildcards(b))[0];
    if (route === undefined) {
      request.resume();
      if (fitting.length === 0) throw new JsonRefusal(404, `path ${pathname} not found`);
      const allow = [...new Set(fitting.map((one) => one.method))].join(", ");
      return { ...refused(405, `${pathname} supports ${allow}, not ${request.method}`), headers: { allow } };
    }
    const names = route.parts.flatMap((part, at) => (part.startsWith(":") ? [decoded(parts[at]!)] : []));
    return await route.handle({ names, query: searchParams, body: await bodyOf(request) });
  } catch (error) {
    if (error instanceof JsonRefusal) return refused(error.status, error.message);
    onError(error);
    return refused(500, error instanceof Error ? error.message : String(error));
  }
}

export function refused(status: number, message: string): JsonReply {
  return { status, body: { error_code: status, message } };
}

function partsOf(path: string): string[] {
  return path.split("/").filter((part) => part !== "");
}

function fits(pattern: readonly string[], parts: readonly string[]): boolean {
  return pattern.length === parts.length && pattern.every((part, at) => part.startsWith(":") || part === parts[at]);
}

function wildcards({ parts }: Route): number {
  return parts.filter((part) => part.startsWith(":")).length;
}

function decoded(part: string): string {
  try {
    return decodeURIComponent(part);
  } catch {
    throw new JsonRefusal(400, `the path segment ${part} is not valid percent-encoded UTF-8`);
  }
}

async function bodyOf(request: IncomingMessage): Promise<unknown> {
  const text = await bodyText(request, BODY_BYTES_MAX);
  if (text === null) throw new JsonRefusal(413, `the body is larger than ${BODY_BYTES_MAX} bytes`);
  if (text.trim() === "") return undefined;
  try {
    return parseJson(text);
  } catch (error) {
    throw new JsonRefusal(400, `the body is not valid JSON: ${(error as Error).message}`);
  }
}

function send(reply: ServerResponse, method: string | undefined, { status, body, headers = {} }: JsonReply): void {
  if (body === undefined) {
    reply.writeHead(status, headers).end();
    return;
  }
  // Offsets of sources are whole numbers of any length.
  const text = `${jsonOf(body as ConnectValue)}\n`;
  const length = String(Buffer.byteLength(text));
  reply.writeHead(status, { "content-type": "application/json", "content-length": length, ...headers });
  reply.end(method === "HEAD" ? undefined : text);
}
