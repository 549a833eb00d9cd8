import type { ReactNode } from "react";
import { StripCell } from "./strip-cell.tsx";
import type { Look } from "./strip-items.ts";

const LOOKS: readonly (readonly [Look, string])[] = [
  ["tombstone", "Tombstone"],
  ["gap", "Compacted"],
  ["open", "Open transaction"],
  ["aborted", "Aborted"],
  ["commit", "Commit marker"],
  ["abort", "Abort marker"],
  ["unreadable", "Unreadable batch"],
];

/** Explains the basic shapes, and the others once they have appeared. */
export function LogLegend({ seen, hasGroups }: { seen: ReadonlySet<Look>; hasGroups: boolean }) {
  return (
    <ul
      aria-label="Legend"
      className="log-legend flex flex-wrap gap-x-4 gap-y-1 border-t border-line px-4 py-2 text-xs text-ink-3"
    >
      <Entry label="Record, coloured by key">
        <StripCell look="record" hue={250} />
      </Entry>
      <Entry label="Batch">
        <span className="log-bracket absolute inset-x-0 top-1.5" />
      </Entry>
      {hasGroups && (
        <Entry label="Group position">
          <span className="log-pole top-0! left-1/2 h-full!" />
        </Entry>
      )}
      {LOOKS.filter(([look]) => seen.has(look)).map(([look, label]) => (
        <Entry key={look} label={label}>
          <StripCell look={look} hue={250} />
        </Entry>
      ))}
      {seen.has("open") && (
        <Entry label="Last stable offset">
          <span className="log-stable absolute inset-y-0 left-1.5" />
        </Entry>
      )}
    </ul>
  );
}

function Entry({ label, children }: { label: string; children: ReactNode }) {
  return (
    <li className="flex items-center gap-1.5">
      <span aria-hidden className="relative size-3.5">
        {children}
      </span>
      {label}
    </li>
  );
}
