import { useEffect, useState } from "react";

/** True once `condition` has held for `afterMs`, so that transient states do not flash. */
export function useDelayedFlag(condition: boolean, afterMs: number): boolean {
  const [hasElapsed, setElapsed] = useState(false);
  useEffect(() => {
    if (!condition) {
      setElapsed(false);
      return undefined;
    }
    const timer = setTimeout(() => setElapsed(true), afterMs);
    return () => clearTimeout(timer);
  }, [condition, afterMs]);
  return condition && hasElapsed;
}
