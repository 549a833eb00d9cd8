import { WRITE_PARTS, type WritePart } from "@vitrine/core";

/** One stage of a write, with its start time and duration. */
export interface WriteSpan {
  readonly part: Exclude<WritePart, "total">;
  readonly fromMs: number;
  readonly ms: number;
}

export interface WriteTimeline {
  readonly totalMs: number;
  /** The leader's stages, ending with the response. */
  readonly leader: readonly WriteSpan[];
  /** The replication stages; empty if no write waited for a follower. */
  readonly follower: readonly WriteSpan[];
  /** The end of the timeline. It can exceed `totalMs`, because the stages are averaged over different writes. */
  readonly endMs: number;
}

const LEADER = ["leader_commit_wait", "leader_commit", "leader_commit_told"] as const;
const FOLLOWER = ["fetch_wait", "replication"] as const;

/** Splits `write_ms` into leader and follower stages, which run concurrently. Null if there were no recent writes. */
export function writeTimeline(description: readonly number[] | null): WriteTimeline | null {
  if (description === null) return null;
  const meanOf = (part: WritePart) => description[WRITE_PARTS.indexOf(part)] ?? -1;
  const totalMs = meanOf("total");
  const queueMs = Math.max(0, meanOf("queue"));
  const spans = (parts: readonly WriteSpan["part"][]) => {
    let fromMs = queueMs;
    return parts.flatMap((part): WriteSpan[] => {
      const ms = meanOf(part);
      if (ms < 0) return [];
      fromMs += ms;
      return [{ part, fromMs: fromMs - ms, ms }];
    });
  };
  const [leader, follower] = [spans(LEADER), spans(FOLLOWER)];
  const responseMs = Math.max(0, meanOf("answer"));
  const waitedMs = Math.max(queueMs, totalMs - responseMs, endOf(leader), endOf(follower));
  return {
    totalMs,
    leader: [
      { part: "queue", fromMs: 0, ms: queueMs },
      ...leader,
      { part: "answer", fromMs: waitedMs, ms: responseMs },
    ],
    follower,
    endMs: waitedMs + responseMs,
  };
}

export function longestStage({ leader, follower }: WriteTimeline): WriteSpan {
  return [...leader, ...follower].reduce((longest, span) => (span.ms > longest.ms ? span : longest));
}

function endOf(spans: readonly WriteSpan[]): number {
  const last = spans.at(-1);
  return last === undefined ? 0 : last.fromMs + last.ms;
}
