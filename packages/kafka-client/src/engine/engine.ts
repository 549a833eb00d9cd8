/**
 * The boundary between the services and a cluster. Everything that the HTTP API, Connect or SQL know about a cluster,
 * and everything that they do to it, passes through this interface. That is why they also work with Apache Kafka.
 *
 * On a first reading, two members of `Engine` are enough:
 *
 * - `topic(name)` returns cached metadata at once, such as the leader of each partition. It may be outdated, and a
 *   broker then responds with NOT_LEADER_OR_FOLLOWER.
 * - `call(apiKey, body, { to })` sends one Kafka request to one node. It never retries, because only the caller knows
 *   whether that is safe: a Produce request that timed out may have been stored.
 *
 * There are two implementations. `broker/embedded-engine` runs inside a Vitrine node, reads its metadata image, and
 * passes requests to its own broker without encoding them. `kafka-client/network-engine` is an ordinary Kafka client.
 * Every method works in both. What only one of them can provide is a capability: see `Capabilities`.
 *
 * An engine is bound to one caller. A route gets the engine of its request's user, so the broker authorizes each call
 * as that user, and a route cannot forget to.
 */
import type { ActionChange, ActionType, NodeId, Offset, Uuid } from "@vitrine/core";
import type { ApiKeyNumber, RequestOf, ResponseOf } from "@vitrine/protocol/types";
import type { AuditLog, Connections, Extension, Membership, MetadataCache } from "./capabilities.ts";
import type { HistoryPoint, ClusterStep, QuorumLoss } from "./history.ts";
import type { RecordedDiscards, RecordedLosses } from "./losses.ts";
import type { BrokerInfo, TopicInfo } from "./metadata.ts";
import type { Visibility } from "./visibility.ts";

/** Where a request goes. "controller": the active controller. "self": this process, where it is a broker. */
export type Target = { readonly node: NodeId } | "controller" | "self";

/**
 * After "disconnected" and "timeout" the request may have been applied. "unserved": the node does not support the API,
 * or a read-only engine does not allow the request.
 */
export type CallFailure = "refused" | "disconnected" | "timeout" | "not-sent" | "no-controller" | "unserved";

export type CallResult<Body> =
  | { readonly ok: true; readonly body: Body; readonly servedBy: NodeId }
  | { readonly ok: false; readonly reason: CallFailure };

export interface CallOptions {
  readonly to: Target;
  /** How long to wait for the response. For a long poll, this must include its wait time. */
  readonly timeoutMs: number;
  /** For long polls: uses a separate connection, so that no other request waits behind it. */
  readonly longPoll?: boolean;
  /** For an attached cluster: uses the connection of this name, which stays open until `Connections.close`. */
  readonly connection?: string;
  /** The API version, for a field that the newest one lacks. */
  readonly version?: number;
  /** Aborting only stops the wait, with the result "timeout"; it closes no connection. */
  readonly signal?: AbortSignal;
  /**
   * For a Fetch that waits: receives this process's own writes to its topics while it is in flight. The response may be
   * delayed because of them, and repeats them. Only the embedded engine calls it.
   */
  readonly onEcho?: ((echo: Echo) => void) | undefined;
}

/** A committed batch that this process wrote, outside a transaction. */
export interface Echo {
  readonly topicId: Uuid;
  readonly partition: number;
  readonly leader: NodeId;
  readonly leaderEpoch: number;
  readonly baseOffset: number;
  readonly logStart: number;
  /** As a fetch would return it. */
  readonly batch: Uint8Array;
}

/** The quota of HTTP callers, which together count as one client. */
export interface QuotaState {
  readonly bytesPerSecond: number;
  /** The remaining throttle time from the last response; 0 if not throttled. */
  readonly waitMs: number;
}

export interface MetadataPosition {
  /** Offset in the metadata log up to which this node has applied, exclusive. */
  readonly offset: Offset;
  readonly epoch: number;
}

/** No broker is reachable. */
export interface Outage {
  /** When the outage began, in milliseconds since 1970. */
  readonly sinceMs: number;
  /** A message without a final full stop. */
  readonly reason: string;
}

