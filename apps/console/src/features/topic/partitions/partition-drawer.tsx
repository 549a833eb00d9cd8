import { partitionColumns } from "@vitrine/api";
import type { PartitionFields, ProducerFields } from "@vitrine/api";
import { Link } from "@tanstack/react-router";
import { Microscope, Shuffle } from "lucide-react";
import { useMemo } from "react";
import { useReported } from "../../../clusters/use-clusters.ts";
import { useWriteUnit } from "../../../clusters/write-unit.tsx";
import { ADMINISTRATOR, onTopic } from "../../../access/permission.ts";
import { useDenial } from "../../../access/use-access.ts";
import { formatBytes, formatInteger, formatRate, known } from "../../../format/numbers.ts";
import { formatAge } from "../../../format/time.ts";
import { serverNow } from "../../../live/clock.ts";
import { partitionSizeOf } from "../../../live/known.ts";
import { useLiveView, usePartitionInfo, useRow } from "../../../live/selectors.ts";
import { useBootstrapServers } from "../../../nodes/bootstrap-servers.ts";
import { connectionOptions } from "../../../rest/kafka-tools.ts";
import { DetailList } from "../../../ui/panel.tsx";
import { CommandLine } from "../../../ui/command-line.tsx";
import { type Column } from "../../../ui/table/data-table.tsx";
import { Drawer } from "../../../ui/dialog.tsx";
import { MapTable } from "../../../ui/table/map-table.tsx";

/** A partition's offsets and the idempotent producers that its leader tracks. */
export function PartitionDrawer({
  topic,
  partition,
  onClose,
}: {
  topic: string;
  partition: number;
  onClose: () => void;
}) {
  const view = `partition:${topic}/${partition}`;
  const ready = useLiveView(view);
  const row = useRow(view, String(partition));
  const info = usePartitionInfo(topic, partition);
  const mayMove = useDenial(ADMINISTRATOR) === null;
  const servers = useBootstrapServers() || "127.0.0.1:9092";
  return (
    <Drawer
      onClose={onClose}
      testId="partition-drawer"
      title={
        <span className="num">
          {topic}-{partition}
        </span>
      }
    >
      {row === undefined ? (
        <p className="text-sm text-ink-2">{ready ? "This partition does not exist." : "Loading the partition."}</p>
      ) : (
        <div className="flex flex-col gap-5">
          <PartitionDetails fields={partitionColumns.fields(row)} />
          <Link
            from="/c/$id"
            to="/c/$id/topics/$topic/p/$partition"
            params={{ topic, partition: String(partition) }}
            className="link inline-flex items-center gap-1.5 self-start text-sm font-medium"
            data-testid="partition-microscope"
          >
            <Microscope aria-hidden size={14} /> Inspect replicas and trace a record
          </Link>
          {mayMove && (
            <Link
              from="/c/$id"
              to="/c/$id/reassignments"
              search={{
                goal: "move",
                topic,
                partitions: String(partition),
                replicas: partitionColumns.get(row, "replicas").join(),
              }}
              className="link inline-flex items-center gap-1.5 self-start text-sm font-medium"
              data-testid="partition-move"
            >
              <Shuffle aria-hidden size={14} /> Move to other brokers
            </Link>
          )}
          <section aria-labelledby="producers">
            <h3 id="producers" className="mb-1 text-xs font-medium text-ink-3">
              Latest producers
            </h3>
            <Producers topic={topic} producers={info?.producers} partition={partition} />
          </section>
          <CommandLine
            command={`kafka-transactions.sh ${connectionOptions(servers)} describe-producers --topic ${topic} --partition ${partition}`}
            label="Kafka CLI"
          />
        </div>
      )}
    </Drawer>
  );
}

