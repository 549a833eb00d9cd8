/** Finds the topics of a queue, and caches them so that a receive needs no request to the group coordinator. */
import { compareText } from "@vitrine/core";
import type { Admin, ShareOffset } from "@vitrine/kafka-client";
import type { QueueTarget } from "./backend.ts";

const FRESH_MS = 5_000;
const CACHED_MAX = 1_000;

/** Thrown by a backend's `receive` if the queue no longer has offsets for any topic of the target. */
export class StaleTargetError extends Error {
  override readonly name = "StaleTargetError";
}

export function targetOf(queue: string, offsets: readonly ShareOffset[]): QueueTarget {
  const ids = new Map(offsets.map(({ topic, topicId }) => [topic, topicId]));
  const topics = Array.from(ids, ([name, id]) => ({ name, id }));
  return { queue, topics: topics.toSorted((a, b) => compareText(a.name, b.name)) };
}

/** Has no topics if the queue does not exist. */
export async function readTarget(admin: Admin, queue: string): Promise<QueueTarget> {
  const target = targetOf(queue, await admin.shareOffsets(queue, { skipLag: true }));
  if (target.topics.length > 0) await admin.engine.loadTopics(target.topics.map(({ name }) => name));
  return target;
}

export class TargetCache {
  readonly #admin: Admin;
  /** Least recently read first. */
  readonly #entries = new Map<string, { readonly target: QueueTarget; readMs: number }>();

  constructor(admin: Admin) {
    this.#admin = admin;
  }

  /** An old entry is still returned, and refreshed in the background, so a slow coordinator delays no receive. */
  get(queue: string): QueueTarget | undefined {
    const entry = this.#entries.get(queue);
    if (entry !== undefined && performance.now() - entry.readMs >= FRESH_MS) {
      entry.readMs = performance.now();
      void readTarget(this.#admin, queue).then(
        (target) => this.#entries.get(queue) === entry && this.set(target),
        () => {},
      );
    }
    return entry?.target;
  }

  set(target: QueueTarget): void {
    this.forget(target.queue);
    if (target.topics.length === 0) return;
    this.#entries.set(target.queue, { target, readMs: performance.now() });
    if (this.#entries.size > CACHED_MAX) this.forget(this.#entries.keys().next().value!);
  }

  forget(queue: string): void {
    this.#entries.delete(queue);
  }
}
