/**
 * What the HTTP, WebSocket and SSE faces need of a cluster: metadata at hand, and one call that carries a request of Kafka's protocol
 * to the node that can answer it. Implementations: our own broker or observer (`./embedded`); later an attached Apache Kafka (`./kafka`).
 */
import type {
  Action,
  ActionChange,
  ActionType,
  Actor,
  NodeId,
  Offset,
  PartitionIndex,
  Principal,
  Uuid,
} from "@vitrine/core";
import type { ApiKeyNumber, RequestOf, ResponseOf } from "@vitrine/protocol/types";
import type { ClusterHistory } from "./history.ts";

export type * from "./history.ts";

export interface PartitionInfo {
  readonly partition: PartitionIndex;
  /** -1: no leader. */
  readonly leader: NodeId;
  readonly leaderEpoch: number;
  readonly partitionEpoch: number;
  readonly replicas: readonly NodeId[];
  readonly isr: readonly NodeId[];
  /** Eligible leader replicas (KIP-966). */
  readonly elr: readonly NodeId[];
}

export interface TopicInfo {
  readonly topicId: Uuid;
  /** The brokers reported no id. Another process may use another substitute, so it must not be stored. */
  readonly hasSubstituteId?: true;
  readonly name: string;
  readonly internal: boolean;
  /** Ordered by partition number. */
  readonly partitions: readonly PartitionInfo[];
  /** Only what was set on the topic; defaults come from DescribeConfigs. */
  readonly config: ReadonlyMap<string, string>;
  /** `min.insync.replicas` in effect: the topic's own, else the cluster's. */
  readonly minInsyncReplicas: number;
}

export interface BrokerInfo {
  readonly id: NodeId;
  readonly epoch: number;
  readonly host: string;
  readonly kafkaPort: number;
  readonly peerPort: number;
  /** 0 when the broker has no HTTP face. */
  readonly httpPort: number;
  /** The host of `httpPort`, if it differs from `host`, which is advertised to Kafka clients and may be unreachable. */
  readonly httpHost?: string;
  /** A client listener for Vitrine's own clients, if they must not use `host` and `kafkaPort`. */
  readonly internal?: { readonly host: string; readonly port: number };
  readonly rack: string | null;
  readonly fenced: boolean;
  readonly inControlledShutdown: boolean;
}

/** Where a request goes. "controller": the active controller. "self": this process, where it is a broker. */
export type Target = { readonly node: NodeId } | "controller" | "self";

/** After "disconnected" and "timeout" the request may have been applied. "unserved": the node does not support the API. */
export type CallFailure = "refused" | "disconnected" | "timeout" | "not-sent" | "no-controller" | "unserved";

export type CallResult<Body> =
  | { readonly ok: true; readonly body: Body; readonly servedBy: NodeId }
  | { readonly ok: false; readonly reason: CallFailure };

export interface CallOptions {
  readonly to: Target;
  /** How long to wait for the answer; long polls add their own wait to it. */
  readonly timeoutMs: number;
  /** For long polls: uses a connection that nothing else waits behind. */
  readonly longPoll?: boolean;
  /** In whose name; `User:ANONYMOUS` without one. It goes with the request to whichever node answers. */
  readonly principal?: Principal;
  /** Whose act it is: what the controller changes by this request goes into the log of actions under this name. */
  readonly actor?: Actor;
  /** Aborting closes nothing, it only stops waiting: the result is "timeout". */
  readonly signal?: AbortSignal;
}

/** A quota of the callers over HTTP, who are one client to it. */
export interface QuotaState {
  readonly bytesPerSecond: number;
  /** Until they may again, as the last answer said; 0: now. */
  readonly waitMs: number;
}

export interface MetadataPosition {
  /** Offset in the metadata log up to which this node has applied, exclusive. */
  readonly offset: Offset;
  readonly epoch: number;
}

/** Nobody answers. */
export interface Outage {
  /** Since when, in milliseconds since 1970. */
  readonly sinceMs: number;
  /** A sentence without its full stop. */
  readonly reason: string;
}

export interface Engine {
  /** Id of the broker this process is, or null in the gateway. */
  readonly selfId: NodeId | null;
  /** Empty while a cluster that is attached to has never answered. */
  readonly clusterId: string;
  /** The brokers are those of an Apache Kafka: what only ours do is refused with the reason. */
  readonly isAttached?: true;
  /** `call` sends only requests that change nothing; any other request fails as "unserved". */
  readonly isReadOnly?: boolean;
  topic(name: string): TopicInfo | undefined;
  topicById(id: Uuid): TopicInfo | undefined;
  topics(): Iterable<TopicInfo>;
  /** Whether a topic went only because its cluster does not let our user see it, now or for a while: nobody deleted it. Absent where there are no users. */
  wasHidden?(topicId: Uuid): boolean;
  broker(id: NodeId): BrokerInfo | undefined;
  brokers(): readonly BrokerInfo[];
  /** null: somebody answers. Absent where nobody looks after that. */
  outage?(): Outage | null;
  /** -1 while none is known. */
  controllerId(): NodeId;
  /** False while a majority of the controllers cannot be heard, as far as this node can know. */
  hasQuorum(): boolean;
  /** False from the start of this process until its metadata is complete: until then a missing topic or broker means nothing. Absent where it always is. */
  hasCaughtUp?(): boolean;
  metadataPosition(): MetadataPosition;
  /** The cluster as it was; absent where nobody keeps that. */
  readonly history?: ClusterHistory;
  /** Called after each change of metadata; returns the way to stop. */
  onMetadata(listener: () => void): () => void;
  /** What people did to the cluster, oldest first. */
  actions(): readonly Action[];
  /** Tells the log of actions what was done elsewhere than at the controller: to records, groups or processes. Where no controller comes for ten seconds it is lost. */
  noteAction(actor: Actor, action: ActionType, changes: readonly ActionChange[]): void;
  /** What was set for all brokers at run time; null: nothing of this name. */
  clusterSetting(name: string): string | null;
  /** What those who write or read over HTTP may do together, by the cluster's client quotas; null: there is no quota. */
  quota(of: "produce" | "fetch"): QuotaState | null;
  /**
   * Sends one request at the newest version both sides know; its key says what goes in and what comes out.
   * Produce and Fetch wait here first while a quota is used up; one that would wait for longer than its time is "not-sent".
   * Never retries: who knows whether a repeat is safe decides. Rejects never.
   */
  call<K extends ApiKeyNumber>(apiKey: K, body: RequestOf<K>, options: CallOptions): Promise<CallResult<ResponseOf<K>>>;
  /** The same where only the caller knows which answer belongs to the key. */
  call<Body>(apiKey: number, body: unknown, options: CallOptions): Promise<CallResult<Body>>;
  /** Milliseconds since each broker was last heard of by this node: it answered a call, or `heardFrom` was told. */
  ages(): ReadonlyMap<NodeId, number>;
  /** A broker gave a sign of life on a line that somebody else keeps to it. */
  heardFrom?(node: NodeId): void;
}
