/** What the rules cannot observe again after a restart (PB31). */
import Type, { type Static } from "typebox";

const SavedWait = Type.Object({
  topicId: Type.String(),
  partition: Type.Number(),
  committed: Type.Number(),
  lostUntil: Type.Number(),
  isLossDismissed: Type.Boolean(),
  stoppedSinceMs: Type.Optional(Type.Number()),
});
export type SavedWait = Static<typeof SavedWait>;

const SavedLoss = Type.Object({
  topicId: Type.String(),
  topic: Type.String(),
  count: Type.Number(),
  sinceMs: Type.Number(),
  seenMs: Type.Number(),
});
export type SavedLoss = Static<typeof SavedLoss>;

const SavedGroup = Type.Object({
  /** How it was seen running. */
  ran: Type.Optional(Type.Union([Type.Literal("members"), Type.Literal("standalone")])),
  isBatchJob: Type.Optional(Type.Boolean()),
  /** The topics that it no longer subscribes to. */
  leftOver: Type.Optional(Type.Array(Type.String())),
  /** The topics to which only some members subscribe. */
  partlyRead: Type.Optional(Type.Array(Type.String())),
  /** The topics that have lost their last subscriber. */
  abandoned: Type.Optional(Type.Array(Type.Object({ topic: Type.String(), hasExpired: Type.Boolean() }))),
  losses: Type.Optional(Type.Array(SavedLoss)),
  waits: Type.Optional(Type.Array(SavedWait)),
});
export type SavedGroup = Static<typeof SavedGroup>;

const SavedCounter = Type.Object({
  name: Type.String(),
  failed: Type.Number(),
  succeeded: Type.Number(),
  episode: Type.Optional(
    Type.Object({
      sinceMs: Type.Number(),
      failed: Type.Number(),
      succeeded: Type.Number(),
      lastFailureMs: Type.Number(),
      hasRecovered: Type.Boolean(),
      isTotal: Type.Boolean(),
      initialSucceeded: Type.Number(),
    }),
  ),
});
export type SavedCounter = Static<typeof SavedCounter>;

export const SavedState = Type.Object({
  formatVersion: Type.Literal(1),
  clusterId: Type.String(),
  groups: Type.Array(Type.Tuple([Type.String(), SavedGroup])),
  /** By the label of their connector, query, application or queue. */
  counters: Type.Array(Type.Tuple([Type.String(), Type.Array(SavedCounter)])),
  /** The time of the last exit that was dismissed, by process. */
  dismissedExits: Type.Optional(Type.Array(Type.Tuple([Type.String(), Type.Number()]))),
});
export type SavedState = Static<typeof SavedState>;

/** Moves the times that the clock has yet to reach to the present (PB112). Each field that ends in `Ms` is a time. */
export function withoutFutureTimes(state: SavedState, nowMs: number): SavedState {
  const limit = (name: string, value: unknown) =>
    name.endsWith("Ms") && typeof value === "number" ? Math.min(value, nowMs) : value;
  return JSON.parse(JSON.stringify(state, limit)) as SavedState;
}

/** Outlasts the start of a large cluster and of its services. */
const UNCLAIMED_MS = 3_600_000;

/** Saved entries whose resources have not been observed since the restart. They may have been deleted meanwhile. */
export class Unclaimed<Saved> {
  readonly #entries: Map<string, Saved>;
  #sinceMs: number | undefined;

  constructor(entries: Iterable<readonly [string, Saved]>) {
    this.#entries = new Map(entries);
  }

  claim(name: string): Saved | undefined {
    const saved = this.#entries.get(name);
    this.#entries.delete(name);
    return saved;
  }

  remaining(nowMs: number): [string, Saved][] {
    if (nowMs - (this.#sinceMs ??= nowMs) > UNCLAIMED_MS) this.#entries.clear();
    return [...this.#entries];
  }
}

/**
 * After a restart, a stored problem whose resource has not been read yet counts as unknown for this long (PB33). That
 * outlasts the election and loading of the group coordinators.
 */
export const RECHECK_MS = 30_000;
