/** Removes what a restricted viewer may not see from rows, view info and events. */
import {
  type ClusterInfo,
  type GroupFields,
  groupColumns,
  type GroupMemberInfo,
  groupPartitionColumns,
  type GroupViewInfo,
  type LiveEvent,
  type LiveTables,
  resourceOfError,
  type Row,
  type TableName,
  topicColumns,
  transactionColumns,
  type TransactionsViewInfo,
  type ViewSpec,
} from "@vitrine/api";
import { unreachable } from "@vitrine/core";
import type { Visibility } from "@vitrine/kafka-client/engine";
import type { RingEntry } from "../events/event-ring.ts";
import { noGroup } from "../groups/group-summary.ts";
import { visibleClusterInfo, visibleClusterRow, visibleNodeRow } from "./visible-totals.ts";

/** Decides by the key alone, because a removed row leaves nothing else. */
export function isKeyVisible(visibility: Visibility, table: TableName, key: string): boolean {
  switch (table) {
    case "clusters":
    case "nodes":
      return true;
    case "metrics":
    case "quorum":
    case "clients":
      return visibility.seesCluster;
    case "client_errors": {
      const resource = resourceOfError(key);
      return visibility.seesCluster && (resource === null || visibility.canSee(...resource));
    }
    case "client_metrics":
      return visibility.seesCluster && areAttributesVisible(visibility, key);
    case "topics":
      return visibility.canSee("topic", key);
    case "partitions":
      return isPartitionVisible(visibility, key);
    case "producers":
      return visibility.canSee("records", topicOf(key));
    case "groups":
      return visibility.canSee("group", key);
    case "group_partitions":
      return isPartitionVisible(visibility, key) && visibility.canSee("group", key.split("/").slice(2).join("/"));
    case "transactions":
      return visibility.canSee("transaction", key);
    // Only the gateway's feed needs these.
    case "compactions":
    case "damage":
    case "repair_events":
    case "coordinators":
    case "coordinated":
    case "commits":
    case "writers":
    case "fetchers":
    case "last_writes":
      return false;
    default:
      return unreachable(table);
  }
}

/** Whether a client metric's attributes (`partition=0,topic=orders`) name only visible resources. */
export function areAttributesVisible(visibility: Visibility, text: string): boolean {
  return text.matchAll(/(topic|group|transaction)[\w.-]*=([^,]*)/g).every(([, type, name = ""]) => {
    return visibility.canSee(type as "topic" | "group" | "transaction", name);
  });
}

/** A visible row without the hidden resources that it names or counts. */
export function visibleRow(visibility: Visibility, tables: LiveTables, table: TableName, row: Row): Row {
  switch (table) {
    case "clusters":
      return visibleClusterRow(visibility, tables, row);
    case "nodes":
      return visibleNodeRow(visibility, tables, row);
    case "topics":
      return visibleTopicRow(visibility, row);
    case "groups":
      return groupColumns.row(visibleGroup(visibility, groupColumns.fields(row)));
    case "group_partitions":
      return visibility.canSee("records", groupPartitionColumns.get(row, "topic"))
        ? row
        : groupPartitionColumns.patch(row, { lag_s: null, behind_s: null });
    case "transactions":
      return visibleTransactionRow(visibility, row);
    default:
      return row;
  }
}

/** False for the view of a hidden topic, partition or group. */
export function isViewVisible(visibility: Visibility, view: ViewSpec): boolean {
  if (view.kind === "group") return visibility.canSee("group", view.group);
  return !("topic" in view) || visibility.canSee("topic", view.topic);
}

/** The info of a hidden topic or group is that of one that does not exist. */
export function visibleInfo(visibility: Visibility, tables: LiveTables, view: ViewSpec, info: unknown): unknown {
  if (!isViewVisible(visibility, view)) return view.kind === "group" ? noGroup(view.group) : null;
  if (info === null || info === undefined) return info;
  switch (view.kind) {
    case "cluster":
    case "quorum":
    case "events":
      return visibleClusterInfo(visibility, tables, info as ClusterInfo);
    case "partition":
      return visibility.canSee("records", view.topic) ? info : { ...info, producers: [] };
    case "group":
      return visibleGroupInfo(visibility, info as GroupViewInfo);
    case "transactions":
      return {
        ...info,
        held: (info as TransactionsViewInfo).held.filter((at) => visibility.canSee("topic", at.topic)),
        ...(!visibility.seesCluster && { omitted: 0, held_omitted: 0 }),
      };
    case "clients":
    case "node":
      return visibility.seesCluster ? info : null;
    default:
      return info;
  }
}

