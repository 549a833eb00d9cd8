/**
 * The public types of the browser client. These declarations are published as they are, so this file has no imports.
 */

/** A consumed record. `Value` is the value type that the caller expects; it is not checked at run time. */
export interface ConsumerRecord<Value = unknown> {
  readonly topic: string;
  readonly partition: number;
  readonly offset: number;
  /** Milliseconds since 1970. */
  readonly timestampMs: number;
  /** Null if the record has no key. A binary key is base64-encoded; see `keyBase64`. */
  readonly key: string | null;
  readonly keyBase64: boolean;
  readonly headers: readonly (readonly [name: string, value: string | null])[];
  /**
   * JSON is parsed, and an integer beyond 2^53 is a bigint. Other text is a string, and binary data is base64 (see
   * `encoding`). Null for a tombstone.
   */
  readonly value: Value;
  /** The value exactly as stored, or as decoded with its schema. */
  readonly text: string | null;
  readonly encoding: "json" | "text" | "base64";
  /** The `subject` of the page token that wrote the record. No page can forge it. Absent for other records. */
  readonly sender?: string;
  /** If the key has a schema. Stores use `key`. */
  readonly decodedKey?: unknown;
  /** Why the value or key could not be decoded, and is delivered as stored. */
  readonly schemaError?: string;
  /** Pass it as `ifMatch` to write only while this is the latest record of its key. */
  readonly version?: string;
}

/** A record to produce. */
export interface ProducerRecord {
  /** Records with the same key go to the same partition and stay in order. */
  readonly key?: string | null;
  /**
   * A `Uint8Array` or `ArrayBuffer` is sent as bytes, and anything else as JSON. Null is a tombstone, which deletes the
   * key in a compacted topic. A value that JSON would lose, such as a Blob, a Map or NaN, is rejected.
   */
  readonly value: unknown;
  readonly headers?: Readonly<Record<string, string>>;
  readonly partition?: number;
  /** Milliseconds since 1970. Defaults to the time the server receives the record. */
  readonly timestampMs?: number;
  /** Writes only if the key has this `version`, and else fails with status 412. The call must have no other record. */
  readonly ifMatch?: string;
  /** Like `ifMatch`, for a key that has no value. It is the same as `ifMatch: "absent"`. */
  readonly ifNoneMatch?: "*";
}

/** The offsets of the produced records in one partition. */
export interface ProducedRange {
  readonly partition: number;
  readonly firstOffset: number;
  readonly lastOffset: number;
  /** Set if the call had one record with a key. */
  readonly version?: string;
}

/** An error description (RFC 9457). A failed call rejects with an error that has it as `problem`. */
export interface Problem {
  readonly type: string;
  readonly title: string;
  /** The HTTP status, or 0 if there was no response. */
  readonly status: number;
  /** What failed and how to fix it. */
  readonly detail: string;
  /** A further remedy, such as the command that grants a permission. */
  readonly hint?: string;
  /** The same request may succeed later. */
  readonly retriable: boolean;
  /** Whether a failed write was stored. Repeating it is safe only after `none`. */
  readonly side_effects?: "none" | "possible" | "applied";
  /** With status 412: the key's version, or null if it has no value. */
  readonly current_version?: string | null;
}

/** A range of offsets whose records will not be delivered. */
export interface Gap {
  readonly topic: string;
  readonly partition: number;
  readonly from: number;
  readonly to: number;
  /**
   * `retention`: the records were deleted before they were read. `truncated` or `topic_recreated`: discard the records
   * already received from offset `to` onwards. `not_searched`: the search for the last matching records ended at its
   * limit, and `history()` can continue it. `granted`: the token has gained keys, whose records in this range were
   * skipped; `history()` can read them.
   */
  readonly reason: string;
}

/**
 * Receives records, in order per partition. They count as processed when the callback returns or its promise resolves;
 * the next batch is delivered only then.
 */
export type OnRecords<Value> = (records: readonly ConsumerRecord<Value>[], batch: Batch) => void | Promise<void>;

export interface Batch {
  /** The topic's position after these records, for a later `from`. Null in a consumer group. */
  readonly cursor: string | null;
}

