import { useQuery } from "@tanstack/react-query";
import type { BatchesReply } from "@vitrine/api";
import type { TailRecord } from "../../../live/tail-record.ts";
import { http } from "../../../rest/http.ts";
import { Status } from "../../../ui/status.tsx";
import { useTopicId } from "../use-log-starts.ts";

const POLL_MS = 2_000;
/** A transaction is reported as open only if the described range reaches the high watermark. */
const LOOKAHEAD = 100;

const BADGES = {
  aborted: { tone: "bad", label: "Aborted", note: "read_committed consumers skip this record." },
  open: { tone: "warn", label: "Open transaction", note: "read_committed consumers wait for its outcome." },
  unknown: { tone: "quiet", label: "Above the last stable offset", note: "Its transaction may still be open." },
} as const;

/** Marks a record of an aborted or open transaction. Only its batch has that state. */
export function TransactionBadge({ topic, record }: { topic: string; record: TailRecord }) {
  const { partition, offset, timestampMs } = record;
  const { data: state } = useQuery({
    queryKey: ["record-transaction", topic, useTopicId(topic), partition, offset, timestampMs],
    queryFn: async ({ signal }) => {
      const path = `/topics/${encodeURIComponent(topic)}/partitions/${partition}/batches`;
      const query = { offset, order: "oldest", limit: LOOKAHEAD };
      const { batches } = await http.json<BatchesReply>("GET", path, { query, signal });
      return batches.find((batch) => batch.base_offset <= offset && offset <= batch.last_offset)?.transaction ?? null;
    },
    gcTime: 0,
    refetchInterval: ({ state: { data } }) => (data === "open" || data === "unknown" ? POLL_MS : false),
  });
  if (state === undefined || state === null || state === "committed") return null;
  const { tone, label, note } = BADGES[state];
  return (
    <p className="flex flex-wrap items-center gap-2 text-xs text-ink-2">
      <Status tone={tone} soft testId="record-transaction">
        {label}
      </Status>
      {note}
    </p>
  );
}
