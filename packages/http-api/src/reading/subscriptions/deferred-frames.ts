/**
 * Subscriptions that need metadata, held with their later frames until this process has caught up. An error would end
 * them: clients resubscribe after a reconnect, but not after an error.
 */
import { type ClientFrame, parseView, type SubId, WS_LIMITS } from "@vitrine/api";
import type { Engine } from "@vitrine/kafka-client/engine";
import { isCatchingUp, needsMetadata } from "../../access/catching-up.ts";

export const DEFERRED_FRAMES_MAX = 4 * WS_LIMITS.subs;

export class DeferredFrames {
  readonly #engine: Engine;
  readonly #dispatch: (frame: ClientFrame) => void;
  readonly #frames: ClientFrame[] = [];
  readonly #ids = new Set<SubId>();
  #stopWatching: (() => void) | null = null;

  constructor(engine: Engine, dispatch: (frame: ClientFrame) => void) {
    this.#engine = engine;
    this.#dispatch = dispatch;
  }

  get isFull(): boolean {
    return this.#frames.length >= DEFERRED_FRAMES_MAX;
  }

  /** Dispatches the frame now, or defers it in order. */
  take(frame: ClientFrame): void {
    const id = "id" in frame ? frame.id : undefined;
    if (
      frame.t === "sub" &&
      isCatchingUp(this.#engine) &&
      (!("view" in frame) || needsMetadata(parseView(frame.view)))
    ) {
      this.#ids.add(frame.id);
      this.#stopWatching ??= this.#engine.onMetadata(() => this.#release());
    }
    const isHeld = id !== undefined && this.#ids.has(id);
    // Without an id, these frames apply to all views, including deferred ones.
    const isForAll = id === undefined && this.#ids.size > 0 && (frame.t === "pause" || frame.t === "resume");
    if (isHeld || isForAll) this.#frames.push(frame);
    if (!isHeld) this.#dispatch(frame);
  }

  /** Discards the deferred frames. */
  clear(): void {
    this.#stopWatching?.();
    this.#stopWatching = null;
    this.#ids.clear();
    this.#frames.length = 0;
  }

  #release(): void {
    if (isCatchingUp(this.#engine)) return;
    // A frame may close the socket, which clears the rest.
    for (let frame = this.#frames.shift(); frame !== undefined; frame = this.#frames.shift()) this.#dispatch(frame);
    this.clear();
  }
}
