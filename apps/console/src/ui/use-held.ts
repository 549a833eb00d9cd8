import { useState } from "react";

/** Freezes a value while `isHeld` is set. */
export function useHeld<T>(value: T, isHeld: boolean): T {
  const [held, setHeld] = useState<{ readonly value: T } | null>(null);
  // Set during render, so that no frame shows a newer value.
  if (isHeld && held === null) setHeld({ value });
  if (!isHeld && held !== null) setHeld(null);
  return isHeld && held !== null ? held.value : value;
}
