import { formatSecond } from "../../format/time.ts";
import { usePointInTime } from "../../live/point-in-time.ts";
import { usePreference } from "../../prefs/preferences.ts";
import { Panel } from "../../ui/panel.tsx";
import { useViewState } from "../../url/use-search.ts";
import { atParameterOf, stopIndex } from "./stops.ts";
import { useStops } from "./use-stops.ts";

/** A slider over the changes in the metadata log. Its right end is the live view. */
export default function TimeSlider() {
  const pointInTime = usePointInTime();
  const zone = usePreference("zone");
  const [, change] = useViewState();
  const steps = useStops();
  const [first, index] = [steps[0], stopIndex(steps, pointInTime)];
  const step = steps[index];
  if (first === undefined) return null;
  const label = step === undefined ? "Now" : `${formatSecond(step.ts, zone)}: ${step.text}`;
  return (
    <Panel>
      <p className="flex items-center gap-3 text-xs text-ink-3 num">
        <span data-testid="moment-first">{formatSecond(first.ts, zone)}</span>
        <input
          type="range"
          min={0}
          max={steps.length}
          value={Math.max(0, index)}
          aria-label="Point in time shown on all pages"
          aria-valuetext={label}
          onChange={(event) => change({ at: atParameterOf(steps, Number(event.target.value)) })}
          className="h-6 min-w-0 flex-1 cursor-pointer accent-[var(--accent)]"
          data-testid="moment-slider"
        />
        <span>now</span>
      </p>
      <p className="text-sm text-ink-2" data-testid="moment-words">
        {step === undefined
          ? "Drag the slider or press the left arrow key to view the cluster at an earlier time."
          : label}
      </p>
    </Panel>
  );
}
