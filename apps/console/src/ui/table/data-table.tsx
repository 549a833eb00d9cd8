import { useVirtualizer } from "@tanstack/react-virtual";
import { ArrowDown, ArrowUp } from "lucide-react";
import type { CSSProperties, KeyboardEvent, ReactNode } from "react";
import { memo, useCallback, useLayoutEffect, useMemo, useRef, useState } from "react";
import type { Sorting } from "../../url/search.ts";
import { usePreference } from "../../prefs/preferences.ts";
import { classNames } from "../class-names.ts";
import { useWidth } from "../use-width.ts";
import { PickBox } from "./pick-box.tsx";
import { pickAll, pickRow } from "./picking.ts";
import type { Picking } from "./picking.ts";
import { tableLayout } from "./table-layout.ts";
import type { Sort } from "./use-sorted-rows.ts";
import { useTextWidths } from "./use-text-widths.ts";
import { visibleColumns, withNameWidth } from "./visible-columns.ts";

export interface Column<T> {
  readonly id: string;
  readonly header: ReactNode;
  /** The minimum width in pixels. Columns that do not fit are hidden by `priority`. */
  readonly min: number;
  /** The preferred width in pixels. Low-priority columns are hidden to provide it. */
  readonly preferred?: number;
  /** Share of the spare width. */
  readonly grow?: number;
  readonly align?: "end";
  /** A text that does not fit gives all rows a second line, in a table of any width. */
  readonly wraps?: boolean;
  /** In a narrow table, higher numbers are hidden first. 0 is never hidden. */
  readonly priority?: number;
  readonly hint?: string;
  cell(row: T): ReactNode;
}

export interface DataTableProps<T> {
  label: string;
  columns: readonly Column<T>[];
  /** The row keys in display order. */
  keys: readonly string[];
  /** A hook that subscribes to one row. It must have a stable identity. */
  useRow: (key: string) => T | undefined;
  sort?: Sort;
  onActivate?: (key: string) => void;
  selected?: string | null;
  /** Enables row selection with checkboxes, Shift-click, Space, Shift and the arrow keys, and Ctrl A. */
  picking?: Picking;
  rowTestId: (key: string) => string;
  testId?: string;
  /** Height of the scroll area, any CSS length; rows beyond it scroll inside the table. */
  height?: string;
  empty?: ReactNode;
}

const boxWidth = 24 + 12; // including the gap
const virtualFrom = 50; // virtualization does not pay off for fewer rows

/**
 * The console's table. Rows have a fixed height and are virtualized beyond 50. Columns are hidden by priority instead
 * of scrolling sideways, and narrow tables use two lines per row. It supports arrow keys and reports row counts to
 * screen readers.
 */
export function DataTable<T>(props: DataTableProps<T>) {
  const { columns, keys, label, picking, height = "calc(100dvh - 16rem)" } = props;
  const density = usePreference("density");
  const scrollRef = useRef<HTMLDivElement>(null);
  const width = useWidth(scrollRef, 1200);
  const canPick = picking !== undefined;
  const roomPx = canPick ? width - boxWidth : width;
  const fitting = useMemo(() => visibleColumns(columns, roomPx), [columns, roomPx]);
  const textPx = useTextWidths(scrollRef, fitting, keys);
  const shown = useMemo(() => visibleColumns(withNameWidth(fitting, textPx), roomPx), [fitting, textPx, roomPx]);
  const { template, lines } = useMemo(() => {
    const layout = tableLayout(shown, roomPx, textPx);
    const widths = [...(canPick ? [24] : []), ...layout.widths];
    return { template: widths.map((px) => `${px}px`).join(" "), lines: layout.lines };
  }, [shown, canPick, roomPx, textPx]);
  const rowHeight = (density === "compact" ? 28 : 36) + (lines - 1) * 12;
  const virtual = keys.length > virtualFrom;
  const virtualizer = useVirtualizer({
    count: keys.length,
    getScrollElement: () => scrollRef.current,
    estimateSize: () => rowHeight,
    overscan: 8,
    enabled: virtual,
    getItemKey: (index) => keys[index] ?? index,
  });
  useLayoutEffect(() => virtualizer.measure(), [virtualizer, rowHeight]);
  const { pick, onPickKey } = usePicking(keys, picking);
  const focus = useRowFocus({ keys, rowHeight, scrollRef });
  const items = virtual ? virtualizer.getVirtualItems() : null;
  // One row is in the tab order: the last focused one if it is rendered, otherwise the first rendered one.
  const rendered = items ? items.map((item) => keys[item.index] ?? "") : keys;
  const wanted = focus.tabbable ?? keys[0] ?? "";
  const tabStop = rendered.includes(wanted) ? wanted : rendered[0];

  const style: CSSProperties & Record<"--cols" | "--row", string> = { "--cols": template, "--row": `${rowHeight}px` };
  const renderRow = (key: string, index: number, top?: number) => (
    <TableRow
      key={key}
      rowKey={key}
      index={index}
      top={top}
      columns={shown}
      useRow={props.useRow}
      tabbable={key === tabStop}
      selected={props.selected === key}
      onActivate={props.onActivate}
      picked={picking?.canPick(key) === true ? picking.picked.has(key) : null}
      onPick={picking && pick}
      noun={picking?.noun ?? ""}
      testId={props.rowTestId(key)}
    />
  );

  return (
    <div
      ref={scrollRef}
      role="table"
      aria-label={label}
      aria-rowcount={keys.length + 1}
      aria-colcount={shown.length + (canPick ? 1 : 0)}
      data-testid={props.testId}
      data-lines={lines}
      className="grid-table relative overflow-x-hidden overflow-y-auto"
      style={{ ...style, maxHeight: height, scrollPaddingTop: 34 }}
      onKeyDown={(event) => {
        onPickKey(event);
        focus.onKeyDown(event);
      }}
      onFocus={focus.onFocus}
    >
      <div role="rowgroup" className="sticky top-0 z-[1]">
        <div role="row" aria-rowindex={1} className="grid-head">
          {picking && (
            <div role="columnheader" className="flex items-center">
              <PickBox
                inTabOrder
                label={`Select all ${picking.noun}s shown`}
                state={allState(keys, picking)}
                onPick={() => picking.onPick(pickAll(picking, keys))}
                testId={props.testId && `${props.testId}-pick-all`}
              />
            </div>
          )}
          {shown.map((column) => (
            <HeaderCell key={column.id} column={column} sort={props.sort} />
          ))}
        </div>
      </div>
      {keys.length === 0 ? (
        <div className="px-4 py-8 text-center text-sm text-ink-3">{props.empty ?? "No data."}</div>
      ) : items ? (
        <div role="rowgroup" style={{ height: virtualizer.getTotalSize(), position: "relative" }}>
          {items.map((item) => renderRow(keys[item.index] ?? "", item.index, item.start))}
        </div>
      ) : (
        <div role="rowgroup">{keys.map((key, index) => renderRow(key, index))}</div>
      )}
    </div>
  );
}

