import { describeEvent } from "@vitrine/api";
import type { LiveEvent, ViewEvent } from "@vitrine/api";
import {
  Crown,
  Gavel,
  Boxes,
  Cpu,
  Scissors,
  Server,
  Settings2,
  TriangleAlert,
  Users,
  UsersRound,
  Wrench,
} from "lucide-react";
import type { LucideIcon } from "lucide-react";
import { formatTime } from "../../format/time.ts";
import { usePreference } from "../../prefs/preferences.ts";
import { classNames } from "../../ui/class-names.ts";
import { toneText } from "../../ui/status.tsx";
import { toneOf, typeLabels } from "./event-attributes.ts";

const icons: Record<LiveEvent["type"], LucideIcon> = {
  leader: Crown,
  isr: UsersRound,
  broker: Server,
  controller: Gavel,
  config: Settings2,
  admin: Boxes,
  process: Cpu,
  group: Users,
  repair: Wrench,
  discard: Scissors,
  problem: TriangleAlert,
};

/** An event's icon: the shape shows its type, the colour its severity. */
export function EventIcon({ e }: { e: LiveEvent }) {
  const Icon = icons[e.type];
  return <Icon aria-hidden size={14} strokeWidth={2} className={classNames("shrink-0", toneText[toneOf(e)])} />;
}

/** An event's time, type and description on one line. */
export function EventLine({ event }: { event: ViewEvent }) {
  const zone = usePreference("zone");
  return (
    <div
      data-testid="event-row"
      data-type={event.e.type}
      className="flex min-h-8 items-start gap-3 px-4 py-1.5 text-sm"
    >
      <time dateTime={new Date(event.ts).toISOString()} className="mono pt-px text-xs whitespace-nowrap text-ink-3">
        {formatTime(event.ts, zone)}
      </time>
      <span className="flex items-center gap-1.5 pt-0.5 sm:w-28 sm:shrink-0" title={typeLabels[event.e.type]}>
        <EventIcon e={event.e} />
        <span className="hidden text-xs text-ink-2 sm:inline">{typeLabels[event.e.type]}</span>
      </span>
      <span className="min-w-0 flex-1 break-words text-ink">{describeEvent(event.e)}</span>
    </div>
  );
}
