import { useMemo } from "react";
import { useClusterInfo, useLiveView, useRowKeys } from "../../../live/selectors.ts";
import { DataTable } from "../../../ui/table/data-table.tsx";
import { useDelayedFlag } from "../../../ui/use-delayed-flag.ts";
import { electionMs } from "../../history/stops.ts";
import { parseInteger } from "../../../url/search.ts";
import { useViewState } from "../../../url/use-search.ts";
import { PartitionDrawer } from "./partition-drawer.tsx";
import { partitionRowHook, partitionTableColumns } from "./partition-columns.tsx";

/** The live partition table. Enter or a click opens a partition. */
export function PartitionTable({ topic }: { topic: string }) {
  const view = `topic:${topic}`;
  const ready = useLiveView(view);
  const unsorted = useRowKeys(view);
  const keys = useMemo(() => unsorted.toSorted((a, b) => Number(a) - Number(b)), [unsorted]);
  const [search, change] = useViewState();
  const selected = search["partition"];
  const partition = parseInteger(selected, { min: 0, max: 999_999_999 });
  const isIsrFrozen = useDelayedFlag(useClusterInfo()?.quorum.has === false, electionMs);
  const useRowOfView = useMemo(() => partitionRowHook(view), [view]);
  return (
    <>
      <DataTable
        label={`Partitions of ${topic}`}
        testId="partition-table"
        columns={partitionTableColumns}
        keys={keys}
        useRow={useRowOfView}
        rowTestId={(key) => `partition-${key}`}
        selected={selected ?? null}
        onActivate={(key) => change({ partition: key }, { push: true })}
        empty={ready ? "No partitions." : "Loading partitions."}
      />
      {isIsrFrozen && (
        <p className="border-t border-line px-4 py-2 text-xs text-ink-2" data-testid="isr-frozen">
          The ISR cannot change without a controller quorum, so it may still include offline replicas.
        </p>
      )}
      {partition !== null && (
        <PartitionDrawer topic={topic} partition={partition} onClose={() => change({ partition: undefined })} />
      )}
    </>
  );
}
