import { ArrowLeft, ArrowRight, History } from "lucide-react";
import { useEffect } from "react";
import { formatDuration, formatSecond } from "../../format/time.ts";
import { useServerSecond } from "../../live/selectors.ts";
import { usePointInTime } from "../../live/point-in-time.ts";
import type { PointInTime } from "../../live/point-in-time.ts";
import { usePreference } from "../../prefs/preferences.ts";
import { Button } from "../../ui/button.tsx";
import { useViewState } from "../../url/use-search.ts";
import { atParameterOf, stopIndex } from "./stops.ts";
import { useStops } from "./use-stops.ts";

/** The banner of a historical view: its time and change, and buttons to step or return to the live view. */
export default function HistoryBanner() {
  const pointInTime = usePointInTime();
  const steps = useStops();
  const [, change] = useViewState();
  const index = stopIndex(steps, pointInTime);
  const step = steps[index];
  const unread = steps.length === 0 ? "The history is still loading." : null;
  const go = (to: number) => change({ at: atParameterOf(steps, to) });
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
      change({ at: atParameterOf(steps, index + by) });
    };
    addEventListener("keydown", onKeyDown);
    return () => removeEventListener("keydown", onKeyDown);
  }, [steps, index, change]);
  if (pointInTime === null) return null;
  return (
    <section
      aria-label="Historical view"
      data-testid="past-band"
      data-at={pointInTime.offset ?? ""}
      className="sticky top-12 z-20 flex flex-wrap items-center gap-x-4 gap-y-2 border-b border-line-strong bg-selected px-3 py-2 text-sm text-ink sm:px-5"
    >
      <History aria-hidden size={16} className="shrink-0 text-accent" />
      <p className="min-w-0 grow basis-64" role="status">
        <strong className="font-semibold" data-testid="past-when">
          <When pointInTime={pointInTime} />
        </strong>{" "}
        <span className="text-ink-2" data-testid="past-what">
          {pointInTime.error ?? step?.text}
        </span>
      </p>
      <span className="flex flex-wrap gap-1.5">
        <Button
          size="small"
          icon={<ArrowLeft aria-hidden size={13} />}
          disabledReason={unread ?? (index <= 0 ? "No earlier changes are listed." : null)}
          onClick={() => go(index - 1)}
          data-testid="past-earlier"
        >
          Earlier
        </Button>
        <Button
          size="small"
          icon={<ArrowRight aria-hidden size={13} />}
          disabledReason={unread}
          onClick={() => go(index + 1)}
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

function When({ pointInTime }: { pointInTime: PointInTime }) {
  const zone = usePreference("zone");
  const nowMs = useServerSecond();
  if (pointInTime.error !== null) return <>History unavailable.</>;
  if (pointInTime.ts === null) return <>Loading history.</>;
  return (
    <>
      As of {formatSecond(pointInTime.ts, zone)}, {formatDuration(nowMs - pointInTime.ts)} ago.
    </>
  );
}

/** Fields, tabs and tables handle the arrow keys themselves. */
function isPage(target: EventTarget | null): boolean {
  return target === document.body || (target instanceof HTMLElement && target.id === "main");
}
