import { columns, type Row } from "./columns.ts";
import { clientColumns, clientErrorColumns, clientMetricColumns, producerColumns } from "./client-rows.ts";
import { groupColumns, groupPartitionColumns } from "./group-rows.ts";
import { commitColumns, commitKey } from "./node-rows.ts";
import { transactionColumns } from "./transaction-rows.ts";
import {
  nodeColumns,
  type PartitionFields,
  partitionColumns,
  topicColumns,
  type ViewSpec,
  TOPIC_VIEW_WIDTH,
} from "./views.ts";
import { lagOf, partitionKey, unreachable } from "@vitrine/core";

export type QuorumRole =
  | "leader"
  | "follower"
  | "candidate"
  | "prospective"
  | "unattached"
  | "resigned"
  | "observer"
  | "unknown";

/** A row of `quorum`: a voter or observer of the metadata log. */
export interface QuorumFields {
  readonly node: number;
  readonly role: QuorumRole;
  readonly voter: boolean;
  readonly epoch: number;
  /** The candidate that it voted for in its epoch, or -1. */
  readonly voted: number;
  /** The leader according to this node, or -1. */
  readonly leader: number;
  /** -1 if unknown. */
  readonly leo: number;
  readonly durable: number;
  readonly hw: number;
  /** Lag in offsets according to the leader, or null if no leader has reported it. */
  readonly lag: number | null;
  /** Milliseconds since the leader received its last fetch. */
  readonly fetch_age: number | null;
  /** End offset of its newest snapshot; -1: none. */
  readonly snapshot: number;
}

export const quorumColumns = columns<QuorumFields>()([
  "node",
  "role",
  "voter",
  "epoch",
  "voted",
  "leader",
  "leo",
  "durable",
  "hw",
  "lag",
  "fetch_age",
  "snapshot",
]);

/**
 * A row of `metrics`: a cluster-wide sample, taken every second. The view retains five minutes, so that charts start
 * full.
 */
export interface MetricsFields {
  readonly ts: number;
  readonly in_msgs: number;
  readonly out_msgs: number;
  readonly in_bytes: number;
  readonly out_bytes: number;
  /** The largest replica lag, in offsets. */
  readonly worst_lag: number;
  readonly urp: number;
  readonly offline: number;
  readonly below_min_isr: number;
  /** The known lag of all consumer groups except internal ones, in offsets. */
  readonly consumer_lag: number;
}

export const metricsColumns = columns<MetricsFields>()([
  "ts",
  "in_msgs",
  "out_msgs",
  "in_bytes",
  "out_bytes",
  "worst_lag",
  "urp",
  "offline",
  "below_min_isr",
  "consumer_lag",
]);

/** Samples that `metrics` holds: five minutes at one a second. */
export const METRICS_SAMPLES = 300;

/** A row of `clusters`. */
export interface ClusterFields {
  readonly id: string;
  readonly name: string;
  readonly kind: "own" | "attached";
  readonly level: "ok" | "warning" | "critical";
  readonly text: string;
  readonly version: string;
  readonly brokers: number;
  readonly brokers_online: number;
  readonly topics: number;
  readonly partitions: number;
}

export const clusterColumns = columns<ClusterFields>()([
  "id",
  "name",
  "kind",
  "level",
  "text",
  "version",
  "brokers",
  "brokers_online",
  "topics",
  "partitions",
]);

/** Each row of `node` is a table name followed by a row of that table. */
const NODE_VIEW_COLS = ["table"] as const;

/** The names of a view's columns, as `snap` gives them. */
export function viewCols(view: ViewSpec): readonly string[] {
  switch (view.kind) {
    case "clusters":
      return clusterColumns.cols;
    case "cluster":
      return nodeColumns.cols;
    case "metrics":
      return metricsColumns.cols;
    case "events":
    case "problems":
      return [];
    case "topics":
      return topicColumns.cols;
    case "topic":
    case "partition":
      return partitionColumns.cols.slice(0, TOPIC_VIEW_WIDTH);
    case "all-topics":
      return partitionColumns.cols;
    case "quorum":
      return quorumColumns.cols;
    case "groups":
      return groupColumns.cols;
    case "group":
      return groupPartitionColumns.cols;
    case "client-errors":
      return clientErrorColumns.cols;
    case "clients":
      return clientColumns.cols;
    case "transactions":
      return transactionColumns.cols;
    case "client-metrics":
      return clientMetricColumns.cols;
    case "node":
      return NODE_VIEW_COLS;
    default:
      return unreachable(view);
  }
}

/** The key of a row within its view, as used in `gone` and by the reducer. */
export function rowKey(view: ViewSpec, row: Row): string {
  if (view.kind === "all-topics")
    return partitionKey(partitionColumns.get(row, "topic"), partitionColumns.get(row, "p"));
  if (view.kind === "group")
    return partitionKey(groupPartitionColumns.get(row, "topic"), groupPartitionColumns.get(row, "p"));
  if (view.kind === "node") return nodeViewKey(row);
  return String(row[0]);
}

