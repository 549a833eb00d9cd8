import { Check, Circle, CircleHelp, Crown, X } from "lucide-react";
import { Popover } from "radix-ui";
import type { ReactNode } from "react";
import { plural } from "../../format/numbers.ts";
import { Button } from "../../ui/button.tsx";
import { DetailList } from "../../ui/panel.tsx";

const SYMBOLS: readonly (readonly [label: string, symbol: ReactNode])[] = [
  ["Leader", <Crown key="" size={12} className="fill-current text-g-blue" />],
  ["In sync", <Check key="" size={12} strokeWidth={3} className="text-g-green" />],
  ["Out of sync", <Circle key="" size={9} strokeWidth={4} className="text-warn" />],
  ["Offline", <X key="" size={12} strokeWidth={3} className="text-bad" />],
  ["Log", <span key="" className="h-1 w-4 rounded-full bg-g-muted" />],
  ["High watermark", <span key="" className="h-2.5 w-0.5 bg-ink-2" />],
];

const EXPLANATIONS = [
  ["Box", "One replica, with its log end offset. An offline replica shows its last known offset, if there is one."],
  ["Behind", "How many offsets a replica that is offline or outside the ISR is behind its leader."],
  [
    "Bar",
    "The log, on one scale per topic that may not start at 0. It is solid where it is on disk, and light where " +
      "it is not yet, or where that is unknown, as on an attached cluster.",
  ],
  ["Group", "Its lag in offsets. The bar is relative to the group's largest lag."],
  ["Order", "Topics with a problem come first, then the busiest. The order does not change while you look."],
] as const;

/** The map's symbols, with their explanation one click away. */
export function MapKey({ omittedGroups }: { omittedGroups: number }) {
  return (
    <div className="flex flex-wrap items-center gap-x-4 gap-y-1 border-t border-line py-1.5 pr-2 pl-3 text-xs text-ink-3">
      <ul aria-label="Legend" className="flex flex-wrap gap-x-4 gap-y-1" data-testid="live-map-key">
        {SYMBOLS.map(([label, symbol]) => (
          <li key={label} className="flex items-center gap-1.5">
            <span aria-hidden className="flex">
              {symbol}
            </span>
            {label}
          </li>
        ))}
      </ul>
      <span className="ml-auto">{omittedGroups > 0 && `${plural(omittedGroups, "more group")} not shown`}</span>
      <Popover.Root>
        <Popover.Trigger asChild>
          <Button tone="ghost" size="small" icon={<CircleHelp aria-hidden size={13} />} data-testid="live-map-help">
            How to read the map
          </Button>
        </Popover.Trigger>
        <Popover.Portal>
          <Popover.Content
            aria-label="How to read the map"
            side="top"
            align="end"
            sideOffset={6}
            collisionPadding={8}
            className="z-50 w-[min(26rem,100vw-1rem)] rounded-lg border border-line-strong bg-surface p-4 shadow-[var(--shadow-lg)]"
          >
            <DetailList details={EXPLANATIONS} />
          </Popover.Content>
        </Popover.Portal>
      </Popover.Root>
    </div>
  );
}
