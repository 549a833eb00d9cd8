/** The value of an open record. A list holds only a preview of it, so the stored bytes are read when they differ. */
import { useQuery } from "@tanstack/react-query";
import type { ReadRecord } from "@vitrine/api";
import { CONSUMER_OFFSETS_TOPIC } from "@vitrine/core";
import { FileText } from "lucide-react";
import { lazy, Suspense, useState } from "react";
import { formatBytes } from "../../../format/numbers.ts";
import { prettyJson } from "../../../format/pretty-json.ts";
import { bytesOf, type BytesFormat, detectBytesFormat, readBytes } from "../../../format/read-bytes.ts";
import { partText, storedBytes, visibleText } from "../../../format/stored-part.ts";
import type { TailRecord } from "../../../live/tail-record.ts";
import { http } from "../../../rest/http.ts";
import { explain } from "../../../rest/problem-error.ts";
import { useSerdes } from "../../../rest/use-serdes.ts";
import { Button } from "../../../ui/button.tsx";
import { CopyButton } from "../../../ui/command-line.tsx";
import { DownloadLink } from "../../../ui/download-link.tsx";
import { JsonView } from "../../../ui/json-view.tsx";
import { Tag } from "../../../ui/status.tsx";
import { useTopicId } from "../use-log-starts.ts";
import { isDecoded, mayHaveSchema, SchemaValue, useDecodedRecord } from "./schema-value.tsx";
import { useIsolation } from "./use-isolation.ts";
import { ValueText } from "./value-text.tsx";

const BytesView = lazy(() => import("./bytes-view.tsx"));

/** Longer values must be downloaded. */
const DISPLAYED_CHARACTERS_MAX = 262_144;

export type StoredValue = ReturnType<typeof useStoredValue>;

/** The record's value as far as it is known: the list's preview at first, and the stored value once it is read. */
export function useStoredValue(topic: string, record: TailRecord) {
  const serde = useSerdes(topic).value;
  const recordPath = `/topics/${encodeURIComponent(topic)}/partitions/${record.partition}/records/${record.offset}`;
  const isPreviewCut = record.fullBytes !== null;
  // JSON in a list may have been decoded from other bytes.
  const isPreviewExact = !isPreviewCut && record.encoding !== "json" && serde === "auto";
  const read = useQuery({
    queryKey: ["value", recordPath, useTopicId(topic), record.timestampMs, serde],
    // A value that was cut may be large, so it is read only on request.
    enabled: !isPreviewExact && !isPreviewCut && record.value !== null,
    queryFn: async ({ signal }) => {
      const query = { value_format: "base64", isolation: "uncommitted" };
      const { value } = await http.json<ReadRecord>("GET", recordPath, { query, signal });
      const bytes = storedBytes(value as string, true);
      return { ...partText(bytes, serde), sizeBytes: bytes.length };
    },
  });
  const previewBytes =
    isPreviewExact || record.value === null
      ? storedBytes(record.value ?? "", record.encoding === "base64").length
      : record.fullBytes;
  const known = read.data ?? { text: record.value, encoding: record.encoding, sizeBytes: previewBytes };
  return {
    ...known,
    read,
    isComplete: isPreviewExact || read.data !== undefined,
    /** A number's first byte can look like the marker of a schema. */
    mayBeNumber: serde !== "auto" && (known.encoding === serde || read.isPending),
    path: `${recordPath}/value${useIsolation() === "uncommitted" ? "?isolation=uncommitted" : ""}`,
  };
}

interface ValueProps {
  topic: string;
  record: TailRecord;
  value: StoredValue;
}

export function RecordValue(props: ValueProps) {
  const { text } = props.value;
  return <section>{text === null ? <Tombstone /> : <PresentValue {...props} text={text} />}</section>;
}

function Tombstone() {
  return (
    <>
      <h3 className="mb-1 text-xs font-medium text-ink-3">Value</h3>
      <p
        data-testid="record-tombstone"
        className="rounded-md border border-dashed border-line-strong px-3 py-3 text-sm"
      >
        <Tag tone="note">tombstone</Tag>{" "}
        <span className="ml-1 text-ink-2">A null value, which deletes the key on a compacted topic.</span>
      </p>
    </>
  );
}