function HeaderCell<T>({ column, sort }: { column: Column<T>; sort: Sort | undefined }) {
  const sorted = sort?.sorting.id === column.id ? sort.sorting : null;
  const label = column.header;
  return (
    <div
      role="columnheader"
      data-column={column.id}
      title={column.hint}
      aria-sort={sorted ? (sorted.desc ? "descending" : "ascending") : undefined}
      className={classNames("flex items-center", column.align === "end" && "cell-num")}
    >
      {sort?.columnIds.includes(column.id) ? (
        <button
          type="button"
          className="inline-flex h-6 items-center gap-1 rounded hover:text-ink"
          onClick={() => sort.onChange(nextSorting(sorted, column))}
        >
          {label}
          {sorted && (sorted.desc ? <ArrowDown aria-hidden size={12} /> : <ArrowUp aria-hidden size={12} />)}
        </button>
      ) : (
        <span className="truncate">{label}</span>
      )}
    </div>
  );
}

/**
 * The first click sorts numbers descending and text ascending. The second reverses the order, and the third resets it.
 */
function nextSorting<T>(sorted: Sorting | null, column: Column<T>): Sorting | null {
  const first = column.align === "end";
  if (sorted === null) return { id: column.id, desc: first };
  return sorted.desc === first ? { id: column.id, desc: !first } : null;
}

function allState(keys: readonly string[], { picked, canPick }: Picking): "on" | "off" | "some" {
  const eligible = keys.filter(canPick);
  const count = eligible.filter((key) => picked.has(key)).length;
  return count === 0 ? "off" : count === eligible.length ? "on" : "some";
}

/** Handles row selection. A range starts at the last row that was toggled individually. */
function usePicking(keys: readonly string[], picking: Picking | undefined) {
  const anchor = useRef<string | null>(null);
  const latest = useRef({ keys, picking });
  latest.current = { keys, picking };
  const pick = useCallback((key: string, isRange: boolean) => {
    const { keys: all, picking: present } = latest.current;
    if (!present) return;
    present.onPick(pickRow(present, all, key, isRange ? anchor.current : null));
    if (!isRange) anchor.current = key;
  }, []);
  const onPickKey = (event: KeyboardEvent<HTMLDivElement>) => {
    const key = event.target instanceof HTMLElement ? event.target.dataset["row"] : undefined;
    if (!picking || key === undefined) return;
    const step = event.key === "ArrowDown" ? 1 : event.key === "ArrowUp" ? -1 : 0;
    const next = keys[keys.indexOf(key) + step];
    if (event.key === " ") {
      event.preventDefault();
      pick(key, event.shiftKey);
    } else if (step !== 0 && event.shiftKey && next !== undefined) {
      const picked = picking.picked.has(key) ? picking.picked : pickRow(picking, keys, key, null);
      picking.onPick(pickRow({ ...picking, picked }, keys, next, key));
    } else if (event.key === "a" && (event.ctrlKey || event.metaKey)) {
      event.preventDefault();
      picking.onPick(pickAll(picking, keys));
    } else if (event.key === "Escape" && picking.picked.size > 0) picking.onPick(new Set());
  };
  return { pick, onPickKey };
}

