/** Runs the deliveries of the whole process in slices, without a promise or timer for each of them (TL11). */

/** Must not throw. */
type Task = () => void;

/** After this long, other requests get a turn of the event loop. */
const SLICE_MS = 3;
/** Delayed tasks that are due within the same interval share a timer. */
export const TIMER_STEP_MS = 4;

/** Bounded by the number of readers, as each task is queued once. */
const ready = new Set<Task>();
const delayed = new Map<number, Task[]>();
let isScheduled = false;

export function runSoon(task: Task): void {
  ready.add(task);
  if (isScheduled) return;
  isScheduled = true;
  setImmediate(runSlice);
}

/** `atMs` is a `performance.now()`. The task may run up to a timer step early. */
export function runAt(atMs: number, task: Task): void {
  const dueMs = atMs - (atMs % TIMER_STEP_MS);
  const tasks = delayed.get(dueMs);
  if (tasks !== undefined) return void tasks.push(task);
  delayed.set(dueMs, [task]);
  const release = () => {
    for (const due of delayed.get(dueMs)!) runSoon(due);
    delayed.delete(dueMs);
  };
  setTimeout(release, Math.max(1, Math.ceil(dueMs - performance.now()))).unref();
}

function runSlice(): void {
  const endMs = performance.now() + SLICE_MS;
  try {
    for (const task of ready) {
      ready.delete(task);
      task();
      if (performance.now() >= endMs) break;
    }
  } finally {
    isScheduled = ready.size > 0;
    if (isScheduled) setImmediate(runSlice);
  }
}
