import { useState } from "react";

/** Freezes a value while `isFrozen` is set. */
export function useFrozen<T>(value: T, isFrozen: boolean): T {
  const [frozen, setFrozen] = useState<{ readonly value: T } | null>(null);
  // Set during render, so that no frame shows a newer value.
  if (isFrozen && frozen === null) setFrozen({ value });
  if (!isFrozen && frozen !== null) setFrozen(null);
  return isFrozen && frozen !== null ? frozen.value : value;
}