interface TableRowProps<T> {
  rowKey: string;
  index: number;
  top: number | undefined;
  columns: readonly Column<T>[];
  useRow: (key: string) => T | undefined;
  tabbable: boolean;
  selected: boolean;
  onActivate: ((key: string) => void) | undefined;
  /** Null if the row cannot be selected. */
  picked: boolean | null;
  onPick: ((key: string, isRange: boolean) => void) | undefined;
  noun: string;
  testId: string;
}

const TableRow = memo(function TableRow<T>({
  rowKey,
  index,
  top,
  columns,
  useRow,
  tabbable,
  selected,
  onActivate,
  picked,
  onPick,
  noun,
  testId,
}: TableRowProps<T>) {
  const row = useRow(rowKey);
  return (
    <div
      role="row"
      aria-rowindex={index + 2}
      aria-selected={selected || undefined}
      data-row={rowKey}
      data-picked={picked || undefined}
      data-index={index}
      data-testid={testId}
      tabIndex={tabbable ? 0 : -1}
      className={classNames("grid-row", onActivate && "cursor-pointer")}
      style={
        top === undefined
          ? undefined
          : { position: "absolute", insetInline: 0, top: 0, transform: `translateY(${top}px)` }
      }
      onClick={onActivate && (() => onActivate(rowKey))}
      onKeyDown={
        onActivate &&
        ((event) => {
          if (event.key !== "Enter" || event.target !== event.currentTarget) return;
          // Otherwise the same keystroke would press the close button of the drawer that opens.
          event.preventDefault();
          onActivate(rowKey);
        })
      }
    >
      {onPick && (
        <div role="cell" className="flex items-center">
          {picked !== null && (
            <PickBox
              label={`Select ${noun} ${rowKey}`}
              state={picked ? "on" : "off"}
              onPick={(isRange) => onPick(rowKey, isRange)}
              testId={`${testId}-pick`}
            />
          )}
        </div>
      )}
      {columns.map((column) => (
        <div
          role="cell"
          key={column.id}
          data-column={column.id}
          className={classNames("live-value", column.align === "end" && "cell-num")}
        >
          {row === undefined ? null : column.cell(row)}
        </div>
      ))}
    </div>
  );
}) as <T>(props: TableRowProps<T>) => ReactNode;

/** Arrow keys, Home, End and page keys move between rows; one row at a time is in the tab order. */
function useRowFocus({
  keys,
  rowHeight,
  scrollRef,
}: {
  keys: readonly string[];
  rowHeight: number;
  scrollRef: React.RefObject<HTMLDivElement | null>;
}) {
  const [tabbable, setTabbable] = useState<string | null>(null);
  const goTo = (index: number) => {
    const box = scrollRef.current;
    const key = keys[index];
    if (!box || key === undefined) return;
    const top = index * rowHeight;
    if (top < box.scrollTop) box.scrollTop = top;
    else if (top + rowHeight + 30 > box.scrollTop + box.clientHeight)
      box.scrollTop = top + rowHeight + 30 - box.clientHeight;
    setTabbable(key);
    requestAnimationFrame(() =>
      box.querySelector<HTMLElement>(`[data-index="${index}"]`)?.focus({ preventScroll: true }),
    );
  };
  const onKeyDown = (event: KeyboardEvent<HTMLDivElement>) => {
    const row = event.target instanceof HTMLElement ? event.target.closest<HTMLElement>("[data-row]") : null;
    if (!row || event.target !== row) return;
    const index = Number(row.dataset["index"]);
    const page = Math.max(1, Math.floor((scrollRef.current?.clientHeight ?? 0) / rowHeight) - 2);
    const moves = new Map(
      Object.entries({
        ArrowDown: index + 1,
        ArrowUp: index - 1,
        Home: 0,
        End: keys.length - 1,
        PageDown: index + page,
        PageUp: index - page,
      }),
    );
    const target = moves.get(event.key);
    if (target === undefined) return;
    event.preventDefault();
    goTo(Math.min(keys.length - 1, Math.max(0, target)));
  };
  const onFocus = (event: React.FocusEvent<HTMLDivElement>) => {
    const key =
      event.target instanceof HTMLElement ? event.target.closest<HTMLElement>("[data-row]")?.dataset["row"] : undefined;
    if (key !== undefined) setTabbable(key);
  };
  const present = tabbable !== null && keys.includes(tabbable) ? tabbable : null;
  return { tabbable: present, onKeyDown, onFocus };
}
