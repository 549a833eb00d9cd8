/** Keeps the metadata cache current: reports events to the refresh schedule, and runs the refreshes that it decides. */
import { isInternalTopic, type NodeId } from "@vitrine/core";
import type { CallResult, TopicInfo } from "@vitrine/kafka-client/engine";
import {
  ApiKey,
  type ApiKeyNumber,
  type DescribeClusterResponse,
  type MetadataResponse,
  newDescribeClusterRequest,
  newMetadataRequest,
  newMetadataRequestMetadataRequestTopic,
  type RequestOf,
  type ResponseOf,
} from "@vitrine/protocol/types";
import { ControllerWatch } from "./controller-watch.ts";
import { HiddenTopics } from "./hidden-topics.ts";
import { MetadataCache } from "./metadata-cache.ts";
import { readConfigs } from "./read-configs.ts";
import { type Refresh, RefreshSchedule } from "./refresh-schedule.ts";
import { changedTopics, isLeaderRequest, requestedTopics, staleTopics } from "./refresh-triggers.ts";

/** How long a refresh waits for DescribeQuorum (MD14). */
const QUORUM_WAIT_MS = 250;
const FIRST_QUORUM_WAIT_MS = 5_000;

export interface TimedResponse<K extends ApiKeyNumber> {
  readonly body: ResponseOf<K>;
  readonly elapsedMs: number;
}

interface Parts {
  readonly tracksCluster: boolean;
  /** Returns null if no broker responds. */
  request<K extends ApiKeyNumber>(apiKey: K, body: RequestOf<K>): Promise<TimedResponse<K> | null>;
  onBrokers(brokers: MetadataResponse["brokers"]): void;
  onChange(): void;
  onRefreshed(succeeded: boolean): void;
}

export class MetadataRefresher {
  readonly hidden = new HiddenTopics();
  readonly cache = new MetadataCache((topicId) => this.hidden.has(topicId));
  readonly controller = new ControllerWatch();
  clusterId = "";
  readonly #parts: Parts;
  readonly #schedule: RefreshSchedule;
  /** The last DescribeCluster response, and the brokers that Metadata listed at that time. */
  #described: { readonly cluster: DescribeClusterResponse | null; readonly brokerIds: string } | null = null;
  #timer: NodeJS.Timeout | undefined;
  #timerDueMs = Number.POSITIVE_INFINITY;
  #reportedControllerId: NodeId = -1;
  #workMs = 0;
  #refreshed = Promise.withResolvers<void>();
  #isDescribingQuorum = false;
  #isClosed = false;

  constructor(parts: Parts) {
    this.#parts = parts;
    this.#schedule = new RefreshSchedule(parts.tracksCluster);
  }

  /** The preferred node for controller requests. Metadata names the controller with ZooKeeper, or else any broker. */
  get controllerHint(): NodeId {
    return this.#parts.tracksCluster ? this.controller.id : this.#reportedControllerId;
  }

  /** Runs the first refresh. Later ones follow the schedule. */
  start(): Promise<void> {
    return this.#run();
  }

