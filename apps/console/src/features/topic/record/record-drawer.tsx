import { useQuery } from "@tanstack/react-query";
import type { RecordLocation } from "@vitrine/api";
import { CONSUMER_OFFSETS_TOPIC } from "@vitrine/core";
import { storedBytes, visibleText } from "../../../format/stored-part.ts";
import { useSerdes } from "../../../rest/use-serdes.ts";
import { formatBytes, formatInteger, plural } from "../../../format/numbers.ts";
import { formatDateTime } from "../../../format/time.ts";
import { useTopicInfo } from "../../../live/selectors.ts";
import { recordKey, type TailRecord } from "../../../live/tail-record.ts";
import { usePreference } from "../../../prefs/preferences.ts";
import { curl } from "../../../rest/curl.ts";
import { explain } from "../../../rest/problem-error.ts";
import { readRecords } from "../../../rest/read-records.ts";
import type { Isolation } from "../../../rest/search-records.ts";
import { CommandLine } from "../../../ui/command-line.tsx";
import { Drawer } from "../../../ui/dialog.tsx";
import { Notice } from "../../../ui/notice.tsx";
import { Tag } from "../../../ui/status.tsx";
import { useLogStarts, useTopicId } from "../use-log-starts.ts";
import { RecordActions } from "./record-actions.tsx";
import { RecordKey } from "./record-key.tsx";
import { RecordValue, useStoredValue } from "./record-value.tsx";
import { type Header, shownHeader } from "./stored-headers.ts";
import { TransactionBadge } from "./transaction-badge.tsx";
import { useIsolation } from "./use-isolation.ts";

/** Details of one record. If the list does not hold it, it is read by its offset. */
export function RecordDrawer({
  topic,
  wanted,
  record: listed,
  onClose,
}: {
  topic: string;
  wanted: string | null;
  record: TailRecord | null;
  onClose: () => void;
}) {
  const position = /^(\d+):(\d+)$/.exec(wanted ?? "");
  if (position === null) return null;
  const [partition, offset] = [Number(position[1]), Number(position[2])];
  return (
    <Drawer
      onClose={onClose}
      testId="record-drawer"
      title={
        <span className="num">
          {topic}-{partition} @ {formatInteger(offset)}
        </span>
      }
    >
      <StoredRecord location={{ topic, partition, offset }} listed={listed} />
    </Drawer>
  );
}

/** The record for as long as it exists, and otherwise the reason why it does not. */
function StoredRecord({ location, listed }: { location: RecordLocation; listed: TailRecord | null }) {
  const { topic, partition, offset } = location;
  const logStart = useLogStarts(topic).get(partition) ?? 0;
  const serdes = useSerdes(topic);
  const isolation = useIsolation();
  // The list holds decoded values, so a record with a schema or a serde is read again for its raw bytes.
  const record = listed?.schema === null && serdes.value === "auto" && topic !== CONSUMER_OFFSETS_TOPIC ? listed : null;
  // Only a read can tell whether a compaction has removed the record.
  const compactedMs = useTopicInfo(topic)?.compaction?.last_run_ms ?? null;
  const read = useQuery<readonly TailRecord[]>({
    queryKey: ["record", topic, useTopicId(topic), partition, offset, isolation, compactedMs],
    // The record stays on the screen while it is read again.
    placeholderData: (previous) =>
      previous?.[0]?.partition === partition && previous[0].offset === offset ? previous : undefined,
    enabled: (record === null || compactedMs !== null) && offset >= logStart,
    queryFn: ({ signal }) => readRecords({ topic, partition, offset, limit: 1, isolation, signal }),
    // Compaction may remove the record, and a truncation may give its offset to another.
    gcTime: 0,
  });
  if (offset < logStart)
    return (
      <Notice tone="quiet" testId="record-deleted">
        This record was deleted, on request or by retention. Partition {partition} now starts at offset{" "}
        {formatInteger(logStart)}.
      </Notice>
    );
  const stored = read.data?.find((found) => found.offset === offset);
  const shown = read.isSuccess && stored === undefined ? undefined : (record ?? stored);
  if (shown !== undefined) return <RecordBody key={recordKey(shown)} topic={topic} record={shown} />;
  return <p className="text-sm text-ink-2">{absenceText(read, isolation)}</p>;
}

