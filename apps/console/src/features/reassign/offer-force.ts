import type { Problem } from "@vitrine/api";

/** The `remedy` of an action that the safety check of reassignments can reject. Its input is whether to force it. */
export function offerForce({ type }: Problem) {
  return type.endsWith("unsafe-reassignment") ? { label: "Force", input: true } : null;
}
