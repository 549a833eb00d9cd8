import type { Cursor, DeltaFrame, EventFrame, GapFrame, Problem, SnapFrame, SerdeParameters } from "@vitrine/api";
import type { Obstacle } from "./freshness.ts";
import type { TailRecord } from "./tail-record.ts";
import type { TokenSource } from "./token-source.ts";
import type { OpenTransport } from "./transport.ts";

export interface LiveSocketOptions {
  /** Base URLs of gateways and brokers (`http://127.0.0.1:8080`), tried in turn. */
  readonly gateways: readonly string[];
  /** Name and version of the program, for the server's log. */
  readonly client?: string;
  /** "auto" (default): WebSocket, and SSE over fetch where that is blocked. */
  readonly transport?: "auto" | "websocket" | "sse";
  /** Without it, the connection has only the browser's cookie. */
  readonly tokens?: TokenSource | undefined;
  /** false: the cluster's fault rules do not apply to this client. */
  readonly faults?: boolean | undefined;
  /** Numbers in [0, 1) for jitter. */
  readonly random?: () => number;
  /** Overrides the transports, as tests do. */
  readonly open?: { readonly websocket: OpenTransport; readonly sse: OpenTransport };
}

export interface LiveStatus {
  readonly state: "idle" | "connecting" | "live" | "waiting" | "refused" | "stopped";
  readonly transport: "websocket" | "sse" | null;
  /** The current gateway, or the one being tried. */
  readonly gateway: string;
  /** Failed attempts in a row. */
  readonly attempt: number;
  /** In the `waiting` state: the delay from this status change to the next attempt. */
  readonly retryInMs: number | null;
  /** Why the last connection ended, if one has. */
  readonly reason: string | null;
  /** Twice since the last welcome, the token callback has failed or its token was rejected. */
  readonly isUnauthorized?: boolean;
  readonly paused: boolean;
  /** The serving broker. Null for a gateway, or while connecting. */
  readonly broker: number | null;
}

export type ViewMessageFrame = SnapFrame | DeltaFrame | EventFrame | GapFrame;

export interface WatchHandlers {
  /** Frames in order, from the first snap on. */
  frame(frame: ViewMessageFrame): void;
  /** Called on resubscribing. Sequence numbers restart, and a snapshot follows. */
  restart?(): void;
  /** The server rejected the view. It is not retried. */
  failed?(problem: Problem): void;
}

export interface WatchOptions {
  readonly hz?: number;
  /** Event cursor (`next`), `earliest` or `-N`: events since then come before the first snap. */
  readonly from?: string;
}

export interface RecordsRequest {
  readonly topics: readonly string[];
  readonly partitions?: readonly number[];
  /** A cursor, earliest, latest (default), -N, or a time. Either one for all topics, or an object by topic. */
  readonly from?: string | Readonly<Record<string, string>>;
  /** Window granted at the start; default 1 MiB and 500 records, which grow to 2,000 outside a group. */
  readonly credit?: { readonly records: number; readonly bytes: number };
  /** Returns credit automatically after half of the window is processed. Default true. */
  readonly autoCredit?: boolean;
  readonly isolation?: "committed" | "uncommitted";
  readonly maxWaitMs?: number;
  /** Longer values are truncated to this many bytes. */
  readonly preview?: number;
  /** Also decodes schemas of other subjects than the topic's. */
  readonly valueFormat?: "schema";
  /** Records have versions. */
  readonly isForPage?: true;
  /** `current` also covers transactions and lag, and `expired` is called. */
  readonly wantsProgress?: boolean;
  /** With `valueFormat`: also decodes numbers and windowed keys. */
  readonly serdes?: SerdeParameters;
  readonly filter?: {
    readonly key?: string;
    readonly key_prefix?: string;
    readonly header?: { name: string; value: string };
  };
}

/** A subscription as a consumer group member, starting at the group's committed offsets. Requires a WebSocket. */
export interface GroupRequest extends Pick<
  RecordsRequest,
  | "topics"
  | "credit"
  | "autoCredit"
  | "isolation"
  | "maxWaitMs"
  | "preview"
  | "valueFormat"
  | "isForPage"
  | "wantsProgress"
  | "serdes"
  | "filter"
