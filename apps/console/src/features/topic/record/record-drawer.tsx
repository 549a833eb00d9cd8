import { useQuery } from "@tanstack/react-query";
import type { ReadRecord, RecordLocation } from "@vitrine/api";
import { CONSUMER_OFFSETS_TOPIC } from "@vitrine/core";
import { FileText } from "lucide-react";
import { lazy, Suspense, useState } from "react";
import { partText, storedBytes, visibleText } from "../../../format/stored-part.ts";
import { useSerdes } from "../../../rest/use-serdes.ts";
import { formatBytes, formatInteger, plural } from "../../../format/numbers.ts";
import { formatDateTime } from "../../../format/time.ts";
import { prettyJson } from "../../../format/pretty-json.ts";
import { recordKey, type TailRecord } from "../../../live/tail-record.ts";
import { usePreference } from "../../../prefs/preferences.ts";
import { curl } from "../../../rest/curl.ts";
import { http } from "../../../rest/http.ts";
import { explain } from "../../../rest/problem-error.ts";
import { readRecords } from "../../../rest/read-records.ts";
import type { Isolation } from "../../../rest/search-records.ts";
import { Button } from "../../../ui/button.tsx";
import { CommandLine, CopyButton } from "../../../ui/command-line.tsx";
import { Drawer } from "../../../ui/dialog.tsx";
import { DownloadLink } from "../../../ui/download-link.tsx";
import { JsonView } from "../../../ui/json-view.tsx";
import { Notice } from "../../../ui/notice.tsx";
import { Tag } from "../../../ui/status.tsx";
import { useLogStarts, useTopicId } from "../use-log-starts.ts";
import { RecordActions } from "./record-actions.tsx";
import { RecordKey } from "./record-key.tsx";
import { SchemaValue, mayHaveSchema } from "./schema-value.tsx";
import { type Header, shownHeader } from "./stored-headers.ts";
import { TransactionBadge } from "./transaction-badge.tsx";
import { useIsolation } from "./use-isolation.ts";
import { ValueText } from "./value-text.tsx";

const BytesView = lazy(() => import("./bytes-view.tsx"));

const displayedMax = 262_144; // characters; longer values must be downloaded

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
  const read = useQuery({
    queryKey: ["record", topic, useTopicId(topic), partition, offset, isolation],
    enabled: record === null && offset >= logStart,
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
  const shown = record ?? read.data?.find((found) => found.offset === offset);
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
  const [pretty, setPretty] = useState(true);
  const serde = useSerdes(topic).value;
  const recordPath = `/topics/${encodeURIComponent(topic)}/partitions/${record.partition}/records/${record.offset}`;
  const isUncommitted = useIsolation() === "uncommitted";
  const path = `${recordPath}/value${isUncommitted ? "?isolation=uncommitted" : ""}`;
  // JSON in a list may have been decoded from other bytes.
  const isExact = record.fullBytes === null && record.encoding !== "json" && serde === "auto";
  const fullValue = useQuery({
    queryKey: ["value", recordPath, useTopicId(topic), record.timestampMs, serde],
    enabled: !isExact && record.value !== null && record.fullBytes === null,
    queryFn: async ({ signal }) => {
      const query = { value_format: "base64", isolation: "uncommitted" };
      const { value } = await http.json<ReadRecord>("GET", recordPath, { query, signal });
      const bytes = storedBytes(value as string, true);
      return { ...partText(bytes, serde), sizeBytes: bytes.length };
    },
  });
  const readFullValue = async () => {
    const { data, error } = await fullValue.refetch();
    if (data !== undefined) return data.text;
    // The record may have been deleted since it was listed.
    if (record.fullBytes === null) return record.value ?? "";
    throw error ?? new Error("the value was not read");
  };
  const { text, encoding } = fullValue.data ?? { text: record.value, encoding: record.encoding };
  const listedBytes = isExact || record.value === null ? sizeOf(record.value, encoding === "base64") : record.fullBytes;
  const isJson = encoding === "json";
  const body = text === null ? null : (isJson && pretty ? prettyJson(text) : text).slice(0, displayedMax);
  const isTruncated =
    text !== null && (fullValue.data === undefined ? record.fullBytes !== null : text.length > displayedMax);
  const mayBeNumber = serde !== "auto" && (encoding === serde || fullValue.isPending);
  const asWritten = (written: string) =>
    encoding === "base64" ? (
      <Suspense>
        <BytesView base64={text ?? ""} isTruncated={isTruncated} />
      </Suspense>
    ) : (
      <ValueText>{isJson && pretty ? <JsonView text={written} /> : visibleText(written)}</ValueText>
    );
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
          {sizeText(record, fullValue.data?.sizeBytes ?? listedBytes)}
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
      <section>
        <div className="mb-1 flex items-center gap-2">
          <h3 className="text-xs font-medium text-ink-3">Value</h3>
          {record.value !== null && <Tag>{encoding}</Tag>}
          {isTruncated && record.fullBytes !== null && (
            <span className="text-xs text-warn">
              the first {formatBytes(new Blob([text.slice(0, displayedMax)]).size)} of {formatBytes(record.fullBytes)}
              {fullValue.data !== undefined && "; download the full value"}
            </span>
          )}
          <span className="ml-auto flex items-center gap-1">
            {isJson && (
              <Button size="small" tone="ghost" aria-pressed={pretty} onClick={() => setPretty(!pretty)}>
                {pretty ? "Raw" : "Formatted"}
              </Button>
            )}
            {text !== null && (
              <CopyButton text={fullValue.data === undefined && !isExact ? readFullValue : text} label="Copy value" />
            )}
          </span>
        </div>
        {body === null ? (
          <p
            data-testid="record-tombstone"
            className="rounded-md border border-dashed border-line-strong px-3 py-3 text-sm"
          >
            <Tag tone="note">tombstone</Tag>{" "}
            <span className="ml-1 text-ink-2">A null value, which deletes the key on a compacted topic.</span>
          </p>
        ) : topic === CONSUMER_OFFSETS_TOPIC || (!mayBeNumber && mayHaveSchema(record, "value")) ? (
          <SchemaValue topic={topic} record={record}>
            {asWritten(body)}
          </SchemaValue>
        ) : (
          asWritten(body)
        )}
        {fullValue.isError && (
          <p role="status" className="mt-1 text-xs text-warn">
            The stored value could not be read, so this is the list's preview. {explain(fullValue.error).text}
          </p>
        )}
        {record.value !== null && (
          <div className="mt-2 flex flex-wrap gap-2">
            {record.fullBytes !== null && fullValue.data === undefined && (
              <Button
                size="small"
                icon={<FileText aria-hidden size={13} />}
                disabledReason={fullValue.isFetching ? "Loading." : null}
                onClick={() => void fullValue.refetch()}
                data-testid="record-whole"
              >
                Load full value
              </Button>
            )}
            <DownloadLink path={path} testId="record-download">
              Download
            </DownloadLink>
          </div>
        )}
      </section>
      <CommandLine command={curl({ method: "GET", path })} />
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
