/**
 * The engine for a Vitrine node in this process. Metadata comes from the node's image. Requests for the node itself go
 * through `submit`, and requests for other nodes through its peer network. In the gateway, whose node has no roles,
 * anonymous requests go to the brokers' client listeners instead, unless there is an authorizer. The node that serves a
 * request authorizes it for its caller.
 */
import {
  dismissDiscardsRequest,
  dismissLossesRequest,
  onBehalf,
  type ApiRequest,
  type Broker,
  type ChannelResult,
  type ConnectionKind,
  type PeerEndpoint,
  type PeerNetwork,
  type PeerResult,
  type RequestContext,
} from "@vitrine/broker";
import {
  HTTP_CLIENT_ID,
  type ActionChange,
  type ActionType,
  ANONYMOUS,
  type Logger,
  type NodeId,
  principalText,
  type Uuid,
} from "@vitrine/core";
import { configOf, internalEndpointOf, removedBrokers } from "@vitrine/metadata";
import {
  type FetchRequest,
  GATEWAY_VERSIONS,
  newestVersion,
  type ProduceRequest,
  type ProduceResponse,
  ApiKey,
} from "@vitrine/protocol/types";
import { Echoes } from "./echoes.ts";
import { embeddedHistory } from "./embedded-history.ts";
import {
  type BrokerInfo,
  type Caller,
  type CallOptions,
  type CallResult,
  type ClusterHistory,
  LocalEngine,
  type Membership,
  type MetadataPosition,
  type QuotaState,
  type RecordedDiscards,
  type RecordedLosses,
  type SharedEngine,
  type TopicInfo,
} from "@vitrine/kafka-client/engine";
import { ImageReader } from "./image-reader.ts";
import { awaitBroker, catchUp } from "./metadata-barrier.ts";
import { AuditReporter } from "./audit-reporter.ts";
import { type QuotaKind, QuotaWaits } from "./quota-waits.ts";

export interface EmbeddedEngineOptions {
  readonly broker: Broker;
  /** The network the broker itself uses. */
  readonly peers: PeerNetwork;
  /** Connections to the brokers' client listeners; absent on brokers, which use their peers. */
  readonly clients?: PeerNetwork;
  readonly nowMs: () => number;
  /** Receives the audit log entries that no controller confirmed. */
  readonly logger?: Logger;
}

const PRODUCE = 0;
const FETCH = 1;
const SHARE_FETCH = 78;
/** The requests that byte-rate quotas apply to. */
const QUOTA_KINDS: ReadonlyMap<number, QuotaKind> = new Map([
  [PRODUCE, "produce"],
  [FETCH, "fetch"],
  [SHARE_FETCH, "fetch"],
]);

const LOCAL: RequestContext = { listener: "local", connectionId: "local", remote: "local", principal: ANONYMOUS };

export function embeddedEngine(options: EmbeddedEngineOptions): SharedEngine {
  return new EmbeddedEngine(options);
}

