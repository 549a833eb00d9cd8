/**
 * The engine for external brokers. It caches their metadata and sends requests to their client listeners. It installs
 * nothing on the brokers and relies only on the standard protocol.
 */
import {
  type ActionChange,
  type ActionType,
  CLUSTER_COLOUR,
  CLUSTER_NAME,
  ContainedErrors,
  type NodeId,
  Offset,
  type Uuid,
  VERSION,
} from "@vitrine/core";
import type {
  BrokerInfo,
  Caller,
  CallOptions,
  CallResult,
  Engine,
  MetadataPosition,
  Outage,
  QuotaState,
  TopicInfo,
} from "@vitrine/kafka-client/engine";
import { TcpPeerNetwork } from "@vitrine/kafka-connections";
import {
  ApiKey,
  type ApiKeyNumber,
  GATEWAY_VERSIONS,
  type MetadataResponse,
  type RequestOf,
  type ResponseOf,
} from "@vitrine/protocol/types";
import { AuditReports, withActor } from "./audit-reports.ts";
import { inPreferredOrder } from "./broker-order.ts";
import { BrokerRequests } from "./broker-requests.ts";
import { describeConnectionError } from "./connection-errors.ts";
import type { KafkaEngineOptions } from "./engine-options.ts";
import { isBlankMetadata } from "./metadata-cache.ts";
import { MetadataRefresher, type TimedResponse } from "./metadata-refresher.ts";
import { ServedVersions } from "./served-versions.ts";

export interface KafkaEngine extends Engine {
  /** Resolves when the first metadata has arrived. */
  readonly attached: Promise<void>;
  /** Closes all connections. */
  close(): void;
}

const METADATA_TIMEOUT_MS = 5_000;
/** Includes TLS and SASL. Same as the default of `socket.connection.setup.timeout.ms` in Kafka's clients. */
const CONNECT_MS = 10_000;
const NO_BROKER = "this listener does not accept client requests and may belong to a controller; use a broker address";

/** Resolves with the first metadata. Rejects if no broker is reachable, authentication fails or `signal` fires. */
export async function openKafkaEngine(options: KafkaEngineOptions, signal?: AbortSignal): Promise<KafkaEngine> {
  const engine = new AttachedEngine(options);
  const aborted = Promise.withResolvers<unknown>();
  signal?.addEventListener("abort", aborted.resolve);
  await Promise.race([engine.start(), aborted.promise]);
  signal?.removeEventListener("abort", aborted.resolve);
  if (engine.outage() === null) return engine;
  engine.close();
  throw new Error(engine.outage()?.reason);
}

/** Returns at once, for a cluster that may be down. The engine attaches as soon as a broker responds. */
export function awaitKafkaEngine(options: KafkaEngineOptions): KafkaEngine {
  const engine = new AttachedEngine(options);
  void engine.start();
  return engine;
}

/**
 * An engine without metadata that never connects, for callers without credentials. It reports `reason` as its outage.
 */
export function closedKafkaEngine(options: KafkaEngineOptions, reason: string): KafkaEngine {
  const engine = new AttachedEngine(options);
  const outage = { sinceMs: Date.now(), reason };
  engine.close();
  return Object.assign(engine, { outage: () => outage });
}

