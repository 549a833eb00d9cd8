/** Proxies a request to another process unchanged and relays the response. */
import { type IncomingMessage, request as httpRequest } from "node:http";
import { ANONYMOUS, principalText } from "@vitrine/core";
import { discardRest } from "@vitrine/http-server";
import type { FastifyReply, FastifyRequest } from "fastify";

const SENT_ON = ["accept", "content-type", "content-length", "transfer-encoding", "prefer"] as const;
const GIVEN_BACK = [
  "content-type",
  "location",
  "cache-control",
  "retry-after",
  "ratelimit",
  "ratelimit-policy",
] as const;

export interface Onward {
  readonly hostname: string;
  readonly port: number;
  /** With its query. It is never put together with an address: one that begins with two slashes would name another host. */
  readonly path: string;
  /** Besides those that are sent on. */
  readonly headers?: Readonly<Record<string, string>>;
  /** Told to the caller with the answer. */
  readonly servedBy?: string;
  /** The decompressed body, if it has already been read. */
  readonly body?: Uint8Array | undefined;
  readonly signal?: AbortSignal;
  /** So long it may say nothing. */
  readonly silenceMs: number;
}

export class NoAnswer extends Error {
  /** Whether the request has reached anybody: it may have had its effect. */
  readonly wasConnected: boolean;

  constructor(why: string, wasConnected: boolean) {
    super(why);
    this.wasConnected = wasConnected;
  }
}

/** Rejects with NoAnswer. What was sent is never sent again. */
export async function passOn(request: FastifyRequest, reply: FastifyReply, onward: Onward): Promise<FastifyReply> {
  const answer = await ask(request, onward);
  for (const name of GIVEN_BACK) {
    const value = answer.headers[name];
    if (value !== undefined) reply.header(name, value);
  }
  if (onward.servedBy !== undefined) reply.header("vitrine-served-by", onward.servedBy);
  return reply.code(answer.statusCode ?? 502).send(answer);
}

/**
 * The credentials for a request that is sent to another process for this caller. That process authenticates them
 * itself; no header asserts a principal. An anonymous caller's header is withheld, because it is the start-up token.
 */
export function credentialsOf({ principal, headers: { authorization } }: FastifyRequest): Record<string, string> {
  return authorization === undefined || principalText(principal) === principalText(ANONYMOUS) ? {} : { authorization };
}

function ask(request: FastifyRequest, onward: Onward): Promise<IncomingMessage> {
  const { raw, method } = request;
  const { hostname, port, path, body, signal, silenceMs } = onward;
  const headers: Record<string, string> = { ...credentialsOf(request), ...onward.headers };
  for (const name of SENT_ON) {
    const value = raw.headers[name];
    if (value !== undefined) headers[name] = String(value);
  }
  if (body !== undefined) {
    delete headers["transfer-encoding"];
    headers["content-length"] = String(body.length);
  }
  return new Promise((resolve, reject) => {
    const options = { hostname, port, path, method, headers, timeout: silenceMs, ...(signal ? { signal } : {}) };
    const outgoing = httpRequest(options, resolve);
    let wasConnected = false;
    outgoing.once("socket", (socket) => {
      if (socket.connecting) socket.once("connect", () => (wasConnected = true));
      else wasConnected = true;
    });
    outgoing.once("timeout", () => outgoing.destroy(new Error(`no response within ${silenceMs / 1_000} s`)));
    outgoing.on("error", (error) => reject(new NoAnswer(error.message, wasConnected)));
    if (body !== undefined) {
      outgoing.end(body);
      return;
    }
    raw.pipe(outgoing);
    // A body that ends too early ends the request.
    raw.once("close", () => {
      if (!raw.readableEnded) outgoing.destroy();
    });
    // Where nobody reads the rest, the next request on the connection would wait behind it.
    outgoing.once("close", () => {
      void discardRest(raw).then((isRead) => {
        if (!isRead) raw.destroy();
      });
    });
  });
}