/** What this process knows about the cluster. Only `reloadMetadata` and `loadTopics` wait. */
interface EngineMetadata {
  /** Empty until an attached cluster has responded for the first time. */
  readonly clusterId: string;
  topic(name: string): TopicInfo | undefined;
  topicById(id: Uuid): TopicInfo | undefined;
  topics(): Iterable<TopicInfo>;
  broker(id: NodeId): BrokerInfo | undefined;
  brokers(): readonly BrokerInfo[];
  /** A dynamic cluster-wide config; null if it is not set. */
  clusterSetting(name: string): string | null;
  /** -1 while none is known, and always for a client's engine, which does not watch the controllers. */
  controllerId(): NodeId;
  /** False while a majority of the controllers is unreachable, as far as this node can tell. */
  hasQuorum(): boolean;
  /** An attached cluster responds too slowly to tell. `hasQuorum` is then false only if no broker can be reached. */
  isQuorumUnknown(): boolean;
  /** Null if a broker responds, and always in the embedded engine. */
  outage(): Outage | null;
  /** Milliseconds since this node's last contact with each broker. */
  ages(): ReadonlyMap<NodeId, number>;
  /** False while a starting node replays the metadata log; until then, a missing topic or broker may still exist. */
  hasCaughtUp(): boolean;
  metadataPosition(): MetadataPosition;
  /** Calls the listener after each metadata change, and causes no request. Returns a function that unsubscribes. */
  onMetadata(listener: () => void): () => void;
  /**
   * Requests an early refresh of these topics, or with null of all tracked topics. Retries back off. The engine
   * detects errors in responses and failed connections itself. It does nothing where metadata is pushed.
   */
  refreshMetadata(topics: readonly string[] | null, attempt: "first" | "retry"): void;
  /**
   * Resolves after a refresh of these topics, or with null of all topics, that began after this call. It includes their
   * configs. Where metadata is pushed, it waits for all that the controller has committed. False if that fails.
   */
  reloadMetadata(topics: readonly string[] | null): Promise<boolean>;
  /**
   * A client's engine tracks a topic from its first lookup, which finds nothing yet. Await this before concluding that
   * a topic does not exist. With null, `topics()` lists all topics from then on, until it is unused for five minutes.
   * Resolves at once for tracked topics, as all are in the embedded engine; false if a client reaches no broker.
   */
  loadTopics(names: readonly string[] | null): Promise<boolean>;
}

/** What only some engines provide. Code asks for the capability that it needs, never for the kind of cluster. */
interface Capabilities {
  /** Empty over the network, even for Vitrine's brokers, because that engine relies only on the standard protocol. */
  readonly extensions: ReadonlySet<Extension>;
  /** Earlier cluster states. */
  readonly history: ClusterHistory | null;
  readonly losses: RecordedLosses | null;
  readonly discards: RecordedDiscards | null;
  readonly auditLog: AuditLog | null;
  readonly membership: Membership | null;
  readonly cache: MetadataCache | null;
  readonly connections: Connections | null;
}

export interface Engine extends EngineMetadata, Capabilities {
  /** For reporting. An attached cluster may be Apache Kafka or Vitrine. To decide what to do, ask for a capability. */
  readonly kind: "embedded" | "attached";
  /** This process's broker id, or null in the gateway. */
  readonly selfId: NodeId | null;
  /** `call` sends only requests that change nothing; any other request fails as "unserved". */
  readonly isReadOnly: boolean;
  /**
   * What the caller may see; undefined if it sees everything. The engine's own members already apply it. Code that
   * serves cached state from another source must apply it too. It changes with the caller's permissions.
   */
  readonly visibility: Visibility | undefined;
  /**
   * Adds an audit log entry for an action on records, groups or processes, which the controller does not see. Delivery
   * is retried for a limited time; after that, the entry goes to the process's log.
   */
  noteAction(action: ActionType, changes: readonly ActionChange[]): void;
  /** The client quota that the caller's HTTP producers or consumers share; null if there is none. */
  quota(of: "produce" | "fetch"): QuotaState | null;
  /**
   * Sends one request at the newest version that both sides support. The API key determines the request and response
   * types. In the embedded engine, Produce and Fetch first wait out any throttle time, and fail as "not-sent" if that
   * exceeds their timeout. Never rejects and never retries: only the caller knows whether a retry is safe.
   */
  call<K extends ApiKeyNumber>(apiKey: K, body: RequestOf<K>, options: CallOptions): Promise<CallResult<ResponseOf<K>>>;
  /** The same, for callers that specify the response type themselves. */
  call<Body>(apiKey: number, body: unknown, options: CallOptions): Promise<CallResult<Body>>;
}

/** The metadata at one point in time. It sends no requests, and serves DescribeConfigs locally. */
export interface PastCluster extends HistoryPoint {
  readonly engine: Engine;
  /** null: unknown. Unless it is true, `timestampMs` is the requested time and the metadata the last committed. */
  readonly hasQuorum: boolean | null;
}

export interface ClusterHistory {
  /** The earliest known point; null if there is none yet. */
  first(): HistoryPoint | null;
  last(): HistoryPoint | null;
  /** The cluster at that point, or at the last record before it; null before the earliest known point. */
  atOffset(offset: number): PastCluster | null;
  atTime(timestampMs: number): PastCluster | null;
  /** Oldest first. */
  quorumLosses(): readonly QuorumLoss[];
  /** The last `limit` steps that end below `before`, oldest first, including steps without a reported change. */
  steps(before: number, limit: number): readonly ClusterStep[];
}
