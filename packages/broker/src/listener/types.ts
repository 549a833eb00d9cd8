import type { Socket } from "node:net";
import type { ApiRequest, Arrival, RequestContext } from "@vitrine/broker";
import type { FaultPoint } from "@vitrine/core";
import type { Advertised } from "@vitrine/protocol/types";
import type { RequestMemory } from "./request-memory.ts";
import type { Caller, ListenerSecurity } from "./security/listener-security.ts";

/** A handler's result: a response body, null for no response (acks=0), or "close" if no valid response exists. */
export type ReplyBody = object | null | "close";

/**
 * Handles requests; usually the broker. `reply` is called once, synchronously or later. The connection is then not read
 * for `muteMs`, because a quota is exceeded (KIP-219).
 */
export interface RequestHandler {
  /** For SASL requests, which the listener serves itself. */
  readonly faults?: FaultPoint;
  submit(request: ApiRequest, from: RequestContext, reply: (body: ReplyBody, muteMs?: number) => void): void;
}

/** A connection that has been admitted and has completed its TLS handshake, if any. */
export interface Accepted {
  readonly socket: Socket;
  readonly id: string;
  readonly listenerName: string | undefined;
  /** `address:port`. */
  readonly remote: string;
  /** The canonical address, for ACLs. */
  readonly host: string | undefined;
  readonly security: ListenerSecurity;
  readonly caller: Caller;
}

/** What a listener's connections need to dispatch requests. */
export interface DispatchSettings {
  readonly listener: "client" | "peer";
  readonly advertised: Advertised;
  readonly handler: RequestHandler;
  readonly requestMemory: RequestMemory;
  /** Whether unread responses across all connections exceed their limit. */
  readonly isOutputHigh: () => boolean;
}

/** Admission control: the broker's connection quotas, or a test's substitute. Times come from one monotonic clock. */
export interface Admission {
  /** How long the next connection must wait because of the rate limit. */
  paceMs(nowMs: number): number;
  readonly hasRoom: boolean;
  /** The number of connections above the limit. */
  readonly excess: number;
  admit(remoteAddress: string, nowMs: number): Arrival;
  /** An admitted connection has closed. */
  onClosed(remoteAddress: string): void;
  /** Subscribes to changes of the limits. Returns a function that unsubscribes. */
  onChange(listener: () => void): () => void;
}

/** The limits of one listener, each with what happens when it is reached. */
export interface ListenerLimits {
  /** Concurrent connections per address that is listened on; further ones are closed. */
  readonly connectionsMax: number;
  /** `socket.request.max.bytes`. A larger request closes the connection. */
  readonly frameBytesMax: number;
  /** The request size limit before authentication. */
  readonly preAuthFrameBytesMax: number;
  /**
   * Memory for all incoming requests between one read (256 KiB) and 1 MiB. A connection is not read until it has a
   * reservation. Without one, it holds at most one read plus 64 KiB.
   */
  readonly receivingBytesMax: number;
  /** A separate pool for larger requests, so that they never delay smaller ones. One request is always allowed. */
  readonly receivingLargeBytesMax: number;
  /** The heap that requests in progress share. A request waits, or closes the connection if it cannot fit. */
  readonly heapBytes: number;
  /** In-flight requests per connection; reading pauses. */
  readonly inFlightMax: number;
  /** Bytes of in-flight requests per connection; reading pauses. */
  readonly inFlightBytesMax: number;
  /** In-flight fetches per connection, limited because their responses are large; reading pauses. */
  readonly inFlightFetchesMax: number;
  /** Bytes of unread responses per connection; reading pauses. */
  readonly outputBytesMax: number;
  /**
   * Bytes of unread responses across all connections. Above it, a fetch returns at most 1 MiB or one batch, so that
   * stalled clients cannot exhaust memory.
   */
  readonly outputTotalBytesMax: number;
  /** Idle time after which a connection without in-flight requests is closed. */
  readonly idleTimeoutMs: number;
  /** Time allowed for the TLS handshake, and again for SASL, before the connection is closed. */
  readonly authTimeoutMs: number;
}

const MIB = 1024 * 1024;

/** The maximum size of a fetch response while `outputTotalBytesMax` is exceeded. */
export const FETCH_BYTES_WHEN_FULL = MIB;

/** `inFlightBytesMax` on a client listener. Other clients' writes wait behind what one producer has queued (B67). */
export const CLIENT_IN_FLIGHT_BYTES_MAX = 8 * MIB;

export const DEFAULT_LIMITS: ListenerLimits = {
  connectionsMax: 5_000,
  frameBytesMax: 100 * MIB,
  preAuthFrameBytesMax: 512 * 1024,
  receivingBytesMax: 128 * MIB,
  receivingLargeBytesMax: 256 * MIB,
  heapBytes: Infinity,
  inFlightMax: 256,
  inFlightBytesMax: 64 * MIB,
  inFlightFetchesMax: 4,
  outputBytesMax: 8 * MIB,
  outputTotalBytesMax: 256 * MIB,
  idleTimeoutMs: 10 * 60_000,
  authTimeoutMs: 10_000,
};
