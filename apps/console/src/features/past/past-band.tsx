import { ArrowLeft, ArrowRight, History } from "lucide-react";
import { useEffect } from "react";
import { formatDuration, formatSecond } from "../../format/time.ts";
import { useServerSecond } from "../../live/selectors.ts";
import { useMoment } from "../../live/moment.ts";
import type { Moment } from "../../live/moment.ts";
import { usePreference } from "../../prefs/preferences.ts";
import { Button } from "../../ui/button.tsx";
import { useViewState } from "../../url/use-search.ts";
import { addressOf, placeOf } from "./moments.ts";
import { useStops } from "./use-stops.ts";

/** The banner of a historical view: its time and change, and buttons to step or return to the live view. */
export default function PastBand() {
  const moment = useMoment();
  const steps = useStops();
  const [, change] = useViewState();
  const place = placeOf(steps, moment);
  const step = steps[place];
  const unread = steps.length === 0 ? "The history is still loading." : null;
  const go = (to: number) => change({ at: addressOf(steps, to) });
  useEffect(() => {
    const onKeyDown = (event: globalThis.KeyboardEvent) => {
      const by = event.key === "ArrowLeft" ? -1 : event.key === "ArrowRight" ? 1 : 0;
      if (
        by === 0 ||
        steps.length === 0 ||
        event.ctrlKey ||
        event.metaKey ||
        event.altKey ||
        event.shiftKey ||
        !isPage(event.target)
      )
        return;
      event.preventDefault();
      change({ at: addressOf(steps, place + by) });
    };
    addEventListener("keydown", onKeyDown);
    return () => removeEventListener("keydown", onKeyDown);
  }, [steps, place, change]);
  if (moment === null) return null;
  return (
    <section
      aria-label="Historical view"
      data-testid="past-band"
      data-at={moment.offset ?? ""}
      className="sticky top-12 z-20 flex flex-wrap items-center gap-x-4 gap-y-2 border-b border-line-strong bg-selected px-3 py-2 text-sm text-ink sm:px-5"
    >
      <History aria-hidden size={16} className="shrink-0 text-accent" />
      <p className="min-w-0 grow basis-64" role="status">
        <strong className="font-semibold" data-testid="past-when">
          <When moment={moment} />
        </strong>{" "}
        <span className="text-ink-2" data-testid="past-what">
          {moment.fault ?? step?.text}
        </span>
      </p>
      <span className="flex flex-wrap gap-1.5">
        <Button
          size="small"
          icon={<ArrowLeft aria-hidden size={13} />}
          disabledReason={unread ?? (place <= 0 ? "No earlier changes are listed." : null)}
          onClick={() => go(place - 1)}
          data-testid="past-earlier"
        >
          Earlier
        </Button>
        <Button
          size="small"
          icon={<ArrowRight aria-hidden size={13} />}
          disabledReason={unread}
          onClick={() => go(place + 1)}
          data-testid="past-later"
        >
          Later
        </Button>
        <Button size="small" tone="primary" onClick={() => change({ at: "now" })} data-testid="past-now">
          Back to live
        </Button>
      </span>
    </section>
  );
}

function When({ moment }: { moment: Moment }) {
  const zone = usePreference("zone");
  const nowMs = useServerSecond();
  if (moment.fault !== null) return <>History unavailable.</>;
  if (moment.ts === null) return <>Loading history.</>;
  return (
    <>
      As of {formatSecond(moment.ts, zone)}, {formatDuration(nowMs - moment.ts)} ago.
    </>
  );
}

/** Fields, tabs and tables handle the arrow keys themselves. */
function isPage(target: EventTarget | null): boolean {
  return target === document.body || (target instanceof HTMLElement && target.id === "main");
}
