/**
 * A few nodes in one thread under virtual time, with direct calls instead of sockets and memory instead of disks. It
 * tests the rules of individual requests; the simulator covers the rest.
 */
import { ANONYMOUS, NODE_PRINCIPAL, type NodeId, type Principal, randomUuid, seededRandom } from "@vitrine/core";
import { type DurableState, MemoryLogStore } from "@vitrine/storage/log";
import { newestVersion, PEER_ADVERTISED, recordFormat } from "@vitrine/protocol";
import {
  Broker,
  type ApiRequest,
  type BrokerConfig,
  type BrokerOptions,
  type PeerEvent,
  type PeerNetwork,
  type PeerResult,
  type RequestContext,
} from "@vitrine/broker";
import { checksInThisThread } from "../src/log/arriving-batches.ts";

/** The one-way network latency. */
const HOP_MS = 0.2;
/** The brokers' monotonic clocks at the start. On a clock at 0, a time could pass for a duration. */
const MONOTONIC_START_MS = 3_600_000;

interface Timer {
  readonly atMs: number;
  readonly run: () => void;
}

interface Node {
  readonly broker: Broker;
  readonly store: MemoryLogStore;
  readonly network: PeerNetwork;
  peerListener: (event: PeerEvent) => void;
  alive: boolean;
  frozen?: boolean;
}

interface SmallClusterOptions {
  readonly ephemeral?: boolean;
  readonly isEstablished?: boolean;
  readonly voters?: readonly NodeId[];
  readonly tailBytesMax?: number;
  readonly clockOriginMs?: number;
  readonly slices?: Pick<BrokerOptions, "changesPerTurn" | "metadataRecordsPerTurn" | "conditionKeysMax">;
  readonly racks?: Readonly<Record<NodeId, string>>;
  readonly scramKeys?: BrokerOptions["scramKeys"];
  readonly compileTopicRegex?: BrokerOptions["compileTopicRegex"];
}

export class SmallCluster {
  readonly fatalErrors = new Map<NodeId, string>();
  readonly nodes = new Map<NodeId, Node>();
  readonly logger: string[] = [];
  nowMs = 0;
  /** How far the wall clocks are set ahead. */
  wallErrorMs = 0;
  /** The same for single nodes. */
  readonly clockErrorsMs = new Map<NodeId, number>();
  /** The nodes to which requests time out, while their own requests succeed. */
  readonly silentPorts = new Set<NodeId>();
  /** The same, but requests are refused. */
  readonly closedPorts = new Set<NodeId>();
  readonly replacedInstallations = new Set<NodeId>();
  /** How long the asynchronous validation of a compressed batch takes. It spans many turns. */
  checkMs = 1;
  /** The principal of the requests that `call` and `send` submit. */
  principal: Principal = ANONYMOUS;
  #timers: Timer[] = [];
  #seq = 0;
  readonly #waiting = new Set<{ from: NodeId; to: NodeId; end: (result: PeerResult) => void }>();
  readonly #properties: ReadonlyMap<string, string>;
  readonly #scramKeys: BrokerOptions["scramKeys"];
  readonly #compileTopicRegex: BrokerOptions["compileTopicRegex"];
  readonly #storeOptions: { readonly tailBytesMax?: number };
  readonly #slices: SmallClusterOptions["slices"];
  readonly #clockOriginMs: number | undefined;
  readonly #ephemeral: boolean;
  readonly #isEstablished: boolean;
  readonly #voters: BrokerConfig["voters"];
  readonly #racks: Readonly<Record<NodeId, string>>;

  constructor(
    properties: Readonly<Record<string, string>> = {},
    {
      voters = [1, 2, 3],
      racks = {},
      ephemeral = false,
      isEstablished = false,
      slices,
      scramKeys,
      compileTopicRegex,
      clockOriginMs,
      ...storeOptions
    }: SmallClusterOptions = {},
  ) {
    this.#scramKeys = scramKeys;
    this.#compileTopicRegex = compileTopicRegex;
    this.#storeOptions = storeOptions;
    this.#clockOriginMs = clockOriginMs;
    this.#voters = voters.map((nodeId) => ({ nodeId, host: "node", port: 9190 + nodeId }));
    this.#racks = racks;
    this.#ephemeral = ephemeral;
    this.#isEstablished = isEstablished;
    this.#slices = slices;
    this.#properties = new Map(
      Object.entries({
        "default.replication.factor": "3",
        "min.insync.replicas": "2",
        "broker.session.timeout.ms": "3000",
        "broker.heartbeat.interval.ms": "250",
        ...properties,
      }),
    );
    for (const { nodeId } of this.#voters) this.#start(nodeId, { broker: true, controller: true });
    this.until(() => [...this.nodes.values()].every(({ broker }) => broker.isReady), "every node to be ready");
  }