/** The server applies it. An unknown field, or a filter whose fields are all undefined, is an error. */
export interface RecordFilter {
  readonly key?: string;
  readonly keyPrefix?: string;
}

/** Where a subscription started in a topic. */
export interface Start {
  readonly topic: string;
  /** Pass it to `history()` as `before`. */
  readonly cursor: string;
  /** False if the subscription gets every record that the topic has for it. */
  readonly hasEarlier: boolean;
}

export interface DecodeOptions {
  /** `auto` (default) decodes with the topic's schema, and `schema` also with those of other subjects. */
  readonly valueFormat?: "auto" | "schema" | undefined;
}

export interface HistoryOptions extends DecodeOptions {
  readonly filter?: RecordFilter | undefined;
  readonly partitions?: readonly number[] | undefined;
  /** Default 50. */
  readonly limit?: number | undefined;
  /** `earlier` of the previous page, or the cursor from `onStart`. Default: the end of the topic. */
  readonly before?: string | null | undefined;
  /** Only records from this time on: an age such as `1h`, or ISO 8601. */
  readonly since?: string | undefined;
  /** With true, a topic that does not exist has an empty page instead of an error. */
  readonly allowMissing?: boolean | undefined;
}

/** Opaque values, with which a store checks that its `initial` applies. */
export interface Coverage {
  /** The method, topic, filter and partitions. */
  readonly scope: string;
  /** The keys that the token was limited to. */
  readonly keyIds?: readonly string[];
}

export interface HistoryPage<Value = unknown> extends Coverage {
  /** Oldest first. */
  readonly records: readonly ConsumerRecord<Value>[];
  /** Null if no earlier record exists. Until then a page may be short, or empty, if a limit ended its search. */
  readonly earlier: string | null;
  /** Pass it as `from` to get exactly the records after this page. */
  readonly cursor: string;
}

export type LatestOptions = Pick<HistoryOptions, "filter" | "partitions" | "valueFormat">;

/** Plain JSON, which a server can pass to a page. */
export interface LatestState<Value = unknown> extends Coverage {
  /** For `initial`: recent tombstones, and records that lose to one of another partition. */
  readonly hidden?: readonly ConsumerRecord<Value>[];
  /** The latest record of each key, in no particular order. Deleted keys and records without a key are left out. */
  readonly records: readonly ConsumerRecord<Value>[];
  /** Pass it as `from` to get exactly the changes after this state. */
  readonly cursor: string;
}

export type From = string | number | Date;

/**
 * Why a subscription or store is not current.
 *
 * - `inactive`: the store has no listener, or its client is closed.
 * - `loading`: it is loading or catching up.
 * - `disconnected`: the client has no connection.
 * - `unavailable`: one of its partitions has no leader.
 * - `transaction`: an open transaction has hidden acknowledged records for several seconds.
 * - `lagging`: records arrive several seconds late, because the network or the page is too slow for them.
 * - `query`: a SQL query that feeds the table has stopped, is being rebuilt, or has skipped records.
 * - `error`: it has ended with an error.
 */
export type StaleReason =
  | "inactive"
  | "loading"
  | "disconnected"
  | "unavailable"
  | "transaction"
  | "lagging"
  | "query"
  | "error";

export interface SubscribeOptions extends DecodeOptions {
  /**
   * Where to start. `latest` (default): new records only. `earliest`: all records. `-100`: the last 100 of each
   * partition; with a filter or a token that is limited to keys, the last 100 that match. Also accepts a time (a Date,
   * milliseconds since 1970 or ISO 8601), an age such as `1h`, a cursor, or an object with one of these for each topic.
   */
  readonly from?: From | Readonly<Record<string, From>>;
  readonly partitions?: readonly number[];
  /** Delivers only records with this key or key prefix. */
  readonly filter?: RecordFilter;
  /** Called for each topic before its first records. */
  readonly onStart?: (start: Start) => void;
  /** Called after a change of user or a sign-out. Discard the records: the subscription starts again at `from`. */
  readonly onReset?: () => void;
  /**
   * Called each time that the subscription reaches the end of a topic, or finds that it does not exist yet. To show
   * whether the page is up to date, use `onCurrent`, or `isCurrent` of a store.
   */
  readonly onCaughtUp?: (topic: string) => void;
  /**
   * Called with true once the subscription has caught up, and with false when it loses its connection, one of its
   * partitions becomes unavailable, it is several seconds behind, or it fails. Calls alternate, in order with the
   * records. `close()` and `pause()` cause none.
   */
  readonly onCurrent?: (isCurrent: boolean) => void;
  /** Called when the reason for not being current changes from the initial `loading`, and with null once current. */
  readonly onStaleReason?: (reason: StaleReason | null) => void;
  readonly onGap?: (gap: Gap) => void;
  /**
   * Called when the subscription ends because the server rejected it or `onRecords` failed. By default the error is
   * logged to the browser console.
   */
  readonly onError?: (problem: Problem) => void;
}

