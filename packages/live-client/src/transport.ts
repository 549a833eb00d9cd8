import type { ClientFrame } from "@vitrine/api";

/** Transport callbacks. `text` is a single frame, never an array, and `chars` is the credit that it used. */
export interface TransportEvents {
  open(): void;
  frame(text: string, chars: number): void;
  /** `code` is a WebSocket close code, or 1006 for a lost connection. */
  closed(code: number, reason: string): void;
}

/** A bidirectional frame connection: a WebSocket, or its emulation with SSE. */
export interface Transport {
  readonly kind: "websocket" | "sse";
  /** Never raises an event before it returns: the caller may be in the middle of updating its subscriptions. */
  send(frame: ClientFrame): void;
  sendAll?(frames: readonly ClientFrame[]): void;
  close(): void;
}

/** Opens a connection to a gateway by its base URL (`http://host:port`). */
export type OpenTransport = (baseUrl: string, events: TransportEvents, token?: string) => Transport;
