/** Proxies a request to another process unchanged and relays the response. */
import { type ClientRequest, type IncomingMessage, request as httpRequest, type RequestOptions } from "node:http";
import { request as httpsRequest } from "node:https";
import { FAULTS_HEADER, ProblemError } from "@vitrine/api";
import { actorHeaders, actorOf, discardRest, type Identity, pageTokenHeaders } from "@vitrine/http-server";
import type { FastifyReply, FastifyRequest } from "fastify";
import { CREDENTIALS_ENDED } from "../accounts/rejections.ts";

const REQUEST_HEADERS = [
  "accept",
  "content-type",
  "content-encoding",
  "content-length",
  "transfer-encoding",
  "prefer",
] as const;
const RESPONSE_HEADERS = [
  "content-type",
  "location",
  "etag",
  "cache-control",
  "retry-after",
  "ratelimit",
  "ratelimit-policy",
] as const;

const REVALIDATE_MS = 1_000;

export interface ProxyTarget {
  /** Default: the protocol of the brokers' HTTP ports. */
  readonly isHttps?: boolean;
  readonly hostname: string;
  readonly port: number;
  /**
   * Includes the query. It must not be resolved against a base URL, where two leading slashes would change the host.
   */
  readonly path: string;
  /** Added to the forwarded request headers. */
  readonly headers?: Readonly<Record<string, string>>;
  /** The value of the Vitrine-Served-By response header. */
  readonly servedBy?: string;
  /** The decompressed body, if it has already been read. */
  readonly body?: Uint8Array | undefined;
  readonly signal?: AbortSignal;
  readonly idleTimeoutMs: number;
  /** Disables the idle timeout once the response has started. */
  readonly isEndless?: boolean;
}

export class NoResponseError extends Error {
  /** If true, the request may have taken effect. */
  readonly wasConnected: boolean;

  constructor(message: string, wasConnected: boolean) {
    super(message);
    this.wasConnected = wasConnected;
  }
}

/** Rejects with `NoResponseError`. The request is never retried. */
export async function proxyRequest(
  request: FastifyRequest,
  reply: FastifyReply,
  target: ProxyTarget,
): Promise<FastifyReply> {
  const response = await sendUpstream(request, target);
  for (const name of RESPONSE_HEADERS) {
    const value = response.headers[name];
    if (value !== undefined) reply.header(name, value);
  }
  if (target.servedBy !== undefined) reply.header("vitrine-served-by", target.servedBy);
  return reply.code(response.statusCode ?? 502).send(response);
}

/** What another process learns of a caller. Unlike the caller's request, a long-lived connection can retain it. */
export interface OnwardCaller {
  readonly security: FastifyRequest["context"]["security"];
  readonly principal: Identity["principal"];
  readonly headers: Readonly<Record<string, string>>;
}

type OnwardOptions = Omit<RequestOptions, "headers"> & { readonly headers: Readonly<Record<string, string>> };

export function onwardCallerOf(request: FastifyRequest): OnwardCaller {
  // Fault rules have already been applied in this process.
  const headers = { [FAULTS_HEADER]: "off", ...actorHeaders(actorOf(request)) };
  return { security: request.context.security, principal: request.identity.principal, headers };
}

/**
 * Starts a request to another process of the cluster for this caller. It carries an assertion of the caller's principal
 * and never the caller's credentials, so this process must end it when those become invalid (HA14).
 */
export function requestAs(
  { security, principal, headers: own }: OnwardCaller,
  options: OnwardOptions,
  isHttps = security?.nodeCalls?.isHttps === true,
): ClientRequest {
  const calls = security?.nodeCalls;
  const headers = { ...options.headers, ...own, ...(calls && { authorization: calls.authorization(principal) }) };
  return isHttps ? httpsRequest({ ...options, ...calls?.tlsOptions(), headers }) : httpRequest({ ...options, headers });
}

/** As `requestAs`, and ends the request when the credentials of the incoming one become invalid. */
export function requestAsCaller(request: FastifyRequest, options: OnwardOptions, isHttps?: boolean): ClientRequest {
  const { identity, context } = request;
  const headers = { ...options.headers, ...pageTokenHeaders(request) };
  const outgoing = requestAs(onwardCallerOf(request), { ...options, headers }, isHttps);
  if (context.security === undefined) return outgoing;
  const timer = setInterval(() => {
    if (!identity.isValid()) outgoing.destroy(new ProblemError(CREDENTIALS_ENDED.problem));
  }, REVALIDATE_MS);
  return outgoing.once("close", () => clearInterval(timer));
}

/** Resolves with the response, which the caller must read. Rejects with `NoResponseError`. */
export function sendUpstream(request: FastifyRequest, target: ProxyTarget): Promise<IncomingMessage> {
  const { raw, method } = request;
  const { hostname, port, path, body, signal, idleTimeoutMs } = target;
  const headers: Record<string, string> = { ...target.headers };
  for (const name of REQUEST_HEADERS) {
    const value = raw.headers[name];
    if (value !== undefined) headers[name] = String(value);
  }
  if (body !== undefined) {
    delete headers["transfer-encoding"];
    delete headers["content-encoding"];
    headers["content-length"] = String(body.length);
  }
  return new Promise((resolve, reject) => {
    const options = { hostname, port, path, method, headers, timeout: idleTimeoutMs, ...(signal ? { signal } : {}) };
    const outgoing = requestAsCaller(request, options, target.isHttps).once("response", resolve);
    if (target.isEndless === true) outgoing.once("response", () => outgoing.setTimeout(0));
    let wasConnected = false;
    outgoing.once("socket", (socket) => {
      if (socket.connecting)
        socket.once("encrypted" in socket ? "secureConnect" : "connect", () => (wasConnected = true));
      else wasConnected = true;
    });
    outgoing.once("timeout", () => outgoing.destroy(new Error(`no response within ${idleTimeoutMs / 1_000} s`)));
    outgoing.on("error", (error) =>
      reject(error instanceof ProblemError ? error : new NoResponseError(error.message, wasConnected)),
    );
    if (body !== undefined) {
      outgoing.end(body);
      return;
    }
    raw.pipe(outgoing);
    // A truncated body aborts the upstream request.
    raw.once("close", () => {
      if (!raw.readableEnded) outgoing.destroy();
    });
    // An unread body would block the next request on the client's connection.
    outgoing.once("close", () => {
      void discardRest(raw).then((isRead) => {
        if (!isRead) raw.destroy();
      });
    });
  });
}