  close(): void {
    this.#isClosed = true;
    clearTimeout(this.#timer);
    this.#refreshed.resolve();
  }

  topic(name: string): TopicInfo | undefined {
    this.#use(name);
    return this.cache.topics.get(name);
  }

  topics(): Iterable<TopicInfo> {
    if (this.#schedule.isTracked(null)) this.#use(null);
    return this.cache.topics.values();
  }

  async load(names: readonly string[] | null): Promise<void> {
    const keys = names ?? [null];
    for (const key of keys) this.#use(key);
    while (!this.#isClosed && keys.some((key) => this.#schedule.isLoading(key))) await this.#refreshed.promise;
  }

  /** Returns false if no broker responded (MD18). */
  async reload(names: readonly string[] | null): Promise<boolean> {
    // A refresh in flight may have read its response before this call.
    if (!this.#isClosed && this.#schedule.isRefreshing) await this.#refreshed.promise;
    for (const key of names ?? [null]) this.#schedule.reload(key, performance.now());
    if (!(names ?? [null]).some((key) => this.#schedule.isLoading(key))) return true;
    this.#setTimer();
    // The next refresh covers every key that is loading. Waiting for more would let later callers extend this wait.
    if (!this.#isClosed) await this.#refreshed.promise;
    return !this.#isClosed && !this.#schedule.hasFailed;
  }

  request(topics: readonly string[] | null, attempt: "first" | "retry"): void {
    if (topics?.length === 0) return;
    for (const key of topics ?? [null]) this.#schedule.request(key, attempt, performance.now());
    this.#setTimer();
  }

  /** Requests the refreshes that the result of a caller's request calls for (MD4). */
  observe(apiKey: number, body: unknown, result: CallResult<unknown>): void {
    const isToLeader = isLeaderRequest(apiKey);
    if (!result.ok) {
      if (result.reason !== "unserved") this.request(isToLeader ? requestedTopics(body) : null, "retry");
    } else if (isToLeader) this.request(staleTopics(result.body), "retry");
    else {
      const changed = changedTopics(apiKey, body);
      if (apiKey === ApiKey.IncrementalAlterConfigs)
        for (const key of changed ?? [null]) this.#schedule.configsAltered(key, performance.now());
      this.request(changed, "first");
    }
  }

  #use(key: string | null): void {
    if (this.#schedule.use(key, performance.now())) this.#setTimer();
  }

  #setTimer(): void {
    const dueMs = this.#schedule.dueMs();
    if (this.#isClosed || dueMs >= this.#timerDueMs) return;
    clearTimeout(this.#timer);
    this.#timerDueMs = dueMs;
    // Not unref'd: in an outage no socket is open, and the process must not exit while a caller awaits `load`.
    this.#timer = setTimeout(() => void this.#run(), Math.max(0, dueMs - performance.now()));
  }

  async #run(): Promise<void> {
    this.#timerDueMs = Number.POSITIVE_INFINITY;
    this.#workMs = 0;
    const refresh = this.#schedule.begin(performance.now());
    const succeeded = await this.#refresh(refresh);
    if (succeeded && refresh.isFull) this.#untrackIdle();
    this.#schedule.end(succeeded, this.#workMs, performance.now());
    this.#parts.onRefreshed(succeeded);
    this.#refreshed.resolve();
    this.#refreshed = Promise.withResolvers();
    this.#setTimer();
  }

  /** Returns false if no broker responded. */
  async #refresh({ isFull, topics, configs }: Refresh): Promise<boolean> {
    const mayCreate = topics?.some((name) => isInternalTopic(name) && !this.cache.topics.has(name)) === true;
    const names = mayCreate ? null : topics;
    const startMs = performance.now();
    const response = await this.#requestMetadata(names);
    this.controller.noteMetadata(response && performance.now() - startMs);
    if (response === null) return false;
    this.clusterId = response.clusterId ?? this.clusterId;
    this.#reportedControllerId = response.controllerId;
    const cluster = await this.#describeCluster(response, isFull);
    this.#parts.onBrokers(response.brokers);
    const isNewController = isFull && this.#parts.tracksCluster && (await this.#refreshController(response));
    // Configs are read before a topic is published, or a new topic would appear to be reconfigured after its creation.
    const unknown = new Set(this.cache.unknownConfigs(response));
    const hasNewConfigs = await this.#readConfigs([...unknown]);
    await this.#checkHidden(names, response);
    const hasChanged = this.cache.applyMetadata(response, cluster, names === null ? "all" : "named");
    if (hasChanged || hasNewConfigs || isNewController) this.#parts.onChange();
    const old = (configs ?? [...this.cache.topics.keys()]).filter((name) => !unknown.has(name));
    if (await this.#readConfigs(old)) this.#parts.onChange();
    for (const { name, partitions } of response.topics)
      if (name !== null && this.#schedule.isTracked(name) && partitions.some(({ leaderId }) => leaderId === -1))
        this.#schedule.request(name, "retry", performance.now());
    return true;
  }

  /** Returns true if the controller changed. A response that arrives after the wait notifies the listeners itself. */
  async #refreshController({ controllerId }: MetadataResponse): Promise<boolean> {
    if (this.#isDescribingQuorum) return false;
    this.#isDescribingQuorum = true;
    const late = Promise.withResolvers<null>();
    const timer = setTimeout(late.resolve, this.controller.id === -1 ? FIRST_QUORUM_WAIT_MS : QUORUM_WAIT_MS, null);
    const refreshing = this.controller
      .refresh(controllerId, async (body) => (await this.#parts.request(ApiKey.DescribeQuorum, body))?.body ?? null)
      .finally(() => {
        this.#isDescribingQuorum = false;
        clearTimeout(timer);
      });
    const isNew = await Promise.race([refreshing, late.promise]);
    if (isNew === null) void refreshing.then((hasChanged) => hasChanged && !this.#isClosed && this.#parts.onChange());
    return isNew === true;
  }

  /** A listing that only replaces a request by name (MD12) yields just the tracked topics. */
  async #requestMetadata(names: readonly string[] | null): Promise<MetadataResponse | null> {
    const topics = names?.map((name) => newMetadataRequestMetadataRequestTopic({ name })) ?? null;
    const response = await this.#send(ApiKey.Metadata, newMetadataRequest({ topics, allowAutoTopicCreation: false }));
    if (response === null || this.#schedule.isTracked(null)) return response;
    return { ...response, topics: response.topics.filter(({ name }) => this.#schedule.isTracked(name)) };
  }

  /** Only DescribeCluster lists fenced brokers, which count when a client chooses a replication factor (MD11). */
  async #describeCluster({ brokers }: MetadataResponse, isFull: boolean): Promise<DescribeClusterResponse | null> {
    const brokerIds = String(brokers.map(({ nodeId }) => nodeId).toSorted((a, b) => a - b));
    if (this.#described?.brokerIds !== brokerIds || (isFull && this.#parts.tracksCluster)) {
      const request = newDescribeClusterRequest({ includeFencedBrokers: true });
      this.#described = { cluster: await this.#send(ApiKey.DescribeCluster, request), brokerIds };
    }
    return this.#described.cluster;
  }

  /** The response to a request by name already has the errors that distinguish hidden topics from deleted ones. */
  #checkHidden(names: readonly string[] | null, response: MetadataResponse): Promise<void> {
    const { topics } = this.cache;
    if (names === null)
      return this.hidden.check(topics.values(), response, (body) => this.#send(ApiKey.Metadata, body));
    const cached = names.flatMap((name) => topics.get(name) ?? []);
    return this.hidden.check(cached, response, () => Promise.resolve(response));
  }

  /** Returns true if a published topic changed. */
  async #readConfigs(topics: readonly string[]): Promise<boolean> {
    let hasChanged = false;
    for await (const [name, config] of readConfigs(topics, (body) => this.#send(ApiKey.DescribeConfigs, body)))
      hasChanged = this.cache.applyConfig(name, config) || hasChanged;
    return hasChanged;
  }

  /** A listener that still waits for a topic looks it up again when it is called, which keeps it tracked (MD10). */
  #untrackIdle(): void {
    const idle = () => this.#schedule.idle((name) => this.cache.topics.has(name), performance.now());
    if (idle().length === 0) return;
    this.#parts.onChange();
    for (const key of idle()) this.#schedule.untrack(key);
    if (!this.#schedule.isTracked(null)) this.cache.retain((name) => this.#schedule.isTracked(name));
  }

  async #send<K extends ApiKeyNumber>(apiKey: K, body: RequestOf<K>): Promise<ResponseOf<K> | null> {
    const response = await this.#parts.request(apiKey, body);
    this.#workMs += response?.elapsedMs ?? 0;
    return response?.body ?? null;
  }
}
