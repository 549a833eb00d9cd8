import { useMemo } from "react";
import { useClusterInfo, useLiveView, useRow, useRowKeys } from "../../../live/selectors.ts";
import { DataTable } from "../../../ui/table/data-table.tsx";
import { Panel } from "../../../ui/panel.tsx";
import { useDelayedFlag } from "../../../ui/use-delayed-flag.ts";
import { electionMs } from "../../history/stops.ts";
import { parseInteger } from "../../../url/search.ts";
import { useViewState } from "../../../url/use-search.ts";
import { PartitionDrawer } from "./partition-drawer.tsx";
import { partitionTableColumns } from "./partition-columns.tsx";
import type { PartitionRow } from "./partition-columns.tsx";

const smoothMax = 12; // larger tables are not animated; see theme.css

/** The live partition table. Enter or a click opens a partition. */
export function PartitionsTab({ topic }: { topic: string }) {
  const view = `topic:${topic}`;
  const ready = useLiveView(view);
  const unsorted = useRowKeys(view);
  const keys = useMemo(() => unsorted.toSorted((a, b) => Number(a) - Number(b)), [unsorted]);
  const [search, change] = useViewState();
  const selected = search["partition"];
  const partition = parseInteger(selected, { min: 0, max: 999_999_999 });
  const isIsrFrozen = useDelayedFlag(useClusterInfo()?.quorum.has === false, electionMs);
  const useRowOfView = useMemo(() => rowHook(view), [view]);
  return (
    <Panel flush {...(keys.length <= smoothMax ? { className: "animated-bars" } : {})}>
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
      <Legend />
      {partition !== null && (
        <PartitionDrawer topic={topic} partition={partition} onClose={() => change({ partition: undefined })} />
      )}
    </Panel>
  );
}

function rowHook(view: string) {
  return function usePartition(key: string): PartitionRow | undefined {
    const row = useRow(view, key);
    return row === undefined ? undefined : { row, p: Number(key), view };
  };
}

function Legend() {
  return (
    <p className="hidden border-t border-line px-4 py-2 text-xs text-ink-3 md:block">
      Bars show each replica&rsquo;s log end offset, in replica order and scaled per row. Solid: on disk. Light: not yet
      on disk. The vertical line is the high watermark, up to which consumers can read.
    </p>
  );
}
