import type { BatchesReply } from "@vitrine/api";
import { useEffect, useState } from "react";
import { http } from "../../rest/http.ts";
import { explain } from "../../rest/problem-error.ts";
import { anchorText } from "./anchor.ts";
import { hasMoved, type Held, nextRead, pauseAfter, type Target, withReply } from "./read-plan.ts";

const RETRY_MS = 2_000;

export interface LogRange {
  readonly held: Held | null;
  /** Why the latest read failed. */
  readonly error: string | null;
}

/** Keeps one partition's range up to date while there is a target, with one request at a time. */
export function useLogRange(topic: string, partition: number, target: Target | null): LogRange {
  const [range, setRange] = useState<LogRange>({ held: null, error: null });
  const [reader] = useState(
    () => new RangeReader(`/topics/${encodeURIComponent(topic)}/partitions/${partition}/batches`, setRange),
  );
  useEffect(() => reader.follow(target), [reader, target]);
  useEffect(() => () => reader.follow(null), [reader]);
  return range;
}

class RangeReader {
  readonly #path: string;
  readonly #publish: (range: LogRange) => void;
  #target: Target | null = null;
  #held: Held | null = null;
  /** Ends the request in flight and the pause after it. */
  #running: AbortController | null = null;

  constructor(path: string, publish: (range: LogRange) => void) {
    this.#path = path;
    this.#publish = publish;
  }

  follow(target: Target | null): void {
    const before = this.#target;
    this.#target = target;
    // The user's own moves do not wait for the pause.
    if (target === null || (before !== null && anchorText(before.anchor) !== anchorText(target.anchor))) {
      this.#running?.abort();
      this.#running = null;
    }
    if (this.#running === null) void this.#read();
  }

  async #read(): Promise<void> {
    const target = this.#target;
    const read = target === null ? null : nextRead(this.#held, target);
    if (target === null || read === null) return;
    const { signal } = (this.#running = new AbortController());
    let pauseMs = RETRY_MS;
    try {
      const reply = await http.json<BatchesReply>("GET", this.#path, { query: { ...read }, signal });
      if (signal.aborted) return;
      this.#held = withReply(this.#held, target, read, reply);
      this.#publish({ held: this.#held, error: null });
      pauseMs = pauseAfter(read, reply);
    } catch (error) {
      if (signal.aborted) return;
      if (hasMoved(this.#held, target)) this.#held = null;
      this.#publish({ held: this.#held, error: explain(error).text });
    }
    const timer = setTimeout(() => {
      this.#running = null;
      void this.#read();
    }, pauseMs);
    signal.addEventListener("abort", () => clearTimeout(timer));
  }
}
