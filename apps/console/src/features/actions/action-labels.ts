import type { ActionChangeRow, ActionRow } from "@vitrine/api";
import { formatInteger, plural } from "../../format/numbers.ts";

/** Display names of actions, for the filter and for entry titles. */
export const actionLabels: ReadonlyMap<string, string> = new Map([
  ["create-topics", "Topics created"],
  ["delete-topics", "Topics deleted"],
  ["create-partitions", "Partitions added"],
  ["delete-records", "Records deleted"],
  ["compact-topic", "Topic compacted"],
  ["accept-loss", "Data loss accepted"],
  ["dismiss-loss", "Data loss dismissed"],
  ["alter-configs", "Configs changed"],
  ["alter-partition-reassignments", "Partitions reassigned"],
  ["elect-leaders", "Leaders elected"],
  ["alter-client-quotas", "Quotas changed"],
  ["alter-user-scram-credentials", "User changed"],
  ["create-acls", "ACLs created"],
  ["delete-acls", "ACLs deleted"],
  ["alter-api-tokens", "API tokens changed"],
  ["update-features", "Features changed"],
  ["unregister-broker", "Broker unregistered"],
  ["delete-groups", "Groups deleted"],
  ["purge-queue", "Queue purged"],
  ["redrive-queue", "Dead jobs redriven"],
  ["alter-group-offsets", "Group offsets changed"],
  ["abort-transaction", "Transactions aborted"],
  ["control-process", "Process control"],
  ["alter-connectors", "Connectors changed"],
  ["alter-schemas", "Schemas changed"],
  ["alter-sql", "SQL catalog changed"],
  ["alter-fault-rules", "Fault rules changed"],
  ["http-request", "Other request"],
]);

export function actionTitle({ action }: Pick<ActionRow, "action">): string {
  return actionLabels.get(action) ?? action;
}

/** One-line summary of an audit log entry: its resources, and the old and new value of a single change. */
export function actionSummary({ action, changes, more }: Pick<ActionRow, "action" | "changes" | "more">): string {
  const [first] = changes;
  if (!first) return "";
  const names = [...new Set(changes.map(resourceName))];
  const others = names.length - 1;
  if (action === "delete-records" && others === 0) {
    const sum = changes.reduce((total, { before, after }) => total + (Number(after) - Number(before) || 0), 0);
    return `${first.name}: ${plural(sum, "offset")} in ${plural(changes.length + more, "partition")}`;
  }
  if (others === 0 && (action === "create-topics" || action === "delete-topics"))
    return `${first.name}, ${plural(Number(first.after ?? first.before), "partition")}`;
  if (action === "create-acls" || action === "delete-acls") {
    const rest = changes.length - 1 + more;
    return `${first.after ?? first.before}${rest === 0 ? "" : ` and ${formatInteger(rest)} more`}`;
  }
  if (action === "alter-fault-rules" && changes.length === 1)
    return `Rule ${first.name} ${first.after === null ? "removed" : "added"}: ${first.after ?? first.before}`;
  if (action === "http-request") return first.name;
  if ((action === "alter-sql" || action === "alter-connectors") && first.field === "state")
    return `${resourceName(first)} ${first.after}${others === 0 ? "" : ` and ${formatInteger(others + more)} more`}`;
  if (changes.length === 1 && more === 0) return `${resourceName(first)}: ${changeSummary(first)}`;
  if (others === 0) return `${resourceName(first)}: ${changes.map(({ field }) => field).join(", ")}`;
  const shown = names.slice(0, 3).join(", ");
  return others < 3 && more === 0 ? shown : `${shown} and ${formatInteger(names.slice(3).length + more)} more`;
}

/** `retention.ms 604800000 → 60000`. */
export function changeSummary({ field, before, after }: ActionChangeRow): string {
  return `${field} ${before ?? "(none)"} \u2192 ${after ?? "(none)"}`;
}

function resourceName({ of, name }: ActionChangeRow): string {
  if (of === "cluster") return "all brokers";
  return of === "topic" ? name : `${of} ${name}`;
}

/** Shortens a known browser's user agent to its name and major version. */
export function shortSoftwareName(software: string | null): string {
  if (software === null) return "";
  if (!software.startsWith("Mozilla/")) return software;
  for (const [mark, name] of browsers) {
    const version = software.split(`${mark}/`)[1]?.split(".")[0];
    if (version !== undefined) return `${name} ${version}`;
  }
  return software;
}

/** User agent tokens. Order matters: Edge and Opera also send `Chrome`. */
const browsers = [
  ["Edg", "Edge"],
  ["OPR", "Opera"],
  ["Firefox", "Firefox"],
  ["Chrome", "Chrome"],
  ["Version", "Safari"],
] as const;

/** Whether the change is to a topic config whose previous value was recorded in full. */
export function canRevert(action: string, { of, is_cut: isTruncated }: ActionChangeRow): boolean {
  return action === "alter-configs" && of === "topic" && !isTruncated;
}

/** The request body that recreates a deleted topic with the same configuration; null if the entry is incomplete. */
export function recreateTopicBody(
  changes: readonly ActionChangeRow[],
  topic: string,
): { partitions: number; replication: number; config: Record<string, string> } | null {
  const changesByField = new Map(
    changes.filter((change) => change.of === "topic" && change.name === topic).map((one) => [one.field, one]),
  );
  const partitions = Number(changesByField.get("partitions")?.before);
  const replication = Number(changesByField.get("replication factor")?.before);
  if (!(partitions > 0) || !(replication > 0)) return null;
  const settings = [...changesByField.values()].filter(
    ({ field }) => field !== "partitions" && field !== "replication factor",
  );
  if (settings.some((one) => one.is_cut)) return null;
  return { partitions, replication, config: Object.fromEntries(settings.map((one) => [one.field, one.before ?? ""])) };
}