function absenceText({ error, isPending }: { error: unknown; isPending: boolean }, isolation: Isolation): string {
  if (error !== null) return `${explain(error).title}. ${explain(error).text}`;
  if (isPending) return "Loading the record.";
  const uncommitted = isolation === "committed" ? "is not committed, " : "";
  return `No record at this offset: it was deleted, removed by compaction, ${uncommitted}or is a control record.`;
}

function RecordBody({ topic, record }: { topic: string; record: TailRecord }) {
  const zone = usePreference("zone");
  const isUncommitted = useIsolation() === "uncommitted";
  const value = useStoredValue(topic, record);
  return (
    <div className="flex flex-col gap-4">
      <RecordActions topic={topic} record={record} />
      {isUncommitted && <TransactionBadge topic={topic} record={record} />}
      <dl className="grid grid-cols-[6rem_1fr] gap-x-3 gap-y-1.5 text-sm">
        <dt className="text-ink-3">Partition</dt>
        <dd data-testid="record-partition">{record.partition}</dd>
        <dt className="text-ink-3">Offset</dt>
        <dd className="num" data-testid="record-offset">
          {record.offset}
        </dd>
        <dt className="text-ink-3">Timestamp</dt>
        <dd className="mono">
          {formatDateTime(record.timestampMs, zone)} <span className="text-ink-3">({record.timestampMs})</span>
        </dd>
        <dt className="text-ink-3">Size</dt>
        <dd className="num" title="Before compression, without the batch's overhead" data-testid="record-size">
          {sizeText(record, value.sizeBytes)}
        </dd>
        <RecordKey topic={topic} record={record} />
      </dl>
      <section>
        <h3 className="mb-1 text-xs font-medium text-ink-3">Headers</h3>
        {record.headers.length === 0 ? (
          <p className="text-sm text-ink-3">none</p>
        ) : (
          <dl
            className="grid grid-cols-[minmax(6rem,auto)_1fr] gap-x-3 gap-y-1 rounded-md border border-line bg-ground px-3 py-2 text-xs"
            data-testid="record-headers"
          >
            {record.headers.map((header, at) => (
              <HeaderRow key={at} header={header} />
            ))}
          </dl>
        )}
      </section>
      <RecordValue topic={topic} record={record} value={value} />
      <CommandLine command={curl({ method: "GET", path: value.path })} />
    </div>
  );
}

function sizeOf(text: string | null, isBase64 = false): number {
  return storedBytes(text ?? "", isBase64).length;
}

function sizeText({ key, keyBase64, headers }: TailRecord, valueBytes: number | null): string {
  if (valueBytes === null) return formatBytes(null);
  const add = (sum: number, [name, text, encoding]: Header) => sum + sizeOf(name) + sizeOf(text, encoding === "base64");
  const [keyBytes, headerBytes] = [sizeOf(key, keyBase64), headers.reduce(add, 0)];
  const parts = `key ${formatInteger(keyBytes)}, value ${formatInteger(valueBytes)}`;
  return `${plural(keyBytes + valueBytes + headerBytes, "byte")} (${parts}, headers ${formatInteger(headerBytes)})`;
}

function HeaderRow({ header }: { header: Header }) {
  const { text, encoding } = shownHeader(header);
  return (
    <div className="contents">
      <dt className="mono text-ink-2">{visibleText(header[0])}</dt>
      <dd className="mono break-all whitespace-pre-wrap">
        {header[1] === null ? <span className="text-ink-3">null</span> : text} {encoding && <Tag>{encoding}</Tag>}
      </dd>
    </div>
  );
}