  /** The time on a correct wall clock. */
  get wallMs(): number {
    return 1_700_000_000_000 + Math.floor(this.nowMs);
  }

  broker(id: NodeId): Broker {
    return this.nodes.get(id)!.broker;
  }

  get controllerId(): NodeId {
    return [...this.nodes].find(([, node]) => node.alive && node.broker.isActiveController)?.[0] ?? -1;
  }

  /** Runs virtual time until the condition holds; throws when it does not within ten seconds. */
  until(condition: () => boolean, what: string): void {
    const endMs = this.nowMs + 10_000;
    while (!condition()) {
      const next = this.#next();
      if (!next || next.atMs > endMs) throw new Error(`in vain: ${what}\n${this.logger.slice(-20).join("\n")}`);
      this.nowMs = Math.max(this.nowMs, next.atMs);
      next.run();
    }
  }

  /** Lets virtual time pass. */
  pass(ms: number): void {
    const endMs = this.nowMs + ms;
    for (let next = this.#peek(); next && next.atMs <= endMs; next = this.#peek()) {
      this.#next();
      this.nowMs = Math.max(this.nowMs, next.atMs);
      next.run();
    }
    this.nowMs = endMs;
  }

  /** Sends a client's request and waits for the reply. */
  call<Body>(
    to: NodeId,
    apiKey: number,
    body: unknown,
    apiVersion: number,
    listener: RequestContext["listener"] = "client",
  ): Body | "close" | null {
    const response = this.send<Body>(to, apiKey, body, apiVersion, listener);
    this.until(() => response.done, `an answer to request ${apiKey}`);
    return response.body;
  }

  /** Like `call`, but does not wait. */
  send<Body>(
    to: NodeId,
    apiKey: number,
    body: unknown,
    apiVersion: number,
    listener: RequestContext["listener"] = "client",
    clientId = "test",
  ) {
    const response: { done: boolean; body: Body | "close" | null; count: number; muteMs: number } = {
      done: false,
      body: null,
      count: 0,
      muteMs: 0,
    };
    this.broker(to).submit(
      { apiKey, apiVersion, clientId, body },
      { listener, connectionId: "1", remote: "test", principal: this.principal },
      (reply, muteMs = 0) => {
        response.muteMs = muteMs;
        response.done = true;
        response.count += 1;
        response.body = reply as Body | "close" | null;
      },
    );
    return response;
  }

