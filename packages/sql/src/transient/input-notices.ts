/** Explains a result that is empty because the query has had no input. */
import type { Notice } from "../queries/query-result.ts";
import { counted } from "../topology/notices.ts";
import type { InputPartition } from "./topic-reader.ts";

/** `skippedTopics` are those whose earlier records produce no results, and `hint` says how to read those. */
export function inputNotices(
  inputs: readonly InputPartition[],
  skippedTopics: ReadonlySet<string>,
  hint: string,
): Notice[] {
  const topics = [...Map.groupBy(inputs, ({ topic }) => topic)];
  const notices: Notice[] = [];
  const empty = topics.filter(([, partitions]) => partitions.every(({ firstOffset, logEnd }) => logEnd <= firstOffset));
  if (empty.length > 0) {
    const names = empty.map(([topic]) => topic).join(", ");
    const subject = empty.length === 1 ? `Topic ${names} has` : `Topics ${names} have`;
    const hadRecords = empty.some(([, partitions]) => partitions.some(({ firstOffset }) => firstOffset > 0));
    const advice = hadRecords
      ? "Earlier records were deleted. Retention uses record timestamps, so old events from Kafka clients expire " +
        "within minutes unless retention.ms is raised."
      : "Produce some, or use INSERT INTO ... VALUES with a declared stream or table.";
    notices.push({ reason: "empty_input", message: `${subject} no committed records. ${advice}`, count: null });
  }
  const skipped = inputs.filter(
    ({ topic, firstOffset, endOffset }) => skippedTopics.has(topic) && endOffset > firstOffset,
  );
  if (skipped.length > 0) {
    // Compaction and transaction markers leave gaps between offsets.
    const count = skipped.reduce((sum, { firstOffset, endOffset }) => sum + endOffset - firstOffset, 0);
    const message =
      `The query started at the end of ${[...new Set(skipped.map(({ topic }) => topic))].join(", ")}, after up to ` +
      `${counted(count, "earlier record")}, and waits for new ones. To read from the beginning, ${hint}`;
    notices.push({ reason: "started_at_latest", message, count });
  }
  return notices;
}
