import { WRITE_PARTS, type WritePart } from "@vitrine/core";

/** One stage of a write, with its start time and duration. */
export interface WriteSpan {
  readonly part: Exclude<WritePart, "total">;
  readonly fromMs: number;
  readonly ms: number;
}

export interface WriteLanes {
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
export function writeLanes(means: readonly number[] | null): WriteLanes | null {
  if (means === null) return null;
  const meanOf = (part: WritePart) => means[WRITE_PARTS.indexOf(part)] ?? -1;
  const totalMs = meanOf("total");
  const queueMs = Math.max(0, meanOf("queue"));
  const lane = (parts: readonly WriteSpan["part"][]) => {
    let fromMs = queueMs;
    return parts.flatMap((part): WriteSpan[] => {
      const ms = meanOf(part);
      if (ms < 0) return [];
      fromMs += ms;
      return [{ part, fromMs: fromMs - ms, ms }];
    });
  };
  const [leader, follower] = [lane(LEADER), lane(FOLLOWER)];
  const answerMs = Math.max(0, meanOf("answer"));
  const waitedMs = Math.max(queueMs, totalMs - answerMs, endOf(leader), endOf(follower));
  return {
    totalMs,
    leader: [{ part: "queue", fromMs: 0, ms: queueMs }, ...leader, { part: "answer", fromMs: waitedMs, ms: answerMs }],
    follower,
    endMs: waitedMs + answerMs,
  };
}

export function longestOf({ leader, follower }: WriteLanes): WriteSpan {
  return [...leader, ...follower].reduce((longest, span) => (span.ms > longest.ms ? span : longest));
}

function endOf(lane: readonly WriteSpan[]): number {
  const last = lane.at(-1);
  return last === undefined ? 0 : last.fromMs + last.ms;
}
