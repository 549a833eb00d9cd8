import type { Logger } from "@vitrine/core";
import type { ConnectionKind, PeerEndpoint, PeerEvent } from "@vitrine/protocol/types";
import { CallTimeouts } from "./call-timeouts.ts";
import type { FrameMemory } from "./frame-decoder.ts";
import { ConnectionPool } from "./connection-pool.ts";
import { failCall, PeerConnection, type ConnectionLimits, type PeerCall, startTimeout } from "./peer-connection.ts";
import { RequestChannel, type ChannelAuth, type ChannelEnd, type Software, type TlsChoice } from "./request-channel.ts";

/** State shared by all peers of a network. */
export interface PeerNodeSettings {
  readonly clientId: string;
  readonly auth: ChannelAuth;
  readonly software: Software | null;
  readonly tls: TlsChoice | (() => TlsChoice);
  readonly connectTimeoutMs: number;
  readonly frameBytesMax: number;
  readonly frameMemory?: FrameMemory;
  readonly limits: ConnectionLimits;
  /** The size of the "poll" connection pool. */
  readonly pollConnectionsMax: number;
  readonly pollQueuedMax: number;
  readonly logger: Logger;
  readonly onConnectionError: (error: ConnectionError) => void;
  readonly emit: (event: PeerEvent) => void;
}

/** Why there is no connection to a peer. */
export interface ConnectionError {
  readonly host: string;
  readonly port: number;
  readonly end: Exclude<ChannelEnd, "ended">;
  readonly detail: string;
}

/** A follower has at most two fetches in flight (F13); the other connections are for late responses. */
const FOLLOW_CONNECTIONS_MAX = 16;

/** A dying process may accept a connection and close it at once. That proves nothing, so the probe is repeated. */
const UNOPENED_RETRIES = 4;
const UNOPENED_DELAY_MS = 15;

/** One peer: its connections and its reachability. */
export class PeerNode {
  readonly endpoint: PeerEndpoint;
  readonly #settings: PeerNodeSettings;
  readonly #timeouts = new CallTimeouts();
  readonly #connections = new Map<ConnectionKind, PeerConnection>();
  /** Separate pools, so that long-polling consumers never delay replication. */
  readonly #pools: Readonly<Record<"poll" | "follow", ConnectionPool>>;
  /**
   * The probe's connection stays open, so that a node that sends no requests, such as a dedicated controller, still
   * notices when the peer's process exits.
   */
  #probe: RequestChannel | null = null;
  #state: "unknown" | "connected" | "lost" | "refused" = "unknown";
  /** The last connection failure that was logged: a peer that stays down is reported once, not at every attempt. */
  #loggedFailure: "unreachable" | "authentication" | null = null;
  #closed = false;
  #isolated = false;

  constructor(endpoint: PeerEndpoint, settings: PeerNodeSettings, isolated: boolean) {
    this.endpoint = endpoint;
    this.#settings = settings;
    this.#isolated = isolated;
    const newConnection = (onResponse: () => void) =>
      new PeerConnection(settings.limits, (owner) => this.#openFor(owner), onResponse);
    const { pollConnectionsMax, pollQueuedMax } = settings;
    this.#pools = {
      poll: new ConnectionPool(
        { connectionsMax: pollConnectionsMax, queuedMax: pollQueuedMax },
        this.#timeouts,
        newConnection,
      ),
      follow: new ConnectionPool(
        { connectionsMax: FOLLOW_CONNECTIONS_MAX, queuedMax: pollQueuedMax },
        this.#timeouts,
        newConnection,
      ),
    };
  }

