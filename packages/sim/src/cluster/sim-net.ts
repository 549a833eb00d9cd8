/**
 * Simulates TCP between nodes. Each kind of traffic has a connection that opens on demand, delivers in order and can
 * break. Responses arrive in request order. A cut link drops messages silently, and a connection is refused if no
 * process listens. A broken connection loses in-flight messages in both directions, so a request may have been
 * processed although its sender sees "disconnected".
 */
import type { NodeId } from "@vitrine/core";
import type {
  ApiRequest,
  ConnectionKind,
  PeerEndpoint,
  PeerEvent,
  PeerNetwork,
  PeerResult,
  Reply,
} from "@vitrine/broker";
import { ApiKey } from "@vitrine/protocol";
import type { Carrier } from "./transfer.ts";
import type { SeededRandom } from "../seeded-random.ts";
import type { Timer, VirtualTime } from "./scheduler.ts";

/** The network's latency and fault rates. */
export interface NetFaults {
  readonly delayMs: readonly [number, number];
  /** Share of messages that take up to `tailMs`. */
  readonly tailPercent: number;
  readonly tailMs: number;
  /** Share of messages that break their connection. */
  readonly resetPercent: number;
}

/** A process on the network. */
export interface Listener {
  /** Incremented on each start. Connections to an earlier incarnation break. */
  readonly incarnation: number;
  accept(request: ApiRequest, from: NodeId, reply: Reply): void;
}

/** As in TCP, a connection attempt is retransmitted every second, until the connect timeout of 2 s. */
const CONNECT_RETRY_MS = 1000;
const CONNECT_TRIES = 2;

interface Call {
  readonly request: ApiRequest;
  readonly onResult: (result: PeerResult) => void;
  readonly connection: Connection;
  timer: Timer | null;
  settled: boolean;
  sent: boolean;
  /** The response, once the server has produced it. It is sent after all earlier responses. */
  reply: { readonly body: unknown } | null;
}

interface Connection {
  readonly from: NodeId;
  readonly to: NodeId;
  readonly connectionKind: ConnectionKind;
  readonly fromIncarnation: number;
  state: "opening" | "open" | "broken";
  toIncarnation: number;
  /** The requests awaiting a response, in order. */
  readonly calls: Call[];
  /** The latest arrival time in each direction, which keeps delivery in order. */
  requestArrivesMs: number;
  replyArrivesMs: number;
  /** A cut link dropped a message. The connection breaks when the request times out or the link heals. */
  hasDropped: boolean;
}

export class SimNetwork {
  readonly #time: VirtualTime;
  readonly #rng: SeededRandom;
  readonly #carrier: Carrier;
  readonly #listeners = new Map<NodeId, Listener>();
  readonly #peers = new Map<NodeId, SimPeerNetwork>();
  readonly #connections = new Set<Connection>();
  readonly #cuts = new Map<string, number>();
  /** A closed port affects only the connections to a node. Its own connections to others still work. */
  readonly #closedPorts = new Map<NodeId, "refuses" | "drops">();
  faults: NetFaults;
  /** The number of inter-node Fetch requests so far, including those for the metadata log. */
  fetches = 0;

  constructor(options: { time: VirtualTime; rng: SeededRandom; carrier: Carrier; faults: NetFaults }) {
    this.#time = options.time;
    this.#rng = options.rng;
    this.#carrier = options.carrier;
    this.faults = options.faults;
  }

  /** Registers a starting process, and returns its interface for outgoing requests. */
  join(nodeId: NodeId, listener: Listener): SimPeerNetwork {
    this.#listeners.set(nodeId, listener);
    const peer = new SimPeerNetwork(this, nodeId, listener.incarnation);
    this.#peers.set(nodeId, peer);
    return peer;
  }

