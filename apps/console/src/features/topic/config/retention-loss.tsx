import type { AffectedReaders, WouldDelete } from "@vitrine/api";
import { useQuery } from "@tanstack/react-query";
import { useDeferredValue } from "react";
import { formatBytes, formatInteger, plural } from "../../../format/numbers.ts";
import { http } from "../../../rest/http.ts";
import { explain } from "../../../rest/problem-error.ts";

const retention = ["retention.ms", "retention.bytes", "cleanup.policy"];
const shownMax = 8;

export type RetentionLoss =
  | { readonly state: "none" }
  | { readonly state: "loading" }
  | { readonly state: "rejected"; readonly message: string }
  | { readonly state: "known"; readonly loss: WouldDelete; readonly affected: AffectedReaders | undefined };

/** Previews the records that a setting would delete. The state is "none" for settings that cannot delete records. */
export function useRetentionLoss(topic: string, name: string, value: string | null): RetentionLoss {
  const deferred = useDeferredValue(value);
  const isRetention = retention.includes(name);
  const preview = useQuery({
    queryKey: ["retention", topic, name, deferred],
    queryFn: () => http.previewTopicConfig(topic, { [name]: deferred }),
    enabled: isRetention && deferred !== "",
    staleTime: 5_000,
    retry: false,
  });
  if (!isRetention || deferred === "") return { state: "none" };
  if (preview.isError) return { state: "rejected", message: explain(preview.error).text };
  if (preview.data === undefined || deferred !== value) return { state: "loading" };
  const { would_delete: loss, affected } = preview.data;
  return loss === null ? { state: "none" } : { state: "known", loss, affected };
}

/** How many records a setting deletes as soon as it is saved, and in which partitions. */
export function RetentionLossNote({ found }: { found: RetentionLoss }) {
  if (found.state === "none") return null;
  if (found.state === "loading")
    return (
      <p className="text-sm text-ink-3" data-testid="retention-loss" data-records="">
        Counting the records that this change would delete.
      </p>
    );
  if (found.state === "rejected")
    return (
      <p role="alert" className="rounded-md bg-bad-soft px-3 py-2.5 text-sm" data-testid="retention-refused">
        {found.message}
      </p>
    );
  const { records, bytes, partitions, unavailable } = found.loss;
  const missing =
    unavailable.length === 0 ? null : `The count excludes ${plural(unavailable.length, "unavailable partition")}.`;
  if (records === 0 && unavailable.length > 0)
    return (
      <p className="rounded-md bg-warn-soft px-3 py-2.5 text-sm" data-testid="retention-loss" data-records="">
        This change may delete records. They could not be counted in {plural(unavailable.length, "partition")}.
      </p>
    );
  if (records === 0)
    return (
      <p className="text-sm text-ink-2" data-testid="retention-loss" data-records="0">
        This change deletes no records now.
      </p>
    );
  return (
    <div className="rounded-md bg-warn-soft px-3 py-2.5 text-sm" data-testid="retention-loss" data-records={records}>
      <p className="font-medium">
        Saving immediately deletes up to {plural(records, "record")}
        {bytes === null ? "" : ` (${formatBytes(bytes)})`}. {missing}
      </p>
      <table className="mt-2 w-full num">
        <caption className="sr-only">Offsets deleted per partition</caption>
        <thead>
          <tr className="text-left text-xs text-ink-2">
            <th className="font-medium">Partition</th>
            <th className="text-right font-medium">Offsets</th>
            <th className="text-right font-medium">Bytes</th>
            <th className="text-right font-medium">New start offset</th>
          </tr>
        </thead>
        <tbody>
          {partitions.slice(0, shownMax).map((row) => (
            <tr key={row.partition}>
              <td>{row.partition}</td>
              <td className="text-right">{formatInteger(row.would_start - row.log_start)}</td>
              <td className="text-right">{formatBytes(row.bytes)}</td>
              <td className="text-right">{formatInteger(row.would_start)}</td>
            </tr>
          ))}
        </tbody>
      </table>
      {partitions.length > shownMax && (
        <p className="mt-1 text-ink-2">and {plural(partitions.length - shownMax, "more partition")}</p>
      )}
    </div>
  );
}