/** The key in the table of all groups' partitions. The group id comes last because it may contain any character. */
export function groupPartitionKey(topic: string, partition: number, group: string): string {
  return `${topic}/${partition}/${group}`;
}

/** The group id in a `groupPartitionKey`. Unlike a topic name, it may contain slashes. */
export function groupOfPartitionKey(key: string): string {
  return key.slice(key.indexOf("/", key.indexOf("/") + 1) + 1);
}

/** Converts a `groupPartitionKey` to its key in `group:ID`. Returns null if it belongs to another group. */
export function partitionOfGroup(key: string, group: string): string | null {
  return groupOfPartitionKey(key) === group ? key.slice(0, -group.length - 1) : null;
}

function nodeViewKey(row: Row): string {
  const rest = row.slice(1);
  switch (row[0]) {
    case "partitions":
      return `partitions/${partitionKey(partitionColumns.get(rest, "topic"), partitionColumns.get(rest, "p"))}`;
    case "producers":
      return `producers/${producerKey(rest)}`;
    case "commits":
      return `commits/${commitKey(commitColumns.get(rest, "group"), commitColumns.get(rest, "topic"))}`;
    default:
      return `${String(row[0])}/${String(rest[0])}`;
  }
}

/** Key of a row of `producers`: partition and producer id. */
export function producerKey(row: Row): string {
  const partition = partitionKey(producerColumns.get(row, "topic"), producerColumns.get(row, "p"));
  return `${partition}/${producerColumns.get(row, "producer_id")}`;
}

/** The in-sync replicas of a partition row, as node ids. */
export function isrOf(row: Row): number[] {
  return fromMask(partitionColumns.get(row, "isr"), partitionColumns.get(row, "replicas"));
}

function fromMask(mask: number, replicas: readonly number[]): number[] {
  return replicas.filter((_, index) => inMask(mask, index));
}

/**
 * Whether the replica at `index` is in the mask. Division, because a mask of more than 31 replicas does not fit `>>`.
 */
export function inMask(mask: number, index: number): boolean {
  return Math.floor(mask / 2 ** index) % 2 === 1;
}

/** Node ids to a bit mask over the replica list. */
export function maskOf(members: readonly number[], replicas: readonly number[]): number {
  let mask = 0;
  for (let i = 0; i < replicas.length; i++) if (members.includes(replicas[i]!)) mask += 2 ** i;
  return mask;
}

export interface ReplicaFields {
  readonly node: number;
  readonly isLeader: boolean;
  readonly inIsr: boolean;
  /** Null if unknown. */
  readonly logEnd: number | null;
  readonly durableEnd: number | null;
  /** Records behind the leader's log end offset, or null if unknown. */
  readonly lag: number | null;
}

/** The replicas of a partition row, one object each, in replica order. */
export function replicasOf(row: Row): ReplicaFields[] {
  const { leader, replicas, isr, leo, durable } = pick(row);
  const ends = { logStart: partitionColumns.get(row, "log_start"), end: known(leo[replicas.indexOf(leader)]) };
  return replicas.map((node, index) => {
    const logEnd = known(leo[index]);
    return {
      node,
      isLeader: node === leader,
      inIsr: inMask(isr, index),
      logEnd,
      durableEnd: known(durable[index]),
      lag: logEnd === null ? null : lagOf(logEnd, ends),
    };
  });
}

function pick(row: Row): Pick<PartitionFields, "leader" | "replicas" | "isr" | "leo" | "durable"> {
  return {
    leader: partitionColumns.get(row, "leader"),
    replicas: partitionColumns.get(row, "replicas"),
    isr: partitionColumns.get(row, "isr"),
    leo: partitionColumns.get(row, "leo"),
    durable: partitionColumns.get(row, "durable"),
  };
}

function known(offset: number | undefined): number | null {
  return offset === undefined || offset < 0 ? null : offset;
}

type Assignment = Readonly<Record<"replicas" | "isr", readonly number[]> & { adding?: readonly number[] }>;

/** As in Kafka, the replicas that a reassignment is adding do not count until it completes. */
export function replicationFactorOf(partition: Assignment | undefined): number {
  return (partition?.replicas.length ?? 0) - (partition?.adding?.length ?? 0);
}

export function isLowered(partition: Assignment & { readonly intendedReplication?: number }): boolean {
  return (partition.intendedReplication ?? 0) > replicationFactorOf(partition);
}

export function isUnderReplicated(partition: Assignment): boolean {
  return partition.isr.length < replicationFactorOf(partition);
}

/** The largest replica lag, in offsets. */
export function worstLag(row: Row): number {
  const leo = partitionColumns.get(row, "leo");
  const leader = partitionColumns.get(row, "replicas").indexOf(partitionColumns.get(row, "leader"));
  const ends = { logStart: partitionColumns.get(row, "log_start"), end: known(leo[leader]) };
  let worst = 0;
  for (const end of leo) if (end >= 0) worst = Math.max(worst, lagOf(end, ends) ?? 0);
  return worst;
}
