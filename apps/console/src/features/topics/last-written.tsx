import { useSyncExternalStore } from "react";
import { unknown } from "../../format/numbers.ts";
import { formatDateTime, formatDuration } from "../../format/time.ts";
import { serverNow } from "../../live/clock.ts";
import { usePreference } from "../../prefs/preferences.ts";

/** The time is reported once per second, so a topic that is being written is up to this old. */
const nowMs = 5_000;

/** An idle topic's row does not change, so its age is polled. */
function poll(onChange: () => void): () => void {
  const timer = setInterval(onChange, 1_000);
  return () => clearInterval(timer);
}

/** How long ago a topic was last written, in the largest unit. A historical view has NaN for the unknown time. */
export function LastWritten({ ms: reportedMs, testId }: { ms: number | null; testId?: string }) {
  const ms = Number.isNaN(reportedMs) ? null : reportedMs;
  const zone = usePreference("zone");
  const text = useSyncExternalStore(poll, () => (ms === null ? unknown : agoText(serverNow() - ms)));
  return (
    <span
      title={ms === null ? "The topic is empty, or the time is unknown" : formatDateTime(ms, zone)}
      data-testid={testId}
    >
      {text}
    </span>
  );
}

function agoText(ageMs: number): string {
  return ageMs < nowMs ? "just now" : `${formatDuration(ageMs).split(" ", 2).join(" ")} ago`;
}