  /** Removes a process. Its port refuses connections, and peers see theirs break unless the link is cut. */
  leave(nodeId: NodeId): void {
    this.#listeners.delete(nodeId);
    this.#peers.get(nodeId)?.close();
    this.#peers.delete(nodeId);
    for (const connection of this.#connections) {
      if (connection.from === nodeId) this.#drop(connection);
      else if (connection.to === nodeId && this.#isOpen(nodeId, connection.from))
        this.#time.after(this.delayMs(), () => this.break(connection, true));
    }
  }

  /** Cuts one direction; counted, so that cuts may overlap. */
  cut(from: NodeId, to: NodeId): void {
    const link = `${from}>${to}`;
    this.#cuts.set(link, (this.#cuts.get(link) ?? 0) + 1);
  }

  heal(from: NodeId, to: NodeId): void {
    const link = `${from}>${to}`;
    const count = (this.#cuts.get(link) ?? 0) - 1;
    if (count > 0) this.#cuts.set(link, count);
    else this.#cuts.delete(link);
    this.#resetAfterDrops();
  }

  closePort(nodeId: NodeId, manner: "refuses" | "drops"): void {
    this.#closedPorts.set(nodeId, manner);
    if (manner === "drops") return;
    for (const connection of this.#connections) if (connection.to === nodeId) this.break(connection, true);
  }

  openPort(nodeId: NodeId): void {
    this.#closedPorts.delete(nodeId);
    this.#resetAfterDrops();
  }

  healAll(): void {
    this.#closedPorts.clear();
    this.#cuts.clear();
    this.#resetAfterDrops();
  }

  delayMs(): number {
    const { delayMs, tailPercent, tailMs } = this.faults;
    if (tailPercent > 0 && this.#rng.percent(tailPercent)) return this.#rng.between(delayMs[1], tailMs);
    return this.#rng.between(delayMs[0], delayMs[1]);
  }

  request(
    from: NodeId,
    to: NodeId,
    options: {
      connectionKind: ConnectionKind;
      request: ApiRequest;
      timeoutMs: number;
      onResult: (result: PeerResult) => void;
    },
  ): void {
    const peer = this.#peers.get(from);
    if (!peer) return;
    const { connectionKind, timeoutMs, onResult } = options;
    if (options.request.apiKey === ApiKey.Fetch) this.fetches += 1;
    const body = this.#carrier.request(options.request.apiKey, options.request.apiVersion, options.request.body);
    const request = { ...options.request, body };
    const connection = this.#connectionFor(from, to, connectionKind, peer.incarnation);
    const call: Call = { request, onResult, connection, timer: null, settled: false, sent: false, reply: null };
    call.timer = this.#time.after(timeoutMs, () =>
      this.#settle(call, { ok: false, reason: call.sent ? "timeout" : "not-sent" }),
    );
    connection.calls.push(call);
    if (connection.state === "open") this.#send(call);
  }

  /** Runs a callback asynchronously, without advancing time. */
  soon(run: () => void): void {
    this.#time.after(0, run);
  }

  /** Checks whether the peer accepts connections. */
  probe(from: NodeId, to: NodeId): void {
    const peer = this.#peers.get(from);
    if (!peer) return;
    const { incarnation } = peer;
    this.#time.after(2 * this.delayMs(), () => {
      if (this.#peers.get(from)?.incarnation !== incarnation || !this.#canConnect(from, to)) return;
      peer.emit({ type: this.#listenerOf(to) ? "connected" : "refused", nodeId: to });
    });
  }

  break(connection: Connection, notifies: boolean): void {
    if (connection.state === "broken") return;
    const wasOpen = connection.state === "open";
    connection.state = "broken";
    this.#connections.delete(connection);
    for (const call of connection.calls.splice(0))
      this.#settle(call, { ok: false, reason: call.sent ? "disconnected" : "not-sent" });
    const peer = this.#peers.get(connection.from);
    if (!wasOpen || !notifies || peer?.incarnation !== connection.fromIncarnation) return;
    peer.emit({ type: "lost", nodeId: connection.to });
    this.#time.after(1, () => this.probe(connection.from, connection.to));
  }

  /** Once a link heals, connections that lost messages are reset. */
  #resetAfterDrops(): void {
    for (const connection of this.#connections)
      if (connection.hasDropped && this.#canConnect(connection.from, connection.to))
        this.#time.after(this.#rng.between(1, 200), () => this.break(connection, true));
  }

  #drop(connection: Connection): void {
    connection.state = "broken";
    this.#connections.delete(connection);
    for (const call of connection.calls.splice(0)) {
      this.#time.cancel(call.timer);
      call.settled = true;
    }
  }

  #isOpen(from: NodeId, to: NodeId): boolean {
    return !this.#cuts.has(`${from}>${to}`);
  }

  /** Whether an attempt to connect gets a response, even if that is a refusal. */
  #canConnect(from: NodeId, to: NodeId): boolean {
    return this.#isOpen(from, to) && this.#isOpen(to, from) && this.#closedPorts.get(to) !== "drops";
  }

  #listenerOf(nodeId: NodeId): Listener | undefined {
    return this.#closedPorts.has(nodeId) ? undefined : this.#listeners.get(nodeId);
  }

  #connectionFor(from: NodeId, to: NodeId, connectionKind: ConnectionKind, fromIncarnation: number): Connection {
    if (connectionKind !== "poll")
      for (const connection of this.#connections)
        if (
          connection.from === from &&
          connection.to === to &&
          connection.connectionKind === connectionKind &&
          connection.state !== "broken"
        )
          return connection;
    const connection: Connection = {
      from,
      to,
      connectionKind,
      fromIncarnation,
      state: "opening",
      toIncarnation: -1,
      calls: [],
      requestArrivesMs: 0,
      replyArrivesMs: 0,
      hasDropped: false,
    };
    this.#connections.add(connection);
    this.#time.after(2 * this.delayMs(), () => this.#connect(connection, 0));
    return connection;
  }

  /** Completes the handshake: the connection opens or is refused, or the attempt is lost on a cut link. */
  #connect(connection: Connection, tries: number): void {
    if (connection.state !== "opening") return;
    const { from, to } = connection;
    if (!this.#canConnect(from, to)) {
      if (tries < CONNECT_TRIES) this.#time.after(CONNECT_RETRY_MS, () => this.#connect(connection, tries + 1));
      else this.break(connection, false);
      return;
    }
    const listener = this.#listenerOf(to);
    const peer = this.#peers.get(from);
    if (peer?.incarnation !== connection.fromIncarnation) return this.#drop(connection);
    if (!listener) {
      connection.state = "broken";
      this.#connections.delete(connection);
      for (const call of connection.calls.splice(0)) this.#settle(call, { ok: false, reason: "refused" });
      peer.emit({ type: "refused", nodeId: to });
      return;
    }
    connection.state = "open";
    connection.toIncarnation = listener.incarnation;
    peer.emit({ type: "connected", nodeId: to });
    for (const call of connection.calls) this.#send(call);
  }

