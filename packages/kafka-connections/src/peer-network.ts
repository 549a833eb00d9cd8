import type { Logger, NodeId } from "@vitrine/core";
import type {
  ApiRequest,
  ConnectionKind,
  PeerEndpoint,
  PeerEvent,
  PeerNetwork,
  PeerResult,
} from "@vitrine/protocol/types";
import {
  ApiKey,
  apiName,
  encodeRequest,
  isServed,
  newestVersion,
  PEER_ADVERTISED,
  ProtocolError,
  type Advertised,
  type ProduceRequest,
} from "@vitrine/protocol";
import type { FrameMemory } from "./frame-decoder.ts";
import { failCall, type ConnectionLimits, type PeerCall } from "./peer-connection.ts";
import { type ConnectionError, PeerNode, type PeerNodeSettings } from "./peer-node.ts";
import type { ChannelAuth, Software, TlsChoice } from "./request-channel.ts";

export interface PeerNetworkOptions {
  /** The default client ID. */
  readonly clientId: string;
  /** The cluster secret for peer listeners; null towards client listeners (gateway, tools). */
  readonly auth: ChannelAuth;
  /** The client software name and version. Nodes send none. */
  readonly software?: Software;
  /** Default: no TLS. A function is called for each new connection, so that it uses reloaded certificates. */
  readonly tls?: TlsChoice | (() => TlsChoice);
  /** The API versions that the remote side supports; other requests fail with "not-sent". Defaults to all. */
  readonly advertised?: Advertised;
  readonly logger?: Logger;
  /** Called on every failed connection attempt. The logger reports each peer only once. */
  readonly onConnectionError?: (error: ConnectionError) => void;
  readonly connectTimeoutMs?: number;
  readonly limits?: Partial<ConnectionLimits>;
  readonly pollConnectionsMax?: number;
  readonly pollQueuedMax?: number;
  /**
   * Allocates the log's memory. Large responses are read into it, which saves a copy of batches fetched from a leader.
   */
  readonly allocate?: (sizeBytes: number) => Uint8Array;
}

const MIB = 1024 * 1024;
const DEFAULT_CONNECTION_LIMITS: ConnectionLimits = {
  queuedMax: 4_096,
  queuedBytesMax: 64 * MIB,
  inFlightMax: 4_096,
  outputBytesMax: 64 * MIB,
};
/** Smaller responses have too few records to benefit from the log's memory. */
const LOG_MEMORY_FROM_BYTES = 1024;
/** A Fetch response has at least one batch, of any size. Memory grows with the bytes received, not those announced. */
const FRAME_BYTES_MAX = 1024 * MIB;

/**
 * The broker-to-broker network over TCP. This file holds the peer list; peer-node.ts manages each peer's connections.
 */
export class TcpPeerNetwork implements PeerNetwork {
  readonly #settings: PeerNodeSettings;
  readonly #advertised: Advertised;
  readonly #nodes = new Map<NodeId, PeerNode>();
  readonly #listeners = new Set<(event: PeerEvent) => void>();
  #isolated = false;

  constructor(options: PeerNetworkOptions) {
    this.#advertised = options.advertised ?? PEER_ADVERTISED;
    this.#settings = {
      clientId: options.clientId,
      auth: options.auth,
      software: options.software ?? null,
      tls: options.tls ?? null,
      connectTimeoutMs: options.connectTimeoutMs ?? 2_000,
      frameBytesMax: FRAME_BYTES_MAX,
      limits: { ...DEFAULT_CONNECTION_LIMITS, ...options.limits },
      pollConnectionsMax: options.pollConnectionsMax ?? 1_024,
      pollQueuedMax: options.pollQueuedMax ?? 4_096,
      ...(options.allocate ? { frameMemory: memoryForResponses(options.allocate) } : {}),
      logger: options.logger ?? (() => {}),
      onConnectionError: options.onConnectionError ?? (() => {}),
      emit: (event) => {
        for (const listener of this.#listeners) listener(event);
      },
    };
  }

  setEndpoints(endpoints: readonly PeerEndpoint[]): void {
    const wanted = new Map(endpoints.map((endpoint) => [endpoint.nodeId, endpoint]));
    for (const [nodeId, node] of this.#nodes) {
      const now = wanted.get(nodeId);
      if (now?.host === node.endpoint.host && now.port === node.endpoint.port) continue;
      node.close();
      this.#nodes.delete(nodeId);
    }
    for (const [nodeId, endpoint] of wanted)
      if (!this.#nodes.has(nodeId)) this.#nodes.set(nodeId, new PeerNode(endpoint, this.#settings, this.#isolated));
  }

  request(
    to: NodeId,
    connectionKind: ConnectionKind,
    request: ApiRequest,
    timeoutMs: number,
    onResult: (result: PeerResult) => void,
  ): void {
    const { apiKey, body } = request;
    // A negative version selects the newest one that the remote side supports.
    const apiVersion = request.apiVersion < 0 ? (newestVersion(this.#advertised, apiKey) ?? -1) : request.apiVersion;
    const call: PeerCall = {
      apiKey,
      apiVersion,
      frame: this.#encode(request, apiVersion) ?? new Uint8Array(0),
      expectsResponse: !(apiKey === ApiKey.Produce && (body as ProduceRequest).acks === 0),
      timeoutMs,
      state: "queued",
      timeouts: null,
      deadlineMs: Infinity,
      onTimeout: ignore,
      onResult,
    };
    const node = this.#nodes.get(to);
    if (!node || call.frame.length === 0) failCall(call, "not-sent");
    else node.submit(connectionKind, call);
  }

  /** Closes one connection; its in-flight requests fail. */
  closeConnection(to: NodeId, connectionKind: ConnectionKind): void {
    this.#nodes.get(to)?.closeConnection(connectionKind);
  }

  pollConnections(): Map<NodeId, number> {
    return new Map(this.#nodes.entries().map(([id, node]) => [id, node.pollConnections]));
  }

  probe(to: NodeId): void {
    this.#nodes.get(to)?.probe();
  }

  onPeerEvent(listener: (event: PeerEvent) => void): void {
    this.#listeners.add(listener);
  }

  /**
   * On: traffic is silently dropped in both directions, and requests time out. Off: old connections are closed and
   * peers are probed again. The peer listener has its own switch.
   */
  isolate(on: boolean): void {
    if (on === this.#isolated) return;
    this.#isolated = on;
    for (const node of this.#nodes.values()) node.isolate(on);
  }

  /** Closes every connection; in-flight requests fail. */
  close(): void {
    for (const node of this.#nodes.values()) node.close();
    this.#nodes.clear();
  }

  #encode({ apiKey, clientId, body }: ApiRequest, apiVersion: number): Uint8Array | null {
    if (!isServed(this.#advertised, apiKey, apiVersion)) {
      this.#settings.logger(
        "error",
        `${apiName(apiKey)} version ${apiVersion} was not sent: the remote node does not support it`,
      );
      return null;
    }
    try {
      return encodeRequest(
        { apiKey, apiVersion, correlationId: 0, clientId: clientId ?? this.#settings.clientId },
        body,
      );
    } catch (error) {
      if (!(error instanceof ProtocolError)) throw error;
      this.#settings.logger("error", `${apiName(apiKey)} version ${apiVersion} was not sent: ${error.message}`);
      return null;
    }
  }
}

function ignore(): void {}

function memoryForResponses(allocate: (sizeBytes: number) => Uint8Array): FrameMemory {
  return (sizeBytes) => (sizeBytes >= LOG_MEMORY_FROM_BYTES ? allocate(sizeBytes) : Buffer.allocUnsafe(sizeBytes));
}
