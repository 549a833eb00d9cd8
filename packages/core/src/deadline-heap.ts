/** An array-based binary heap ordered by earliest deadline. An entry costs nothing until it is due. */
export interface Deadline {
  readonly deadlineMs: number;
  /** Orders equal deadlines. Without it, their order is unspecified. */
  readonly seq?: number;
}

function isBefore(a: Deadline, b: Deadline): boolean {
  return a.deadlineMs < b.deadlineMs || (a.deadlineMs === b.deadlineMs && (a.seq ?? 0) < (b.seq ?? 0));
}

export function heapPush<Item extends Deadline>(heap: Item[], item: Item): void {
  let at = heap.push(item) - 1;
  while (at > 0) {
    const up = (at - 1) >> 1;
    if (!isBefore(item, heap[up]!)) break;
    heap[at] = heap[up]!;
    at = up;
  }
  heap[at] = item;
}

/** Removes and returns the earliest entry; undefined if the heap is empty. */
export function heapPop<Item extends Deadline>(heap: Item[]): Item | undefined {
  const first = heap[0];
  const last = heap.pop();
  if (!last || heap.length === 0) return first;
  let at = 0;
  for (;;) {
    let child = 2 * at + 1;
    if (child >= heap.length) break;
    if (child + 1 < heap.length && isBefore(heap[child + 1]!, heap[child]!)) child += 1;
    if (!isBefore(heap[child]!, last)) break;
    heap[at] = heap[child]!;
    at = child;
  }
  heap[at] = last;
  return first;
}