class EmbeddedEngine extends LocalEngine implements SharedEngine {
  readonly selfId: NodeId | null;
  readonly clusterId: string;
  override readonly history: ClusterHistory;
  override readonly losses: RecordedLosses = {
    list: () => this.#reader.losses(),
    dismissalRequest: dismissLossesRequest,
  };
  override readonly discards: RecordedDiscards = {
    list: () => this.#reader.discards(),
    dismissalRequest: dismissDiscardsRequest,
  };
  override readonly auditLog = { entries: () => this.#broker.image.actions };
  override readonly membership: Membership = {
    controllerEpoch: () => this.#broker.quorumLeader.epoch,
    removedBrokers: () => removedBrokers(this.#broker.image),
    awaitBroker: (node) => awaitBroker(this, node),
    recordContact: (node) => void this.#lastContactMs.set(node, this.#options.nowMs()),
  };
  readonly #broker: Broker;
  readonly #options: EmbeddedEngineOptions;
  readonly #listeners = new Set<() => void>();
  readonly #reader: ImageReader;
  readonly #lastContactMs = new Map<NodeId, number>();
  readonly #waits = new QuotaWaits();
  readonly #echoes = new Echoes();
  readonly #audit: AuditReporter;
  /** The caller of the server's own background work. */
  readonly #internal: Caller;
  #isNotifyScheduled = false;

  constructor(options: EmbeddedEngineOptions) {
    super();
    this.#options = options;
    this.#broker = options.broker;
    this.#internal = { principal: options.broker.access.ownPrincipal };
    this.#audit = new AuditReporter(options.broker, options.logger);
    this.selfId = options.broker.config.roles.broker ? options.broker.config.nodeId : null;
    this.clusterId = options.broker.config.clusterId;
    this.history = embeddedHistory(options.broker);
    this.#reader = new ImageReader(() => options.broker.image, options.broker.config.properties);
    options.broker.onDelta(() => {
      options.clients?.setEndpoints(this.#clientEndpoints());
      this.#notify();
    });
    options.broker.onQuorumChange(() => this.#notify());
  }

  topic(name: string): TopicInfo | undefined {
    return this.#reader.topic(name);
  }

  topicById(id: Uuid): TopicInfo | undefined {
    return this.#reader.topicById(id);
  }

  topics(): Iterable<TopicInfo> {
    return this.#reader.topics();
  }

  broker(id: NodeId): BrokerInfo | undefined {
    return this.#reader.broker(id);
  }

  brokers(): readonly BrokerInfo[] {
    return this.#reader.brokers();
  }

  controllerId(): NodeId {
    return this.#broker.quorumLeader.leaderId;
  }

  hasQuorum(): boolean {
    return this.#broker.hasQuorum();
  }

  override hasCaughtUp(): boolean {
    return this.#broker.hasCaughtUp;
  }

  metadataPosition(): MetadataPosition {
    return this.#reader.metadataPosition();
  }

  onMetadata(listener: () => void): () => void {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }

  override reloadMetadata(): Promise<boolean> {
    return catchUp(this);
  }

  ages(): ReadonlyMap<NodeId, number> {
    const nowMs = this.#options.nowMs();
    const ages = new Map<NodeId, number>();
    for (const [id, lastContactMs] of this.#lastContactMs) ages.set(id, Math.max(0, nowMs - lastContactMs));
    if (this.selfId !== null) ages.set(this.selfId, 0);
    return ages;
  }

  call<Body>(apiKey: number, body: unknown, options: CallOptions, caller = this.#internal): Promise<CallResult<Body>> {
    const { signal } = options;
    if (signal?.aborted) return Promise.resolve({ ok: false, reason: "timeout" });
    // Echoed records would escape the quota.
    const onEcho = options.onEcho && this.quota("fetch", caller) === null ? options.onEcho : null;
    const echoed = apiKey === PRODUCE ? this.#echoes.beginProduce(body as ProduceRequest) : null;
    const request = onEcho ? this.#echoes.beginFetch(body as FetchRequest, onEcho) : (echoed ?? body);
    return new Promise((resolve) => {
      let open = true;
      const settle = (result: CallResult<Body>) => {
        if (!open) return;
        open = false;
        signal?.removeEventListener("abort", onAbort);
        if (onEcho) this.#echoes.endFetch(body as FetchRequest, onEcho);
        if (result.ok) this.#onResponse(apiKey, result.servedBy, result.body, caller);
        if (result.ok && echoed !== null) this.#echo(echoed, result.body as ProduceResponse, result.servedBy);
        resolve(result);
      };
      const onAbort = () => settle({ ok: false, reason: "timeout" });
      signal?.addEventListener("abort", onAbort);
      const waitMs = this.#waitMs(apiKey, options, caller);
      if (waitMs === 0) this.#route(apiKey, request, options, caller, settle);
      else if (waitMs >= options.timeoutMs) settle({ ok: false, reason: "not-sent" });
      else
        setTimeout(() => {
          if (open) this.#route(apiKey, request, options, caller, settle);
        }, waitMs);
    });
  }

  noteAction(action: ActionType, changes: readonly ActionChange[], caller = this.#internal): void {
    this.#audit.add(caller, { action, changes });
  }

  clusterSetting(name: string): string | null {
    return configOf(this.#broker.image, "broker", "").get(name) ?? null;
  }

  quota(of: QuotaKind, { principal } = this.#internal): QuotaState | null {
    const bytesPerSecond = this.#broker.clientQuota(
      of === "produce" ? "producer_byte_rate" : "consumer_byte_rate",
      HTTP_CLIENT_ID,
      principal,
    );
    if (bytesPerSecond === null) return null;
    return { bytesPerSecond, waitMs: this.#waits.longestMs(of, principalText(principal), this.#options.nowMs()) };
  }

  #onResponse(apiKey: number, node: NodeId, body: unknown, { principal }: Caller): void {
    const nowMs = this.#options.nowMs();
    // The rare probes of a standby controller would make it look silent in between.
    if (apiKey !== ApiKey.DescribeCluster) this.#lastContactMs.set(node, nowMs);
    const kind = QUOTA_KINDS.get(apiKey);
    const { throttleTimeMs = 0 } = (body ?? {}) as { throttleTimeMs?: number };
    if (kind !== undefined && throttleTimeMs > 0)
      this.#waits.record(kind, principalText(principal), node, nowMs + throttleTimeMs, nowMs);
  }

  /** A reader's error must not cost the writer its acknowledgement. */
  #echo(request: ProduceRequest, response: ProduceResponse, leader: NodeId): void {
    this.#broker.errors.run("news", "an echoed write", () => this.#echoes.endProduce(request, response, leader));
  }

  #waitMs(apiKey: number, { to }: CallOptions, caller: Caller): number {
    const kind = QUOTA_KINDS.get(apiKey);
    const node = to === "controller" ? null : to === "self" ? this.selfId : to.node;
    // A removed quota throttles nothing.
    if (kind === undefined || node === null || this.#waits.isEmpty || this.quota(kind, caller) === null) return 0;
    return this.#waits.leftMs(kind, principalText(caller.principal), node, this.#options.nowMs());
  }

  #route<Body>(
    apiKey: number,
    body: unknown,
    options: CallOptions,
    caller: Caller,
    settle: (result: CallResult<Body>) => void,
  ): void {
    const { to, timeoutMs } = options;
    const { principal } = caller;
    const request: ApiRequest = { apiKey, apiVersion: -1, clientId: HTTP_CLIENT_ID, body };
    if (to === "controller") {
      const controllerId = this.#broker.quorumLeader.leaderId;
      const onResult = (result: ChannelResult) => settle(callResult(result, controllerId));
      this.#broker.callController(apiKey, body, timeoutMs, onResult, caller);
      return;
    }
    const node = to === "self" ? this.selfId : to.node;
    if (node === null) return settle({ ok: false, reason: "not-sent" });
    if (node === this.selfId) {
      this.#broker.submit(request, { ...LOCAL, principal }, (reply) =>
        settle(
          reply === "close"
            ? { ok: false, reason: "disconnected" }
            : { ok: true, body: (reply ?? undefined) as Body, servedBy: node },
        ),
      );
      return;
    }
    const { isEnabled: hasAuthorizer } = this.#broker.access;
    // A client listener does not trust a forwarded principal, so such requests go to the peer listener.
    const isAnonymous = !hasAuthorizer && principalText(principal) === principalText(ANONYMOUS);
    const clients = isAnonymous ? this.#clientNetworkFor(node) : undefined;
    const network = clients ?? this.#options.peers;
    // A broker stops reading a throttled connection, so requests without records use another one.
    const isRecords = QUOTA_KINDS.has(apiKey) || clients === undefined;
    // A probe that timed out behind a waiting write would close that write's connection.
    const isAlone = options.longPoll || (isRecords && apiKey === ApiKey.DescribeCluster);
    const connectionKind: ConnectionKind = isAlone ? "poll" : isRecords ? "data" : "control";
    // The peer listener's newest versions include some that only brokers may send.
    const isGatewayAsPeer = this.selfId === null && clients === undefined;
    const apiVersion = options.version ?? (isGatewayAsPeer ? (newestVersion(GATEWAY_VERSIONS, apiKey) ?? -1) : -1);
    const forwarded = onBehalf({ ...request, apiVersion }, principal, hasAuthorizer);
    network.request(node, connectionKind, forwarded, timeoutMs, (result) => settle(callResult(result, node)));
  }

  /** Listeners are notified once, after the turn that changed the metadata. */
  #notify(): void {
    if (this.#isNotifyScheduled) return;
    this.#isNotifyScheduled = true;
    queueMicrotask(() => {
      this.#isNotifyScheduled = false;
      for (const listener of this.#listeners) this.#broker.errors.run("news", "a metadata listener", listener);
    });
  }

  /** undefined on brokers, for a controller, and for a broker that advertises only other addresses to clients. */
  #clientNetworkFor(node: NodeId): PeerNetwork | undefined {
    // The console, a reset and a test's own checks must work during an outage of the client ports (FO4).
    if (this.#broker.faults.hasOutage) return undefined;
    const { clients } = this.#options;
    const broker = clients && this.#broker.image.brokers.get(node);
    if (broker) return internalEndpointOf(broker) && clients;
    return this.#broker.config.voters.some(({ nodeId }) => nodeId === node) ? undefined : clients;
  }

  #clientEndpoints(): PeerEndpoint[] {
    return [...this.#broker.image.brokers.values()].flatMap((broker) => {
      const at = internalEndpointOf(broker);
      return at ? [{ nodeId: broker.id, host: at.host, port: at.port }] : [];
    });
  }
}

function callResult<Body>(result: PeerResult | ChannelResult, servedBy: NodeId): CallResult<Body> {
  return result.ok ? { ok: true, body: result.body as Body, servedBy } : { ok: false, reason: result.reason };
}