class AttachedEngine implements KafkaEngine {
  readonly selfId = null;
  readonly kind = "attached";
  readonly visibility = undefined;
  readonly extensions: Engine["extensions"] = new Set();
  readonly history = null;
  readonly losses = null;
  readonly discards = null;
  readonly auditLog = null;
  readonly membership = null;
  readonly cache = { wasHidden: (topicId: Uuid) => this.#metadata.hidden.has(topicId) };
  readonly connections = {
    hasOwnLogin: false,
    close: (node: NodeId, name: string) => this.#network.closeConnection(node, `named:${name}`),
  };
  readonly isReadOnly: boolean;
  readonly #options: KafkaEngineOptions;
  readonly #errors: ContainedErrors;
  readonly #network: TcpPeerNetwork;
  readonly #requests: BrokerRequests;
  readonly #metadata: MetadataRefresher;
  readonly #audit: AuditReports | null;
  readonly #listeners = new Set<() => void>();
  readonly #lastContactMs = new Map<NodeId, number>();
  /** The broker that last returned metadata. */
  #lastSourceId: NodeId | null = null;
  #addresses = "";
  readonly #attached = Promise.withResolvers<void>();
  /** When the current outage began; null if a broker responds. */
  #outageSinceMs: number | null = Date.now();
  /** False from the start of an outage until the next response. A refresh may succeed with earlier ones. */
  #hasResponded = false;
  /** The last connection error, for the outage message. */
  #lastError = "";
  #isClosed = false;

  constructor(options: KafkaEngineOptions) {
    const { auth = null, tls = null, logger = () => {}, tracksCluster = false } = options;
    const { software = { name: "vitrine", version: VERSION }, clientId = software.name } = options;
    this.#options = options;
    this.#errors = options.errors ?? new ContainedErrors({ nowMs: () => performance.now(), logger });
    this.#audit = options.reportsActions === true ? new AuditReports(this, logger) : null;
    this.isReadOnly = options.readOnly === true;
    this.#network = new TcpPeerNetwork({
      clientId,
      auth,
      tls,
      software,
      advertised: GATEWAY_VERSIONS,
      connectTimeoutMs: CONNECT_MS,
      logger,
      onConnectionError: (error) => {
        this.#lastError = describeConnectionError(error, { auth, tls: typeof tls === "function" ? tls() : tls });
      },
    });
    const versions = new ServedVersions(this.#network);
    this.#requests = new BrokerRequests({
      engine: this,
      clientId,
      network: this.#network,
      versions,
      onResponse: (node) => this.#lastContactMs.set(node, performance.now()),
    });
    this.#metadata = new MetadataRefresher({
      tracksCluster,
      request: (apiKey, body) => this.#requestAnyBroker(apiKey, body),
      onBrokers: (brokers) => this.#connectTo(brokers),
      onChange: () => this.#notify(),
      onRefreshed: (succeeded) => this.#onRefreshed(succeeded),
    });
    this.#network.onPeerEvent(({ type, nodeId }) => {
      const hasChanged = type !== "lost" && this.#metadata.cache.setReachable(nodeId, type === "connected");
      if (hasChanged && this.#liveBrokers().length === 0) this.#beginOutage();
      if (type !== "connected") {
        versions.forget(nodeId);
        this.refreshMetadata(null, hasChanged ? "first" : "retry");
      }
      if (hasChanged) this.#notify();
    });
  }

  get clusterId(): string {
    return this.#metadata.clusterId;
  }

  get attached(): Promise<void> {
    return this.#attached.promise;
  }

  /** Resolves after the first refresh, whether or not a broker responded. */
  start(): Promise<void> {
    this.#connectTo([]);
    return this.#metadata.start();
  }

  outage(): Outage | null {
    if (this.#outageSinceMs === null) return null;
    const servers = this.#options.bootstrap.map(({ host, port }) => `${host}:${port}`).join(", ");
    const reason = this.#lastError === "" ? "" : `: ${this.#lastError}`;
    return { sinceMs: this.#outageSinceMs, reason: `no broker is reachable at ${servers}${reason}` };
  }

  topic(name: string): TopicInfo | undefined {
    return this.#metadata.topic(name);
  }

  topicById(id: Uuid): TopicInfo | undefined {
    return this.#metadata.cache.topicById(id);
  }

  topics(): Iterable<TopicInfo> {
    return this.#metadata.topics();
  }

  broker(id: NodeId): BrokerInfo | undefined {
    return this.#metadata.cache.brokers.get(id);
  }

  brokers(): readonly BrokerInfo[] {
    return [...this.#metadata.cache.brokers.values()].toSorted((a, b) => a.id - b.id);
  }

  controllerId(): NodeId {
    return this.#metadata.controller.id;
  }

  /** A client does not watch the quorum (MD11). */
  hasQuorum(): boolean {
    if (this.#options.tracksCluster !== true) return true;
    return this.#metadata.controller.state() !== "lost" && !(this.isQuorumUnknown() && this.outage() !== null);
  }

  isQuorumUnknown(): boolean {
    return this.#options.tracksCluster === true && this.#metadata.controller.state() === "unknown";
  }

  hasCaughtUp(): boolean {
    return true;
  }

  /** Clients cannot see the metadata log offset, so this counts the changes seen since attaching. */
  metadataPosition(): MetadataPosition {
    return { offset: Offset(this.#metadata.cache.changes), epoch: this.#metadata.controller.epoch };
  }

  onMetadata(listener: () => void): () => void {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }

  refreshMetadata(topics: readonly string[] | null, attempt: "first" | "retry"): void {
    this.#metadata.request(topics, attempt);
  }

  reloadMetadata(topics: readonly string[] | null): Promise<boolean> {
    return this.#metadata.reload(topics);
  }

  async loadTopics(names: readonly string[] | null): Promise<boolean> {
    await this.#metadata.load(names);
    return this.#options.tracksCluster === true || this.#outageSinceMs === null;
  }

  noteAction(action: ActionType, changes: readonly ActionChange[], caller?: Caller): void {
    if (caller?.actor !== undefined) this.#audit?.add(caller.actor, action, changes);
  }

  /** Apache Kafka has no configs for a cluster's name and colour, so they come from the command line. */
  clusterSetting(name: string): string | null {
    const { label } = this.#options;
    if (name === CLUSTER_NAME) return label?.name ?? null;
    return name === CLUSTER_COLOUR ? (label?.colour ?? null) : null;
  }

  /** The brokers throttle clients themselves and do not report the remaining quota. */
  quota(): QuotaState | null {
    return null;
  }

  ages(): ReadonlyMap<NodeId, number> {
    const nowMs = performance.now();
    return new Map([...this.#lastContactMs].map(([id, lastContactMs]) => [id, Math.max(0, nowMs - lastContactMs)]));
  }

  async call<Body>(apiKey: number, body: unknown, options: CallOptions, caller?: Caller): Promise<CallResult<Body>> {
    if (caller !== undefined) this.#options.onCallerRequest?.();
    const { to, signal } = options;
    const node = to === "controller" ? this.#controllerProxy() : to === "self" ? null : to.node;
    if (node === null) return { ok: false, reason: to === "controller" ? "no-controller" : "not-sent" };
    if (signal?.aborted === true) return { ok: false, reason: "timeout" };
    const request = this.#audit && to === "controller" && caller?.actor ? withActor(body, caller.actor) : body;
    const sent = this.#requests.send<Body>(node, apiKey, request, options).then((result) => {
      this.#metadata.observe(apiKey, body, result);
      return result;
    });
    if (signal === undefined) return sent;
    const aborted = Promise.withResolvers<CallResult<Body>>();
    const onAbort = () => aborted.resolve({ ok: false, reason: "timeout" });
    signal.addEventListener("abort", onAbort);
    try {
      return await Promise.race([sent, aborted.promise]);
    } finally {
      signal.removeEventListener("abort", onAbort);
    }
  }

  close(): void {
    this.#isClosed = true;
    this.#audit?.close();
    this.#metadata.close();
    this.#network.close();
  }

  #liveBrokers(): readonly NodeId[] {
    return this.brokers().flatMap(({ id, fenced }) => (fenced ? [] : [id]));
  }

  /** KRaft brokers forward controller requests (KIP-590). With ZooKeeper, the controller is itself a broker. */
  #controllerProxy(): NodeId | null {
    const live = this.#liveBrokers();
    return live.find((id) => id === this.#metadata.controllerHint) ?? live[0] ?? null;
  }

  /** Tries the known brokers, then the bootstrap servers, because all brokers may have moved. */
  async #requestAnyBroker<K extends ApiKeyNumber>(apiKey: K, body: RequestOf<K>): Promise<TimedResponse<K> | null> {
    const known = inPreferredOrder(this.#liveBrokers(), {
      lastSourceId: this.#lastSourceId,
      lastContactMs: this.#lastContactMs,
    });
    for (const node of [...known, ...this.#options.bootstrap.map((_, index) => bootstrapId(index))]) {
      const startedMs = performance.now();
      const options = { to: { node }, timeoutMs: METADATA_TIMEOUT_MS };
      const result = await this.#requests.send<ResponseOf<K>>(node, apiKey, body, options);
      if (result.ok && isBlankMetadata(apiKey, result.body)) continue;
      if (result.ok) {
        this.#hasResponded = true;
        if (apiKey !== ApiKey.DescribeQuorum) this.#lastSourceId = node;
        return { body: result.body, elapsedMs: performance.now() - startedMs };
      }
      if (result.reason === "unserved") this.#lastError = NO_BROKER;
      if (this.#isClosed) return null;
    }
    return null;
  }

  #connectTo(listed: MetadataResponse["brokers"]): void {
    const brokers = listed.map(({ nodeId, host, port }) => ({ nodeId, host, port }));
    const bootstrap = this.#options.bootstrap.map((address, index) => ({ nodeId: bootstrapId(index), ...address }));
    const addresses = JSON.stringify(brokers.toSorted((a, b) => a.nodeId - b.nodeId));
    if (addresses !== this.#addresses || brokers.length === 0) this.#network.setEndpoints([...brokers, ...bootstrap]);
    this.#addresses = addresses;
    // Keep a connection to each broker, so that a failure is noticed at once.
    for (const { nodeId } of brokers) this.#network.probe(nodeId);
  }

  #beginOutage(): void {
    if (this.#outageSinceMs !== null) return;
    this.#outageSinceMs = Date.now();
    this.#hasResponded = false;
  }

  #onRefreshed(succeeded: boolean): void {
    if (succeeded && this.#hasResponded) {
      this.#outageSinceMs = null;
      this.#lastError = "";
      this.#attached.resolve();
    } else this.#beginOutage();
  }

  #notify(): void {
    for (const listener of this.#listeners) this.#errors.run("news", "a metadata listener", listener);
  }
}

/** A node id for a bootstrap server, which cannot collide with a broker's. */
function bootstrapId(index: number): NodeId {
  return -1_000 - index;
}
