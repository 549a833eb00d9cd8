/**
 * The web APIs of the client, for browsers, Node, and the simulated pages of Jest and Vitest. Such a page mixes jsdom's
 * globals with Node's or hides Node's, so this file gets those that work from Node itself.
 */
import { nodeModule } from "./node-module.ts";

type Globals = typeof globalThis;

interface TestGlobals extends Partial<Pick<Globals, "fetch">> {
  /** Set by Vitest, which copies jsdom's globals over Node's. */
  jsdom?: { window: { WebSocket: unknown; navigator: { userAgent: string } } };
}

/** Jest runs a test in a realm of its own, where jsdom has no `fetch` and no `TextDecoder`. */
function required<Name extends "fetch" | "TextDecoder">(name: Name): Globals[Name] {
  const found = globalThis[name] ?? nodeModule?.("vm").runInThisContext("globalThis")[name];
  if (found) return found;
  throw new TypeError(`this environment has no ${name}; add a polyfill`);
}

/** Throws a TypeError if there is no `fetch`, so call it outside the code that retries failed requests. */
export function platformFetch(): (url: string, init: RequestInit & { signal: AbortSignal }) => Promise<Response> {
  const send = required("fetch");
  if (!nodeModule) return send;
  const { fetch: own, jsdom } = globalThis as TestGlobals;
  if (own && !jsdom) return send;
  return (url, init) => {
    // Node's `fetch` rejects jsdom's signals, and this is the only way to a controller that has been replaced.
    const request = nodeModule!("util").transferableAbortController();
    abortWith(init.signal, request);
    return send(url, { ...init, signal: request.signal });
  };
}

export function newTextDecoder() {
  return new (required("TextDecoder"))();
}

/**
 * From version 28, jsdom's WebSocket wraps that of undici, which is also Node's. Under Vitest it creates jsdom's
 * events, which its own `dispatchEvent` rejects with an uncaught error. This uses Node's, and delivers them itself.
 */
export function newWebSocket(url: string, protocols: string[]): WebSocket {
  const page = nodeModule && (globalThis as TestGlobals).jsdom?.window;
  if (!page || page.WebSocket !== WebSocket || /jsdom\/(1\d|2[0-7])\./.test(page.navigator.userAgent))
    return new WebSocket(url, protocols);
  const NodeWebSocket = nodeModule!("http").WebSocket;
  const listeners = new Map<string, (event: Event) => void>();
  return Object.assign(new NodeWebSocket(url, protocols), {
    addEventListener: (type: string, listener: (event: Event) => void) => void listeners.set(type, listener),
    dispatchEvent: (event: Event) => listeners.get(event.type)?.(event),
  });
}

/**
 * Aborts `controller` when `signal` aborts, until the returned function is called. It stands in for `AbortSignal.any`,
 * which Jest 29's jsdom lacks, and which accepts only the signals of its own realm.
 */
export function abortWith(signal: AbortSignal | undefined, controller: AbortController): () => void {
  const abort = () => controller.abort(signal!.reason);
  if (signal?.aborted) abort();
  signal?.addEventListener("abort", abort);
  return () => signal?.removeEventListener("abort", abort);
}

/** Like `AbortSignal.timeout`, which Jest 29's jsdom lacks. */
export function timeoutSignal(ms: number): AbortSignal {
  const controller = new AbortController();
  (setTimeout(() => controller.abort(), ms) as { unref?(): void }).unref?.();
  return controller.signal;
}

export function isDate(value: unknown): value is Date {
  return typeName(value) === "Date";
}

/** Such as "Date". Unlike `instanceof`, it works across realms: under jsdom, a Buffer is no instance of Uint8Array. */
export function typeName(value: unknown): string {
  return Object.prototype.toString.call(value).slice(8, -1);
}
