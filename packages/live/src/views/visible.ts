/**
 * Removes what a restricted viewer may not see from rows, view info and events. Sums over the whole cluster, such as
 * a broker's load or a group's lag, still include hidden topics; only their names and own rows are withheld.
 */
import {
  type ClusterInfo,
  groupColumns,
  type GroupFields,
  type GroupMemberInfo,
  type GroupViewInfo,
  type LiveEvent,
  type Row,
  type TableName,
  transactionColumns,
  type TransactionsViewInfo,
  type ViewSpec,
} from "@vitrine/api";
import { unreachable } from "@vitrine/core";
import type { Visibility } from "@vitrine/engine";
import { noGroup } from "../groups/group-rows.ts";

/** Decides by the key alone, because a removed row leaves nothing else. */
export function isKeyVisible(visibility: Visibility, table: TableName, key: string): boolean {
  switch (table) {
    case "clusters":
    case "nodes":
    case "metrics":
    case "quorum":
    case "clients":
      return true;
    case "topics":
      return visibility.canSee("topic", key);
    case "partitions":
    case "producers":
      return isPartitionVisible(visibility, key);
    case "groups":
      return visibility.canSee("group", key);
    case "group_partitions":
      return isPartitionVisible(visibility, key) && visibility.canSee("group", key.split("/").slice(2).join("/"));
    case "transactions":
      return visibility.canSee("transaction", key);
    // Clients label their metrics freely, usually with topics and groups.
    case "client_metrics":
    // Only the gateway's feed needs these.
    case "compactions":
    case "coordinators":
    case "coordinated":
    case "commits":
      return false;
    default:
      return unreachable(table);
  }
}

/** A visible row without the hidden topics that it mentions. */
export function visibleRow(visibility: Visibility, table: TableName, row: Row): Row {
  if (table === "groups") return groupColumns.row(visibleGroup(visibility, groupColumns.fields(row)));
  if (table !== "transactions") return row;
  const fields = transactionColumns.fields(row);
  const isKept = (_cell: unknown, index: number) => isPartitionVisible(visibility, fields.partitions[index] ?? "");
  return transactionColumns.row({
    ...fields,
    partitions: fields.partitions.filter(isKept),
    first_offsets: fields.first_offsets.filter(isKept),
    held_back: fields.held_back.filter(isKept),
  });
}

/** False for the view of a hidden topic, partition or group. */
export function isViewVisible(visibility: Visibility, view: ViewSpec): boolean {
  if (view.kind === "group") return visibility.canSee("group", view.group);
  return !("topic" in view) || visibility.canSee("topic", view.topic);
}

/** The info of a hidden topic or group is that of one that does not exist. */
export function visibleInfo(visibility: Visibility, view: ViewSpec, info: unknown): unknown {
  if (!isViewVisible(visibility, view)) return view.kind === "group" ? noGroup(view.group) : null;
  if (info === null || info === undefined) return info;
  switch (view.kind) {
    case "cluster":
    case "quorum":
    case "events":
      return visibleCluster(visibility, info as ClusterInfo);
    case "group": {
      const { summary, members } = info as GroupViewInfo;
      return {
        ...info,
        summary: summary && visibleGroup(visibility, summary),
        members: members.map((member) => visibleMember(visibility, member)),
      };
    }
    case "transactions":
      return {
        ...info,
        held: (info as TransactionsViewInfo).held.filter((at) => visibility.canSee("topic", at.topic)),
      };
    default:
      return info;
  }
}

export function isEventVisible(visibility: Visibility | undefined, event: LiveEvent): boolean {
  if (visibility === undefined) return true;
  if (event.type === "group") return visibility.canSee("group", event.group);
  if (event.type === "config") return event.resource !== "topic" || visibility.canSee("topic", event.name);
  return !("topic" in event) || visibility.canSee("topic", event.topic);
}

/** `key` starts with `TOPIC/`. */
function isPartitionVisible(visibility: Visibility, key: string): boolean {
  return visibility.canSee("topic", key.slice(0, key.indexOf("/")));
}

function visibleGroup(visibility: Visibility, group: GroupFields): GroupFields {
  return {
    ...group,
    topics: group.topics.filter((topic) => visibility.canSee("topic", topic)),
    worst: group.worst !== null && isPartitionVisible(visibility, group.worst) ? group.worst : null,
    verdict_text: group.verdict_text.replaceAll(/[\w.-]+\/\d+/g, (partition) =>
      isPartitionVisible(visibility, partition) ? partition : "1 partition",
    ),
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

/** A cause that affects a single partition links to its topic. */
function visibleCluster(visibility: Visibility, info: ClusterInfo): ClusterInfo {
  const causes = info.verdict.causes.map((cause) => {
    const topic = /^\/topics\/(.+)$/.exec(cause.link)?.[1];
    return topic === undefined || visibility.canSee("topic", topic) ? cause : { ...cause, link: "/topics" };
  });
  return { ...info, verdict: { ...info.verdict, causes } };
}
