/** Interactive queries: reading an application's committed state, whichever instance has it. */
import { StreamsError } from "./errors.ts";
import type { StreamPartitioner } from "./record.ts";
import type {
  Entries,
  ReadOnlyKeyValueStore,
  ReadOnlySessionStore,
  ReadOnlyWindowStore,
  ValueAndTimestamp,
  VersionedKeyValueStore,
} from "./stores.ts";

/** A store cannot be queried. */
export class InvalidStateStoreError extends StreamsError {
  override name = "InvalidStateStoreError";
  /** True if the query timed out, for example during a rebalance or a restore. */
  readonly isRetriable: boolean;

  constructor(message: string, isRetriable = false) {
    super(message);
    this.isRetriable = isRetriable;
  }
}

/** The methods of store `S`, with promises instead of values and asynchronous iterators instead of iterators. */
export type Queryable<S> = {
  readonly [Name in keyof S]: S[Name] extends (...parameters: infer Parameters) => infer Result
    ? (
        ...parameters: Parameters
      ) => [Result] extends [Entries<infer K, infer V>] ? AsyncIterableIterator<[key: K, value: V]> : Promise<Result>
    : never;
};

export interface QueryableStoreType<K, S> {
  readonly kind: "key-value" | "versioned" | "window" | "session";
  readonly isTimestamped: boolean;
  /** Never set. It carries the types to `store`. */
  readonly types?: readonly [K, S];
}

function storeType<K, S>(kind: QueryableStoreType<K, S>["kind"], isTimestamped = false): QueryableStoreType<K, S> {
  return { kind, isTimestamped };
}

/** The type arguments must be those of the store's serdes. A timestamped store can also be read as a plain one. */
export const QueryableStoreTypes = {
  keyValueStore: <K = string, V = unknown>() => storeType<K, ReadOnlyKeyValueStore<K, V>>("key-value"),
  timestampedKeyValueStore: <K = string, V = unknown>() =>
    storeType<K, ReadOnlyKeyValueStore<K, ValueAndTimestamp<V>>>("key-value", true),
  versionedKeyValueStore: <K = string, V = unknown>() =>
    storeType<K, Pick<VersionedKeyValueStore<K, V>, "get">>("versioned"),
  windowStore: <K = string, V = unknown>() => storeType<K, ReadOnlyWindowStore<K, V>>("window"),
  timestampedWindowStore: <K = string, V = unknown>() =>
    storeType<K, ReadOnlyWindowStore<K, ValueAndTimestamp<V>>>("window", true),
  sessionStore: <K = string, V = unknown>() => storeType<K, ReadOnlySessionStore<K, V>>("session"),
};

export interface QueryOptions<K> {
  /** For a lookup, or for each page of a scan, including retries. Default: 10 s. */
  readonly timeoutMs?: number;
  /** If a partition's active task is unavailable, reads a standby or restoring task, which may be behind. */
  readonly staleStores?: boolean;
  /** Needed if the store's input topic is not partitioned by the murmur2 hash of the key. */
  readonly partitioner?: StreamPartitioner<K, null>;
  /** Reads only this partition. */
  readonly partition?: number;
}

/** All instances of an application need the same secret, and all or none must use TLS. */
export interface QueryServerConfig {
  /** The `host:port` at which this instance serves queries to the others. Port 0 picks a free one. Default: none. */
  readonly applicationServer?: string;
  /** The address to listen on, such as `0.0.0.0` in a container. Default: the host of `applicationServer`. */
  readonly applicationServerListenHost?: string;
  /** At least 16 characters. Required unless the server listens on a loopback address. */
  readonly applicationServerSecret?: string;
  /** PEM data. `cert` and `key` are this instance's; `ca` verifies the others' and defaults to Node's authorities. */
  readonly applicationServerTls?: {
    readonly cert?: string | Uint8Array;
    readonly key?: string | Uint8Array;
    readonly ca?: string | Uint8Array;
  };
}

export interface HostInfo {
  readonly host: string;
  readonly port: number;
}

/** An instance as of the last rebalance. */
export interface StreamsMetadata {
  readonly processId: string;
  /** Null without `applicationServer`. */
  readonly hostInfo: HostInfo | null;
  readonly stateStoreNames: readonly string[];
  readonly topicPartitions: readonly { readonly topic: string; readonly partition: number }[];
  readonly standbyStateStoreNames: readonly string[];
  readonly standbyTopicPartitions: StreamsMetadata["topicPartitions"];
}

export interface KeyQueryMetadata {
  /** -1 for a global store, which every instance has. */
  readonly partition: number;
  /** Null while the task is moving, or if its instance has no `applicationServer`. */
  readonly activeHost: HostInfo | null;
  readonly standbyHosts: readonly HostInfo[];
}