  #send(call: Call): void {
    const { connection } = call;
    call.sent = true;
    if (this.#rng.percent(this.faults.resetPercent)) {
      this.#time.after(this.delayMs(), () => this.break(connection, true));
      return;
    }
    connection.requestArrivesMs = Math.max(connection.requestArrivesMs, this.#time.nowMs + this.delayMs());
    this.#time.after(connection.requestArrivesMs - this.#time.nowMs, () => this.#arrive(call));
  }

  #arrive(call: Call): void {
    const { connection } = call;
    if (connection.state !== "open") return;
    const { from, to } = connection;
    // Drop the message. Real TCP would keep retransmitting for longer than any timeout here.
    if (!this.#isOpen(from, to) || this.#closedPorts.has(to)) {
      connection.hasDropped = true;
      return;
    }
    const listener = this.#listeners.get(to);
    if (!listener || listener.incarnation !== connection.toIncarnation) {
      if (this.#isOpen(to, from)) this.#time.after(this.delayMs(), () => this.break(connection, true));
      return;
    }
    listener.accept(call.request, from, (body) => this.#replied(call, body));
  }

  #replied(call: Call, body: object | null | "close"): void {
    const { connection } = call;
    if (connection.state !== "open" || call.reply) return;
    if (body === "close") {
      this.#time.after(this.delayMs(), () => this.break(connection, true));
      return;
    }
    const { apiKey, apiVersion } = call.request;
    call.reply = { body: body === null ? null : this.#carrier.response(apiKey, apiVersion, body) };
    for (let head = connection.calls[0]; head?.reply; head = connection.calls[0]) {
      connection.calls.shift();
      this.#sendReply(head, head.reply.body);
    }
  }

  #sendReply(call: Call, body: unknown): void {
    const { connection } = call;
    if (this.#rng.percent(this.faults.resetPercent)) {
      this.#time.after(this.delayMs(), () => {
        this.#settle(call, { ok: false, reason: "disconnected" });
        this.break(connection, true);
      });
      return;
    }
    connection.replyArrivesMs = Math.max(connection.replyArrivesMs, this.#time.nowMs + this.delayMs());
    this.#time.after(connection.replyArrivesMs - this.#time.nowMs, () => {
      if (connection.state === "open" && this.#isOpen(connection.to, connection.from))
        this.#settle(call, { ok: true, body });
      else if (connection.state === "open") connection.hasDropped = true;
      else this.#settle(call, { ok: false, reason: "disconnected" });
      if (connection.connectionKind === "poll" && connection.calls.length === 0) this.#connections.delete(connection);
    });
  }

  #settle(call: Call, result: PeerResult): void {
    if (call.settled) return;
    call.settled = true;
    this.#time.cancel(call.timer);
    const { connection } = call;
    const at = connection.calls.indexOf(call);
    // A request that timed out after it was sent keeps its position in the response order.
    if (at >= 0 && !call.sent) connection.calls.splice(at, 1);
    if (this.#peers.get(connection.from)?.incarnation === connection.fromIncarnation) call.onResult(result);
    if (!result.ok && result.reason === "timeout" && connection.hasDropped) this.break(connection, true);
  }
}

/** One node's connections to its peers, for one lifetime of its process. */
export class SimPeerNetwork implements PeerNetwork {
  readonly incarnation: number;
  readonly #net: SimNetwork;
  readonly #nodeId: NodeId;
  #known = new Set<NodeId>();
  #listener: ((event: PeerEvent) => void) | null = null;

  constructor(net: SimNetwork, nodeId: NodeId, incarnation: number) {
    this.#net = net;
    this.#nodeId = nodeId;
    this.incarnation = incarnation;
  }

  setEndpoints(endpoints: readonly PeerEndpoint[]): void {
    this.#known = new Set(endpoints.map((endpoint) => endpoint.nodeId));
  }

  request(
    to: NodeId,
    connectionKind: ConnectionKind,
    request: ApiRequest,
    timeoutMs: number,
    onResult: (result: PeerResult) => void,
  ): void {
    if (!this.#known.has(to)) {
      this.#net.soon(() => onResult({ ok: false, reason: "not-sent" }));
      return;
    }
    this.#net.request(this.#nodeId, to, { connectionKind, request, timeoutMs, onResult });
  }

  probe(to: NodeId): void {
    if (this.#known.has(to)) this.#net.probe(this.#nodeId, to);
  }

  onPeerEvent(listener: (event: PeerEvent) => void): void {
    this.#listener = listener;
  }

  emit(event: PeerEvent): void {
    this.#listener?.(event);
  }

  close(): void {
    this.#listener = null;
  }
}
