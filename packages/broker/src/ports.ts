/**
 * The interfaces through which a broker reaches the outside world. Production supplies sockets, threads and the real
 * clock; the simulator supplies virtual ones. Only `listener/` and `embedded-engine/` use clocks, timers or sockets
 * directly.
 */
import type { Actor, Principal } from "@vitrine/core";
import type { DeadLetterBatch, DeadLetterSpec, ProduceCheck, ProduceRules } from "@vitrine/protocol";

export type {
  ApiRequest,
  ConnectionKind,
  PeerEndpoint,
  PeerEvent,
  PeerFailure,
  PeerNetwork,
  PeerResult,
} from "@vitrine/protocol/types";

export interface Clock {
  /** Monotonic milliseconds: deadlines and timeouts. */
  nowMs(): number;
  /** Wall clock, milliseconds since 1970: timestamps only. */
  wallMs(): number;
  /** The wall clock time at which `nowMs` was 0. Absent: idle waits are not aligned (B112). */
  readonly originMs?: number | undefined;
  /** How long a thread of this process has waited for a CPU since the previous call. Absent: never (DH2). */
  readonly cpuWaitedMs?: () => number;
}

export interface Scheduler {
  /** Runs once all input that has arrived is queued (`setImmediate`), T1. */
  soon(run: () => void): void;
  /** Runs at or after a monotonic time. Only one timer is pending: a later call replaces it, and null cancels it. */
  wakeAt(deadlineMs: number | null, run: () => void): void;
}

/** Validates batches outside the turn, because decompression takes too long for a turn. */
export interface BatchChecks {
  /** Compressed batches up to this size are validated inside the turn, because the transfer would cost more. */
  readonly inlineBytesMax: number;
  /**
   * Runs `validateProduceBatch`. The result is delivered once, never within this call, and possibly out of call order.
   * Until then the check owns the bytes.
   */
  check(records: Uint8Array, rules: ProduceRules, onChecked: (check: ProduceCheck) => void): void;
  /** Runs `buildDeadLetterBatch`, and delivers its result in the same way. null: it failed, and can be retried. */
  buildDeadLetters(source: Uint8Array, spec: DeadLetterSpec, onBuilt: (batch: DeadLetterBatch | null) => void): void;
}

/** The origin of a request. Handlers use it to reject inter-node requests from clients. */
export interface RequestContext {
  /**
   * "client": 909x and HTTP. "peer": 919x, authenticated by the cluster secret. "local": this process (its HTTP API and
   * background tasks).
   */
  readonly listener: "client" | "peer" | "local";
  /** The client listener that the request arrived on (B110). If absent, each broker's first client listener is used. */
  readonly listenerName?: string | undefined;
  readonly connectionId: string;
  /** Remote address for logs and the console. */
  readonly remote: string;
  /**
   * The requester, or `ANONYMOUS` without authentication. For a request that a peer forwards, the original requester.
   */
  readonly principal: Principal;
  /** The peer that forwarded the request has an authorizer, and relies on this node to authorize it. */
  readonly needsAuthorization?: boolean;
  /** The actor for the audit log, if a peer or this process specifies one. */
  readonly actor?: Actor;
  /** The client's software as reported in ApiVersions (KIP-511), if any. */
  readonly software?: () => { readonly name: string | null; readonly version: string | null };
  /** Records why a request was rejected because of the client or its data. The message is shown with the connection. */
  readonly recordRejection?: (reason: string) => void;
  /** Calls the listener once the connection is closed; at once if it already is. Absent if there is no connection. */
  readonly onClosed?: (listener: () => void) => void;
  /** Absent if there is no connection. */
  readonly isClosed?: () => boolean;
  /** The response is written to a connection, so record batches may be returned in pieces (`recordsInPieces`). */
  readonly takesPieces?: boolean;
}

/**
 * null: no response is sent (acks=0). "close": the connection must be closed, because no correct response exists.
 * `muteMs`: how long the connection is muted after the response because a quota is exceeded.
 */
export type Reply = (body: object | null | "close", muteMs?: number) => void;
