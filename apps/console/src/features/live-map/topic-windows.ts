import { partitionColumns } from "@vitrine/api";
import type { Row } from "@vitrine/api";
import { offsetWindow } from "../../replicas/offset-window.ts";
import type { OffsetWindow } from "../../replicas/offset-window.ts";

export const emptyWindow: OffsetWindow = { from: 0, to: 40 };

/**
 * One range of offsets per topic that contains all its known positions, so that a longer bar is a longer log.
 * `topicOf` gives the topic of a row's key.
 */
export function topicWindows(
  rows: ReadonlyMap<string, { readonly row: Row }>,
  topicOf: (key: string) => string,
): ReadonlyMap<string, OffsetWindow> {
  const ranges = new Map<string, { low: number; high: number }>();
  for (const [key, { row }] of rows) {
    const topic = topicOf(key);
    const range = ranges.get(topic) ?? { low: Infinity, high: -1 };
    ranges.set(topic, range);
    for (const offset of [partitionColumns.get(row, "hw"), ...partitionColumns.get(row, "leo")]) {
      // Unknown positions are -1, or NaN in a historical view.
      if (!(offset >= 0)) continue;
      range.low = Math.min(range.low, offset);
      range.high = Math.max(range.high, offset);
    }
  }
  return new Map(Array.from(ranges, ([topic, { low, high }]) => [topic, high < 0 ? emptyWindow : windowOf(low, high)]));
}

function windowOf(low: number, high: number): OffsetWindow {
  const window = offsetWindow({ ends: [low, high], highWatermark: -1 }) ?? emptyWindow;
  if (window.from > 0) return window;
  // Uneven partitions would otherwise leave most of the track empty.
  const step = 10 ** Math.floor(Math.log10(high + 1));
  return { from: 0, to: Math.max(emptyWindow.to, Math.ceil((high + 1) / step) * step) };
}