/** `hasOffsets` is false beside the partition's picture, which has the offsets of a slightly different moment. */
export function PartitionDetails({ fields, hasOffsets = true }: { fields: PartitionFields; hasOffsets?: boolean }) {
  const writeUnit = useWriteUnit();
  const offsets = [
    ["Log start", formatInteger(known(fields.log_start))],
    ["High watermark", formatInteger(known(fields.hw))],
    ["Last stable offset", formatInteger(known(fields.lso))],
    ["Log end", formatInteger(known(fields.leo[fields.replicas.indexOf(fields.leader)] ?? -1))],
  ] as const;
  const details: readonly (readonly [label: string, value: string])[] = [
    ["Leader", fields.leader < 0 ? "none" : `broker ${fields.leader}`],
    ["Leader epoch", formatInteger(fields.epoch)],
    ...(hasOffsets ? offsets : []),
    ["Size", formatBytes(partitionSizeOf(fields))],
    [`${writeUnit} / s`, formatRate(fields.in_msgs)],
  ];
  return (
    <div className="live-value">
      <DetailList details={details} />
    </div>
  );
}

/** The producers whose sequence numbers the partition leader tracks. */
export function Producers({
  topic,
  producers,
  partition,
}: {
  topic: string;
  producers: readonly ProducerFields[] | undefined;
  partition: number;
}) {
  const byId = useMemo(() => new Map((producers ?? []).map((row) => [String(row.producer_id), row])), [producers]);
  const denial = useDenial(onTopic("READ", topic));
  const list = useReported("producers", producers);
  if (denial !== null) return <p className="text-sm text-ink-2">You do not have access to the producers. {denial}</p>;
  if (list.state === "unreported") return <p className="text-sm text-ink-3">{list.reason}</p>;
  if (list.state === "loading")
    return <p className="text-sm text-ink-3">The partition leader has not reported its producers.</p>;
  if (list.value.length === 0)
    return (
      <p className="text-sm text-ink-2" data-testid="producer-none">
        No idempotent producer has written to this partition recently. Producers without enable.idempotence are not
        tracked.
      </p>
    );
  return (
    <div className="overflow-hidden rounded-md border border-line">
      <MapTable
        label={`Producers of partition ${partition}`}
        testId="producer-table"
        columns={columns}
        rows={byId}
        rowTestId={(key) => `producer-${key}`}
        height="20rem"
      />
    </div>
  );
}

const columns: readonly Column<ProducerFields>[] = [
  {
    id: "id",
    header: "Producer ID",
    min: 72,
    grow: 0.6,
    align: "end",
    cell: (producer) => (
      <span className="font-medium" data-testid={`producer-${producer.producer_id}-id`}>
        {producer.producer_id}
      </span>
    ),
  },
  {
    id: "epoch",
    header: "Epoch",
    min: 44,
    align: "end",
    priority: 1,
    hint: "Incremented when a new producer with the same transactional ID fences the old one",
    cell: (producer) => <span data-testid={`producer-${producer.producer_id}-epoch`}>{producer.epoch}</span>,
  },
  {
    id: "sequence",
    header: "Last sequence",
    min: 88,
    grow: 0.6,
    align: "end",
    hint: "Sequence number of the producer's latest record in this partition; the next must be one higher",
    cell: (producer) => (
      <span data-testid={`producer-${producer.producer_id}-sequence`}>
        {formatInteger(known(producer.last_sequence))}
      </span>
    ),
  },
  {
    id: "offset",
    header: "Last offset",
    min: 76,
    grow: 0.6,
    align: "end",
    priority: 2,
    cell: (producer) => (
      <span data-testid={`producer-${producer.producer_id}-offset`}>{formatInteger(known(producer.last_offset))}</span>
    ),
  },
  {
    id: "age",
    header: "Last write",
    min: 84,
    grow: 0.6,
    align: "end",
    priority: 3,
    cell: (producer) =>
      producer.last_ts < 0 ? "\u2013" : `${formatAge(Math.max(0, serverNow() - producer.last_ts))} ago`,
  },
];
