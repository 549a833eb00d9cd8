import { useNavigate } from "@tanstack/react-router";
import { ArrowUpToLine } from "lucide-react";
import { useMemo, useRef, useState } from "react";
import { WriteRateHeader } from "../../clusters/write-unit.tsx";
import { plural } from "../../format/numbers.ts";
import { useQuorumReason } from "../../live/outage.ts";
import { usePointInTime } from "../../live/point-in-time.ts";
import { useLiveView, useRow } from "../../live/selectors.ts";
import { useBrokerIds } from "../../nodes/broker-ids.ts";
import { useOfflineNodes } from "../../nodes/offline-nodes.ts";
import { Button } from "../../ui/button.tsx";
import { toneIcons, toneText } from "../../ui/status.tsx";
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
import { MapCanvas } from "./map-canvas.tsx";
import type { MapScene } from "./map-animation.ts";
import { mapColumns, ROW_HEIGHT_PX } from "./map-columns.ts";
import { MapKey } from "./map-key.tsx";
import { linesOf, type MapLine, partitionOfKey, topicOfKey } from "./map-lines.ts";
import { describeReplicas } from "./replica-counts.ts";
import { BrokerHeader, GroupHeader } from "./map-headers.tsx";
import {
  useReplicaCounts,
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
  const { keys, topics, outOfOrder, sortAgain } = usePartitionKeys(text, internal);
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
  /** It is the key of the canvas and the table, so that sorting again scrolls them to the top. */
  const [sorts, setSorts] = useState(0);
  const lines = useMemo(() => linesOf(keys), [keys]);
  const scene = useMemo(
    (): MapScene => ({ lines, topics, brokers, groups, offline, columns }),
    [lines, topics, brokers, groups, offline, columns],
  );
  const open = ({ topic, key }: MapLine) =>
    void (key === null
      ? navigate({ to: "/c/$id/topics/$topic", params: { topic } })
      : navigate({ to: "/c/$id/topics/$topic/p/$partition", params: { topic, partition: partitionOfKey(key) } }));
  const template = [columns.name, columns.producers, ...columns.brokers, ...columns.groups]
    .flatMap((span) => (span === null ? [] : `${span.width}px`))
    .join(" ");
  return (
    <>
      <div className="grid grid-cols-1 items-center gap-x-6 gap-y-1 xl:grid-cols-[1fr_auto]">
        <Headline keys={keys} offline={offline} />
        <div className="xl:order-last xl:col-span-full">
          <FailoverSummary showsInternal={internal} />
        </div>
        <div className="max-xl:mt-2">
          <FilterBar>
            <FilterSearch label="Topic contains" param="q" testId="live-map-search" />
            <FilterSwitch label="Show internal" param="internal" testId="live-map-internal" />
            <TableSwitch testId="live-map-as-table" isCompact />
          </FilterBar>
        </div>
      </div>
      <Panel flush testId="live-map" className="overflow-hidden">
        <div ref={boxRef} className="overflow-x-auto">
          <div
            className="grid items-start border-b border-line bg-raised"
            style={{ gridTemplateColumns: template, width: columns.width }}
          >
            <p className="self-end py-3 pl-3 text-xs whitespace-nowrap text-ink-3" data-testid="live-map-count">
              <span className={columns.producers === null ? "sr-only" : ""}>{plural(keys.length, "partition")}</span>
            </p>
            {columns.producers !== null && (
              <p className="self-end px-1.5 py-3 text-xs text-ink-3">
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
              key={sorts}
              label="Partitions of the live map"
              testId="live-map-table"
              columns={tableColumns}
              keys={keys}
              useRow={usePartitionRow}
              rowTestId={(key) => `lane-${key}`}
              onActivate={(key) => open({ topic: topicOfKey(key), key })}
              height={`${size.height}px`}
            />
          ) : keys.length === 0 ? (
            <p className="px-4 py-8 text-center text-sm text-ink-3">
              {ready ? "No partitions match this filter." : "Loading partitions."}
            </p>
          ) : (
            <MapCanvas
              key={sorts}
              scene={scene}
              heightPx={size.height}
              label={`Live replica positions of ${plural(keys.length, "partition")}; the table view has the same data as text`}
              onOpen={open}
            />
          )}
        </div>
        {outOfOrder > 0 && lines.length * ROW_HEIGHT_PX > size.height && (
          <div className="relative">
            <Button
              icon={<ArrowUpToLine aria-hidden size={14} />}
              className="absolute bottom-3 left-1/2 -translate-x-1/2 shadow-[var(--shadow-lg)]"
              onClick={() => {
                sortAgain();
                setSorts(sorts + 1);
              }}
              data-testid="live-map-sort"
            >
              Move up {plural(outOfOrder, "topic")} with a problem or traffic
            </Button>
          </div>
        )}
        <MapKey omittedGroups={reading.length - groups.length} />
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

/** Answers whether any replica on the map is falling behind. */
function Headline({ keys, offline }: { keys: readonly string[]; offline: ReadonlySet<number> }) {
  const counts = useReplicaCounts(keys, offline);
  const hasQuorum = useQuorumReason() === null;
  if (counts.total === 0) return <div className="h-7" />;
  const { tone, text } = describeReplicas(counts, hasQuorum);
  const Icon = toneIcons[tone];
  return (
    <h2
      className="flex gap-2 text-xl leading-7 font-semibold tracking-tight tabular-nums"
      data-testid="live-map-headline"
    >
      <Icon aria-hidden size={20} className={`mt-1 shrink-0 ${toneText[tone]}`} />
      {text}
    </h2>
  );
}
