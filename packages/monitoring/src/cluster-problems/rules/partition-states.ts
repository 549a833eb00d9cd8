/**
 * The verdict on one partition of a group (PB12). A partition without a lag is caught up, and needs no state. With a
 * lag it is `progressing` whenever its committed offset has moved, and then follows `TRANSITIONS`.
 */

/** The most serious first. A topic is reported in the first state that one of its partitions has. */
export const STATES = ["crash-looping", "timed-out", "stalled", "stopped", "blocked", "busy", "progressing"] as const;
export type PartitionState = (typeof STATES)[number];

export interface Signs {
  /** gone: the group is empty, or has abandoned the topic. finished: likewise, but it is not expected to run. */
  readonly consumer: "assigned" | "rebalancing" | "unassigned" | "gone" | "finished";
  /** How long the offset has stayed, compared with the group's habits (PB11). */
  readonly pause: "usual" | "long" | "overdue";
  /** It has had no consumer for longer than the group's habits explain (PB13). */
  readonly isAbsenceOverdue: boolean;
  /** Its consumers have just made progress elsewhere, or the stop was dismissed. */
  readonly hasResumed: boolean;
  /** Consumers keep starting and leaving at this offset (PB27). */
  readonly keepsRestarting: boolean;
  /** A member has left at this offset because its work took too long (PB43). */
  readonly hasTimedOut: boolean;
  /** The offset has stayed for long, and the cluster explains it (PB97). */
  readonly isBlocked: boolean;
}

type Transition = readonly [from: PartitionState | "any", to: PartitionState, when: (signs: Signs) => boolean];

/** The first row that matches applies. If none does, the partition is progressing. */
const TRANSITIONS: readonly Transition[] = [
  ["any", "crash-looping", ({ keepsRestarting }) => keepsRestarting],
  ["any", "timed-out", ({ hasTimedOut }) => hasTimedOut],
  ["any", "stalled", ({ consumer, pause }) => consumer === "assigned" && pause === "overdue"],
  ["any", "stalled", ({ consumer, pause }) => consumer === "rebalancing" && pause === "overdue"],
  ["any", "stopped", ({ consumer, isAbsenceOverdue }) => consumer === "gone" && isAbsenceOverdue],
  ["stalled", "stopped", ({ consumer }) => consumer === "gone"],
  // A consumer that returns may crash again, so joining does not end a stop.
  ["stopped", "stopped", ({ consumer, hasResumed }) => consumer !== "finished" && !hasResumed],
  ["any", "blocked", ({ consumer, isBlocked }) => isBlocked && consumer !== "finished"],
  ["any", "busy", ({ consumer, pause }) => consumer === "assigned" && pause === "long"],
];

/** Whether the state is a finding against the consumer. */
export const blamesConsumer = (state: PartitionState) => STATES.indexOf(state) < STATES.indexOf("blocked");

export function nextState(state: PartitionState, signs: Signs): PartitionState {
  return TRANSITIONS.find(([from, , when]) => (from === "any" || from === state) && when(signs))?.[1] ?? "progressing";
}