function PresentValue({ topic, record, value, text }: ValueProps & { text: string }) {
  const [isFormatted, setFormatted] = useState(true);
  const [bytesFormat, setBytesFormat] = useState<BytesFormat | null>(null);
  const { encoding, read } = value;
  const isTruncated = read.data === undefined ? record.fullBytes !== null : text.length > DISPLAYED_CHARACTERS_MAX;
  const asWritten =
    encoding === "base64" ? (
      <Suspense>
        <BytesView base64={text} isTruncated={isTruncated} chosen={bytesFormat} choose={setBytesFormat} />
      </Suspense>
    ) : (
      <TextValue text={text} isJson={encoding === "json" && isFormatted} />
    );
  const mayBeDecoded = topic === CONSUMER_OFFSETS_TOPIC || (!value.mayBeNumber && mayHaveSchema(record, "value"));
  const decoded = useDecodedRecord(topic, record, "value", mayBeDecoded).data;
  // The whole value in the form that is shown, but without the indentation that the console adds to JSON.
  const copied = async () => {
    if (mayBeDecoded && isDecoded(topic, decoded)) return decoded.text;
    const whole = value.isComplete ? text : await readWhole(record, value);
    if (encoding !== "base64") return whole;
    const bytes = bytesOf(whole);
    const format = bytesFormat ?? detectBytesFormat(bytes);
    return format === "base64" ? whole : (await readBytes(bytes, format)).text;
  };
  return (
    <>
      <div className="mb-1 flex items-center gap-2">
        <h3 className="text-xs font-medium text-ink-3">Value</h3>
        <Tag>{encoding}</Tag>
        {isTruncated && record.fullBytes !== null && (
          <span className="text-xs text-warn">
            the first {formatBytes(new Blob([text.slice(0, DISPLAYED_CHARACTERS_MAX)]).size)} of{" "}
            {formatBytes(record.fullBytes)}
            {read.data !== undefined && "; download the full value"}
          </span>
        )}
        <span className="ml-auto flex items-center gap-1">
          {encoding === "json" && (
            <Button size="small" tone="ghost" aria-pressed={isFormatted} onClick={() => setFormatted(!isFormatted)}>
              {isFormatted ? "Raw" : "Formatted"}
            </Button>
          )}
          <CopyButton text={copied} label="Copy value" />
        </span>
      </div>
      {mayBeDecoded ? (
        <SchemaValue topic={topic} record={record}>
          {asWritten}
        </SchemaValue>
      ) : (
        asWritten
      )}
      <WholeValueControls record={record} value={value} />
    </>
  );
}

function TextValue({ text, isJson }: { text: string; isJson: boolean }) {
  const shown = (isJson ? prettyJson(text) : text).slice(0, DISPLAYED_CHARACTERS_MAX);
  return <ValueText>{isJson ? <JsonView text={shown} /> : visibleText(shown)}</ValueText>;
}

function WholeValueControls({ record, value: { read, path } }: Omit<ValueProps, "topic">) {
  return (
    <>
      {read.isError && (
        <p role="status" className="mt-1 text-xs text-warn">
          The stored value could not be read, so this is the list's preview. {explain(read.error).text}
        </p>
      )}
      <div className="mt-2 flex flex-wrap gap-2">
        {record.fullBytes !== null && read.data === undefined && (
          <Button
            size="small"
            icon={<FileText aria-hidden size={13} />}
            disabledReason={read.isFetching ? "Loading." : null}
            onClick={() => void read.refetch()}
            data-testid="record-whole"
          >
            Load full value
          </Button>
        )}
        <DownloadLink path={path} testId="record-download">
          Download
        </DownloadLink>
      </div>
    </>
  );
}

async function readWhole(record: TailRecord, { read }: StoredValue): Promise<string> {
  const { data, error } = await read.refetch();
  if (data !== undefined) return data.text;
  // The record may have been deleted since it was listed.
  if (record.fullBytes === null) return record.value ?? "";
  throw error ?? new Error("the value was not read");
}
