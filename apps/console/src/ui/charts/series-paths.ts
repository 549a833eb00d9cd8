/** At most five round ticks, from zero to at least `max`. They are integers, because labels would repeat finer ones. */
export function valueTicks(max: number): readonly number[] {
  const unit = 10 ** Math.floor(Math.log10(Math.max(1, max / 4)));
  const step = unit * ([1, 2, 5].find((factor) => 4 * factor * unit >= max) ?? 10);
  return Array.from({ length: Math.max(1, Math.ceil(max / step)) + 1 }, (_, at) => at * step);
}

/** The SVG paths of a series and of the area below it. A sample without a value leaves a gap. */
export function seriesPaths<Sample>(
  samples: readonly Sample[],
  x: (sample: Sample) => number,
  valueOf: (sample: Sample) => number | null,
  y: (value: number) => number,
): { line: string; area: string } {
  const values = samples.map((sample) => valueOf(sample) ?? null);
  let [line, area] = ["", ""];
  for (const [at, value] of values.entries()) {
    const [before, after] = [values[at - 1] ?? null, values[at + 1] ?? null];
    // A level stretch needs only its ends, so the path of an idle series stays the same and is not painted again.
    if (value === null || (before === value && after === value)) continue;
    const [px, py] = [x(samples[at]!).toFixed(1), y(value).toFixed(1)];
    line += `${before === null ? "M" : "L"}${px} ${py}`;
    area += `${before === null ? `M${px} ${y(0)}` : ""}L${px} ${py}${after === null ? `V${y(0)}Z` : ""}`;
  }
  return { line, area };
}
