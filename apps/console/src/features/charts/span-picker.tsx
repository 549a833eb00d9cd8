import { usePointInTime } from "../../live/point-in-time.ts";
import { serverNow } from "../../live/clock.ts";
import { Choice } from "../../ui/choice.tsx";
import { oneOf } from "../../url/search.ts";
import { useViewState } from "../../url/use-search.ts";

/** The time range of charts: the last few minutes, live, or the gateway's stored history. */
export type Span = "minutes" | "1h" | "24h";

export const spanMinutes = { "1h": 60, "24h": 1_440 } as const;

/** The chart time range in the URL. A historical view uses the shortest range that includes its time. */
export function useSpan(least: "minutes" | "1h" = "minutes"): Span {
  const [search] = useViewState();
  const pointInTime = usePointInTime();
  const span = oneOf(search["span"], [least, "1h", "24h"]);
  if (pointInTime === null || span === "24h") return span;
  return pointInTime.ts !== null && serverNow() - pointInTime.ts < spanMinutes["1h"] * 60_000 ? "1h" : "24h";
}

/** Selects the time range. `minutes` is the length of the live range; null if there is none. */
export function SpanPicker({ minutes }: { minutes: number | null }) {
  const span = useSpan(minutes === null ? "1h" : "minutes");
  const [, change] = useViewState();
  const isHistorical = usePointInTime() !== null;
  const choices: readonly (readonly [Span, string])[] = [
    ...(minutes === null || isHistorical ? [] : [["minutes", `${minutes} minutes`] as const]),
    ["1h", "1 hour"],
    ["24h", "1 day"],
  ];
  return (
    <Choice
      look="segments"
      label="Time range"
      name="span"
      value={span}
      options={choices}
      onChange={(value) => change({ span: value === "minutes" ? undefined : value })}
    />
  );
}
