import type { ClientFrame, SubId } from "@vitrine/api";
import { itemSlices } from "./json-slices.ts";

/** Transport callbacks. `text` is a single frame, never an array, and `chars` is the credit that it used. */
export interface TransportEvents {
  open(): void;
  frame(text: string, chars: number): void;
  /** A part of a message has arrived. */
  progress?(): void;
  /** The `sub` frame that continues a subscription after the frames that it has received. */
  continuation?(id: SubId): ClientFrame | undefined;
  /** The following messages come from a new request, which may have reached another server. */
  repeated?(): void;
  /** The server has not confirmed that continuation in time. */
  stalled?(id: SubId): void;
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
export type OpenTransport = (baseUrl: string, events: TransportEvents, token?: string, faults?: boolean) => Transport;

/** Splits a message into frames. The server charges credit per message, so the first frame carries all of it. */
export function deliverMessage(text: string, events: TransportEvents): void {
  if (!text.startsWith("[")) {
    events.frame(text, text.length);
    return;
  }
  let chars = text.length;
  for (const frame of itemSlices(text, 0)) {
    events.frame(frame, chars);
    chars = 0;
  }
}
