/**
 * The one state behind a reader's `status`, `isCurrent`, `staleReason` and their callbacks (FR10). Subscriptions,
 * stores and tables each hold such a state, and none of them computes a signal itself.
 */
import type { ConnectionStatus, StaleReason, SubscribeOptions, TableState } from "./browser-types.ts";
import { notifyAll } from "./notify-listeners.ts";

/** Why the data that a connected reader has is not current. */
export type Obstacle = Exclude<StaleReason, "inactive" | "disconnected" | "error">;

export interface Freshness {
  /** What `onStatus` reports. */
  readonly connection: ConnectionStatus;
  /** `caught-up` from the moment at which `onCaughtUp` is due for the last of its topics. */
  readonly status: TableState["status"];
  readonly obstacle: Obstacle | null;
  /** The last listener of a store has left. */
  readonly isAbandoned?: boolean;
}

export type Signals = Omit<TableState, "error">;

/** Also that of a store that never had a listener, so that a server and the browser's first render show the same. */
export const STARTING: Freshness = {
  connection: { state: "connecting", reason: null },
  status: "loading",
  obstacle: "loading",
};

/** Of the obstacles of several topics, the first in this list is reported. */
const OBSTACLE_ORDER = ["unavailable", "transaction", "lagging", "loading"] as const;

export function firstObstacle(obstacles: readonly (Obstacle | null)[]): Obstacle | null {
  return OBSTACLE_ORDER.find((one) => obstacles.includes(one)) ?? null;
}

/** For a reader that builds on another, whose connection and end it has to learn itself. */
export function obstacleIn(reason: StaleReason | null): Obstacle | null {
  return reason === "inactive" || reason === "disconnected" || reason === "error" ? "loading" : reason;
}

export function signalsOf(freshness: Freshness): Signals {
  const staleReason = staleReasonOf(freshness);
  return { status: freshness.status, isCurrent: staleReason === null, staleReason };
}

function staleReasonOf({ connection, status, obstacle, isAbandoned }: Freshness): StaleReason | null {
  if (isAbandoned || connection.state === "closed") return "inactive";
  if (status === "error") return "error";
  // The first attempt to connect is part of loading. Every later one has the reason why its predecessor ended.
  if (connection.state === "connecting" && connection.reason === null) return "loading";
  if (connection.state !== "live") return "disconnected";
  return obstacle ?? (status === "loading" ? "loading" : null);
}

/** Returns a function that takes each new state, and calls the callbacks whose signal has changed. */
export function signalReporter({
  onStaleReason,
  onCurrent,
}: Pick<SubscribeOptions, "onStaleReason" | "onCurrent">): (freshness: Freshness) => void {
  let reported = signalsOf(STARTING);
  return (freshness) => {
    const before = reported;
    const { staleReason, isCurrent } = (reported = signalsOf(freshness));
    if (staleReason !== before.staleReason) notifyAll([onStaleReason], (listener) => listener?.(staleReason));
    if (isCurrent !== before.isCurrent) notifyAll([onCurrent], (listener) => listener?.(isCurrent));
  };
}
