import type { CallTimeouts } from "./call-timeouts.ts";
import { failCall, type PeerCall, type PeerConnection, startTimeout } from "./peer-connection.ts";

export interface PoolLimits {
  readonly connectionsMax: number;
  /** Requests that wait for a connection. */
  readonly queuedMax: number;
}

/** A connection that no request needed for a whole interval is closed. Otherwise the pool would stay at its peak. */
const TRIM_INTERVAL_MS = 30_000;
/** Never closed: a follower alternates between two, and an open connection reports the end of the peer's process. */
const CONNECTIONS_MIN = 2;

/**
 * A connection pool for requests that wait on the peer. Responses on one connection arrive in order, so each such
 * request gets its own connection until its response arrives.
 */
export class ConnectionPool {
  readonly #limits: PoolLimits;
  readonly #timeouts: CallTimeouts;
  readonly #newConnection: (onResponse: () => void) => PeerConnection;
  #connections: PeerConnection[] = [];
  #queue: PeerCall[] = [];
  /** The connections used since the last trim. Requests take the first idle one, so surplus connections stay unused. */
  readonly #used = new Set<PeerConnection>();
  #trimTimer: NodeJS.Timeout | undefined;

  constructor(limits: PoolLimits, timeouts: CallTimeouts, newConnection: (onResponse: () => void) => PeerConnection) {
    this.#limits = limits;
    this.#timeouts = timeouts;
    this.#newConnection = newConnection;
  }

  get connections(): readonly PeerConnection[] {
    return this.#connections;
  }

  submit(call: PeerCall): void {
    if (this.#queue.length >= this.#limits.queuedMax) {
      failCall(call, "not-sent");
      return;
    }
    this.#queue.push(call);
    this.serve();
    if (this.#queue.at(-1) !== call) return;
    startTimeout(call, this.#timeouts, () => {
      this.#queue = this.#queue.filter((entry) => entry !== call);
      failCall(call, "not-sent");
    });
  }

  /** Assigns a connection to each queued request, while connections are available. */
  serve(): void {
    while (this.#queue.length > 0) {
      let connection = this.#connections.find((entry) => entry.isIdle);
      if (!connection) {
        if (this.#connections.length >= this.#limits.connectionsMax) return;
        connection = this.#newConnection(() => this.serve());
        this.#connections.push(connection);
        this.#scheduleTrim();
      }
      this.#used.add(connection);
      const owner = connection;
      const call = this.#queue.shift()!;
      startTimeout(call, this.#timeouts, () => owner.onTimeout(call));
      owner.submit(call);
    }
  }

  close(): void {
    for (const call of this.#queue.splice(0)) failCall(call, "not-sent");
    for (const connection of this.#connections) connection.close();
    this.#connections = [];
    this.#used.clear();
    clearTimeout(this.#trimTimer);
    this.#trimTimer = undefined;
  }

  #scheduleTrim(): void {
    if (this.#connections.length > CONNECTIONS_MIN)
      this.#trimTimer ??= setTimeout(() => this.#trim(), TRIM_INTERVAL_MS).unref();
  }

  #trim(): void {
    // While this node is isolated, the peer must not see a connection close.
    const isSurplus = (connection: PeerConnection) =>
      connection.isIdle && !this.#used.has(connection) && connection.channel?.isSilent !== true;
    const surplus = new Set(this.#connections.slice(CONNECTIONS_MIN).filter(isSurplus));
    this.#connections = this.#connections.filter((connection) => !surplus.has(connection));
    this.#used.clear();
    this.#trimTimer = undefined;
    for (const connection of surplus) connection.close();
    this.#scheduleTrim();
  }
}
