import { Columns3 } from "lucide-react";
import { Popover } from "radix-ui";
import { useMemo, useState } from "react";
import type { TailRecord } from "../../../live/tail-record.ts";
import { Button } from "../../../ui/button.tsx";
import { useViewState } from "../../../url/use-search.ts";
import { availableFields, FIELD_COLUMNS_MAX, parseFieldColumns } from "./field-columns.ts";

/** Selects which JSON fields of the loaded records are shown as columns. */
export function ColumnPicker({
  records,
  size = "normal",
  onOpen,
}: {
  records: readonly TailRecord[];
  size?: "small" | "normal";
  onOpen?: () => void;
}) {
  const [search] = useViewState();
  const count = parseFieldColumns(search["cols"]).length;
  return (
    <Popover.Root onOpenChange={(isOpen) => isOpen && onOpen?.()}>
      <Popover.Trigger asChild>
        <Button size={size} icon={<Columns3 aria-hidden size={14} />} data-testid="columns">
          {count === 0 ? "Columns" : `Columns (${count})`}
        </Button>
      </Popover.Trigger>
      <Popover.Portal>
        <Popover.Content
          aria-label="JSON fields shown as columns"
          align="start"
          sideOffset={4}
          collisionPadding={8}
          className="z-40 flex max-h-[min(26rem,var(--radix-popover-content-available-height))] w-[min(22rem,calc(100vw-1rem))] flex-col gap-2 rounded-xl border border-line bg-surface p-3 shadow-[var(--shadow-lg)]"
        >
          <FieldList records={records} />
        </Popover.Content>
      </Popover.Portal>
    </Popover.Root>
  );
}

function FieldList({ records }: { records: readonly TailRecord[] }) {
  const [search, change] = useViewState();
  const [text, setText] = useState("");
  const selected = parseFieldColumns(search["cols"]);
  const available = useMemo(() => availableFields(records), [records]);
  const fields = [...new Set([...available, ...selected])].toSorted();
  const shown = fields.filter((field) => field.toLowerCase().includes(text.trim().toLowerCase()));
  const toggle = (field: string) =>
    change({
      cols: (selected.includes(field) ? selected.filter((one) => one !== field) : [...selected, field]).join(),
    });
  return (
    <>
      <input
        type="search"
        aria-label="Filter fields"
        placeholder="Filter fields"
        value={text}
        onChange={(event) => setText(event.target.value)}
        className="field shrink-0"
      />
      {shown.length === 0 && (
        <p className="text-sm text-ink-2">
          {fields.length === 0 ? "The loaded records have no JSON fields." : "No fields match this filter."}
        </p>
      )}
      <ul className="min-h-0 overflow-y-auto" data-testid="column-fields">
        {shown.map((field) => (
          <li key={field}>
            <label className="flex min-h-7 items-center gap-2 rounded px-1 text-sm hover:bg-hover">
              <input
                type="checkbox"
                className="size-4 shrink-0 accent-(--accent)"
                checked={selected.includes(field)}
                disabled={selected.length === FIELD_COLUMNS_MAX && !selected.includes(field)}
                onChange={() => toggle(field)}
              />
              <span className="mono break-all">{field}</span>
            </label>
          </li>
        ))}
      </ul>
      <p className="flex items-center justify-between text-xs text-ink-3">
        {selected.length} of at most {FIELD_COLUMNS_MAX} selected
        <Button size="small" tone="ghost" onClick={() => change({ cols: undefined })} data-testid="columns-clear">
          Clear
        </Button>
      </p>
    </>
  );
}
