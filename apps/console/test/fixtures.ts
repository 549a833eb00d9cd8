/** Rows of the live views. No two figures of a row are equal, and they differ from those of other rows. */
import {
  type AclRow,
  type ClusterInfo,
  type ClusterProblem,
  type FlowGraph,
  type FlowNode,
  type GroupFields,
  groupColumns,
  type NodeFields,
  nodeColumns,
  type PartitionFields,
  partitionColumns,
  type SessionUser,
  type TopicFields,
  topicColumns,
  type TopicViewInfo,
} from "@vitrine/api";
import { NOW, type View } from "./page.ts";

/** The time that many seconds before `NOW`. */
export const ago = (seconds: number): number => NOW - seconds * 1_000;

const ORDERS = ["1324", "2143", "3142", "4213", "2413", "3412", "1432", "4132", "2314", "3241", "1243", "4231"];

/** A digit for a field of one of four rows. Each field puts the rows in another order, so no two fields sort alike. */
export const scrambled = (row: number, field: number): number => Number(ORDERS[field]![row]);

/** Each figure ends with the node's id. */
export function node(id: number, fields: Partial<NodeFields> = {}): NodeFields {
  return {
    id,
    roles: ["broker"],
    state: "online",
    state_since: ago(10 + id),
    pid: 7_000 + id,
    up_since: ago(20 + id),
    epoch: 30 + id,
    host: `host${id}`,
    kafka_port: 9_090 + id,
    peer_port: 9_190 + id,
    http_port: 8_080 + id,
    rack: null,
    active_controller: false,
    leaders: 40 + id,
    replicas: 50 + id,
    urp: 0,
    in_msgs: 100 + id,
    in_bytes: 200 + id,
    out_msgs: 300 + id,
    out_bytes: 400 + id,
    disk_used: 500 + id,
    disk_free: 600 + id,
    rss: 700 + id,
    cpu: 60 + id,
    connections: 70 + id,
    uncommitted: 800 + id,
    durability: "fsync",
    commit_ms: 80 + id,
    write_ms: null,
    certificate_expiry: null,
    certificate_rejected: null,
    stray_logs: 0,
    fault_rules: 0,
    forgotten_producers: 0,
    untracked_fetches: 0,
    disruptions: [],
    superseding_voters: [],
    unexpected_exits: [],
    refused_connections: 0,
    open_files_max: null,
    ...fields,
  };
}

export function clusterView(nodes = [node(1), node(2), node(3)], info: Partial<ClusterInfo> = {}): View {
  const brokers = nodes.filter(({ roles }) => roles.includes("broker"));
  const online = brokers.filter(({ state }) => state === "online").length;
  const counts = { topics: 4, partitions: 15, urp: 0, offline: 0, below_min_isr: 0 };
  return {
    rows: nodes.map((fields) => nodeColumns.row(fields)),
    info: {
      cluster_id: "test",
      name: null,
      colour: null,
      version: "1.2.3",
      verdict: { level: "ok", text: "Healthy: all brokers are online", causes: [] },
      controller: 2,
      quorum: { leader: 2, epoch: 17, voters: [1, 2, 3], has: true },
      counts: { ...counts, brokers: brokers.length, brokers_online: online },
      process_control: true,
      ...info,
    } satisfies ClusterInfo,
  };
}

/** Each figure ends with `n`. */
export function topic(name: string, n: number, fields: Partial<TopicFields> = {}): TopicFields {
  return {
    name,
    topic_id: `${name}-id`,
    partitions: 10 + n,
    rf: 3,
    urp: 0,
    offline: 0,
    below_min_isr: 0,
    min_isr: 2,
    in_msgs: 100 + n,
    in_bytes: 200 + n,
    size: 300 + n,
    records: 400 + n,
    retention_ms: (20 + n) * 86_400_000,
    retention_bytes: null,
    cleanup: "delete",
    internal: name.startsWith("__"),
    groups: 30 + n,
    group_lag: 500 + n,
    write_ts: ago(40 + n),
    in_offsets: 600 + n,
    ...fields,
  };
}

export const topicsView = (...topics: TopicFields[]): View => ({ rows: topics.map((one) => topicColumns.row(one)) });

/** Offsets are in the hundreds of `p + 1`. The replicas rotate with `p`, and the first one leads. */
export function partition(p: number, fields: Partial<PartitionFields> = {}): PartitionFields {
  const base = 100 * (p + 1);
  const replicas = [0, 1, 2].map((at) => ((p + at) % 3) + 1);
  return {
    p,
    leader: replicas[0]!,
    epoch: 10 + p,
    log_start: base + 10,
    hw: base + 50,
    lso: base + 50,
    isr: 0b111,
    leo: [base + 57, base + 53, base + 50],
    durable: [base + 56, base + 52, base + 49],
    size: 700 + p,
    in_msgs: 20 + p,
    in_bytes: 800 + p,
    replicas,
    elr: 0,
    partition_epoch: 30 + p,
    min_isr: 2,
    positions_epoch: 10 + p,
    topic: "orders",
    adding: 0,
    in_offsets: 40 + p,
    ...fields,
  };
}

