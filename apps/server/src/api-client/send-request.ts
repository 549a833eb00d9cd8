/** HTTP requests without `fetch`, which takes longer to load than a command takes to run. */
import type { IncomingMessage } from "node:http";
import type { RequestOptions } from "node:https";
import type { Readable } from "node:stream";
import { isLoopback, ownValue } from "@vitrine/core";

export interface HttpRequest {
  readonly method?: string;
  readonly headers?: Readonly<Record<string, string>>;
  readonly body?: string | Uint8Array<ArrayBuffer>;
  readonly signal?: AbortSignal;
  /** Holds the body back until the server asks for it, so that a server that is stopping gives an `UnsentError`. */
  readonly awaitsContinue?: boolean;
}

/** The request failed before its body was sent, so it has had no effect. */
export class UnsentError extends Error {}

export interface HttpResponse extends Pick<Response, "ok" | "status" | "text"> {
  readonly headers: Pick<Headers, "get">;
  readonly body: AsyncIterable<Uint8Array> | null;
}

/** The part of `fetch` that commands need. */
export type Send = (url: string, request: HttpRequest) => Promise<HttpResponse>;

const CONNECT_TIMEOUT_MS = 10_000;
/** An old proxy may never ask for the body. */
const CONTINUE_TIMEOUT_MS = 5_000;

/** Follows no redirects. The body of the response must be read, or the signal aborted, to release the connection. */
export async function sendRequest(
  url: string,
  { method = "GET", headers: given, body, signal, awaitsContinue = false }: HttpRequest,
  tls: RequestOptions = {},
): Promise<HttpResponse> {
  const { protocol, hostname } = new URL(url);
  const headers = {
    ...given,
    // On one host, compressing a response takes longer than sending it.
    "accept-encoding": isLoopback(hostname) ? "identity" : "gzip",
    // Node does not add it to a DELETE.
    ...(body !== undefined && { "content-length": Buffer.byteLength(body) }),
    ...(awaitsContinue && { expect: "100-continue" }),
  };
  // An import would run every getter of the module, and one of them loads `fetch`.
  const http = protocol === "https:" ? process.getBuiltinModule("node:https") : process.getBuiltinModule("node:http");
  const response = await new Promise<IncomingMessage>((resolve, reject) => {
    const request = http.request(url, { ...tls, method, headers, signal, timeout: CONNECT_TIMEOUT_MS }, resolve);
    request.on("timeout", () => {
      if (request.socket?.connecting === true) request.destroy(new Error("the connection timed out"));
    });
    request.on("error", (cause) => reject(request.writableEnded ? cause : new UnsentError(cause.message, { cause })));
    const sendBody = () => {
      if (!request.writableEnded && !request.destroyed) request.end(body);
    };
    if (!awaitsContinue) return sendBody();
    const timer = setTimeout(sendBody, CONTINUE_TIMEOUT_MS);
    request
      .on("continue", sendBody)
      .on("response", sendBody)
      .on("close", () => clearTimeout(timer));
  });
  const status = response.statusCode!;
  const stream = response.headers["content-encoding"] === "gzip" ? decompressed(response) : response;
  return {
    ok: status < 300,
    status,
    headers: { get: (name) => ownValue(response.headersDistinct, name)?.join(", ") ?? null },
    text: async () => (await stream.setEncoding("utf8").toArray()).join(""),
    body: stream,
  };
}

/** An error of the response reaches the reader of the result. */
function decompressed(response: IncomingMessage): Readable {
  const gunzip = process.getBuiltinModule("node:zlib").createGunzip();
  return process.getBuiltinModule("node:stream").pipeline(response, gunzip, () => {});
}
