/**
 * The engine for external brokers. It polls metadata and sends requests to the brokers' client listeners. It installs
 * nothing on the brokers and relies only on the standard protocol.
 */
import { type Action, CLUSTER_COLOUR, CLUSTER_NAME, type NodeId, Offset, type Uuid } from "@vitrine/core";
import type {
  BrokerInfo,
  CallOptions,
  CallResult,
  Engine,
  MetadataPosition,
  Outage,
  QuotaState,
  TopicInfo,
} from "@vitrine/engine";
import { TcpPeerNetwork } from "@vitrine/kafka-connections";
import {
  ApiKey,
  type ApiKeyNumber,
  GATEWAY_SPEAKS,
  newDescribeClusterRequest,
  newMetadataRequest,
  type RequestOf,
  type ResponseOf,
} from "@vitrine/protocol/types";
import { inAskingOrder } from "./asking-order.ts";
import { BrokerRequests, CLIENT_ID } from "./broker-requests.ts";
import { ClusterPicture, isBlankMetadata } from "./cluster-picture.ts";
import { ControllerWatch } from "./controller-watch.ts";
import type { KafkaEngineOptions } from "./engine-options.ts";
import { HiddenTopics } from "./hidden-topics.ts";
import { CHANGES_METADATA } from "./metadata-changes.ts";
import { readConfigs } from "./read-configs.ts";
import { ServedVersions } from "./served-versions.ts";
import { whyNoConnection } from "./why-no-connection.ts";

export interface KafkaEngine extends Engine {
  outage(): Outage | null;
  /** Resolves when the first metadata has arrived. */
  readonly attached: Promise<void>;
  /** Closes all connections. */
  close(): void;
}

const ASK_MS = 5_000;
/** Includes TLS and SASL. Same as the default of `socket.connection.setup.timeout.ms` in Kafka's clients. */
const CONNECT_MS = 10_000;
/** The metadata poll interval. */
const LOOK_EVERY_MS = 1_000;
/** The poll interval while a caller waits for a change. */
const LOOK_SOON_MS = 50;
/** Polling may take at most a tenth of the time. */
const REST_PER_WORK = 9;
const CONFIGS_EVERY_MS = 10_000;
const NO_BROKER = "this listener does not accept client requests and may belong to a controller; use a broker address";

/** Resolves when the first metadata has arrived. Rejects if no broker is reachable or authentication fails. */
export async function openKafkaEngine(options: KafkaEngineOptions): Promise<KafkaEngine> {
  const engine = new PolledEngine(options);
  if (await engine.begin()) return engine;
  engine.close();
  throw new Error(engine.outage()?.reason);
}

/** Returns at once, for a cluster that may be down. The engine attaches as soon as a broker responds. */
export function awaitKafkaEngine(options: KafkaEngineOptions): KafkaEngine {
  const engine = new PolledEngine(options);
  void engine.begin();
  return engine;
}

class PolledEngine implements KafkaEngine {
  readonly selfId = null;
  readonly isAttached = true;
  readonly isReadOnly: boolean;
  #clusterId = "";
  readonly #options: KafkaEngineOptions;
  readonly #network: TcpPeerNetwork;
  readonly #versions: ServedVersions;
  readonly #requests: BrokerRequests;
  readonly #picture = new ClusterPicture((topicId) => this.#hidden.has(topicId));
  readonly #hidden = new HiddenTopics();
  readonly #listeners = new Set<() => void>();
  readonly #heardMs = new Map<NodeId, number>();
  /** The broker that last returned metadata. */
  #tellerId: NodeId | null = null;
  #addresses = "";
  readonly #controller = new ControllerWatch();
  readonly #attached = Promise.withResolvers<void>();
  /** When the current outage began; null if a broker responds. */
  #silentSinceMs: number | null = Date.now();
  #configsReadMs = Number.NEGATIVE_INFINITY;
  /** The last connection error, for the outage message. */
  #lastTrouble = "";
  /** Time that this poll spent on successful requests. Waiting for a silent broker is not load. */
  #workMs = 0;
  #workBeforeMs = 0;
  #timer: NodeJS.Timeout | null = null;
  #dueMs = 0;
  #isLooking = false;
  #lookAgain = false;
  #isClosed = false;

