import { useEffect, useState } from "react";
import { serverNow } from "../live/clock.ts";
import { eventLog } from "../live/event-log.ts";
import { summariseEvents } from "./announcement.ts";

const intervalMs = 5_000;

/** An ARIA live region that announces elections and membership changes, at most every five seconds. */
export function Announcer() {
  const [text, setText] = useState("");
  useEffect(() => {
    const openedAt = performance.now();
    let seen = eventLog.total;
    const timer = setInterval(() => {
      const fresh = eventLog.since(seen);
      seen = eventLog.total;
      // A new connection replays earlier events, which must not be announced.
      const openedTs = serverNow() - (performance.now() - openedAt);
      const text = summariseEvents(fresh.filter(({ ts }) => ts >= openedTs).map(({ e }) => e));
      if (text !== null) setText(text);
    }, intervalMs);
    return () => clearInterval(timer);
  }, []);
  return (
    <div role="status" aria-live="polite" className="visually-hidden" data-testid="announcer">
      {text}
    </div>
  );
}
