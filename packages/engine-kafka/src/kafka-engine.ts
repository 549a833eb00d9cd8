/**
 * The engine over brokers that are not ours: metadata is asked for again and again, requests go to the brokers' listeners of clients, at the newest
 * version that both sides know. Nothing is installed there, and nothing is assumed that only one implementation of the protocol has.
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
  /** Resolves once the cluster has told of itself. */
  readonly attached: Promise<void>;
  /** Ends every connection. */
  close(): void;
}

const ASK_MS = 5_000;
/** With TLS and the exchange of credentials, maybe from far away; as Kafka's own clients have it (`socket.connection.setup.timeout.ms`). */
const CONNECT_MS = 10_000;
/** Between two looks at the metadata. */
const LOOK_EVERY_MS = 1_000;
/** The same while somebody waits for a change. */
const LOOK_SOON_MS = 50;
/** A look may take so much of the brokers' and our time: a tenth. */
const REST_PER_WORK = 9;
const CONFIGS_EVERY_MS = 10_000;
const NO_BROKER = "who listens there serves no clients, as the port of a controller does";

/** Resolves once the cluster has told of itself; rejects with a sentence where nobody answers, or nobody believes us. */
export async function openKafkaEngine(options: KafkaEngineOptions): Promise<KafkaEngine> {
  const engine = new PolledEngine(options);
  if (await engine.begin()) return engine;
  engine.close();
  throw new Error(engine.outage()?.reason);
}

/** The same for a cluster that may be down now: it is there as soon as it answers. */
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
  /** Who told of the cluster last. */
  #tellerId: NodeId | null = null;
  #addresses = "";
  readonly #controller = new ControllerWatch();
  readonly #attached = Promise.withResolvers<void>();
  /** Since when nobody answers; null: somebody does. */
  #silentSinceMs: number | null = Date.now();
  #configsReadMs = Number.NEGATIVE_INFINITY;
  /** Why no connection came about; for the sentence when none does. */
  #lastTrouble = "";
  /** Of this look, spent on answers that came: nobody works while a broker is silent. */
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

  /** The first look; others follow by themselves. False where nobody answered. */
  async begin(): Promise<boolean> {
    this.#connectTo([]);
    await this.#lookNow();
    return this.#silentSinceMs === null;
  }

  outage(): Outage | null {
    if (this.#silentSinceMs === null) return null;
    const asked = this.#options.bootstrap.map(({ host, port }) => `${host}:${port}`).join(", ");
    const why = this.#lastTrouble === "" ? "" : `: ${this.#lastTrouble}`;
    return { sinceMs: this.#silentSinceMs, reason: `no broker answers at ${asked}${why}` };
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

  /** Not a place in the cluster's own log, which clients are not told, but how much has changed since we look. */
  metadataPosition(): MetadataPosition {
    return { offset: Offset(this.#picture.changes), epoch: this.#controller.epoch };
  }

  /** Whoever begins to listen may be waiting for a change: the next look comes soon. */
  onMetadata(listener: () => void): () => void {
    this.#listeners.add(listener);
    this.#lookSoon();
    return () => this.#listeners.delete(listener);
  }

  /** Apache Kafka keeps no log of who did what. */
  actions(): readonly Action[] {
    return [];
  }

  noteAction(): void {}

  /** What was set for all brokers is told to clients only where Kafka knows the setting: the name and colour of a cluster are not among them. */
  clusterSetting(name: string): string | null {
    const { label } = this.#options;
    if (name === CLUSTER_NAME) return label?.name ?? null;
    return name === CLUSTER_COLOUR ? (label?.colour ?? null) : null;
  }

  /** Brokers hold back by themselves whoever is over a quota; how much is left is not told. */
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

  /** Brokers pass on what is for the controller (KIP-590); where they do not, the controller is a broker. */
  #anyBroker(): NodeId | null {
    const controller = this.#picture.brokers.get(this.#controller.id);
    if (controller !== undefined && !controller.fenced) return controller.id;
    const living = this.brokers().find(({ fenced }) => !fenced);
    return living?.id ?? null;
  }

  // ---- looking -----------------------------------------------------------------------------------------------------------------------

  /** The first broker that answers; after those that are known the addresses of the start, because all may have moved. */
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

  /** One look at everything. False where nobody answered. */
  async #look(): Promise<boolean> {
    const told = await this.#ask(ApiKey.Metadata, newMetadataRequest({ topics: null, allowAutoTopicCreation: false }));
    if (told === null) return false;
    const cluster = await this.#ask(ApiKey.DescribeCluster, newDescribeClusterRequest({ includeFencedBrokers: true }));
    this.#clusterId = told.clusterId ?? this.#clusterId;
    this.#connectTo(told.brokers.map(({ nodeId, host, port }) => ({ nodeId, host, port })));
    const isNewController = await this.#controller.look(told.controllerId, (body) =>
      this.#ask(ApiKey.DescribeQuorum, body),
    );
    // Before a topic is shown: else each would seem to have been changed a moment after it was made.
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
    // A connection to each, so that an end is noticed at once.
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
    // While nobody answers, nobody waits for a change either.
    const isSoon = this.#lookAgain && this.#silentSinceMs === null;
    // One slow look is a broker that was busy, two are a large cluster.
    const restMs = Math.min(this.#workMs, this.#workBeforeMs) * REST_PER_WORK;
    this.#schedule(Math.max(isSoon ? LOOK_SOON_MS : LOOK_EVERY_MS, restMs));
  }

  #announce(): void {
    for (const listener of this.#listeners) this.#options.errors.run("news", "a follower of the metadata", listener);
  }
}

/** Ids that no broker has. */
function bootstrapId(index: number): NodeId {
  return -1_000 - index;
}
