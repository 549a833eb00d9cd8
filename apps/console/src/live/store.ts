import { foldFrame, newClusterView, restartSequence } from "@vitrine/api";
import type { ClusterView, ViewFrame } from "@vitrine/api";
import { LruMap } from "@vitrine/core";
import { createStore } from "zustand/vanilla";
import { eventLog } from "./event-log.ts";

/**
 * The state of the gateway connection. `refused` is not retriable: there is no session, or the origin is not allowed.
 */
export type LinkState =
  | { readonly state: "connecting" | "open" | "lost" }
  | { readonly state: "refused"; readonly detail: string };

/**
 * The state that components select from. The reducer updates views in place and versions each row, key list and `info`,
 * so a flush costs one number comparison per selector.
 */
export interface LiveState {
  readonly flush: number;
  readonly link: LinkState;
  readonly paused: boolean;
  readonly views: ReadonlyMap<string, ClusterView>;
  /** Milliseconds since the gateway's last contact with each node, as of the last clock frame. */
  readonly ages: ReadonlyMap<number, number>;
  readonly eventTotal: number;
}

const views = new LruMap<string, ClusterView>(64); // the limit of one connection

export const liveStore = createStore<LiveState>(() => ({
  flush: 0,
  link: { state: "connecting" },
  paused: false,
  views,
  ages: new Map(),
  eventTotal: 0,
}));

/** A frame with the name of its view. */
export interface TaggedFrame {
  readonly view: string;
  readonly frame: ViewFrame | { readonly t: "restart" };
}

/** Returns a view's state, creating it on first use. */
export function viewState(name: string): ClusterView | null {
  const known = views.get(name);
  if (known) return known;
  const created = newClusterView(name);
  return created === null ? null : views.put(name, created);
}

/** Drops the rows of a view that the user may no longer see. */
export function forgetView(name: string): void {
  views.delete(name);
}

/** Applies frames in order. The socket handles sequence gaps by resubscribing, which yields a new snapshot. */
export function foldFrames(frames: readonly TaggedFrame[]): void {
  for (const { view: name, frame } of frames) {
    const view = viewState(name);
    if (view === null) continue;
    if (frame.t === "restart") {
      restartSequence(view);
      continue;
    }
    foldFrame(view, frame, { waitsForDelta: true });
    if (name === "events" && frame.t === "event") {
      const newest = view.events.at(-1);
      if (newest) eventLog.add(newest);
    }
  }
}

/** Notifies the components. Called once per flush, not per frame. */
export function publish(change: Partial<Pick<LiveState, "link" | "paused" | "ages">> = {}): void {
  liveStore.setState((state) => ({ ...change, flush: state.flush + 1, eventTotal: eventLog.total }));
}
