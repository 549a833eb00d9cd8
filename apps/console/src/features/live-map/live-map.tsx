import { useNavigate } from "@tanstack/react-router";
import { useMemo, useRef, useState } from "react";
import { plural } from "../../format/numbers.ts";
import { useMoment } from "../../live/moment.ts";
import { useLiveView, useRow } from "../../live/selectors.ts";
import { useOfflineNodes } from "../../nodes/offline-nodes.ts";
import { useClusterId } from "../../shell/cluster-id.ts";
import { DataTable, type Column } from "../../ui/table/data-table.tsx";
import { Panel } from "../../ui/panel.tsx";
import { ProcessDialog } from "../brokers/process-dialog.tsx";
import type { ProcessAct } from "../brokers/process-dialog.tsx";
import { QueueLinks } from "../queues/queue-links.tsx";
import { partitionTableColumns, type PartitionRow } from "../topic/partitions/partition-columns.tsx";
import { DepartureLine } from "./departure-line.tsx";
import { LaneCanvas } from "./lane-canvas.tsx";
import type { MapScene } from "./map-animation.ts";
import { laneHeight, mapColumns } from "./map-columns.ts";
import { BrokerHead, GroupHead } from "./map-heads.tsx";
import {
  topicOfKey,
  useBrokerIds,
  useLaneKeys,
  useLeads,
  useReadableEnds,
  useReadingGroups,
  useRoom,
} from "./use-map.ts";
import type { MapFilter } from "./use-map.ts";

const everything: MapFilter = { text: "", internal: true };

/** Brokers as columns and partitions as rows, updated live. `topic` limits it to one topic. */
export function LiveMap({
  topic,
  filter = everything,
  asTable,
}: {
  topic: string | null;
  filter?: MapFilter;
  /** Shows a table instead of the canvas, for keyboards and screen readers. */
  asTable: boolean;
}) {
  const view = topic === null ? "topic:*" : `topic:${topic}`;
  const ready = useLiveView(view);
  const keys = useLaneKeys(view, topic, filter);
  const id = useClusterId();
  const navigate = useNavigate();
  const isPast = useMoment() !== null;
  const boxRef = useRef<HTMLDivElement>(null);
  const room = useRoom(boxRef);
  const brokers = useBrokerIds();
  const offline = useOfflineNodes();
  const leads = useLeads(view, keys, brokers);
  const readable = useReadableEnds(view);
  const reading = useReadingGroups(topic);
  const columns = useMemo(
    () =>
      mapColumns({
        width: room.width,
        brokers: brokers.length,
        groups: reading.length,
        hasTopics: topic === null,
      }),
    [room.width, brokers.length, reading.length, topic],
  );
  const groups = useMemo(() => reading.slice(0, columns.groups.length), [reading, columns.groups.length]);
  const [act, setAct] = useState<ProcessAct | null>(null);
  const scene = useMemo(
    (): MapScene => ({
      view,
      keys,
      topic,
      brokers,
      groups,
      offline,
      columns,
      laneHeight: laneHeight(keys.length, room.height),
    }),
    [view, keys, topic, brokers, groups, offline, columns, room.height],
  );
  const open = (key: string) =>
    void navigate({
      to: "/c/$id/topics/$topic/p/$partition",
      params: { id, topic: topic ?? topicOfKey(key), partition: key.slice(key.lastIndexOf("/") + 1) },
    });
  const useLane = useMemo(() => laneHook(view), [view]);
  const template = [columns.name, columns.producers, ...columns.brokers, ...columns.groups]
    .flatMap((span) => (span === null ? [] : `${span.width}px`))
    .join(" ");
  return (
    <>
      <DepartureLine
        topic={topic}
        readableBefore={(move) =>
          readable.before(topic === null ? `${move.topic}/${move.p}` : String(move.p), move.epoch)
        }
      />
      <Panel flush testId="live-map">
        <div ref={boxRef} className="overflow-x-auto">
          <div
            className="grid items-start border-b border-line bg-raised"
            style={{ gridTemplateColumns: template, width: columns.width }}
          >
            <p className="px-2.5 py-2 text-xs text-ink-3" data-testid="live-map-count">
              {plural(keys.length, "partition")}
            </p>
            {columns.producers !== null && <p className="px-1.5 py-2 text-xs text-ink-3">Records / s</p>}
            {brokers.map((broker, at) => (
              <BrokerHead key={broker} broker={broker} leads={leads[at] ?? 0} onAct={setAct} />
            ))}
            {groups.map((group) => (
              <GroupHead key={group} group={group} />
            ))}
          </div>
          {asTable ? (
            <DataTable
              label="Partitions of the live map"
              testId="live-map-table"
              columns={tableColumns}
              keys={keys}
              useRow={useLane}
              rowTestId={(key) => `lane-${key}`}
              onActivate={open}
              height={`${room.height}px`}
            />
          ) : keys.length === 0 ? (
            <p className="px-4 py-8 text-center text-sm text-ink-3">
              {ready ? "No partitions match this filter." : "Loading partitions."}
            </p>
          ) : (
            <LaneCanvas
              scene={scene}
              heightPx={room.height}
              label={`Live replica positions of ${plural(keys.length, "partition")}; the table view has the same data as text`}
              onOpen={open}
            />
          )}
        </div>
        <Legend more={reading.length - groups.length} />
      </Panel>
      {!isPast && <QueueLinks topic={topic} />}
      {act !== null && <ProcessDialog act={act} onClose={() => setAct(null)} />}
    </>
  );
}

function laneHook(view: string) {
  return function useLane(key: string): PartitionRow | undefined {
    const row = useRow(view, key);
    return row === undefined ? undefined : { row, p: key.replace("/", "-") };
  };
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
      Cross: offline.
      {more > 0 && ` ${plural(more, "more group")} not shown.`}
    </p>
  );
}
