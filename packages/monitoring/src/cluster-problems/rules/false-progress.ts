/** Commits that are no progress: they stay past the end, or keep returning to the same records (PB46). */
import { CRASH_LOOP_STARTS, RESTART_DELAY_MAX_MS } from "./early-exits.ts";
import type { Finding } from "./finding.ts";
import type { Position } from "./group-facts.ts";
import { type Context, onTopic } from "./group-finding.ts";
import { STALLED_MS } from "./group-activity.ts";
import { waitKey } from "./wait.ts";

export interface CommitTrail {
  committed: number;
  /** The first position past the end. A reported end may be outdated, but then it soon reaches that offset. */
  ahead?: { readonly at: Position; readonly sinceMs: number } | undefined;
  /** The rewinds below the offset that the group had reached before the first of them. */
  rewinds?: { readonly highest: number; count: number; lastMs: number } | undefined;
}

/** Also updates `trails`, which is by `waitKey`. */
export function* falseProgress(context: Context, trails: Map<string, CommitTrail>): Generator<Finding> {
  const { group, subject, progress } = context;
  const nowMs = group.atMs;
  if (trails.size > group.positions.length && !group.isIncomplete) trails.clear();
  for (const at of group.positions) {
    if (at.commitMs === null) continue;
    const [key, topic] = [waitKey(at.topic.topicId, at.partition), at.topic.name];
    const trail = trails.getOrInsertComputed(key, () => ({ committed: at.committed }));
    if (Math.min(at.committed, trail.ahead?.at.committed ?? Infinity) <= at.end) trail.ahead = undefined;
    else trail.ahead ??= { at, sinceMs: nowMs };
    if (trail.rewinds && nowMs - trail.rewinds.lastMs >= RESTART_DELAY_MAX_MS) trail.rewinds = undefined;
    if (at.committed < trail.committed) {
      const earlier = trail.rewinds && at.committed < trail.rewinds.highest ? trail.rewinds : undefined;
      trail.rewinds = { highest: earlier?.highest ?? trail.committed, count: (earlier?.count ?? 0) + 1, lastMs: nowMs };
    }
    trail.committed = at.committed;
    const { ahead, rewinds } = trail;
    const staysAhead = ahead !== undefined && at.end > ahead.at.end && nowMs - ahead.sinceMs >= STALLED_MS;
    // A tool may join the group just to set its offsets. Nothing is stalled once it has left.
    const isAhead = staysAhead && progress.activity.mayBeReading;
    if (!isAhead && (rewinds?.count ?? 0) < CRASH_LOOP_STARTS) continue;
    const fact = isAhead ? `ends at ${at.end}` : `was rewound ${rewinds?.count} times`;
    yield {
      ...onTopic(subject, topic),
      part: `${topic}/commits`,
      kind: "group-stalled",
      severity: "warning",
      progress: { group: group.id, status: isAhead ? "past-end" : "rewinding", topic, partitions: [at.partition] },
      title: `${subject.label} ${isAhead ? "has committed past the end of" : "keeps rereading"} ${topic}`,
      evidence: [`${topic}-${at.partition} ${fact}, and its committed offset is ${at.committed}`],
      nextStep: isAhead
        ? "Commit the last processed offset plus one, and reset the group's offset. A restart may skip records."
        : "Check where the consumer seeks or commits, and whether another application uses its group id.",
    };
  }
}
