/** One HTTP request, with a timeout and a limit on the response size. */
import { RetriableError } from "../retriable-error.ts";

export interface HttpCall {
  readonly url: string;
  readonly method: string;
  readonly headers: Readonly<Record<string, string>>;
  readonly body: string | Uint8Array<ArrayBuffer> | null;
  readonly timeoutMs: number;
  readonly responseBytesMax: number;
  /** A longer response is cut off instead of being an error. */
  readonly truncates?: boolean;
  readonly signal: AbortSignal;
  /** Default: the global one, which takes no TLS options. */
  readonly fetch?: typeof fetch;
}

export interface HttpResponse {
  readonly status: number;
  readonly headers: Headers;
  readonly bytes: Buffer;
  /** For messages: invalid UTF-8 is replaced. */
  readonly text: string;
}

/** Rate limits, server errors other than "not implemented", and a request with the same key that is still in flight. */
const isTransient = ({ status, headers }: HttpResponse) =>
  [408, 425, 429].includes(status) ||
  (status >= 500 && status !== 501 && status !== 505) ||
  (status === 409 && headers.has("retry-after"));
/** The maximum length of a response body in an error message. */
const SHOWN_MAX = 200;

/** Returns the response. Throws a retriable error for a transient status, a timeout or a network failure. */
export async function httpCall(call: HttpCall): Promise<HttpResponse> {
  const { url, method, headers, body, timeoutMs, signal } = call;
  const label = `${method} ${shownUrl(url)}`;
  let result: HttpResponse;
  try {
    const response = await (call.fetch ?? fetch)(url, {
      method,
      headers,
      body,
      // Following a redirect could send secret headers to another host.
      redirect: "manual",
      signal: AbortSignal.any([signal, AbortSignal.timeout(timeoutMs)]),
    });
    const bytes = await bounded(response, call, label);
    result = { status: response.status, headers: response.headers, bytes, text: bytes.toString("utf8") };
  } catch (error) {
    if (error instanceof ResponseTooLong || signal.aborted) throw error;
    const { name, message, cause } = error as Error;
    const why =
      name === "TimeoutError"
        ? `no response within ${timeoutMs} ms`
        : ((cause as Error | undefined)?.message ?? message);
    throw new RetriableError(`${label} failed: ${why}`);
  }
  if (!isTransient(result)) return result;
  throw Object.assign(new RetriableError(`${label} ${outcome(result)}`), {
    retryAfterMs: retryAfterMs(result.headers),
  });
}

/** The end of an error message, such as `responded 404: no such thing`. */
export function outcome({ status, headers, text }: HttpResponse): string {
  const target = headers.get("location");
  if (status >= 300 && status < 400 && target !== null)
    return `responded ${status} with a redirect to ${target}; if you trust that URL, use it instead`;
  const excerpt = text.trim().replaceAll(/\s+/g, " ").slice(0, SHOWN_MAX);
  return `responded ${status}${excerpt === "" ? "" : `: ${excerpt}`}`;
}

class ResponseTooLong extends Error {}

async function bounded(response: Response, { responseBytesMax, truncates }: HttpCall, label: string): Promise<Buffer> {
  const chunks: Uint8Array[] = [];
  let bytes = 0;
  for await (const chunk of response.body ?? []) {
    bytes += chunk.length;
    if (bytes > responseBytesMax && truncates === true) break;
    if (bytes > responseBytesMax)
      throw new ResponseTooLong(`${label} responded with more than ${responseBytesMax} bytes`);
    chunks.push(chunk);
  }
  return Buffer.concat(chunks);
}

/** `Retry-After` is seconds or a date. A date is compared with the server's own clock, which may differ from ours. */
function retryAfterMs(headers: Headers): number {
  const value = headers.get("retry-after") ?? "";
  if (/^\d+(?:\.\d+)?$/.test(value)) return Number(value) * 1000;
  const dateMs = (text: string) => Date.parse(/GMT|UTC|Z$|[+-]\d{4}$/.test(text) ? text : `${text} GMT`);
  return Math.max(0, dateMs(value) - (dateMs(headers.get("date") ?? "") || Date.now())) || 0;
}

/** Without user, password and query, which may be secrets. */
function shownUrl(url: string): string {
  const { origin, pathname } = new URL(url);
  return origin + pathname;
}

export function checkUrl(text: string): string | null {
  const url = URL.parse(text.replaceAll(/\$\{[\w.]+\}/g, "x"));
  if (url === null || !/^https?:$/.test(url.protocol)) return "must be a URL that begins with http:// or https://";
  return url.username === "" && url.password === ""
    ? null
    : "must not contain a user or password; use http.headers.authorization";
}

export function checkHeaders(text: string): string | null {
  const odd = text.split(",").find((item) => item !== "" && !/^[\w!#$%&'*+.^`|~-]+:/.test(item.trim()));
  return odd === undefined ? null : `${odd} is not a valid header; use the form Name: value, Name: value`;
}

/** Parses `Name: value` items. */
export function headersOf(items: readonly string[], authorization: string | null): Record<string, string> {
  const pairs = items.map((item) => [
    item.slice(0, item.indexOf(":")).trim(),
    item.slice(item.indexOf(":") + 1).trim(),
  ]);
  return { ...(authorization === null ? {} : { Authorization: authorization }), ...Object.fromEntries(pairs) };
}
