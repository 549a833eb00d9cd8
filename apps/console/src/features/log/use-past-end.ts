import { useEffect, useRef, useState } from "react";
import type { GroupPosition } from "./group-flags.ts";

/** Longer than the live views take to report a high watermark. */
const CONFIRM_MS = 1_500;

/** Marks the commits that stay above the high watermark. A commit can be reported before its records. */
export function usePastEnd(positions: readonly GroupPosition[], highWatermark: number): GroupPosition[] {
  const above = positions.filter(({ committed }) => highWatermark >= 0 && committed > highWatermark).map(keyOf);
  const latest = useRef(above);
  useEffect(() => {
    latest.current = above;
  });
  const [confirmed, setConfirmed] = useState<readonly string[]>([]);
  const isChecking = above.some((key) => !confirmed.includes(key));
  useEffect(() => {
    if (!isChecking) return undefined;
    let before = latest.current;
    const timer = setInterval(() => {
      setConfirmed(before.filter((key) => latest.current.includes(key)));
      before = latest.current;
    }, CONFIRM_MS);
    return () => clearInterval(timer);
  }, [isChecking]);
  return positions.map((position) => {
    const key = keyOf(position);
    return { ...position, isPastEnd: above.includes(key) && confirmed.includes(key) };
  });
}

function keyOf({ group, committed }: GroupPosition): string {
  return `${committed} ${group}`;
}