  /** The process is gone: connections break, new ones are refused. */
  kill(id: NodeId): void {
    const node = this.nodes.get(id)!;
    node.alive = false;
    for (const waiting of this.#waiting) if (waiting.to === id) waiting.end({ ok: false, reason: "disconnected" });
    for (const [other, { peerListener }] of this.nodes)
      if (other !== id) this.#at(HOP_MS, () => peerListener({ type: "refused", nodeId: id }), other);
  }

  /** The process stops running, but its connections stay open: requests to it time out, and probes report nothing. */
  freeze(id: NodeId): void {
    Object.assign(this.nodes.get(id)!, { alive: false, frozen: true });
  }

  restart(id: NodeId, options: { readonly wiped?: boolean; readonly disk?: DurableState } = {}): void {
    const node = this.nodes.get(id)!;
    this.#start(id, node.broker.config.roles, options.wiped ? undefined : (options.disk ?? node.store.disk.crash()));
  }

  /** Starts a broker that does not vote. */
  addBroker(id: NodeId): void {
    this.#start(id, { broker: true, controller: false });
    this.until(() => this.broker(id).isReady, `broker ${id} to be ready`);
  }

  /** Starts a node without roles, like the gateway. */
  addObserver(id: NodeId): void {
    this.#start(id, { broker: false, controller: false });
  }

  #start(id: NodeId, roles: BrokerConfig["roles"], disk?: DurableState): void {
    const random = seededRandom(id * 7919 + this.#seq);
    const store = new MemoryLogStore(disk ?? randomUuid(random), {
      format: recordFormat,
      ...this.#storeOptions,
      auto: (run) => this.#at(0.05, run, id),
    });
    // Only real directories record them.
    if (disk && "earlierIncarnations" in disk) Object.assign(store, { earlierIncarnations: disk.earlierIncarnations });
    const network: PeerNetwork = {
      setEndpoints() {},
      onPeerEvent: (listener) => this.#at(0, () => (this.nodes.get(id)!.peerListener = listener), id),
      probe: (to) =>
        this.#at(
          HOP_MS,
          () => {
            const node = this.nodes.get(to);
            if (!node?.frozen)
              this.nodes.get(id)!.peerListener({ type: node?.alive ? "connected" : "refused", nodeId: to });
          },
          id,
        ),
      request: (to, _connectionKind, request, timeoutMs, onResult) =>
        this.#request(id, to, request, timeoutMs, (result) => {
          // A response must not wake a process that has been replaced, which would then run beside its successor.
          if (this.nodes.get(id)!.store === store) onResult(result);
        }),
    };
    let wakeUp = 0;
    const broker = new Broker({
      config: {
        nodeId: id,
        clusterId: "test",
        roles,
        voters: this.#voters,
        advertised: {
          clients: [{ name: "CLIENT", host: "node", port: 9090 + id }],
          peer: { host: "node", port: 9190 + id },
          http: null,
        },
        rack: this.#racks[id] ?? null,
        incarnationId: randomUuid(random),
        ephemeral: this.#ephemeral,
        isEstablished: this.#isEstablished,
        properties: this.#properties,
      },
      clock: {
        nowMs: () => MONOTONIC_START_MS + this.nowMs,
        wallMs: () => this.wallMs + this.wallErrorMs + (this.clockErrorsMs.get(id) ?? 0),
        originMs: this.#clockOriginMs,
      },
      random,
      store,
      ...this.#slices,
      canLoadCode: () => !this.replacedInstallations.has(id),
      batchChecks: checksInThisThread((run) => this.#at(this.checkMs, run, id)),
      ...(this.#scramKeys && { scramKeys: this.#scramKeys }),
      ...(this.#compileTopicRegex && { compileTopicRegex: this.#compileTopicRegex }),
      scheduler: {
        soon: (run) => this.#at(0.01, run, id),
        wakeAt: (deadlineMs, run) => {
          const mine = ++wakeUp;
          if (deadlineMs === null) return;
          this.#at(Math.max(0, deadlineMs - MONOTONIC_START_MS - this.nowMs), () => mine === wakeUp && run(), id);
        },
      },
      network,
      logger: (level, message) => void this.logger.push(`${this.nowMs.toFixed(2)} [${id}] ${level} ${message}`),
      onFatal: (reason) => {
        this.fatalErrors.set(id, reason);
        throw new Error(`node ${id}: ${reason}`);
      },
    });
    this.nodes.set(id, { broker, store, network, peerListener: () => {}, alive: true });
    broker.start();
  }

  #request(
    from: NodeId,
    to: NodeId,
    request: ApiRequest,
    timeoutMs: number,
    onResult: (result: PeerResult) => void,
  ): void {
    const waiting = {
      from,
      to,
      end: (result: PeerResult) => {
        if (this.#waiting.delete(waiting)) this.#at(HOP_MS, () => onResult(result), from);
      },
    };
    this.#waiting.add(waiting);
    if (Buffer.byteLength(request.clientId ?? "") > 0x7fff) return waiting.end({ ok: false, reason: "not-sent" });
    this.#at(timeoutMs, () => waiting.end({ ok: false, reason: "timeout" }), from);
    this.#at(HOP_MS, () => {
      const node = this.nodes.get(to);
      if (node?.frozen || this.silentPorts.has(to)) return;
      if (!node?.alive || this.closedPorts.has(to)) return waiting.end({ ok: false, reason: "refused" });
      node.broker.submit(
        {
          ...request,
          apiVersion: request.apiVersion < 0 ? newestVersion(PEER_ADVERTISED, request.apiKey)! : request.apiVersion,
        },
        { listener: "peer", connectionId: "peer", remote: "peer", principal: NODE_PRINCIPAL },
        (body) => waiting.end(body === "close" ? { ok: false, reason: "disconnected" } : { ok: true, body }),
      );
    });
  }

  /** Runs later, unless its node has been killed or restarted by then. */
  #at(inMs: number, run: () => void, owner?: NodeId): void {
    const life = owner === undefined ? null : this.nodes.get(owner);
    const isMine = () => owner === undefined || life === undefined || (this.nodes.get(owner) === life && life!.alive);
    const timer = { atMs: this.nowMs + inMs, run: () => isMine() && run() };
    this.#seq++;
    // Latest first. Most timers are due soon, so they are inserted near the end.
    this.#timers.splice(this.#timers.findLastIndex(({ atMs }) => atMs > timer.atMs) + 1, 0, timer);
  }

  #peek(): Timer | undefined {
    return this.#timers.at(-1);
  }

  #next(): Timer | undefined {
    return this.#timers.pop();
  }
}
