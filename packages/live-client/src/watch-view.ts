import { type ClusterView, foldFrame, newClusterView, restartSequence } from "@vitrine/api";
import type { LiveSocket } from "./live-socket.ts";
import type { WatchOptions } from "./live-types.ts";

/** A view that keeps itself up to date. */
export interface WatchedView {
  /** Mutated in place, so compare its versions to detect changes. */
  readonly state: ClusterView;
  /** Calls the listener with the changed keys after each frame. Returns a function that removes it. */
  onChange(listener: (keys: readonly string[]) => void): () => void;
  close(): void;
}

/** Maintains a view's state with `foldFrame`. Throws for an unknown view. */
export function watchView(socket: LiveSocket, name: string, options: WatchOptions = {}): WatchedView {
  const state = newClusterView(name);
  if (state === null) throw new RangeError(`unknown view ${JSON.stringify(name)}`);
  const listeners = new Set<(keys: readonly string[]) => void>();
  const close = socket.watch(
    name,
    {
      frame(frame) {
        const { changed } = foldFrame(state, frame);
        for (const listener of listeners) listener(changed);
      },
      restart: () => restartSequence(state),
    },
    options,
  );
  return {
    state,
    onChange(listener) {
      listeners.add(listener);
      return () => listeners.delete(listener);
    },
    close,
  };
}
