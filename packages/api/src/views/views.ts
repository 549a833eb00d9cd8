import { columns } from "./columns.ts";

/**
 * The live views of `/v1/ws` and `/v1/live`. Each is sent as a `snap`, followed by `delta`s with the changed rows.
 * Within `vitrine.v1+json`, the only allowed change is to append columns.
 */
export type ViewSpec =
  | { readonly kind: "clusters" }
  | { readonly kind: "cluster" }
  | { readonly kind: "metrics" }
  | { readonly kind: "events" }
  | { readonly kind: "topics" }
  | { readonly kind: "topic"; readonly topic: string }
  | { readonly kind: "all-topics" }
  | { readonly kind: "partition"; readonly topic: string; readonly partition: number }
  | { readonly kind: "quorum" }
  | { readonly kind: "groups" }
  | { readonly kind: "group"; readonly group: string }
  | { readonly kind: "clients" }
  | { readonly kind: "client-errors" }
  | { readonly kind: "transactions" }
  /** No rows: `info` is a ProblemList. */
  | { readonly kind: "problems" }
  /** The metrics pushed by clients with this id. */
  | { readonly kind: "client-metrics"; readonly client: string }
  /** Internal: a node's local state, which the gateway merges across brokers. */
  | { readonly kind: "node" };

const CLIENT_METRICS = "client-metrics:";

/** Parses a view name, such as `cluster`, `topic:orders` or `partition:orders/0`. Returns null for an unknown view. */
export function parseView(name: string): ViewSpec | null {
  switch (name) {
    case "clusters":
    case "cluster":
    case "metrics":
    case "events":
    case "topics":
    case "quorum":
    case "groups":
    case "clients":
    case "client-errors":
    case "transactions":
    case "problems":
    case "node":
      return { kind: name };
    case "topic:*":
      return { kind: "all-topics" };
    default:
      break;
  }
  if (name.startsWith("topic:") && name.length > 6) return { kind: "topic", topic: name.slice(6) };
  // A group id may contain any character, including colons.
  if (name.startsWith("group:") && name.length > 6) return { kind: "group", group: name.slice(6) };
  if (name.startsWith(CLIENT_METRICS) && name.length > CLIENT_METRICS.length)
    return { kind: "client-metrics", client: name.slice(CLIENT_METRICS.length) };
  const partition = /^partition:(.+)\/(\d{1,9})$/.exec(name);
  if (partition) return { kind: "partition", topic: partition[1]!, partition: Number(partition[2]) };
  return null;
}

/** The name of a view, the inverse of `parseView`. */
export function viewName(view: ViewSpec): string {
  switch (view.kind) {
    case "topic":
      return `topic:${view.topic}`;
    case "all-topics":
      return "topic:*";
    case "group":
      return `group:${view.group}`;
    case "client-metrics":
      return `${CLIENT_METRICS}${view.client}`;
    case "partition":
      return `partition:${view.topic}/${view.partition}`;
    default:
      return view.kind;
  }
}

/** Default frames per second of a view. 0: frames are only pushed. */
export function defaultHz(view: ViewSpec): number {
  switch (view.kind) {
    case "events":
      return 0;
    case "topic":
    case "all-topics":
    case "partition":
    case "node":
      return 4;
    case "quorum":
      return 2;
    default:
      return 1;
  }
}

/** The highest frame rate that the server grants. */
export function maxHz(view: ViewSpec): number {
  switch (view.kind) {
    case "events":
      return 0;
    case "metrics":
      return 1;
    case "partition":
      return 10;
    default:
      return 4;
  }
}

/**
 * `online`, `fenced` and `starting` are derived from the metadata and the node itself. The supervisor reports the other
 * states.
 */
export type NodeState = "online" | "fenced" | "starting" | "stopping" | "stopped" | "down" | "frozen" | "isolated";

export type NodeRole = "broker" | "controller";

/** A row of `cluster`: a broker, controller or combined node. Null means unknown. Rates are per second. */
export interface NodeFields {
  readonly id: number;
  readonly roles: readonly NodeRole[];
  readonly state: NodeState;
  /** When the node entered this state. */
  readonly state_since: number | null;
  readonly pid: number | null;
  /** Start of the process. */
  readonly up_since: number | null;
  /** Broker epoch: the metadata offset of its registration; -1 for a pure controller or before registration. */
  readonly epoch: number;
  readonly host: string;
  readonly kafka_port: number;
  readonly peer_port: number;
  readonly http_port: number;
  readonly rack: string | null;
  readonly active_controller: boolean;
  readonly leaders: number;
  readonly replicas: number;
  /** Under-replicated partitions with a replica on this node. */
  readonly urp: number;
  readonly in_msgs: number | null;
  readonly in_bytes: number | null;
  readonly out_msgs: number | null;
  readonly out_bytes: number | null;
  readonly disk_used: number | null;
  readonly disk_free: number | null;
  readonly rss: number | null;
  /** Percent of one core. */
  readonly cpu: number | null;
  readonly connections: number | null;
  /** Bytes appended and not yet on disk. */
  readonly uncommitted: number | null;
  /** The durability mode, such as `fsync`. */
  readonly durability: string | null;
  /** The median duration of recent commits, including the fsync. */
  readonly commit_ms: number | null;
  /**
   * Mean stage durations of its writes as leader in the last ten seconds, in the order of `WRITE_PARTS`. An entry is -1
   * if no write had that stage. Null if there were no writes.
   */
  readonly write_ms: readonly number[] | null;
  /** When the first of its TLS certificates expires. */
  readonly certificate_expiry: number | null;
  /** Whether it has rejected changed certificate files, and still uses the previous ones. */
  readonly certificate_rejected: boolean | null;
  /** Logs on its disk that the metadata neither assigns to it nor lists as deleted. */
  readonly stray_logs: number | null;
  /** The active fault rules that it applies, of all gateways. */
  readonly fault_rules: number | null;
  /** Producer ids that it dropped before their expiry. It returns to 0 when all of them would have expired. */
  readonly forgotten_producers: number | null;
  /** Fetch positions that it dropped at its tracking limits. It returns to 0 once there is room again. */
  readonly untracked_fetches: number | null;
  /** Those of its fault rules that disturb clients, each a `Disruption` as JSON. */
  readonly disruptions: readonly string[] | null;
  /** The voters that it finds on a later history, which has served since a rebuild or restore. */
  readonly superseding_voters: readonly number[] | null;
  /** The recent crashes of the processes on its host, each an `UnexpectedExits` as JSON. */
  readonly unexpected_exits: readonly string[] | null;
  /** Connections that it refused for lack of file descriptors. It returns to 0 a minute after the last one. */
  readonly refused_connections: number | null;
  readonly open_files_max: number | null;
}

