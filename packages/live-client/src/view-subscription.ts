import type { ClientFrame, ServerFrame, SubId } from "@vitrine/api";
import { definedFields } from "./defined-fields.ts";
import type { ViewMessageFrame, WatchHandlers, WatchOptions } from "./live-types.ts";
import { notifyAll } from "./notify-listeners.ts";

/** One view subscription. Tracks its event cursor, and resubscribes when it detects a gap in the sequence numbers. */
export class ViewSubscription {
  readonly view: string;
  readonly watchers = new Map<WatchHandlers, WatchOptions>();
  /** Changes on every resubscription. */
  id: SubId = 0;
  #seq = 0;
  #next: string | null = null;

  constructor(view: string) {
    this.view = view;
  }

  /** The highest rate that any watcher requested. */
  get hz(): number | undefined {
    const requested = [...this.watchers.values()].flatMap((options) => options.hz ?? []);
    return requested.length === 0 ? undefined : Math.max(...requested);
  }

  subFrame(id: SubId): ClientFrame {
    this.id = id;
    this.#seq = 0;
    const from = this.#next ?? [...this.watchers.values()].find((options) => options.from !== undefined)?.from;
    for (const watcher of this.watchers.keys()) watcher.restart?.();
    return { t: "sub", id, view: this.view, ...definedFields({ hz: this.hz, from }) };
  }

  /** Delivers a frame to the watchers. Returns false after a sequence gap, which requires resubscribing. */
  take(frame: ViewMessageFrame): boolean {
    const seq = frame.seq ?? this.#seq + 1;
    if (seq !== this.#seq + 1) return false;
    this.#seq = seq;
    if (frame.t === "snap" || frame.t === "event") this.#next = frame.next;
    notifyAll(this.watchers.keys(), (watcher) => watcher.frame(frame));
    return true;
  }
}

export function isViewFrame(frame: ServerFrame): frame is ViewMessageFrame & { id: SubId } {
  return (
    (frame.t === "snap" ||
      frame.t === "delta" ||
      frame.t === "event" ||
      (frame.t === "gap" && frame.seq !== undefined)) &&
    frame.id !== undefined
  );
}