  submit(connectionKind: ConnectionKind, call: PeerCall): void {
    if (this.#isolated) {
      // The request is dropped, and times out.
      call.state = "sent";
      startTimeout(call, this.#timeouts, () => failCall(call, "timeout"));
      return;
    }
    if (connectionKind === "poll" || connectionKind === "follow") {
      this.#pools[connectionKind].submit(call);
      return;
    }
    let shared = this.#connections.get(connectionKind);
    if (!shared) {
      shared = new PeerConnection(this.#settings.limits, (owner) => this.#openFor(owner));
      shared.retainsExpiring = connectionKind.startsWith("named:");
      this.#connections.set(connectionKind, shared);
    }
    const owner = shared;
    startTimeout(call, this.#timeouts, () => owner.onTimeout(call));
    owner.submit(call);
  }

  get pollConnections(): number {
    return this.#pools.poll.connections.filter(({ channel }) => channel !== null).length;
  }

  closeConnection(connectionKind: ConnectionKind): void {
    this.#connections.get(connectionKind)?.close();
    this.#connections.delete(connectionKind);
  }

  /** Checks whether the peer's process is reachable, and reports the result as an event. */
  probe(): void {
    if (this.#isolated || this.#closed) return;
    if (this.#state === "connected" && (this.#probe?.isOpen || this.#hasOpenChannel())) {
      queueMicrotask(() => this.#emit("connected"));
      return;
    }
    if (this.#probe === null) this.#startProbe(0);
  }

  /** On: silently drops all traffic. Off: closes the silenced connections and probes the peer again. */
  isolate(on: boolean): void {
    this.#isolated = on;
    if (on) {
      for (const connection of this.#allConnections()) connection.silence();
      this.#probe?.silence();
      return;
    }
    const wasConnected = this.#state === "connected";
    this.#dropChannels();
    this.#state = "unknown";
    if (wasConnected) this.#onLost("this node was isolated");
  }

  close(): void {
    this.#closed = true;
    this.#dropChannels();
  }

  #dropChannels(): void {
    for (const pool of Object.values(this.#pools)) pool.close();
    for (const connection of this.#connections.values()) connection.close();
    this.#connections.clear();
    this.#probe?.end();
    this.#probe = null;
  }

  #openFor(connection: PeerConnection): RequestChannel {
    const channel = this.#connect(
      () => {
        this.#onConnected();
        connection.onOpen();
        this.#servePools();
      },
      (end, detail) => {
        if (connection.channel === channel) this.#onConnectionEnd(connection, end, detail);
        else this.#onChannelEnd(end, detail);
      },
    );
    return channel;
  }

  #onConnectionEnd(connection: PeerConnection, end: ChannelEnd, detail: string): void {
    connection.channel = null;
    if (end === "unopened" && connection.hasQueued && connection.failures < UNOPENED_RETRIES) {
      connection.failures += 1;
      setTimeout(() => {
        if (!this.#closed && !this.#isolated && connection.hasQueued) connection.connect();
      }, UNOPENED_DELAY_MS);
      return;
    }
    connection.failures = 0;
    connection.failQueued(end === "refused" ? "refused" : "not-sent");
    this.#onChannelEnd(end, detail);
    this.#servePools();
  }

  #servePools(): void {
    for (const pool of Object.values(this.#pools)) pool.serve();
  }

  #startProbe(tries: number): void {
    const channel = this.#connect(
      () => this.#onConnected(),
      (end, detail) => {
        if (this.#probe === channel) this.#probe = null;
        if (end === "unopened" && tries < UNOPENED_RETRIES && !this.#closed && !this.#isolated)
          setTimeout(() => {
            if (this.#probe === null && !this.#closed && !this.#isolated) this.#startProbe(tries + 1);
          }, UNOPENED_DELAY_MS);
        else this.#onChannelEnd(end, detail);
      },
    );
    this.#probe = channel;
  }

  #connect(onOpen: () => void, onEnd: (end: ChannelEnd, detail: string) => void): RequestChannel {
    const { clientId, auth, software, tls, connectTimeoutMs, frameBytesMax, frameMemory } = this.#settings;
    const { host, port } = this.endpoint;
    const memory = frameMemory ? { frameMemory } : {};
    return new RequestChannel({
      host,
      port,
      clientId,
      auth,
      software,
      tls: typeof tls === "function" ? tls() : tls,
      connectTimeoutMs,
      frameBytesMax,
      ...memory,
      onOpen,
      onEnd,
    });
  }

  #onConnected(): void {
    if (this.#loggedFailure !== null) this.#settings.logger("info", `${this.#name()} is reachable again`);
    this.#loggedFailure = null;
    if (this.#state === "connected") return;
    this.#state = "connected";
    this.#emit("connected");
  }

  #onLost(detail: string): void {
    if (this.#closed || this.#isolated) return;
    this.#settings.logger("info", `the connection to ${this.#name()} was lost: ${detail}`);
    this.#state = "lost";
    this.#emit("lost");
    // Reconnect immediately: a refused connection shows that the process is dead. The old probe may be broken too.
    if (this.#probe?.isOpen) {
      this.#probe.end();
      this.#probe = null;
    }
    if (this.#probe === null) this.#startProbe(0);
  }

  #onChannelEnd(end: ChannelEnd, detail: string): void {
    if (this.#closed || this.#isolated) return;
    const { host, port } = this.endpoint;
    if (end !== "ended") this.#settings.onConnectionError({ host, port, end, detail });
    switch (end) {
      case "lost":
        if (this.#state === "connected") this.#onLost(detail);
        return;
      case "refused":
        this.#state = "refused";
        this.#emit("refused");
        return;
      case "auth":
        if (this.#loggedFailure === "authentication") return;
        this.#loggedFailure = "authentication";
        this.#settings.logger(
          "error",
          this.#settings.software === null || this.#settings.clientId === "gateway"
            ? `authentication with ${this.#name()} failed: ${detail}. Both nodes need the same cluster secret.`
            : `authentication with ${this.#name()} failed: ${detail}`,
        );
        return;
      case "unreachable":
      case "unopened":
        if (this.#loggedFailure !== null) return;
        this.#loggedFailure = "unreachable";
        this.#settings.logger("info", `cannot connect to ${this.#name()}: ${detail}; retrying until it is reachable`);
        return;
      case "ended":
        return;
    }
  }

  #emit(type: PeerEvent["type"]): void {
    if (!this.#closed && !this.#isolated) this.#settings.emit({ type, nodeId: this.endpoint.nodeId });
  }

  #hasOpenChannel(): boolean {
    return this.#allConnections().some((connection) => connection.channel?.isOpen);
  }

  #allConnections(): PeerConnection[] {
    return [...this.#connections.values(), ...Object.values(this.#pools).flatMap(({ connections }) => connections)];
  }

  #name(): string {
    const { nodeId, host, port } = this.endpoint;
    // A bootstrap address has no node id.
    return nodeId < 0 ? `${host}:${port}` : `node ${nodeId} at ${host}:${port}`;
  }
}
