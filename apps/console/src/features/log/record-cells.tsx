import { type FocusEvent, type KeyboardEvent, useId, useRef } from "react";
import { classNames } from "../../ui/class-names.ts";
import type { Move } from "./axis.ts";
import { ItemCard } from "./item-card.tsx";
import { cellText } from "./item-text.ts";
import type { KeyHues } from "./key-style.ts";
import { ItemCell } from "./log-cell.tsx";
import { lookOf } from "./log-items.ts";
import type { Cell } from "./partition-layout.ts";

const MOVE_KEYS: ReadonlyMap<string, Move> = new Map([
  ["PageUp", "earlier"],
  ["PageDown", "later"],
  ["Home", "start"],
  ["End", "latest"],
]);

interface Props {
  label: string;
  /** At least one. */
  cells: readonly Cell[];
  hues: KeyHues;
  /** The offset under the pointer or the keyboard's cursor, if that is in this row. */
  pointed: number | null;
  /** The offset of the record that is open, traced or just written. */
  marked: number | null;
  /** Records with other keys are faded. */
  keyHash: number | null;
  /** The drawer shows a record, so no card is needed. */
  isOpen: boolean;
  onPoint: (offset: number | null) => void;
  onOpen: (cell: Cell) => void;
  onMove: (move: Move) => void;
}

/** Only a committed record can be read. At the offset of a diverged one, the leader even has another record. */
function canOpen({ item, fate }: Cell): boolean {
  return item.kind === "record" && fate === "committed";
}

/** The cell with an offset, or the nearest one. After a move, the offset can be just outside the new window. */
export function cellNear(cells: readonly Cell[], offset: number | null): Cell | undefined {
  return offset === null ? undefined : (cells.find(({ to }) => offset < to) ?? cells.at(-1));
}

/** The cells of one replica, as a list box with one tab stop. */
export function RecordCells({ label, cells, hues, pointed, marked, keyHash, isOpen, onPoint, onOpen, onMove }: Props) {
  const id = useId();
  const [from, to] = [cells[0]!.from, cells.at(-1)!.to];
  const active = cellNear(cells, pointed);
  // The cursor returns to it when the drawer closes.
  const opened = useRef<number | null>(null);
  const open = (cell: Cell) => {
    opened.current = cell.from;
    onOpen(cell);
  };
  const onFocus = ({ target }: FocusEvent) => {
    if (target.matches(":focus-visible")) onPoint(opened.current ?? to - 1);
    opened.current = null;
  };
  const step = (offset: number) => {
    onPoint(offset);
    if (offset < from) onMove("earlier");
    else if (offset >= to) onMove("later");
  };
  const onKeyDown = (event: KeyboardEvent) => {
    if (event.altKey || event.ctrlKey || event.metaKey) return;
    const move = MOVE_KEYS.get(event.key);
    if (move !== undefined) {
      onPoint({ earlier: from - 1, later: to, start: 0, latest: Number.MAX_SAFE_INTEGER }[move]);
      onMove(move);
    } else if (event.key === "Escape") onPoint(null);
    else if (event.key === "ArrowLeft") step((active?.from ?? to) - 1);
    else if (event.key === "ArrowRight") step(active?.to ?? to - 1);
    else if (event.key !== "Enter" && event.key !== " ") return;
    else if (active !== undefined && canOpen(active)) open(active);
    event.preventDefault();
  };
  const left = cells[0]!.x;
  return (
    <>
      <div
        role="listbox"
        aria-label={label}
        aria-orientation="horizontal"
        aria-activedescendant={active === undefined ? undefined : `${id}-${active.from}`}
        tabIndex={0}
        onKeyDown={onKeyDown}
        onFocus={onFocus}
        onBlur={() => onPoint(null)}
        onPointerLeave={({ pointerType }) => pointerType === "mouse" && onPoint(null)}
        className="log-list absolute inset-y-0"
        style={{ left, width: cells.at(-1)!.x + cells.at(-1)!.width - left }}
      >
        {cells.map((cell) => {
          const { item, fate } = cell;
          const { title, offsets, note } = cellText(cell);
          return (
            // oxlint-disable-next-line jsx-a11y/click-events-have-key-events -- The list box handles the keys.
            <div
              key={`${item.kind === "gap" ? "gap" : "entry"} ${item.to}`}
              id={`${id}-${cell.from}`}
              role="option"
              aria-selected={cell === active}
              aria-label={`${title}, ${offsets}. ${note ?? ""}`.trim()}
              data-look={lookOf(item)}
              data-fate={fate}
              data-from={cell.from}
              data-to={cell.to}
              onPointerMove={() => onPoint(cell.from)}
              onClick={() => (canOpen(cell) ? open(cell) : onPoint(cell.from))}
              style={{ left: cell.x - left, width: cell.width }}
              className={classNames(
                "log-item",
                canOpen(cell) && "cursor-pointer",
                item.kind === "record" && fate !== "diverged" && item.from === marked && "log-marked",
                keyHash !== null && item.kind === "record" && item.record.key_hash !== keyHash && "log-faded",
              )}
            >
              <ItemCell cell={cell} hues={hues} />
            </div>
          );
        })}
      </div>
      {active !== undefined && !isOpen && <ItemCard cell={active} />}
    </>
  );
}
