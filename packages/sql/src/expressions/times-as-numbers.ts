/** Finds where a statement compares a time with a number (XF21). Planning is synchronous, so state is shared. */
import type { Position } from "../language/errors.ts";

let current: Set<number> | null = null;

export function noteTimeAsNumber(at: Position | undefined): void {
  if (at !== undefined) current?.add(at.offset);
}

/** `offsets` are those of the comparisons in the statement's text. */
export function findingTimesAsNumbers<Plan>(plan: () => Plan): { plan: Plan; offsets: ReadonlySet<number> } {
  const offsets = new Set<number>();
  current = offsets;
  try {
    return { plan: plan(), offsets };
  } finally {
    current = null;
  }
}
