/** The interface for sending Kafka requests to other nodes. TCP connections and the simulator implement it. */
import type { NodeId } from "@vitrine/core";

/** A decoded Kafka request, the common form for HTTP, Kafka clients and peers. */
export interface ApiRequest {
  readonly apiKey: number;
  /** -1 between Vitrine nodes and in this process: the newest version that both sides support. */
  readonly apiVersion: number;
  readonly clientId: string | null;
  /** The generated request type of (apiKey); record fields are views on the frame. */
  readonly body: unknown;
}

/**
 * Why there is no response. It determines HTTP's `side_effects`: only "refused" and "not-sent" certainly had no effect.
 */
export type PeerFailure = "refused" | "disconnected" | "timeout" | "not-sent";

export type PeerResult =
  | { readonly ok: true; readonly body: unknown }
  | { readonly ok: false; readonly reason: PeerFailure };

export interface PeerEndpoint {
  readonly nodeId: NodeId;
  readonly host: string;
  /** Port of the peer listener (919x). */
  readonly port: number;
}

export type PeerEvent =
  | { readonly type: "connected"; readonly nodeId: NodeId }
  /** A connection broke; the process may or may not still be running. */
  | { readonly type: "lost"; readonly nodeId: NodeId }
  /** The host refused a connection attempt: nothing listens on the port, so the process is gone. */
  | { readonly type: "refused"; readonly nodeId: NodeId };

/** Selects the connection for a request, so that one kind of traffic cannot block another. */
export type ConnectionKind =
  | "control"
  | "vote"
  | "raft"
  | "replication"
  | "repair"
  | "data"
  | "transactions"
  | "shares"
  | "dead-letters"
  | "leadership"
  | "fitness"
  | "poll"
  | "follow"
  | "metadata"
  | "forwarded"
  /** A connection to which the peer ties state, such as a share session. */
  | `named:${string}`;

export interface PeerNetwork {
  /** Replaces the known peer addresses. The network connects lazily and reconnects on the next request or probe. */
  setEndpoints(endpoints: readonly PeerEndpoint[]): void;
  /**
   * Calls `onResult` exactly once. Responses on a connection arrive in order, so a parked fetch would block later
   * requests. Requests of one kind share a connection, and different kinds never do. The kinds "poll" (readers) and
   * "follow" (followers) are separate pools, in which each waiting request has its own connection.
   */
  request(
    to: NodeId,
    connectionKind: ConnectionKind,
    request: ApiRequest,
    timeoutMs: number,
    onResult: (result: PeerResult) => void,
  ): void;
  /** Opens a connection if there is none; the outcome is a PeerEvent. */
  probe(to: NodeId): void;
  onPeerEvent(listener: (event: PeerEvent) => void): void;
}