export interface GroupOptions extends DecodeOptions {
  /** A static member name (`group.instance.id`). A client that rejoins with it gets the same partitions immediately. */
  readonly member?: string;
  /** Where to start in a partition without a committed offset. Default `earliest`. */
  readonly from?: "earliest" | "latest";
  /** As for `subscribe`, about the assigned partitions. */
  readonly onCurrent?: (isCurrent: boolean) => void;
  /** Called with the member's full current assignment: partitions by topic. */
  readonly onAssigned?: (partitions: Readonly<Record<string, readonly number[]>>) => void;
  readonly onGap?: (gap: Gap) => void;
  /**
   * Called when the membership ends because the server rejected it or `onRecords` failed. By default the error is
   * logged to the browser console.
   */
  readonly onError?: (problem: Problem) => void;
}

export interface Membership {
  pause(): void;
  resume(): void;
  /** Commits the processed records and leaves the group. */
  close(): void;
}

export interface Subscription extends Membership {
  /**
   * The current position in the topic, or null if not known yet. Pass it as `from` to resume in a later `subscribe`,
   * even after a page reload. Inside `onRecords` it includes that batch; after an `await` there, use `batch.cursor`.
   */
  cursor(topic?: string): string | null;
}

export interface TopicState {
  readonly name: string;
  readonly partitions: number;
  readonly replicationFactor: number;
  /** The number of offsets between log start and log end, summed over all partitions. */
  readonly records: number;
  readonly sizeBytes: number;
  readonly recordsPerSecond: number;
  /** Whether this is an internal topic, such as `__consumer_offsets`. */
  readonly internal: boolean;
}

export interface GroupState {
  readonly id: string;
  /** The Kafka group state: `Stable`, `Empty`, `PreparingRebalance`, `CompletingRebalance` or `Dead`. */
  readonly state: string;
  readonly members: number;
  readonly topics: readonly string[];
  /** Total consumer lag in offsets, or null if unknown. */
  readonly lag: number | null;
  /** The group's health status as a readable message. */
  readonly verdict: string;
}

/**
 * Receives all rows of a table, as objects by column name, in no particular order. An unchanged row is the same object.
 * `texts` has each row as unparsed JSON. In `rows`, an integer beyond 2^53 is a bigint, but a DECIMAL may lose digits.
 */
export type OnTable<Row> = (rows: readonly Row[], texts: readonly string[]) => void;

export interface TableState {
  /** `caught-up`: the rows have loaded. `error`: the watch has ended. Show `isCurrent` to the user. */
  readonly status: "loading" | "caught-up" | "error";
  /** The rows have loaded, the client is connected, and the queries before the table run and have skipped nothing. */
  readonly isCurrent: boolean;
  /** Why `isCurrent` is false, and null while it is true. */
  readonly staleReason: StaleReason | null;
  /** Why the watch has ended, or what the server reports as the cause of `staleReason`. */
  readonly error: Problem | null;
}

export interface WatchTableOptions {
  /** Called when `isCurrent` of the table's state changes. */
  readonly onCurrent?: (isCurrent: boolean) => void;
  /** Called when any part of the state changes, after the listener has got the rows that it describes. */
  readonly onState?: (state: TableState) => void;
  /**
   * Called when the watch ends because the server rejected it or the listener threw. By default the error is logged to
   * the browser console.
   */
  readonly onError?: (problem: Problem) => void;
}

/** The body of a `POST /page-tokens` response. */
export interface PageToken {
  readonly token: string;
  readonly expires_in_s?: number;
}

