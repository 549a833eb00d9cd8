import { useState } from "react";

/** A name without the spaces around it, and the props of its `InputField`, which keeps what was typed. */
export function useName(initial = "") {
  const [value, onValue] = useState(initial);
  return [value.trim(), { value, onValue }] as const;
}
