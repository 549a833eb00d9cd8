import type { TopicSerdes } from "@vitrine/api";
import { CONSUMER_OFFSETS_TOPIC } from "@vitrine/core";
import { useEffect, useMemo, useRef, useState } from "react";
import { visibleText, windowOf, windowText } from "../../../format/stored-part.ts";
import { useSerdes } from "../../../rest/use-serdes.ts";
import { unquoted } from "../../../format/json-fields.ts";
import { formatBytes, formatInteger } from "../../../format/numbers.ts";
import { formatTime } from "../../../format/time.ts";
import { recordKey, type TailRecord } from "../../../live/tail-record.ts";
import { usePreference } from "../../../prefs/preferences.ts";
import { type Column } from "../../../ui/table/data-table.tsx";
import { Tag } from "../../../ui/status.tsx";
import { MapTable } from "../../../ui/table/map-table.tsx";
import { useInteraction } from "../../../ui/table/use-interaction.ts";
import { useViewState } from "../../../url/use-search.ts";
import { type Header, shownHeader } from "../record/stored-headers.ts";
import { fieldCell, parseFieldColumns } from "./field-columns.ts";
import { withGroupRecordColumns } from "./group-record-columns.tsx";
import { SelectedRecords } from "./selected-records.tsx";

/**
 * The record table, newest at the bottom. It scrolls with new records while `follow` is set, and reports when the user
 * hovers, focuses, scrolls up or selects rows, so that the list can pause.
 */
export function TailTable({
  topic,
  records,
  follow,
  selected,
  jumps,
  isByKey = false,
  onOpen,
  onInteraction,
}: {
  topic: string;
  records: readonly TailRecord[];
  follow: boolean;
  selected: string | null;
  /** Incrementing it scrolls to the newest record. */
  jumps: number;
  /** A narrow table hides the offset instead of the key. */
  isByKey?: boolean;
  onOpen: (key: string) => void;
  /** Must have a stable identity. */
  onInteraction: (isInteracting: boolean) => void;
}) {
  const byKey = useMemo(() => new Map(records.map((record) => [recordKey(record), record])), [records]);
  const [picked, setPicked] = useState<ReadonlySet<string>>(new Set());
  /** The value of `jumps` at the last selection. A later jump resumes the list despite the selection. */
  const [pickedAt, setPickedAt] = useState(0);
  // Actions exclude records that the filter hides.
  const pickedRecords = useMemo(
    () => (picked.size === 0 ? [] : records.filter((record) => picked.has(recordKey(record)))),
    [records, picked],
  );
  const pick = (next: ReadonlySet<string>) => {
    setPicked(next);
    setPickedAt(jumps);
  };
  const hasHeaders = useMemo(() => records.some(({ headers }) => headers.length > 0), [records]);
  const hasTruncated = useMemo(() => records.some(({ fullBytes }) => fullBytes !== null), [records]);
  const [{ cols }] = useViewState();
  const serdes = useSerdes(topic);
  const shown = useMemo(() => {
    // Empty columns would take room from the values.
    const filled = (isByKey ? columnsByKey : columns).filter(
      ({ id }) => (id !== "headers" || hasHeaders) && (id !== "size" || hasTruncated),
    );
    const ofTopic =
      topic === CONSUMER_OFFSETS_TOPIC ? withGroupRecordColumns(filled) : withWindowColumn(filled, serdes);
    return withFieldColumns(ofTopic, parseFieldColumns(cols));
  }, [topic, isByKey, hasHeaders, hasTruncated, cols, serdes]);
  const boxRef = useRef<HTMLDivElement>(null);
  const atBottom = useRef(true);
  const { isInteracting, handlers, setScrolled } = useInteraction();
  const mustStay = isInteracting || (pickedRecords.length > 0 && pickedAt === jumps);
  useEffect(() => onInteraction(mustStay), [mustStay, onInteraction]);
  useEffect(() => () => onInteraction(false), [onInteraction]);
  useEffect(() => {
    const table = boxRef.current?.querySelector<HTMLElement>("[role=table]");
    if (!table) return undefined;
    const onScroll = () => {
      atBottom.current = table.scrollHeight - table.scrollTop - table.clientHeight < 40;
      setScrolled(!atBottom.current);
    };
    table.addEventListener("scroll", onScroll, { passive: true });
    return () => table.removeEventListener("scroll", onScroll);
  }, [setScrolled]);
  useEffect(() => {
    const table = boxRef.current?.querySelector<HTMLElement>("[role=table]");
    if (!table || jumps === 0) return;
    atBottom.current = true;
    table.scrollTop = table.scrollHeight;
  }, [jumps]);
  useEffect(() => {
    const table = boxRef.current?.querySelector<HTMLElement>("[role=table]");
    if (table && follow && atBottom.current) table.scrollTop = table.scrollHeight;
  }, [byKey, follow]);
  return (
    <>
      <div ref={boxRef} {...handlers}>
        <MapTable
          label="Records"
          testId="tail-table"
          columns={shown}
          rows={byKey}
          rowTestId={() => "tail-row"}
          selected={selected}
          onActivate={onOpen}
          picking={{ picked, onPick: pick, noun: "record", canPick: always }}
          height="calc(100dvh - 25rem)"
        />
      </div>
      {pickedRecords.length > 0 && (
        <SelectedRecords topic={topic} records={pickedRecords} onNone={() => setPicked(new Set())} />
      )}
    </>
  );
}

