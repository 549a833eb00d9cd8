import type { DeadJob } from "@vitrine/api";
import { formatInteger } from "../../format/numbers.ts";

type RecordPosition = DeadJob["source"];

export function recordLabel({ topic, partition, offset }: RecordPosition): string {
  return `${topic}-${partition} @ ${formatInteger(offset)}`;
}

/** In a narrow column the topic is truncated, because the offset identifies the job. */
export function RecordCell({ record }: { record: RecordPosition }) {
  return (
    <span className="flex text-accent" title={recordLabel(record)}>
      <span className="truncate">{record.topic}</span>
      <span className="shrink-0 num">{recordLabel({ ...record, topic: "" })}</span>
    </span>
  );
}
