import { ArrowDown, KeyRound } from "lucide-react";
import { type ReactNode, type UIEvent, useLayoutEffect, useMemo, useRef, useState } from "react";
import { plural } from "../../format/numbers.ts";
import { formatDateTime, type TimeZoneChoice } from "../../format/time.ts";
import { usePreference } from "../../prefs/preferences.ts";
import { Button } from "../../ui/button.tsx";
import { CopyButton } from "../../ui/command-line.tsx";
import { Drawer } from "../../ui/dialog.tsx";
import type { Column } from "../../ui/table/data-table.tsx";
import { MapTable } from "../../ui/table/map-table.tsx";
import { columnGapPx, tablePaddingPx } from "../../ui/table/visible-columns.ts";
import { useFrozen } from "../../ui/use-frozen.ts";
import type { SqlColumn } from "./catalog.ts";
import { cellText, cellTimeMs, isEpochColumn, isNumeric } from "./cells.ts";
import type { ResultRow, RowsSnapshot } from "./result-rows.ts";
import type { ResultShape } from "./script-runner.ts";

const CHAR_PX = 8.5;
const COLUMN_CHARS_MAX = 42;
/** The drawer shows the whole value. */
const CELL_CHARS_MAX = 300;
const SAMPLED_ROWS = 50;
const SCROLLBAR_PX = 16;
const AT_END_PX = 20;
const INDENT_PX = 24;

const isRightAligned = (column: SqlColumn) => isNumeric(column) && !isEpochColumn(column);

/** A stream follows its newest row, and holds still while the user has scrolled up or opened a row. */
export function ResultTable({ shape, data }: { shape: ResultShape; data: RowsSnapshot }) {
  const frameRef = useRef<HTMLDivElement>(null);
  const [isAtEnd, setIsAtEnd] = useState(true);
  const [openRow, setOpenRow] = useState<ResultRow | null>(null);
  const isStream = shape.kind === "stream";
  const isFollowing = isStream && isAtEnd && openRow === null;
  const shown = useFrozen(data, isStream && !isFollowing);
  const columns = useColumns(shape.columns, shown.rows);
  useLayoutEffect(() => {
    const table = frameRef.current?.querySelector("[role=table]");
    if (table && isFollowing) table.scrollTop = table.scrollHeight;
  }, [shown, isFollowing]);
  const onScroll = ({ target }: UIEvent) => {
    if (target instanceof HTMLElement && target.role === "table")
      setIsAtEnd(target.scrollHeight - target.scrollTop - target.clientHeight < AT_END_PX);
  };
  const minWidth = columns.reduce((sum, { min }) => sum + min + columnGapPx, tablePaddingPx + SCROLLBAR_PX);
  return (
    <div className="relative">
      <div ref={frameRef} className="overflow-x-auto [overflow-anchor:none]" onScrollCapture={onScroll}>
        <div style={{ minWidth }}>
          <MapTable
            label="Query result"
            testId="sql-table"
            columns={columns}
            rows={shown.rows}
            rowTestId={() => "sql-row"}
            height="max(16rem, 100dvh - 28.5rem)"
            onActivate={(key) => setOpenRow(shown.rows.get(key) ?? null)}
            empty={null}
          />
        </div>
      </div>
      {!isAtEnd && data.received > shown.received && (
        <Button
          tone="primary"
          size="small"
          className="absolute right-6 bottom-4 shadow-[var(--shadow-lg)]"
          icon={<ArrowDown aria-hidden size={13} />}
          onClick={() => setIsAtEnd(true)}
          data-testid="sql-follow"
        >
          {plural(data.received - shown.received, "new row")}
        </Button>
      )}
      {openRow !== null && <RowDrawer columns={shape.columns} row={openRow} onClose={() => setOpenRow(null)} />}
    </div>
  );
}

/** Columns widen to fit a sample of the rows and never shrink, so that live rows do not move sideways. */
function useColumns(columns: readonly SqlColumn[], rows: RowsSnapshot["rows"]): readonly Column<ResultRow>[] {
  const zone = usePreference("zone");
  const [chars, setChars] = useState(() => columns.map(({ name }) => Math.max(name.length + 3, 6)));
  const needed = useMemo(() => {
    const all = [...rows.values()];
    const sample = [...all.slice(0, SAMPLED_ROWS), ...all.slice(-SAMPLED_ROWS)];
    return columns.map((column, index) =>
      isEpochColumn(column)
        ? 21
        : Math.min(COLUMN_CHARS_MAX, Math.max(0, ...sample.map((row) => row.cell(index).length))),
    );
  }, [columns, rows]);
  if (needed.some((count, index) => count > chars[index]!))
    setChars(chars.map((count, index) => Math.max(count, needed[index]!)));
  return useMemo(
    () =>
      columns.map((column, index) => {
        // Text would otherwise touch the right-aligned number before it.
        const isIndented = index > 0 && isRightAligned(columns[index - 1]!) && !isRightAligned(column);
        const indented = (content: ReactNode) =>
          isIndented ? <span style={{ marginLeft: INDENT_PX }}>{content}</span> : content;
        return {
          id: String(index),
          header: indented(<ColumnName column={column} />),
          hint: column.type,
          min: Math.ceil(chars[index]! * CHAR_PX) + (isIndented ? INDENT_PX : 0),
          ...(isRightAligned(column) ? { align: "end" as const, grow: 1 } : { grow: 2 }),
          cell: (row) => indented(<Cell column={column} json={row.cell(index)} zone={zone} />),
        };
      }),
    [columns, chars, zone],
  );
}

export function ColumnName({ column }: { column: SqlColumn }) {
  return (
    <>
      {column.name}
      {column.is_key && <KeyRound role="img" aria-label="key" size={11} className="ml-1 inline text-ink-3" />}
    </>
  );
}

function Cell({ column, json, zone }: { column: SqlColumn; json: string; zone: TimeZoneChoice }) {
  if (json === "null") return <span className="text-xs text-ink-3 italic">NULL</span>;
  const timeMs = isEpochColumn(column) ? cellTimeMs(json) : null;
  if (timeMs !== null && timeMs >= 0) return <span title={json}>{formatDateTime(timeMs, zone)}</span>;
  const text = cellText(json);
  return text.length > CELL_CHARS_MAX ? `${text.slice(0, CELL_CHARS_MAX)}\u2026` : text;
}

function RowDrawer({ columns, row, onClose }: { columns: readonly SqlColumn[]; row: ResultRow; onClose: () => void }) {
  const json = `{${columns.map(({ name }, index) => `${JSON.stringify(name)}:${row.cell(index)}`).join(",")}}`;
  return (
    <Drawer title="Row" description="The values when you opened it" onClose={onClose} testId="sql-row-drawer">
      <dl className="mb-4 flex flex-col gap-3">
        {columns.map((column, index) => (
          <div key={index}>
            <dt className="text-xs wrap-anywhere text-ink-3">
              <span className="mr-2 font-medium text-ink-2">
                <ColumnName column={column} />
              </span>
              {column.type}
            </dt>
            <dd className="mono whitespace-pre-wrap wrap-anywhere">{cellText(row.cell(index))}</dd>
          </div>
        ))}
      </dl>
      <CopyButton text={json} label="Copy as JSON" isLabelShown />
    </Drawer>
  );
}
