import type { KeyboardEvent } from "react";
import { useEffect, useRef } from "react";

/** Part of the next tab stays visible, to show that there are more. */
const peekPx = 24;

/** Tabs whose selection lives in the URL; left and right move between them. The page renders the panel `panel-<id>`. */
export function TabBar<Id extends string>({
  label,
  tabs,
  active,
  onSelect,
}: {
  label: string;
  tabs: readonly { readonly id: Id; readonly label: string }[];
  active: Id;
  onSelect: (id: Id) => void;
}) {
  const listRef = useRef<HTMLDivElement>(null);
  useEffect(() => {
    const list = listRef.current;
    if (list === null) return;
    // The observer also fires for the initial size.
    const observer = new ResizeObserver(() => scrollToActive(list));
    observer.observe(list);
    return () => observer.disconnect();
  }, [active]);
  const onKeyDown = (event: KeyboardEvent) => {
    const at = tabs.findIndex(({ id }) => id === active);
    const step = event.key === "ArrowRight" ? 1 : event.key === "ArrowLeft" ? -1 : 0;
    if (step === 0) return;
    event.preventDefault();
    const next = tabs[(at + step + tabs.length) % tabs.length];
    if (!next) return;
    onSelect(next.id);
    listRef.current?.querySelector<HTMLElement>(`#tab-${next.id}`)?.focus();
  };
  return (
    <div
      ref={listRef}
      role="tablist"
      aria-label={label}
      onKeyDown={onKeyDown}
      // The line is a shadow, because tabs that overlap a border overflow, which adds a vertical scrollbar.
      className="flex overflow-x-auto shadow-[inset_0_-1px_var(--line)] sm:gap-1"
    >
      {tabs.map(({ id, label: text }) => (
        <button
          key={id}
          id={`tab-${id}`}
          type="button"
          role="tab"
          aria-selected={id === active}
          aria-controls={id === active ? `panel-${id}` : undefined}
          tabIndex={id === active ? 0 : -1}
          data-testid={`tab-${id}`}
          onClick={() => onSelect(id)}
          className="h-9 shrink-0 whitespace-nowrap border-b-2 border-transparent px-0.5 text-xs max-sm:grow sm:px-3 sm:text-sm text-ink-2 hover:text-ink aria-selected:border-accent aria-selected:font-medium aria-selected:text-accent"
        >
          {text}
        </button>
      ))}
    </div>
  );
}

/** Keeps the active tab visible if the tabs overflow. */
function scrollToActive(list: HTMLElement): void {
  const tab = list.querySelector("[aria-selected=true]")?.getBoundingClientRect();
  if (tab === undefined) return;
  const { left, right } = list.getBoundingClientRect();
  if (tab.right > right) list.scrollLeft += tab.right - right + peekPx;
  else if (tab.left < left) list.scrollLeft -= left - tab.left + peekPx;
}