export const nodeColumns = columns<NodeFields>()([
  "id",
  "roles",
  "state",
  "state_since",
  "pid",
  "up_since",
  "epoch",
  "host",
  "kafka_port",
  "peer_port",
  "http_port",
  "rack",
  "active_controller",
  "leaders",
  "replicas",
  "urp",
  "in_msgs",
  "in_bytes",
  "out_msgs",
  "out_bytes",
  "disk_used",
  "disk_free",
  "rss",
  "cpu",
  "connections",
  "uncommitted",
  "durability",
  "commit_ms",
  "write_ms",
  "certificate_expiry",
  "stray_logs",
  "fault_rules",
  "forgotten_producers",
  "untracked_fetches",
  "disruptions",
  "superseding_voters",
  "unexpected_exits",
  "refused_connections",
  "open_files_max",
  "certificate_rejected",
]);

/**
 * A row of `topic:NAME`, `topic:*` and `partition:NAME/N`. `isr` and `elr` are bit masks over `replicas`, and `leo` and
 * `durable` are parallel to it. -1 means unknown. Only `topic:*` has `topic` and the columns after it.
 */
export interface PartitionFields {
  readonly p: number;
  /** -1: no leader. */
  readonly leader: number;
  readonly epoch: number;
  readonly log_start: number;
  readonly hw: number;
  readonly lso: number;
  readonly isr: number;
  readonly leo: readonly number[];
  /** Each replica's durable end offset, which trails `leo` on a slow disk. */
  readonly durable: readonly number[];
  /** Bytes on the leader's disk. */
  readonly size: number;
  /** Records and bytes per second appended by the leader. For an attached cluster, `in_msgs` counts offsets. */
  readonly in_msgs: number;
  readonly in_bytes: number;
  readonly replicas: readonly number[];
  readonly elr: number;
  readonly partition_epoch: number;
  /** The effective min.insync.replicas. */
  readonly min_isr: number;
  /**
   * Leader epoch that the positions (`log_start` ... `size`) were reported in; behind `epoch` right after an election.
   */
  readonly positions_epoch: number;
  readonly topic: string;
  /** A bit mask of the replicas that a reassignment is adding. */
  readonly adding: number;
  /** Offsets appended per second. Unlike `in_msgs`, it includes transaction markers. */
  readonly in_offsets: number;
}

export const partitionColumns = columns<PartitionFields>()([
  "p",
  "leader",
  "epoch",
  "log_start",
  "hw",
  "lso",
  "isr",
  "leo",
  "durable",
  "size",
  "in_msgs",
  "in_bytes",
  "replicas",
  "elr",
  "partition_epoch",
  "min_isr",
  "positions_epoch",
  "topic",
  "adding",
  "in_offsets",
]);

/** The number of columns in `topic:NAME` and `partition:NAME/N`. */
export const TOPIC_VIEW_WIDTH = partitionColumns.cols.indexOf("topic");

/** A row of `topics`. */
export interface TopicFields {
  readonly name: string;
  readonly topic_id: string;
  readonly partitions: number;
  /** The replica count of the first partition, as in `kafka-topics --describe`. */
  readonly rf: number;
  readonly urp: number;
  readonly offline: number;
  /** Partitions that reject acks=all writes because their ISR is smaller than min.insync.replicas. */
  readonly below_min_isr: number;
  readonly min_isr: number;
  readonly in_msgs: number;
  readonly in_bytes: number;
  /** Bytes on the leaders' disks. */
  readonly size: number;
  /** Offsets between log start and high watermark, all partitions. */
  readonly records: number;
  /** Null for the cluster default, -1 for unlimited. */
  readonly retention_ms: number | null;
  readonly retention_bytes: number | null;
  readonly cleanup: string;
  readonly internal: boolean;
  /** Groups that have committed offsets in it or are assigned its partitions. */
  readonly groups: number;
  /** The largest lag of any group on any of its partitions. Null if there are no groups or it is unknown. */
  readonly group_lag: number | null;
  /** When it was last written, to the second. Null if it is empty or the time is unknown. */
  readonly write_ts: number | null;
  readonly in_offsets: number;
}

export const topicColumns = columns<TopicFields>()([
  "name",
  "topic_id",
  "partitions",
  "rf",
  "urp",
  "offline",
  "below_min_isr",
  "min_isr",
  "in_msgs",
  "in_bytes",
  "size",
  "records",
  "retention_ms",
  "retention_bytes",
  "cleanup",
  "internal",
  "groups",
  "group_lag",
  "write_ts",
  "in_offsets",
]);
