/** Unread records that retention is about to delete, or has deleted (PB14, PB15). */
import { durationText } from "@vitrine/api";
import { amount, type Finding, findingKey } from "./finding.ts";
import { type Context, nextRecord, onTopic, progressOf } from "./group-finding.ts";
import { isAtRisk } from "./retention-rules.ts";
import { oldestUnreadMs, type Wait } from "./wait.ts";

export function* expiring(context: Context, topic: string, all: readonly Wait[]): Generator<Finding> {
  const { group, progress, subject, owner } = context;
  const waits = all.filter((wait) => isAtRisk(wait, progress.activity, group.atMs));
  if (waits[0] === undefined) return;
  const { retentionMs, retentionBytes } = waits[0].at.topic;
  const oldestMs = waits.reduce((oldest, wait) => Math.min(oldest, oldestUnreadMs(wait) ?? oldest), group.atMs);
  const limits = Object.entries({ "retention.ms": retentionMs, "retention.bytes": retentionBytes });
  yield {
    ...onTopic(subject, topic),
    kind: "records-expiring",
    progress: progressOf(group, "expiring", topic, []),
    severity: "warning",
    title: `${subject.label} is about to lose unread records of ${topic} to retention`,
    evidence: [
      {
        text: `The oldest unread record is ${durationText(group.atMs - oldestMs)} old`,
        audience: (viewer) => viewer.canSee("records", topic),
      },
      {
        text: limits.flatMap(([name, limit]) => (limit < Infinity ? `${name} is ${limit}` : [])).join(", "),
        audience: (viewer) => viewer.canSee("topic-config", topic),
      },
      ...waits.map(({ at }) => `${topic}-${at.partition} is unread from offset ${Math.max(at.committed, at.logStart)}`),
    ],
    nextStep: "Extend the topic's retention, or start or add consumers. Delete the group if it is no longer used.",
    record: nextRecord(waits[0]),
    causes: [
      ...(["group-stalled", "group-stopped", "records-lost"] as const).map((kind) =>
        findingKey(kind, subject.resource, topic),
      ),
      ...(owner?.failures ?? []),
    ],
  };
}

export function* losses({ group, progress, subject }: Context): Generator<Finding> {
  for (const [topicId, { topic, count, sinceMs }] of progress.losses)
    yield {
      ...onTopic(subject, topic),
      kind: "records-lost",
      progress: progressOf(group, "lost", topic, []),
      severity: "critical",
      sinceMs,
      lost: { group: group.id, topic, records: count },
      title: `${subject.label} lost up to ${amount(count, "unread record")} of ${topic}`,
      evidence: [`Retention or a record deletion removed ${amount(count, "offset")} that the group had not committed`],
      nextStep:
        "Extend the topic's retention and produce the records again if you need them, then dismiss this." +
        (group.members === 0 ? " Delete the group if it is no longer used." : ""),
      dismiss: () => {
        progress.losses.delete(topicId);
        // Retention keeps overtaking an abandoned group, so this holds until the group has members or commits.
        for (const wait of progress.waits) wait.isLossDismissed ||= wait.at.topic.topicId === topicId;
      },
    };
}