> {
  readonly group: string;
  /** A static member name (`group.instance.id`). Rejoining with it restores the same partitions without a rebalance. */
  readonly member?: string;
  readonly assignor?: "range" | "roundrobin" | "sticky" | "cooperative-sticky";
  /**
   * manual (default): records are committed in the background after the handler has processed them. delivered: records
   * count as processed when they are sent.
   */
  readonly commit?: "manual" | "delivered";
  /** Where a partition without a commit begins; default earliest. */
  readonly from?: "earliest" | "latest";
  /** How long the member stays when the connection is lost; default 10 s. */
  readonly graceMs?: number;
  /** The server deletes the group when its last member has left, also if this page crashes. Needs DELETE on it. */
  readonly temporary?: boolean;
}

export type PartitionsOfTopics = Readonly<Record<string, readonly number[]>>;

export interface GroupHandlers extends Pick<RecordsHandlers, "gap" | "caughtUp" | "obstacle" | "failed"> {
  /** The batch is acknowledged only after this returns or its promise resolves. */
  records(batch: RecordsEvent): void | Promise<void>;
  /** Receives the full current assignment. */
  assigned?(assignment: {
    readonly partitions: PartitionsOfTopics;
    readonly generation: number;
    readonly memberId: string;
  }): void;
  /**
   * The partitions were revoked. Unless they were lost, their delivered records were processed and acknowledged first.
   */
  revoked?(partitions: PartitionsOfTopics, reason: "rebalance" | "lost"): void;
  committed?(committed: string | Readonly<Record<string, string>>): void;
}

export interface GroupHandle {
  /** Grants credit, for use without `autoCredit`. */
  credit(records: number, bytes: number): void;
  pause(): void;
  resume(): void;
  /** Leaves the group. */
  close(): void;
}

export interface RecordsEvent {
  readonly topic: string;
  readonly partition: number;
  readonly records: readonly TailRecord[];
  /** The partition's position after the records. */
  readonly next: Cursor | null;
  readonly highWatermark: number;
  readonly lag: number;
  /** The credit that the message used. */
  readonly bytes: number;
}

export interface RecordsGap {
  readonly topic: string;
  readonly partition: number;
  readonly from: number;
  /**
   * For `truncated` and `topic_recreated`, this is at most `from`, and records received from here on must be discarded.
   */
  readonly to: number;
  readonly reason: string;
}

/** By topic, where the token limits the keys that a subscription receives: an id of each key and prefix. */
export type KeyIds = ReadonlyMap<string, readonly string[]>;

export interface RecordsHandlers {
  /** The cursor advances and credit is returned only after this returns or its promise resolves. */
  records(batch: RecordsEvent): void | Promise<void>;
  gap?(gap: RecordsGap): unknown;
  caughtUp?(topic: string): unknown;
  /** Why the topic is not fresh, or null if it is (FR5). A value may be repeated. */
  obstacle?(topic: string, obstacle: Obstacle | null): void;
  /**
   * Called when the server confirms the subscription, including after reconnects. `start` has the cursors by topic, and
   * `withEarlier` the topics whose log starts before them.
   */
  opened?(start: ReadonlyMap<string, string>, withEarlier: ReadonlySet<string>, keyIds: KeyIds): void;
  /** Reports the log start of a partition, in order with its records. */
  logStart?(partition: number, offset: number): void;
  /** The records below the reported log starts can be dropped now, without waiting for `caughtUp`. */
  expired?(): void;
  /** The subscription was rejected or has failed permanently. */
  failed?(problem: Problem): void;
}

export interface RecordsHandle {
  /** Grants credit, for use without `autoCredit`. */
  credit(records: number, bytes: number): void;
  pause(): void;
  resume(): void;
  close(): void;
  /** The cursors to resume from, by topic. Empty until they are known. */
  cursors(): ReadonlyMap<string, string>;
}