export function topicView(name: string, partitions: PartitionFields[], info: Partial<TopicViewInfo> = {}): View {
  return {
    rows: partitions.map((one) => partitionColumns.row(one)),
    info: {
      topic: name,
      topic_id: `${name}-id`,
      internal: false,
      min_isr: 2,
      replicas: Object.fromEntries(partitions.map(({ p, replicas }) => [p, replicas])),
      compaction: null,
      ...info,
    } satisfies TopicViewInfo,
  };
}

/** Each figure ends with `n`. */
export function group(id: string, n: number, fields: Partial<GroupFields> = {}): GroupFields {
  return {
    id,
    state: "Stable",
    state_since: ago(10 + n),
    type: "classic",
    protocol_type: "consumer",
    protocol: "range",
    generation: 60 + n,
    members: n,
    coordinator: 3,
    topics: ["orders"],
    topics_count: 1,
    partitions: 70 + n,
    lag: 900 + n,
    worst_lag: 800 + n,
    worst: `orders/${n}`,
    lag_s: 50 + n,
    behind_s: 40 + n,
    commit_ts: ago(30 + n),
    level: "ok",
    verdict: "caught_up",
    verdict_text: `Keeping up: lag of ${900 + n} offsets`,
    drain_s: null,
    blocked_by: null,
    ...fields,
  };
}

export const groupsView = (...groups: GroupFields[]): View => ({ rows: groups.map((one) => groupColumns.row(one)) });

export function problem(
  kind: ClusterProblem["kind"],
  [type, name]: [ClusterProblem["resource"]["type"], string],
  fields: Partial<ClusterProblem> = {},
): ClusterProblem {
  return {
    id: `${kind}:${name}`,
    kind,
    severity: "warning",
    resource: { type, name },
    since: ago(45),
    title: `${kind} of ${name}`,
    evidence: [],
    next_step: `Repair ${name}.`,
    symptoms: [],
    symptoms_omitted: 0,
    commands: [],
    ...fields,
  };
}

export const problemsView = (...problems: ClusterProblem[]): View => ({
  info: { status: problems[0]?.severity ?? "ok", problems, omitted: 0 },
});

/** A node of the data flow, written as `topic:orders`. */
export function flowNode(id: string, fields: Partial<FlowNode> = {}): FlowNode {
  const [kind, name] = id.split(":") as [FlowNode["kind"], string];
  return { id, kind, name, detail: null, status: "ok", problems: [], ...fields };
}

type Edge = readonly [from: string, to: string, rate: number | null, lag?: number];

/** The nodes that `edges` name are added to `nodes`. Edges that leave a topic are reads. */
export function flowGraph(edges: readonly Edge[], nodes: FlowNode[] = [], focus: string | null = null): FlowGraph {
  const ids = new Set([...edges.flatMap(([from, to]) => [from, to]), ...nodes.map(({ id }) => id)]);
  return {
    focus,
    nodes: Array.from(ids, (id) => nodes.find((one) => one.id === id) ?? flowNode(id)),
    edges: edges.map(([from, to, rate, lag = null]) => ({
      from,
      to,
      rate,
      lag,
      kind: from.startsWith("topic:") ? "read" : "write",
    })),
    missing: [],
    omitted_nodes: 0,
  };
}

/** A literal rule that allows Alice something, written as `READ TOPIC orders`. */
export function acl(rule: string, fields: Partial<AclRow> = {}): AclRow {
  const [operation, type, name = "kafka-cluster"] = rule.split(" ");
  const resource = { resource_type: type, resource_name: name, pattern_type: "LITERAL" };
  return { principal: "User:alice", host: "*", permission: "ALLOW", operation, ...resource, ...fields } as AclRow;
}

/** A user who has only these permissions. */
export function alice(...rules: string[]): SessionUser {
  return {
    principal: "User:alice",
    method: "password",
    host: null,
    super_user: false,
    allow_if_no_acl: false,
    has_password: true,
    expires_ms: null,
    role: null,
    acls: rules.map((rule) => acl(rule)),
    scope: null,
  };
}

/** The response of `GET /clusters` for an attached Apache Kafka cluster. */
export const ATTACHED = { "GET /clusters": { data: [{ path: "/", attached: true, read_only: false }] } };
export const NOT_ATTACHED = { "GET /clusters": { data: [{ path: "/", attached: false, read_only: false }] } };
