/** Takes deleted records out of a list, and says so. */
import { useMemo, useRef, useState } from "react";
import { formatInteger, plural } from "../../../format/numbers.ts";
import { useTopicInfo } from "../../../live/selectors.ts";
import type { TailRecord } from "../../../live/tail-record.ts";
import { Notice } from "../../../ui/notice.tsx";
import { isDeleted, type LogStarts, useTopicId } from "../use-log-starts.ts";

const PARTITIONS_NAMED_MAX = 3;

export interface Deletions {
  readonly count: number;
  /** The log starts of the partitions that they were in. */
  readonly starts: LogStarts;
}

/** Separates the loaded records that still exist from those before their partition's log start. */
export function useStoredRecords(records: readonly TailRecord[], logStarts: LogStarts) {
  return useMemo((): { stored: readonly TailRecord[]; deletions: Deletions } => {
    const deleted = records.filter((record) => isDeleted(record, logStarts));
    const partitions = [...new Set(deleted.map(({ partition }) => partition))].toSorted((a, b) => a - b);
    return {
      stored: deleted.length === 0 ? records : records.filter((record) => !isDeleted(record, logStarts)),
      deletions: { count: deleted.length, starts: new Map(partitions.map((one) => [one, logStarts.get(one)!])) },
    };
  }, [records, logStarts]);
}

/** A log start does not tell what moved it, so the note names both causes. */
export function DeletedRecordsNote({ deletions: { count, starts } }: { deletions: Deletions }) {
  if (count === 0) return null;
  const named = Array.from(
    starts,
    ([partition, offset]) => `offset ${formatInteger(offset)} in partition ${partition}`,
  );
  return (
    <Notice tone="quiet" testId="tail-deleted">
      {plural(count, "record was", "records were")} deleted, on request or by retention, and left this list.{" "}
      {named.length > PARTITIONS_NAMED_MAX
        ? `The log now starts later in ${plural(named.length, "partition")}.`
        : `The log now starts at ${named.join(", ")}.`}
    </Notice>
  );
}

export interface TopicDeletion {
  /** The records that were listed at the time. */
  readonly count: number;
  readonly isRecreated: boolean;
}

/**
 * Follows the topic that has this name. `generation` changes when another topic takes the name, so that a list with it
 * as its key starts over. The list passes its length to `reportListed`, for the note.
 */
export function useTopicGeneration(topic: string) {
  const topicId = useTopicId(topic);
  const listed = useRef(0);
  const [known, setKnown] = useState({ topicId, generation: 0, replacedCount: 0 });
  if (topicId !== null && topicId !== known.topicId) {
    // The first id may arrive after the list has started, and does not mean that the topic was replaced.
    const generation = known.topicId === null ? known.generation : known.generation + 1;
    setKnown({ topicId, generation, replacedCount: listed.current });
  }
  const [reportListed] = useState(() => (count: number) => void (listed.current = count));
  let deletion: TopicDeletion | null = null;
  if (topicId === null && known.topicId !== null) deletion = { count: listed.current, isRecreated: false };
  else if (known.generation > 0) deletion = { count: known.replacedCount, isRecreated: true };
  return { generation: known.generation, deletion, reportListed };
}

export function TopicDeletionNote({ deletion: { count, isRecreated } }: { deletion: TopicDeletion }) {
  return (
    <Notice tone="quiet" testId="tail-topic-deleted">
      The topic was deleted{isRecreated && " and recreated"}
      {count > 0 && `, so ${plural(count, "record")} left this list`}.
      {isRecreated && " The records below belong to the new topic."}
    </Notice>
  );
}

/**
 * Says that compaction has removed records since the note was mounted, together with its list. They are anywhere in the
 * log, and the brokers report only their size, so the list cannot tell which of its records are gone.
 */
export function CompactionNote({ topic, onReadAgain }: { topic: string; onReadAgain: () => void }) {
  const compaction = useTopicInfo(topic)?.compaction ?? null;
  const [atReading, setAtReading] = useState(compaction);
  if (atReading === null && compaction !== null) setAtReading(compaction);
  // The total is that of the current leaders, so an election also changes it.
  const hasRun = (compaction?.last_run_ms ?? 0) > (atReading?.last_run_ms ?? 0);
  if (!hasRun || (compaction?.won_bytes ?? 0) <= (atReading?.won_bytes ?? Infinity)) return null;
  return (
    <Notice tone="quiet" testId="tail-compacted">
      Compaction has removed records since this list was read, so some of those listed may be gone.{" "}
      <button type="button" className="link font-medium underline" onClick={onReadAgain}>
        Read the list again
      </button>
    </Notice>
  );
}
