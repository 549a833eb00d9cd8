import type { WouldDelete } from "@vitrine/api";
import { formatBytes, formatInteger, plural } from "../../../format/numbers.ts";

const shownMax = 8;

/** How many records a setting deletes once it is saved, and in which partitions. */
export function RetentionLossNote({ loss, limit }: { loss: WouldDelete; limit: number | null }) {
  const { records, bytes, partitions, compactable = 0, unavailable } = loss;
  const compaction =
    compactable > 0 &&
    "Compaction keeps only the latest record of each key, and removes records without a key and, later, tombstones. " +
      "The preview does not read the keys, so it counts every record.";
  if (unavailable.length > 0)
    return (
      <p className="rounded-md bg-warn-soft px-3 py-2.5 text-sm" data-testid="retention-loss" data-records="">
        This change may delete records. They could not be counted in {plural(unavailable.length, "partition")}.
        {records > 0 && ` The other partitions alone lose up to ${plural(records, "record")}.`} {compaction}
      </p>
    );
  if (records === 0)
    return (
      <p className="text-sm text-ink-2" data-testid="retention-loss" data-records="0">
        This change deletes no records now.
      </p>
    );
  if (compaction)
    return (
      <p className="rounded-md bg-warn-soft px-3 py-2.5 text-sm" data-testid="retention-loss" data-records={records}>
        <span className="font-medium">Saving deletes up to {plural(limit ?? records, "record")}.</span> {compaction}
      </p>
    );
  return (
    <div className="rounded-md bg-warn-soft px-3 py-2.5 text-sm" data-testid="retention-loss" data-records={records}>
      <p className="font-medium">
        Saving immediately deletes up to {plural(limit ?? records, "record")}
        {bytes === null ? "" : ` (${formatBytes(bytes)})`}.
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
