import { useStore } from "zustand";
import { unknown } from "../../format/numbers.ts";
import { formatDateTime, formatDuration } from "../../format/time.ts";
import { serverNow } from "../../live/clock.ts";
import { liveStore } from "../../live/store.ts";
import { usePreference } from "../../prefs/preferences.ts";

/** The time is reported once per second, so a topic that is being written is up to this old. */
const nowMs = 5_000;

/** How long ago something was written, in the largest unit. A historical view has NaN for the unknown time. */
export function LastWritten({ ms: reportedMs, testId }: { ms: number | null; testId?: string }) {
  const ms = Number.isNaN(reportedMs) ? null : reportedMs;
  const zone = usePreference("zone");
  // The store changes with every clock frame, so all ages on a page advance together, also those of idle rows.
  const text = useStore(liveStore, () =>
    ms === null ? unknown : agoText(Math.floor(serverNow() / 1_000) * 1_000 - ms),
  );
  return (
    <span
      title={ms === null ? "Nothing was written, or the time is unknown" : formatDateTime(ms, zone)}
      data-testid={testId}
    >
      {text}
    </span>
  );
}

function agoText(ageMs: number): string {
  return ageMs < nowMs ? "just now" : `${formatDuration(ageMs).split(" ", 2).join(" ")} ago`;
}
