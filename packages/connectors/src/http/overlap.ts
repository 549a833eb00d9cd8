/**
 * The recent part of a list, which is read again because an item can appear below the position: its transaction was
 * slow, or it was indexed late (IO38). No I/O.
 *
 * An advance of the position starts a step, which collects the items that are written until the next one. The overlap
 * begins where the second step began. The first step only tells which items with exactly that mark were written.
 */
import type { Mark } from "./marks.ts";

/** Keeps the stored offset small, and a reread short. */
const ITEMS_MAX = 5_000;
/** A step takes more room than several items, so a small one also takes the advances that soon follow it. */
const STEP_MS = 5_000;
const SMALL_STEP_ITEMS = 100;

/** What `${offset}` and `${offset.NAME}` stand for. */
export type Bookmark = {
  /** null: `http.offset.initial`. */
  readonly mark: Mark | null;
  /** The other named offset fields of the item with that mark. */
  readonly values?: Readonly<Record<string, string>>;
};

export type Step = {
  readonly from: Bookmark;
  /** Since 1970. */
  readonly atMs: number;
  readonly written: readonly (string | number)[];
};

export type Steps = readonly Step[];

/** null: there is no overlap. */
export const overlapStart = (steps: Steps): Bookmark | null => steps[1]?.from ?? null;

/** `seen` are the digests of the items at `step.from`, which stand in for a first step if there is none. */
export function withStep(steps: Steps, seen: Step["written"], step: Step): Steps {
  const last = steps.length > 1 ? steps.at(-1)! : null;
  if (last !== null && step.atMs - last.atMs < STEP_MS && last.written.length < SMALL_STEP_ITEMS)
    return withItems(steps, step.written);
  return bounded([...(steps.length > 0 ? steps : [{ ...step, written: seen }]), step]);
}

/** For items that do not advance the position. */
export function withItems(steps: Steps, written: Step["written"]): Steps {
  const last = steps.at(-1);
  return last === undefined ? steps : bounded(steps.with(-1, { ...last, written: [...last.written, ...written] }));
}

/** Call it only after a reread, so that a task that was stopped or busy still finds the items that came meanwhile. */
export function withoutStepsBefore(steps: Steps, timeMs: number): Steps {
  const first = steps.findIndex(({ atMs }, index) => index > 0 && atMs + STEP_MS >= timeMs);
  return steps.slice(first === -1 ? -1 : first - 1);
}

function bounded(steps: Steps): Steps {
  let count = 0;
  // A step without items does not exist, so this also bounds their number.
  return steps.slice(steps.findLastIndex(({ written }) => (count += written.length) > ITEMS_MAX) + 1);
}
