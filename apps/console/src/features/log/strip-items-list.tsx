import { type FocusEvent, type KeyboardEvent, useId, useLayoutEffect, useRef } from "react";
import { classNames } from "../../ui/class-names.ts";
import { itemText } from "./item-text.ts";
import { type KeyHues, keyLabel } from "./key-style.ts";
import { StripCell } from "./strip-cell.tsx";
import { type Item, lookOf } from "./strip-items.ts";
import { type Bracket, gapLabel, type Layout } from "./strip-layout.ts";

const SLIDE_MS = 220;

export type Move = "earlier" | "later" | "start" | "latest";

const MOVE_KEYS: ReadonlyMap<string, Move> = new Map([
  ["PageUp", "earlier"],
  ["PageDown", "later"],
  ["Home", "start"],
  ["End", "latest"],
]);

interface Props {
  label: string;
  layout: Layout;
  hues: KeyHues;
  /** The item under the pointer or the keyboard's cursor. */
  active: Item | undefined;
  /** The offset of the record that is open or traced. */
  marked: number | null;
  /** Records with other keys are faded. */
  keyHash: number | null;
  onPoint: (offset: number | null) => void;
  onOpen: (item: Item) => void;
  onMove: (move: Move) => void;
}

/** A strip's items as a list box with one tab stop, above their batch brackets. */
export function StripItemsList({ label, layout, hues, active, marked, keyHash, onPoint, onOpen, onMove }: Props) {
  const id = useId();
  const sliding = useSlide(layout);
  // The cursor returns to it when the drawer closes.
  const opened = useRef<number | null>(null);
  const open = (item: Item) => {
    opened.current = item.from;
    onOpen(item);
  };
  const onFocus = ({ target }: FocusEvent) => {
    if (target.matches(":focus-visible")) onPoint(opened.current ?? layout.to - 1);
    opened.current = null;
  };
  const onKeyDown = (event: KeyboardEvent) => {
    if (event.altKey || event.ctrlKey || event.metaKey) return;
    const move = MOVE_KEYS.get(event.key);
    if (move !== undefined) {
      onPoint({ earlier: layout.from - 1, later: layout.to, start: 0, latest: Number.MAX_SAFE_INTEGER }[move]);
      onMove(move);
    } else if (event.key === "Escape") onPoint(null);
    else if (event.key === "Enter" || event.key === " ") {
      if (active?.kind === "record") open(active);
    } else if (event.key === "ArrowLeft" || event.key === "ArrowRight") {
      const offset = active === undefined ? layout.to - 1 : event.key === "ArrowLeft" ? active.from - 1 : active.to;
      onPoint(offset);
      if (offset < layout.from) onMove("earlier");
      else if (offset >= layout.to) onMove("later");
    } else return;
    event.preventDefault();
  };
  return (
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
      className="log-list absolute top-6 left-0 h-7"
      style={{ width: layout.width }}
    >
      <div ref={sliding} className="absolute inset-0">
        {layout.placed.map(({ item, x, width }) => {
          const { title, offsets, note } = itemText(item);
          const hash = item.kind === "record" ? item.record.key_hash : null;
          return (
            // oxlint-disable-next-line jsx-a11y/click-events-have-key-events -- The list box handles the keys.
            <div
              key={`${item.kind === "gap" ? "gap" : "entry"} ${item.to}`}
              id={`${id}-${item.from}`}
              role="option"
              aria-selected={item === active}
              aria-label={`${title}, ${offsets}. ${note ?? ""}`.trim()}
              data-look={lookOf(item)}
              data-from={item.from}
              data-to={item.to}
              onPointerMove={() => onPoint(item.from)}
              onClick={() => (item.kind === "record" ? open(item) : onPoint(item.from))}
              style={{ left: x, width }}
              className={classNames(
                "log-item",
                item.kind === "record" && "cursor-pointer",
                item.kind === "record" && item.from === marked && "log-marked",
                keyHash !== null && hash !== keyHash && "log-faded",
              )}
            >
              <StripCell look={lookOf(item)} hue={hash === null ? undefined : hues.of(hash)}>
                {item.kind === "record" ? keyLabel(item.record) : gapLabel(item)}
              </StripCell>
            </div>
          );
        })}
        {layout.brackets.map((bracket) => (
          <BatchBracket key={bracket.batch.base_offset} bracket={bracket} />
        ))}
      </div>
    </div>
  );
}

function BatchBracket({ bracket: { batch, x, width, isCutLeft, isCutRight, label } }: { bracket: Bracket }) {
  return (
    <div
      aria-hidden
      data-testid="log-batch"
      data-codec={batch.compression}
      style={{ left: x, width }}
      className={classNames("log-bracket absolute top-7.5", isCutLeft && "border-l-0!", isCutRight && "border-r-0!")}
    >
      <span className="absolute top-1 left-0 text-[10px] leading-4 text-ink-3 num">{label}</span>
    </div>
  );
}

/** Slides the items from their previous positions with one animation, which is far cheaper than one for each. */
function useSlide({ placed }: Layout) {
  const ref = useRef<HTMLDivElement>(null);
  const previous = useRef(placed);
  useLayoutEffect(() => {
    const last = previous.current.at(-1);
    previous.current = placed;
    const shift = (last?.x ?? 0) - (placed.find(({ item }) => item.to === last?.item.to)?.x ?? last?.x ?? 0);
    if (shift <= 0 || matchMedia("(prefers-reduced-motion: reduce)").matches) return;
    ref.current?.animate({ transform: [`translateX(${shift}px)`, "none"] }, { duration: SLIDE_MS, easing: "ease-out" });
  }, [placed]);
  return ref;
}
