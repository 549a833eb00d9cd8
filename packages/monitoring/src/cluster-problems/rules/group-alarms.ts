/** Collects, for each group, what the findings hold against it or say in its excuse (PB117). */
import type { GroupStatus } from "@vitrine/api";
import { isHiddenGroup } from "@vitrine/core";
import type { Finding, GroupAlarm } from "./finding.ts";
import type { GroupOwner } from "./group-finding.ts";

interface Meaning {
  /** The status of the group, and of the partitions that the alarm names. */
  readonly verdict?: GroupStatus;
  /** Replaces the usual message of that status. It names no topic, because a viewer may not see it. */
  readonly text?: string;
}

/** From the most to the least telling. */
export const MEANINGS: Readonly<Record<GroupAlarm["status"], Meaning>> = {
  lost: {},
  "shared-id": { verdict: "stalled", text: "Stalled: its members subscribe to different topics" },
  stalled: { verdict: "stalled" },
  restarting: { verdict: "stalled", text: "Stalled: its consumers keep leaving before their first commit" },
  "past-end": { verdict: "stalled", text: "Stalled: it commits no valid offset" },
  rewinding: { verdict: "rewound", text: "Rewound: it keeps returning to records that it has already committed" },
  stopped: { verdict: "stopped" },
  blocked: { verdict: "unknown" },
  growing: { verdict: "growing" },
  expiring: { text: "About to lose records: unread records are close to a retention limit" },
  "missing-topic": { text: "Waiting for a topic: its members subscribe to one that does not exist" },
  rejected: { text: "Requests rejected: the problem list has the error" },
  query: { text: "Query has a problem: the problem list describes it" },
  paused: { text: "Paused: its connector or query consumes nothing until it is resumed" },
  busy: { verdict: "behind" },
};

const ORDER = Object.keys(MEANINGS);
const NO_PARTITIONS = { topic: "", partitions: [] };

/** `listed` are those of `findings` that the list shows. Each group's alarms are in the order of `MEANINGS`. */
export function alarmsByGroup(
  listed: readonly Finding[],
  findings: readonly Finding[],
  owners: ReadonlyMap<string, GroupOwner>,
): Map<string, GroupAlarm[]> {
  const alarms = [...problems(listed, owners), ...excuses(findings, owners)];
  alarms.sort((a, b) => ORDER.indexOf(a.status) - ORDER.indexOf(b.status));
  return Map.groupBy(alarms, ({ group }) => group);
}

function* problems(listed: readonly Finding[], owners: ReadonlyMap<string, GroupOwner>): Generator<GroupAlarm> {
  // A query's group is hidden, so its problems are listed on the query.
  const groupsOfQueries = new Map<string, string>();
  for (const [group, { subject }] of owners)
    if (isHiddenGroup(group) && subject.resource.type === "query") groupsOfQueries.set(subject.resource.name, group);
  for (const { kind, progress, lost, resource, severity: level } of listed) {
    if (level === "unknown") continue;
    const ofQuery = resource.type === "query" ? groupsOfQueries.get(resource.name) : undefined;
    if (progress) yield { ...progress, level, lostRecords: lost?.records };
    else if (ofQuery !== undefined) yield { group: ofQuery, status: "query", level, ...NO_PARTITIONS };
    else if (kind === "requests-rejected" && resource.type === "group")
      yield { group: resource.name, status: "rejected", level, ...NO_PARTITIONS };
  }
}

/** These explain a lag that is no problem. A group also waits while its obstacle is not listed yet, or no longer. */
function* excuses(findings: readonly Finding[], owners: ReadonlyMap<string, GroupOwner>): Generator<GroupAlarm> {
  for (const [group, { progress }] of owners)
    if (progress === "paused") yield { group, status: "paused", level: "ok", ...NO_PARTITIONS };
  for (const { progress, busySinceMs: sinceMs } of findings) {
    if (progress && sinceMs !== undefined) yield { ...progress, status: "busy", level: "ok", sinceMs };
    if (progress?.status === "blocked") yield { ...progress, level: "ok" };
  }
}
