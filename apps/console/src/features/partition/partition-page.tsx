import { partitionColumns } from "@vitrine/api";
import { useParams } from "@tanstack/react-router";
import { ChevronRight, Microscope } from "lucide-react";
import { usePointInTime } from "../../live/point-in-time.ts";
import { useLiveView, usePartitionInfo, useRow } from "../../live/selectors.ts";
import { TopicLink } from "../../shell/links.tsx";
import { Page } from "../../shell/page.tsx";
import { EmptyState } from "../../ui/empty-state.tsx";
import { Panel } from "../../ui/panel.tsx";
import { useDelayedFlag } from "../../ui/use-delayed-flag.ts";
import { parseInteger } from "../../url/search.ts";
import { PartitionPictures } from "../log/partition-pictures.tsx";
import { PartitionDetails, Producers } from "../topic/partitions/partition-drawer.tsx";
import { LeaderEpochsTable } from "./leader-epochs.tsx";
import { TracePanel } from "./trace-panel.tsx";

const absentAfterMs = 2_500;

/** The partition detail page: its picture, leader epochs and producers, and the record trace. */
export function PartitionPage() {
  const params = useParams({ from: "/c/$id/topics/$topic/p/$partition" });
  const { topic } = params;
  const partition = parseInteger(params.partition, { min: 0, max: 999_999_999 }) ?? -1;
  const view = partition < 0 ? null : `partition:${topic}/${partition}`;
  const ready = useLiveView(view);
  const row = useRow(view ?? "", String(partition));
  const info = usePartitionInfo(topic, partition);
  const isAbsent = useDelayedFlag((ready || view === null) && row === undefined, absentAfterMs);
  const isHistorical = usePointInTime() !== null;
  const fields = row === undefined ? null : partitionColumns.fields(row);
  const logEnd = fields === null ? null : (fields.leo[fields.replicas.indexOf(fields.leader)] ?? null);
  return (
    <Page
      documentTitle={`${topic}-${params.partition}`}
      title={
        <span className="flex min-w-0 items-center gap-1">
          <TopicLink topic={topic} className="link truncate font-medium" />
          <ChevronRight aria-hidden size={16} className="shrink-0 text-ink-3" />
          <span className="shrink-0">Partition {params.partition}</span>
        </span>
      }
    >
      {row === undefined || fields === null ? (
        <Panel>
          <EmptyState icon={Microscope} title={isAbsent ? "This partition does not exist" : "Loading the partition"} />
        </Panel>
      ) : (
        <div className="grid items-start gap-4 lg:grid-cols-[minmax(0,2fr)_minmax(0,1fr)]">
          {!isHistorical && (
            <Panel flush className="px-4 lg:col-span-2">
              <h2 className="sr-only">Replicas and readers</h2>
              <PartitionPictures
                key={`${topic}/${partition}`}
                topic={topic}
                partitions={[partition]}
                controls={["break"]}
              />
            </Panel>
          )}
          <div className="flex min-w-0 flex-col gap-4">
            <TracePanel key={`${topic}/${partition}`} topic={topic} partition={partition} leader={fields.leader} />
          </div>
          <div className="flex min-w-0 flex-col gap-4">
            <Panel title="Current state">
              <PartitionDetails fields={fields} hasOffsets={isHistorical} />
            </Panel>
            <Panel title="Leader epochs">
              <LeaderEpochsTable topic={topic} partition={partition} epoch={fields.epoch} logEnd={logEnd} />
            </Panel>
            <Panel title="Latest producers">
              <Producers topic={topic} producers={info?.producers} partition={partition} />
            </Panel>
          </div>
        </div>
      )}
    </Page>
  );
}
