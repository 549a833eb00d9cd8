import { usePointInTime } from "../../live/point-in-time.ts";
import { serverNow } from "../../live/clock.ts";
import { oneOf } from "../../url/search.ts";
import { useViewState } from "../../url/use-search.ts";

/** The time range of charts: the last few minutes, live, or the gateway's stored history. */
type Span = "minutes" | "1h" | "24h";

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
    <SegmentedChoice
      legend="Time range"
      name="span"
      value={span}
      choices={choices}
      onChange={(value) => change({ span: value === "minutes" ? undefined : value })}
    />
  );
}

/** Radio buttons side by side. Test ids are `NAME-VALUE`. */
export function SegmentedChoice<Value extends string>({
  legend,
  name,
  value: chosen,
  choices,
  onChange,
}: {
  legend: string;
  name: string;
  value: Value;
  choices: readonly (readonly [value: Value, label: string])[];
  onChange: (value: Value) => void;
}) {
  return (
    <fieldset className="flex w-fit gap-px rounded-md border border-line-strong bg-raised p-0.5">
      <legend className="sr-only">{legend}</legend>
      {choices.map(([value, label]) => (
        <label
          key={value}
          className="cursor-pointer rounded px-2 py-0.5 text-xs text-ink-2 has-checked:bg-surface has-checked:font-medium has-checked:text-ink has-focus-visible:outline-2 has-focus-visible:outline-accent"
        >
          <input
            type="radio"
            name={name}
            value={value}
            checked={chosen === value}
            onChange={() => onChange(value)}
            className="sr-only"
            data-testid={`${name}-${value}`}
          />
          {label}
        </label>
      ))}
    </fieldset>
  );
}
