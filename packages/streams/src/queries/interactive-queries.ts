/** The query methods of `KafkaStreams`, and its query server. */
import {
  type HostInfo,
  InvalidStateStoreError,
  type KeyQueryMetadata,
  type Queryable,
  type QueryableStoreType,
  type QueryOptions,
  type QueryServerConfig,
  type StreamsMetadata,
} from "../api/queries.ts";
import type { StreamPartitioner } from "../api/record.ts";
import type { ValueAndTimestamp } from "../api/stores.ts";
import { checkedDuration } from "../api/windows.ts";
import type { TopologyPlan } from "../core/plan.ts";
import { taskIdOf } from "../group/assignment/task-layout.ts";
import type { BinaryString } from "../serdes/binary-string.ts";
import { TypedKeyValueStore } from "../stores/key-value-store.ts";
import { MemoryStorage } from "../stores/memory-storage.ts";
import type { SegmentedStore } from "../stores/segmented-store.ts";
import { TypedVersionedStore } from "../stores/versioned-store.ts";
import { openStore, type Page } from "./partition-query.ts";
import { QueryClient } from "./query-client.ts";
import { checkServerConfig, parseEndpoint, type QueryRequest } from "./query-protocol.ts";
import { type QueryHost, QueryRouter, type QueryTarget } from "./query-router.ts";
import { type QueryServer, startQueryServer } from "./query-server.ts";
import {
  queryableKeyValueStore,
  queryableSessionStore,
  queryableVersionedStore,
  queryableWindowStore,
} from "./queryable-stores.ts";
import { StoreReader } from "./store-reader.ts";

function emptyStore<K>({ store }: QueryTarget) {
  type Typed = TypedKeyValueStore<K, unknown> | TypedVersionedStore<K, unknown> | SegmentedStore<K, unknown>;
  return openStore(store, new MemoryStorage()) as Typed;
}

export class InteractiveQueries {
  readonly #config: QueryServerConfig;
  readonly #address: HostInfo | null;
  readonly #host: () => QueryHost | null;
  readonly #client: QueryClient;
  readonly #router: QueryRouter;
  #server: QueryServer | null = null;

  /** `host` returns null while the instance is starting, and throws an `InvalidStateStoreError` unless it runs. */
  constructor(plan: TopologyPlan, config: QueryServerConfig, host: () => QueryHost | null) {
    this.#config = config;
    this.#address = checkServerConfig(config);
    this.#host = host;
    this.#client = new QueryClient(config);
    this.#router = new QueryRouter(plan, this.#client, host);
  }

  /** Returns the endpoint to advertise, or null without `applicationServer`. */
  async listen(): Promise<string | null> {
    if (this.#address === null) return null;
    this.#server = await startQueryServer(this.#address, this.#config, (request) => this.#serve(request));
    return this.#server.endpoint;
  }

  async close(): Promise<void> {
    this.#server?.close();
    await this.#client.close();
  }

  store<K, S>(name: string, type: QueryableStoreType<K, S>, options: QueryOptions<K> = {}): Queryable<S> {
    const target = this.#router.target(name);
    const { kind } = target.store.definition;
    if (options.timeoutMs !== undefined) checkedDuration("the query timeout", options.timeoutMs, 1);
    if (kind !== type.kind)
      throw new InvalidStateStoreError(`store ${name} is a ${kind} store; query it with that type, not ${type.kind}`);
    const store = emptyStore<K>(target);
    const reader = new StoreReader(this.#router, target, store.keys, options);
    if (store instanceof TypedVersionedStore) return queryableVersionedStore(store, reader) as Queryable<S>;
    const { values } = store;
    if (type.isTimestamped && !values.isTimestamped)
      throw new InvalidStateStoreError(`store ${name} has no timestamps; query it as a plain ${kind} store`);
    const decode = (bytes: BinaryString) => {
      const value = values.decode(bytes);
      return values.isTimestamped && !type.isTimestamped ? (value as ValueAndTimestamp<unknown>).value : value;
    };
    if (store instanceof TypedKeyValueStore) return queryableKeyValueStore(store, reader, decode) as Queryable<S>;
    if (kind === "window") return queryableWindowStore(store, reader, decode) as Queryable<S>;
    return queryableSessionStore(store, reader, decode) as Queryable<S>;
  }

  metadataForAllStreamsClients(): StreamsMetadata[] {
    const host = this.#host();
    if (host === null) return [];
    const tasksOf = (ids: readonly string[]) => ids.flatMap((id) => host.layout.tasks.get(id) ?? []);
    const storesOf = (ids: readonly string[], includesGlobal: boolean) => {
      const subtopologies = new Set(tasksOf(ids).map(({ subtopology }) => subtopology.id));
      return this.#router.targets
        .filter(({ subtopology, isGlobal }) => (isGlobal ? includesGlobal : subtopologies.has(subtopology.id)))
        .map(({ store }) => store.definition.name);
    };
    return host.instances.map(({ processId, endpoint, activeTasks, standbyTasks }) => ({
      processId,
      hostInfo: parseEndpoint(endpoint),
      stateStoreNames: storesOf(activeTasks, true),
      topicPartitions: tasksOf(activeTasks).flatMap(({ inputs }) => inputs),
      standbyStateStoreNames: storesOf(standbyTasks, false),
      standbyTopicPartitions: tasksOf(standbyTasks).flatMap(({ inputs }) => inputs),
    }));
  }

  queryMetadataForKey<K>(name: string, key: K, partitioner?: StreamPartitioner<K, null>): KeyQueryMetadata {
    const target = this.#router.target(name);
    if (target.isGlobal)
      return { partition: -1, activeHost: parseEndpoint(this.#server?.endpoint ?? null), standbyHosts: [] };
    const options = partitioner === undefined ? {} : { partitioner };
    const partition = new StoreReader(this.#router, target, emptyStore<K>(target).keys, options).partitionOf(key);
    const taskId = taskIdOf(target.subtopology.id, partition);
    const hostsOf = (role: "activeTasks" | "standbyTasks") =>
      this.#router.host().instances.flatMap((one) => (one[role].includes(taskId) && parseEndpoint(one.endpoint)) || []);
    return { partition, activeHost: hostsOf("activeTasks")[0] ?? null, standbyHosts: hostsOf("standbyTasks") };
  }

  #serve(request: QueryRequest): Page {
    try {
      this.#host();
    } catch {
      // Its tasks are about to move, so the caller retries.
      throw new InvalidStateStoreError("the instance is closing", true);
    }
    return this.#router.serve(request);
  }
}