  constructor(options: KafkaEngineOptions) {
    this.#options = options;
    this.isReadOnly = options.readOnly === true;
    this.#network = new TcpPeerNetwork({
      clientId: CLIENT_ID,
      auth: options.auth,
      tls: options.tls,
      software: options.software,
      advertised: GATEWAY_SPEAKS,
      connectTimeoutMs: CONNECT_MS,
      logger: options.logger,
      onTrouble: (trouble) => (this.#lastTrouble = whyNoConnection(trouble, options)),
    });
    this.#versions = new ServedVersions(this.#network);
    this.#requests = new BrokerRequests({
      engine: this,
      network: this.#network,
      versions: this.#versions,
      onResponse: (node, apiKey) => this.#onResponse(node, apiKey),
    });
    this.#network.onPeerEvent(({ type, nodeId }) => {
      if (type !== "connected") this.#versions.forget(nodeId);
      const isNews = type !== "lost" && this.#picture.setReachable(nodeId, type === "connected");
      if (isNews && this.brokers().every(({ fenced }) => fenced)) this.#silentSinceMs ??= Date.now();
      if (isNews) this.#announce();
      if (type !== "connected") this.#lookSoon();
    });
  }

  get clusterId(): string {
    return this.#clusterId;
  }

  get attached(): Promise<void> {
    return this.#attached.promise;
  }

  /** Runs the first poll and schedules the next. Returns false if no broker responded. */
  async begin(): Promise<boolean> {
    this.#connectTo([]);
    await this.#lookNow();
    return this.#silentSinceMs === null;
  }

  outage(): Outage | null {
    if (this.#silentSinceMs === null) return null;
    const asked = this.#options.bootstrap.map(({ host, port }) => `${host}:${port}`).join(", ");
    const why = this.#lastTrouble === "" ? "" : `: ${this.#lastTrouble}`;
    return { sinceMs: this.#silentSinceMs, reason: `no broker is reachable at ${asked}${why}` };
  }

  topic(name: string): TopicInfo | undefined {
    return this.#picture.topics.get(name);
  }

  topicById(id: Uuid): TopicInfo | undefined {
    return this.#picture.topicById(id);
  }

  topics(): Iterable<TopicInfo> {
    return this.#picture.topics.values();
  }

  wasHidden(topicId: Uuid): boolean {
    return this.#hidden.has(topicId);
  }

  broker(id: NodeId): BrokerInfo | undefined {
    return this.#picture.brokers.get(id);
  }

  brokers(): readonly BrokerInfo[] {
    return [...this.#picture.brokers.values()].toSorted((a, b) => a.id - b.id);
  }

  controllerId(): NodeId {
    return this.#controller.id;
  }

  hasQuorum(): boolean {
    return this.#controller.hasQuorum();
  }

  /** Clients cannot see the metadata log offset, so this counts the changes seen since attaching. */
  metadataPosition(): MetadataPosition {
    return { offset: Offset(this.#picture.changes), epoch: this.#controller.epoch };
  }

  /** A new listener may be waiting for a change, so the next poll comes early. */
  onMetadata(listener: () => void): () => void {
    this.#listeners.add(listener);
    this.#lookSoon();
    return () => this.#listeners.delete(listener);
  }

  /** Apache Kafka has no audit log that clients can read. */
  actions(): readonly Action[] {
    return [];
  }

  noteAction(): void {}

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
    return new Map([...this.#heardMs].map(([id, heardMs]) => [id, Math.max(0, nowMs - heardMs)]));
  }

  async call<Body>(apiKey: number, body: unknown, options: CallOptions): Promise<CallResult<Body>> {
    const { to, signal } = options;
    const node = to === "controller" ? this.#anyBroker() : to === "self" ? null : to.node;
    if (node === null) return { ok: false, reason: to === "controller" ? "no-controller" : "not-sent" };
    if (signal === undefined) return this.#requests.send(node, apiKey, body, options);
    if (signal.aborted) return { ok: false, reason: "timeout" };
    const aborted = Promise.withResolvers<CallResult<Body>>();
    const onAbort = () => aborted.resolve({ ok: false, reason: "timeout" });
    signal.addEventListener("abort", onAbort);
    try {
      return await Promise.race([this.#requests.send<Body>(node, apiKey, body, options), aborted.promise]);
    } finally {
      signal.removeEventListener("abort", onAbort);
    }
  }

  close(): void {
    this.#isClosed = true;
    if (this.#timer !== null) clearTimeout(this.#timer);
    this.#network.close();
  }

  #onResponse(node: NodeId, apiKey: number): void {
    this.#heardMs.set(node, performance.now());
    if (!CHANGES_METADATA.has(apiKey)) return;
    this.#configsReadMs = Number.NEGATIVE_INFINITY;
    this.#lookSoon();
  }

  /** KRaft brokers forward controller requests (KIP-590). With ZooKeeper, the controller is itself a broker. */
  #anyBroker(): NodeId | null {
    const controller = this.#picture.brokers.get(this.#controller.id);
    if (controller !== undefined && !controller.fenced) return controller.id;
    const living = this.brokers().find(({ fenced }) => !fenced);
    return living?.id ?? null;
  }

  /** Tries the known brokers, then the bootstrap servers, because all brokers may have moved. */
  async #ask<K extends ApiKeyNumber>(apiKey: K, body: RequestOf<K>): Promise<ResponseOf<K> | null> {
    const living = this.brokers().filter(({ fenced }) => !fenced);
    const known = inAskingOrder(
      living.map(({ id }) => id),
      { tellerId: this.#tellerId, heardMs: this.#heardMs },
    );
    for (const node of [...known, ...this.#options.bootstrap.map((_, index) => bootstrapId(index))]) {
      const startedMs = performance.now();
      const result = await this.#requests.send<ResponseOf<K>>(node, apiKey, body, { to: { node }, timeoutMs: ASK_MS });
      if (result.ok && isBlankMetadata(apiKey, result.body)) continue;
      if (result.ok) {
        this.#workMs += performance.now() - startedMs;
        this.#tellerId = node;
        return result.body;
      }
      if (result.reason === "unserved") this.#lastTrouble = NO_BROKER;
      if (this.#isClosed) return null;
    }
    return null;
  }

  /** Polls all metadata once. Returns false if no broker responded. */
  async #look(): Promise<boolean> {
    const told = await this.#ask(ApiKey.Metadata, newMetadataRequest({ topics: null, allowAutoTopicCreation: false }));
    if (told === null) return false;
    const cluster = await this.#ask(ApiKey.DescribeCluster, newDescribeClusterRequest({ includeFencedBrokers: true }));
    this.#clusterId = told.clusterId ?? this.#clusterId;
    this.#connectTo(told.brokers.map(({ nodeId, host, port }) => ({ nodeId, host, port })));
    const isNewController = await this.#controller.look(told.controllerId, (body) =>
      this.#ask(ApiKey.DescribeQuorum, body),
    );
    // Before a topic is published, or every new topic would appear to be reconfigured right after its creation.
    await this.#readConfigs(this.#picture.unknownConfigs(told));
    await this.#hidden.look(this.topics(), told, (body) => this.#ask(ApiKey.Metadata, body));
    const hasChanged = this.#picture.takeMetadata(told, cluster);
    const nowMs = performance.now();
    if (nowMs - this.#configsReadMs >= CONFIGS_EVERY_MS) {
      this.#configsReadMs = nowMs;
      if (await this.#readConfigs([...this.#picture.topics.keys()])) this.#announce();
    }
    if (hasChanged || isNewController) this.#announce();
    return true;
  }

  async #readConfigs(topics: readonly string[]): Promise<boolean> {
    let hasChanged = false;
    const describe = (body: RequestOf<typeof ApiKey.DescribeConfigs>) => this.#ask(ApiKey.DescribeConfigs, body);
    for await (const [name, config] of readConfigs(topics, describe))
      hasChanged = this.#picture.takeConfig(name, config) || hasChanged;
    return hasChanged;
  }

  #connectTo(brokers: readonly { readonly nodeId: NodeId; readonly host: string; readonly port: number }[]): void {
    const bootstrap = this.#options.bootstrap.map((address, index) => ({ nodeId: bootstrapId(index), ...address }));
    const addresses = JSON.stringify(brokers.toSorted((a, b) => a.nodeId - b.nodeId));
    if (addresses !== this.#addresses || brokers.length === 0) this.#network.setEndpoints([...brokers, ...bootstrap]);
    this.#addresses = addresses;
    // Keep a connection to each broker, so that a failure is noticed at once.
    for (const { nodeId } of brokers) this.#network.probe(nodeId);
  }

  #lookSoon(): void {
    if (this.#isLooking) this.#lookAgain = true;
    else if (this.#timer !== null) this.#schedule(LOOK_SOON_MS);
  }

  #schedule(afterMs: number): void {
    if (this.#isClosed) return;
    const dueMs = performance.now() + afterMs;
    if (this.#timer !== null) {
      if (this.#dueMs <= dueMs) return;
      clearTimeout(this.#timer);
    }
    this.#dueMs = dueMs;
    this.#timer = setTimeout(() => void this.#lookNow(), afterMs);
    this.#timer.unref();
  }

  async #lookNow(): Promise<void> {
    this.#timer = null;
    this.#isLooking = true;
    this.#lookAgain = false;
    this.#workBeforeMs = this.#workMs;
    this.#workMs = 0;
    if (await this.#look()) {
      this.#silentSinceMs = null;
      this.#lastTrouble = "";
      this.#attached.resolve();
    } else this.#silentSinceMs ??= Date.now();
    this.#isLooking = false;
    // During an outage there is no change to wait for.
    const isSoon = this.#lookAgain && this.#silentSinceMs === null;
    // One slow poll means a busy broker; two mean a large cluster.
    const restMs = Math.min(this.#workMs, this.#workBeforeMs) * REST_PER_WORK;
    this.#schedule(Math.max(isSoon ? LOOK_SOON_MS : LOOK_EVERY_MS, restMs));
  }

  #announce(): void {
    for (const listener of this.#listeners) this.#options.errors.run("news", "a metadata listener", listener);
  }
}

/** Ids that no broker has. */
function bootstrapId(index: number): NodeId {
  return -1_000 - index;
}