function withWindowColumn(standard: readonly Column<TailRecord>[], serdes: TopicSerdes): readonly Column<TailRecord>[] {
  if (serdes.window === "none") return standard;
  const added: Column<TailRecord> = {
    id: "window",
    header: serdes.window === "time" ? "Window start" : "Session",
    min: 116,
    priority: 1,
    cell: (record) => <WindowCell record={record} serdes={serdes} />,
  };
  return standard.flatMap((column) => (column.id === "key" ? [column, added] : column));
}

function WindowCell({ record, serdes }: { record: TailRecord; serdes: TopicSerdes }) {
  const zone = usePreference("zone");
  const window = windowOf(record, serdes);
  return window && <span className="mono text-xs text-ink-2">{windowText(window, zone)}</span>;
}

/** Inserts the fields before the value. If the table is too narrow, the standard columns are hidden first. */
function withFieldColumns(
  standard: readonly Column<TailRecord>[],
  fields: readonly string[],
): readonly Column<TailRecord>[] {
  if (fields.length === 0) return standard;
  const added = fields.map((field, at): Column<TailRecord> => ({
    id: field,
    header: field,
    hint: field,
    min: 80,
    preferred: 240,
    grow: 0.5,
    priority: Math.min(at, 1),
    cell: (record) => <FieldCell record={record} field={field} />,
  }));
  return standard.flatMap((column) => {
    if (column.id === "value") return [...added, { ...column, priority: 6 }];
    return column.priority === undefined ? column : { ...column, priority: column.priority + 1 };
  });
}

/** The tag comes first, because a long text is cut off. */
function StoredText({ text, isBase64 }: { text: string; isBase64: boolean }) {
  return (
    <>
      {isBase64 && (
        <>
          <Tag>base64</Tag>{" "}
        </>
      )}
      <span className="mono">{text}</span>
    </>
  );
}

function headerText(header: Header): string {
  const { text, encoding } = shownHeader(header);
  return `${visibleText(header[0])}=${text}${encoding === "base64" ? " (base64)" : ""}`;
}

function FieldCell({ record, field }: { record: TailRecord; field: string }) {
  const cell = fieldCell(record, field);
  if (cell === "missing") return null;
  if (cell === "truncated")
    return (
      <span
        className="text-ink-3"
        title="The field is not in the loaded part of the value. Open the record to see all of it."
      >
        truncated
      </span>
    );
  const text = cell.json === '""' ? cell.json : unquoted(cell.json);
  return (
    <span className={cell.json === "null" ? "mono text-ink-3" : "mono"} title={text}>
      {text}
    </span>
  );
}

function always(): boolean {
  return true;
}

function TimeCell({ record }: { record: TailRecord }) {
  const zone = usePreference("zone");
  return <span className="mono text-xs text-ink-2">{formatTime(record.timestampMs, zone)}</span>;
}

const previewCharacters = 400; // more than any screen shows in one line

const columns: readonly Column<TailRecord>[] = [
  {
    id: "p",
    header: "P",
    min: 28,
    align: "end",
    hint: "Partition",
    cell: (record) => <span className="text-ink-2">{record.partition}</span>,
  },
  {
    id: "offset",
    header: "Offset",
    min: 72,
    align: "end",
    cell: (record) => <span className="font-medium">{formatInteger(record.offset)}</span>,
  },
  { id: "time", header: "Time", min: 116, priority: 2, cell: (record) => <TimeCell record={record} /> },
  {
    id: "key",
    header: "Key",
    min: 90,
    grow: 0.4,
    priority: 1,
    cell: (record) =>
      record.key === null ? (
        <span className="text-ink-3">none</span>
      ) : (record.keyJson ?? record.key) === "" ? (
        <span className="text-ink-3">empty</span>
      ) : (
        <StoredText
          text={record.keyJson ?? visibleText(record.key)}
          isBase64={record.keyBase64 && record.keyJson === undefined}
        />
      ),
  },
  {
    id: "value",
    header: "Value",
    min: 110,
    grow: 2,
    cell: (record) =>
      record.value === null ? (
        <Tag tone="note">tombstone</Tag>
      ) : record.value === "" ? (
        <span className="text-ink-3">empty</span>
      ) : (
        <StoredText
          text={visibleText(record.value.slice(0, previewCharacters))}
          isBase64={record.encoding === "base64"}
        />
      ),
  },
  {
    id: "headers",
    header: "Headers",
    min: 84,
    grow: 0.8,
    priority: 4,
    cell: (record) => <span className="mono text-ink-2">{record.headers.map(headerText).join(" ")}</span>,
  },
  {
    id: "size",
    header: "Full size",
    min: 64,
    align: "end",
    priority: 3,
    hint: "Size of the full value, if the preview is truncated",
    cell: (record) =>
      record.fullBytes === null ? "" : <span className="text-ink-2">{formatBytes(record.fullBytes)}</span>,
  },
];

const columnsByKey = columns.map((column) =>
  column.id === "key" ? { ...column, priority: 0 } : column.id === "offset" ? { ...column, priority: 1 } : column,
);