/**
 * A bearer token, or a callback that gets one from your backend. The callback may return the token, the body of a
 * `POST /page-tokens` response, or a `fetch` response with that body. It is called again before the token expires and
 * if the server rejects it, and is retried with backoff if it fails.
 */
export type Token = string | (() => string | PageToken | Response | Promise<string | PageToken | Response>);

export interface ConnectOptions {
  /** For a secured cluster. */
  readonly token?: Token;
  /** false: the cluster's fault rules do not apply to this client, which suits the checks of a test. */
  readonly faults?: boolean;
}

export interface ConnectionStatus {
  /**
   * `waiting`: the connection was lost and is retried automatically. `refused`: the server rejected this page, and the
   * connection is not retried. `unauthorized`: twice in a row, the token callback failed or the server rejected its
   * token; both are retried automatically.
   */
  readonly state: "connecting" | "live" | "waiting" | "refused" | "unauthorized" | "closed";
  /** Why the last connection ended. Null while it is `live`, and during the first attempt to connect. */
  readonly reason: string | null;
}

/** A client that uses one connection, reconnects automatically, and resumes subscriptions where they left off. */
export interface RecordsClient {
  /** The base URL for requests, without a trailing slash. */
  readonly url: string;
  /**
   * Subscribes to topics without a consumer group, so every subscriber gets every record. If a topic does not exist
   * yet, waits for it and reads it from the beginning. Use it to process each record once. To show records or state,
   * use `feedStore` or `latestStore`, or their hooks, which also handle gaps and a change of user.
   */
  subscribe<Value = unknown>(
    topics: string | readonly string[],
    onRecords: OnRecords<Value>,
    options?: SubscribeOptions,
  ): Subscription;
  /**
   * Reads the newest records, or those before a cursor. Rejects with an error that has a `problem`. To page through
   * records that stay current, use `loadEarlier` of `feedStore` or `useFeed`.
   */
  history<Value = unknown>(topic: string, options?: HistoryOptions): Promise<HistoryPage<Value>>;
  /**
   * Reads the latest record of each key, as for a store's `initial`. A missing topic has none. Rejects with an error
   * that has a `problem`. For values by key, use `latestStore` with its `load()` and `read()`, or `useLatest`.
   */
  latest<Value = unknown>(topic: string, options?: LatestOptions): Promise<LatestState<Value>>;
  /**
   * Produces records. Resolves when all in-sync replicas have stored them, or rejects with an error that has a
   * `problem`. Calls are written in order, and resent without duplicates if the connection is lost.
   */
  produce(topic: string, records: ProducerRecord | readonly ProducerRecord[]): Promise<readonly ProducedRange[]>;
  /**
   * Discards the token and reconnects with a new one from the callback. Call it when the user signs in or out. Rejects
   * if the callback fails.
   */
  renewToken(): Promise<void>;
  /**
   * Calls the listener with the connection status now and after each change. Returns a function that removes it. A
   * connected page can still be behind, so use `isCurrent` of a store to show whether it is up to date.
   */
  onStatus(listener: (status: ConnectionStatus) => void): () => void;
  /** Closes the connection and all its subscriptions. */
  close(): void;
}

export interface Cluster extends RecordsClient {
  /**
   * Subscribes to topics as a consumer group member. The members share the partitions, and the group stores the
   * committed offsets.
   */
  joinGroup<Value = unknown>(
    group: string,
    topics: string | readonly string[],
    onRecords: OnRecords<Value>,
    options?: GroupOptions,
  ): Membership;
  /**
   * Calls the listener with all topics, sorted by name, now and after each change (at most once per second). Returns a
   * function that stops watching.
   */
  watchTopics(listener: (topics: readonly TopicState[]) => void): () => void;
  /** Like `watchTopics`, for consumer groups. */
  watchGroups(listener: (groups: readonly GroupState[]) => void): () => void;
  /**
   * Calls the listener with the rows of a SQL table once they have loaded, and after each batch of changes. Waits for a
   * table that does not exist yet. Returns a function that stops watching. To show the rows, use `tableStore` or
   * `useTable`.
   */
  watchTable<Row = Record<string, unknown>>(
    name: string,
    listener: OnTable<Row>,
    options?: WatchTableOptions,
  ): () => void;
}
