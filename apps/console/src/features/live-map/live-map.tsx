import { useNavigate } from "@tanstack/react-router";
import { useMemo, useRef, useState } from "react";
import { WriteRateHeader } from "../../clusters/write-unit.tsx";
import { plural } from "../../format/numbers.ts";
import { usePointInTime } from "../../live/point-in-time.ts";
import { useLiveView, useRow } from "../../live/selectors.ts";
import { useBrokerIds } from "../../nodes/broker-ids.ts";
import { useOfflineNodes } from "../../nodes/offline-nodes.ts";
import { DataTable, type Column } from "../../ui/table/data-table.tsx";
import { FilterBar, FilterSearch, FilterSwitch } from "../../ui/filter-bar.tsx";
import { Panel } from "../../ui/panel.tsx";
import { TableSwitch } from "../../ui/table-switch.tsx";
import { useViewState } from "../../url/use-search.ts";
import { ProcessDialog } from "../brokers/process-dialog.tsx";
import type { ProcessRequest } from "../brokers/process-dialog.tsx";
import { QueueLinks } from "../queues/queue-links.tsx";
import { partitionTableColumns, type PartitionRow } from "../topic/partitions/partition-columns.tsx";
import { FailoverSummary } from "./failover-summary.tsx";
import { QuorumNotice } from "./quorum-notice.tsx";
import { MapCanvas } from "./map-canvas.tsx";
import type { MapScene } from "./map-animation.ts";
import { rowHeight, mapColumns } from "./map-columns.ts";
import { BrokerHeader, GroupHeader } from "./map-headers.tsx";
import {
  topicOfKey,
  consumedFirst,
  MAP_VIEW,
  usePartitionKeys,
  useLeads,
  useReadingGroups,
  useAvailableSize,
} from "./use-map.ts";

/** Overview's Live map: brokers as columns and partitions as rows. */
export default function LiveMap() {
  const [search] = useViewState();
  const [text, internal] = [search["q"] ?? "", search["internal"] === "1"];
  const ready = useLiveView(MAP_VIEW);
  const { keys, topics } = usePartitionKeys(text, internal);
  const navigate = useNavigate({ from: "/c/$id" });
  const isHistorical = usePointInTime() !== null;
  const boxRef = useRef<HTMLDivElement>(null);
  const size = useAvailableSize(boxRef);
  const brokerIds = useBrokerIds();
  const brokers = useMemo(() => brokerIds.map(Number), [brokerIds]);
  const offline = useOfflineNodes();
  const leads = useLeads(keys, brokers);
  const reading = useReadingGroups(topics, internal);
  const columns = useMemo(
    () => mapColumns({ width: size.width, brokers: brokers.length, groups: reading.length }),
    [size.width, brokers.length, reading.length],
  );
  const groups = useMemo(() => reading.slice(0, columns.groups.length), [reading, columns.groups.length]);
  const [request, setRequest] = useState<ProcessRequest | null>(null);
  const scene = useMemo(
    (): MapScene => ({
      keys: consumedFirst(keys, groups),
      topics,
      brokers,
      groups,
      offline,
      columns,
      rowHeight: rowHeight(keys.length, size.height),
    }),
    [keys, topics, brokers, groups, offline, columns, size.height],
  );
  const open = (key: string) =>
    void navigate({
      to: "/c/$id/topics/$topic/p/$partition",
      params: { topic: topicOfKey(key), partition: key.slice(key.lastIndexOf("/") + 1) },
    });
  const template = [columns.name, columns.producers, ...columns.brokers, ...columns.groups]
    .flatMap((span) => (span === null ? [] : `${span.width}px`))
    .join(" ");
  return (
    <>
      <FilterBar>
        <FilterSearch label="Topic contains" param="q" testId="live-map-search" />
        <FilterSwitch label="Show internal topics and groups" param="internal" testId="live-map-internal" />
        <TableSwitch testId="live-map-as-table" />
      </FilterBar>
      <QuorumNotice />
      <FailoverSummary showsInternal={internal} />
      <Panel flush testId="live-map">
        <div ref={boxRef} className="overflow-x-auto">
          <div
            className="grid items-start border-b border-line bg-raised"
            style={{ gridTemplateColumns: template, width: columns.width }}
          >
            <p className="px-2.5 py-2 text-xs text-ink-3" data-testid="live-map-count">
              {plural(keys.length, "partition")}
            </p>
            {columns.producers !== null && (
              <p className="px-1.5 py-2 text-xs text-ink-3">
                <WriteRateHeader />
              </p>
            )}
            {brokers.map((broker, at) => (
              <BrokerHeader
                key={broker}
                broker={broker}
                leads={offline.has(broker) ? 0 : (leads[at] ?? 0)}
                onAction={setRequest}
              />
            ))}
            {groups.map((group) => (
              <GroupHeader key={group} group={group} />
            ))}
          </div>
          {search["as"] === "table" ? (
            <DataTable
              label="Partitions of the live map"
              testId="live-map-table"
              columns={tableColumns}
              keys={keys}
              useRow={usePartitionRow}
              rowTestId={(key) => `lane-${key}`}
              onActivate={open}
              height={`${size.height}px`}
            />
          ) : keys.length === 0 ? (
            <p className="px-4 py-8 text-center text-sm text-ink-3">
              {ready ? "No partitions match this filter." : "Loading partitions."}
            </p>
          ) : (
            <MapCanvas
              scene={scene}
              heightPx={size.height}
              label={`Live replica positions of ${plural(keys.length, "partition")}; the table view has the same data as text`}
              onOpen={open}
            />
          )}
        </div>
        <Legend more={reading.length - groups.length} />
      </Panel>
      {!isHistorical && <QueueLinks topics={topics} />}
      {request !== null && <ProcessDialog request={request} onClose={() => setRequest(null)} />}
    </>
  );
}

function usePartitionRow(key: string): PartitionRow | undefined {
  const row = useRow(MAP_VIEW, key);
  return row === undefined ? undefined : { row, p: key.replace("/", "-") };
}

const tableColumns: readonly Column<PartitionRow>[] = [
  { id: "p", header: "Partition", min: 110, grow: 1, cell: ({ p }) => <span className="font-medium">{p}</span> },
  ...partitionTableColumns.filter(({ id }) => id !== "p"),
];

function Legend({ more }: { more: number }) {
  return (
    <p className="border-t border-line px-4 py-2 text-xs text-ink-3">
      Bars show each replica&rsquo;s log end offset, on one scale per topic that may not start at 0. Solid: on disk.
      Light: not yet on disk. Vertical line: high watermark. Crown: leader. Check mark: in the ISR. Ring: out of sync.
      Cross: offline. A group&rsquo;s bars show its lag in offsets, relative to its largest.
      {more > 0 && ` ${plural(more, "more group")} not shown.`}
    </p>
  );
}
