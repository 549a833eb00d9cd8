/** The gateway retains events only while it runs. Earlier ones come from the metadata log, as the history does. */
import { describeEvent, formatEventCursor, type HistoryStep, type ViewEvent } from "@vitrine/api";

/** The gateway publishes a step's events within this time of the controller's timestamp. */
const PUBLISHED_WITHIN_MS = 5_000;

/** The events of the steps before the first retained event, oldest first. */
export function earlierEvents(steps: readonly HistoryStep[], retained: readonly ViewEvent[]): ViewEvent[] {
  const firstMs = retained[0]?.ts ?? Infinity;
  // A step at 12:00:00.100 is before its own event at 12:00:00.120, which must not be listed twice.
  const published = new Set(
    retained.flatMap(({ ts, e }) => (ts < firstMs + PUBLISHED_WITHIN_MS ? describeEvent(e) : [])),
  );
  return steps.flatMap(({ at, ts, events }) => {
    if (ts > firstMs) return [];
    const next = formatEventCursor({ offset: at, epoch: 0, run: "", index: 0 });
    return events
      .filter(({ text }) => ts < firstMs - PUBLISHED_WITHIN_MS || !published.has(text))
      .map(({ e }) => ({ seq: 0, ts, next, e }));
  });
}