export function isEventVisible(visibility: Visibility | undefined, event: LiveEvent): boolean {
  if (visibility === undefined) return true;
  switch (event.type) {
    case "leader":
    case "isr":
    case "admin":
    case "repair":
    case "discard":
      return visibility.canSee("topic", event.topic);
    case "group":
      return visibility.canSee("group", event.group);
    case "config":
      if (event.resource !== "topic") return visibility.seesClusterConfig;
      return visibility.canSee("topic", event.name) && visibility.canSee("topic-config", event.name);
    // Its ring entry has its audience.
    case "problem":
      return false;
    case "process":
      return visibility.seesCluster;
    // Every Kafka client learns these from Metadata responses.
    case "broker":
    case "controller":
      return true;
    default:
      return unreachable(event);
  }
}

/** null if the event is hidden. */
export function visibleEntry(visibility: Visibility | undefined, entry: RingEntry): RingEntry | null {
  const { e, ts, next } = entry;
  if (visibility && !(entry.audience?.(visibility) ?? isEventVisible(visibility, e))) return null;
  if (visibility === undefined || visibility.seesCluster || e.type !== "group" || e.reason === null) return entry;
  // Clients supply the reason for a rebalance, and often name their topics in it.
  const event = { ...e, reason: null };
  return { ...entry, e: event, body: JSON.stringify({ ts, next, e: event }).slice(1, -1) };
}

/** Which of a group's totals the viewer may see. Lag in seconds reveals the timestamp of a record. */
export function visibleLag(
  visibility: Visibility,
  { topics, topics_count: count }: GroupFields,
): { readonly records: boolean; readonly seconds: boolean } {
  const isForAll = (type: "topic" | "records") => topics.every((topic) => visibility.canSee(type, topic));
  const records = visibility.seesCluster || (count === topics.length && isForAll("topic"));
  return { records, seconds: records && isForAll("records") };
}

/** `key` starts with `TOPIC/`. */
function topicOf(key: string): string {
  return key.slice(0, key.indexOf("/"));
}

function isPartitionVisible(visibility: Visibility, key: string): boolean {
  return visibility.canSee("topic", topicOf(key));
}

function visibleTopicRow(visibility: Visibility, row: Row): Row {
  const seesConfig = visibility.canSee("topic-config", topicColumns.get(row, "name"));
  return topicColumns.patch(row, {
    ...(!seesConfig && { retention_ms: null, retention_bytes: null, cleanup: "" }),
    ...(!visibility.seesCluster && { groups: 0, group_lag: null }),
  });
}

function visibleTransactionRow(visibility: Visibility, row: Row): Row {
  const fields = transactionColumns.fields(row);
  const isVisible = (_cell: unknown, index: number) => isPartitionVisible(visibility, fields.partitions[index] ?? "");
  const partitions = fields.partitions.filter(isVisible);
  return transactionColumns.row({
    ...fields,
    partitions,
    first_offsets: fields.first_offsets.filter(isVisible),
    held_back: fields.held_back.filter(isVisible),
    partitions_count: visibility.seesCluster ? fields.partitions_count : partitions.length,
  });
}

const NO_TOTALS = {
  partitions: 0,
  lag: null,
  worst_lag: null,
  worst: null,
  commit_ts: null,
  level: "ok",
  verdict: "unknown",
  verdict_text: "Total lag is hidden: the group may consume topics that you are not authorized to describe",
  drain_s: null,
  blocked_by: null,
} as const satisfies Partial<GroupFields>;

function visibleGroup(visibility: Visibility, group: GroupFields): GroupFields {
  const lag = visibleLag(visibility, group);
  const topics = group.topics.filter((topic) => visibility.canSee("topic", topic));
  return {
    ...group,
    topics,
    lag_s: lag.seconds ? group.lag_s : null,
    behind_s: lag.seconds ? group.behind_s : null,
    worst: group.worst !== null && isPartitionVisible(visibility, group.worst) ? group.worst : null,
    verdict_text: group.verdict_text.replaceAll(/([\w.-]+)-\d+/g, (partition, topic: string) =>
      visibility.canSee("topic", topic) ? partition : "1 partition",
    ),
    ...(!lag.records && { ...NO_TOTALS, topics_count: topics.length }),
  };
}

function visibleGroupInfo(visibility: Visibility, info: GroupViewInfo): GroupViewInfo {
  const { summary, members, history } = info;
  const lag = summary && visibleLag(visibility, summary);
  return {
    ...info,
    summary: summary && visibleGroup(visibility, summary),
    members: members.map((member) => visibleMember(visibility, member)),
    history: lag?.records ? history.map((sample) => (lag.seconds ? sample : [sample[0], sample[1], null, null])) : [],
  };
}

function visibleMember(visibility: Visibility, member: GroupMemberInfo): GroupMemberInfo {
  const visible = (byTopic: GroupMemberInfo["assigned"]) =>
    Object.fromEntries(Object.entries(byTopic).filter(([topic]) => visibility.canSee("topic", topic)));
  return {
    ...member,
    topics: member.topics.filter((topic) => visibility.canSee("topic", topic)),
    assigned: visible(member.assigned),
    target: visible(member.target),
    revoking: visible(member.revoking),
  };
}
