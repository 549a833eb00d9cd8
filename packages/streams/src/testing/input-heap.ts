import type { InputQueue } from "../core/input-queue.ts";

const timeOf = (queue: InputQueue) => queue.peek()!.record.timestampMs;

/**
 * The inputs that have a record, earliest first. Sub-topologies run independently in production, so any order of equal
 * timestamps is valid; a binary heap gives the one that Java's driver has, which keeps ported tests passing.
 */
export class InputHeap {
  readonly #queues: InputQueue[] = [];

  get first(): InputQueue | null {
    return this.#queues[0] ?? null;
  }

  /** Does nothing if the input is already here or has no readable record. */
  offer(queue: InputQueue): void {
    const queues = this.#queues;
    if (queues.includes(queue) || queue.peek() === null) return;
    let at = queues.length;
    for (; at > 0 && timeOf(queue) < timeOf(queues[(at - 1) >> 1]!); at = (at - 1) >> 1)
      queues[at] = queues[(at - 1) >> 1]!;
    queues[at] = queue;
  }

  removeFirst(): void {
    const queues = this.#queues;
    const last = queues.pop()!;
    if (queues.length === 0) return;
    let at = 0;
    for (let child = 1; child < queues.length; child = 2 * at + 1) {
      if (child + 1 < queues.length && timeOf(queues[child + 1]!) < timeOf(queues[child]!)) child++;
      if (timeOf(last) <= timeOf(queues[child]!)) break;
      queues[at] = queues[child]!;
      at = child;
    }
    queues[at] = last;
  }
}
