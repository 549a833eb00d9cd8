/** HTTP requests between the cluster's own processes. */
import type { IncomingMessage } from "node:http";
import type { RequestOptions } from "node:https";
import { Readable } from "node:stream";
import { INTERNAL_SERVER_NAME, NODE_PRINCIPAL, type Principal } from "@vitrine/core";
import { type PackedScope, packScope, unpackScope } from "./packed-scope.ts";
import { type Expiring, signClaims, verifyClaims } from "./signed-claims.ts";

export interface NodeCredentials {
  /** The cluster secret. */
  readonly secret: string;
  /** The cluster's own CA, in PEM. */
  readonly ca: string;
}

interface Assertion extends Expiring {
  readonly principal: Omit<Principal, "scope">;
  readonly scope?: PackedScope;
}

const SCHEME = "VitrineNode ";
const PURPOSE = "node-assertion";
/** Long enough for the clocks of two hosts to differ. */
const VALID_MS = 5 * 60_000;

/** The majority's time minus the monotonic clock, while this host's clock is wrong. It belongs to the process. */
let majorityOriginMs: number | null = null;

/**
 * States how far the wall clock is ahead of the majority's at this moment; 0 if it is right (HF34).
 *
 * Assertions are then signed by the later of the two clocks, and verified by the earlier one. They thus pass between
 * this process and both the other hosts and the processes of its own host that know only the wall clock.
 */
export function correctAssertionTime(aheadMs: number): void {
  majorityOriginMs = aheadMs === 0 ? null : Date.now() - aheadMs - performance.now();
}

function knownTimesMs(): number[] {
  return majorityOriginMs === null ? [Date.now()] : [Date.now(), Math.floor(majorityOriginMs + performance.now())];
}

/** An `Authorization` value with which a process acts as itself, or for a caller that it has authenticated. */
export function nodeAuthorization(secret: string, principal: Principal = NODE_PRINCIPAL): string {
  return authorizationAt(Math.max(...knownTimesMs()), secret, principal);
}

function authorizationAt(nowMs: number, secret: string, principal: Principal): string {
  const { scope, ...rest } = principal;
  const assertion: Assertion = {
    principal: rest,
    ...(scope && { scope: packScope(scope) }),
    expiresMs: nowMs + VALID_MS,
  };
  return SCHEME + signClaims(secret, PURPOSE, assertion);
}

/** null unless the value is a valid result of `nodeAuthorization`. */
export function principalOfNodeAuthorization(secret: string, value: string): Principal | null {
  if (!value.startsWith(SCHEME)) return null;
  const nowMs = Math.min(...knownTimesMs());
  const assertion = verifyClaims(secret, PURPOSE, value.slice(SCHEME.length), nowMs) as Assertion | null;
  return assertion && { ...assertion.principal, ...(assertion.scope && { scope: unpackScope(assertion.scope) }) };
}

/** TLS options that make a server present its node certificate, whichever certificate it shows to users. */
export function nodeTlsOptions({ ca }: Pick<NodeCredentials, "ca">): {
  readonly ca: string;
  readonly servername: string;
} {
  return { ca, servername: INTERNAL_SERVER_NAME };
}

/**
 * A `fetch` for the cluster's own HTTPS ports; the global one takes no TLS options. It acts as the node unless the
 * request has an `Authorization` header, buffers the request body and follows no redirects.
 *
 * A command does not know the majority's time, so it repeats a request that a node with a later clock has rejected,
 * signed by that clock. TLS has proved that the `Date` header comes from a node, which has the secret anyway.
 */
export function nodeFetch(credentials: NodeCredentials): typeof fetch {
  const { secret } = credentials;
  const sendWith = (authorization: string) => tlsFetch(nodeTlsOptions(credentials), () => ({ authorization }));
  return async (input, init) => {
    const request = new Request(input, init);
    const options = { signal: init?.signal ?? request.signal };
    const response = await sendWith(nodeAuthorization(secret))(request.clone(), options);
    if (response.status !== 401 || request.headers.has("authorization")) return response;
    const nodeMs = Date.parse(response.headers.get("date") ?? "");
    // Half, because the header has whole seconds, and the request took time.
    if (!(nodeMs - Date.now() > VALID_MS / 2)) return response;
    await response.arrayBuffer();
    return sendWith(authorizationAt(nodeMs, secret, NODE_PRINCIPAL))(request, options);
  };
}

/** A `fetch` for HTTPS with the given TLS options. It buffers the request body and follows no redirects. */
export function tlsFetch(tls: RequestOptions, defaultHeaders = (): Record<string, string> => ({})): typeof fetch {
  return async (input, init) => {
    const { request } = await import("node:https");
    const { url, method, headers, signal, body } = new Request(input, init);
    const bytes = body === null ? undefined : Buffer.from(await new Response(body).arrayBuffer());
    const allHeaders = { ...defaultHeaders(), ...Object.fromEntries(headers) };
    const response = await new Promise<IncomingMessage>((resolve, reject) => {
      const options = { ...tls, method, headers: allHeaders, signal: init?.signal ?? signal };
      request(url, options, resolve).on("error", reject).end(bytes);
    });
    const status = response.statusCode!;
    const pairs = Object.entries(response.headersDistinct).flatMap(([name, values = []]) =>
      values.map((value): [string, string] => [name, value]),
    );
    const isEmpty = status === 204 || status === 205 || status === 304;
    if (isEmpty) response.resume();
    // The cast is for the package's declarations, which are compiled with the DOM's stream types.
    const stream = isEmpty ? null : (Readable.toWeb(response) as ReadableStream<Uint8Array>);
    return new Response(stream, { status, headers: pairs });
  };
}
