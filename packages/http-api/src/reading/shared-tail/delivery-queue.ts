/** Runs the deliveries of the whole process in slices, without a promise or timer for each of them (TL11). */

/** Must not throw. */
type Task = () => void;

/** After this long, other requests get a turn of the event loop. */
const SLICE_MS = 3;
/** Delayed tasks that are due within the same interval share a timer. */
export const TIMER_STEP_MS = 4;

/** The queue is busy if its tasks took this share of a window, and stays so while their readers batch records. */
const BUSY_SHARE = 0.4;
const WINDOW_MS = 100;
const BUSY_MS = 500;

const load = { windowStartMs: 0, workedMs: 0, busyUntilMs: 0 };

/** By topic, in the order of their turns. Bounded by the number of readers, as each task is queued once. */
const ready = new Map<string, Set<Task>>();
const delayed = new Map<number, { readonly topic: string; readonly task: Task }[]>();
let isScheduled = false;
let sliceStartMs = 0;
let sliceReplayMs = 0;

/** The time within a task, to a few milliseconds. A broadcast cannot afford to read the clock for each record. */
export function sliceTimeMs(): number {
  return sliceStartMs;
}

/** Whether deliveries take so much CPU time that fewer and larger ones are worth a delay (TL15). */
export function isBusy(nowMs: number): boolean {
  return nowMs < load.busyUntilMs;
}

/** This part of the running task does not make the queue busy, because batching live records would not shorten it. */
export function recordReplayWork(workedMs: number): void {
  sliceReplayMs += workedMs;
}

/** Topics take turns, so that a large broadcast does not delay the readers of other topics. */
export function runSoon(topic: string, task: Task): void {
  if (ready.get(topic)?.add(task) === undefined) ready.set(topic, new Set<Task>().add(task));
  if (isScheduled) return;
  isScheduled = true;
  setImmediate(runSlice);
}

/** `atMs` is a `performance.now()`. The task may run up to a timer step early. */
export function runAt(atMs: number, topic: string, task: Task): void {
  const dueMs = atMs - (atMs % TIMER_STEP_MS);
  const tasks = delayed.get(dueMs);
  if (tasks !== undefined) return void tasks.push({ topic, task });
  delayed.set(dueMs, [{ topic, task }]);
  const release = () => {
    for (const due of delayed.get(dueMs)!) runSoon(due.topic, due.task);
    delayed.delete(dueMs);
  };
  setTimeout(release, Math.max(1, Math.ceil(dueMs - performance.now()))).unref();
}

function runSlice(): void {
  const startMs = (sliceStartMs = performance.now());
  let nowMs = startMs;
  try {
    for (const [topic, tasks] of ready) {
      for (const task of tasks) {
        tasks.delete(task);
        task();
        nowMs = performance.now();
        if (nowMs - startMs >= SLICE_MS) break;
      }
      ready.delete(topic);
      if (tasks.size > 0) ready.set(topic, tasks);
      if (nowMs - startMs >= SLICE_MS) break;
    }
  } finally {
    recordWork(startMs, nowMs);
    isScheduled = ready.size > 0;
    if (isScheduled) setImmediate(runSlice);
  }
}

function recordWork(startMs: number, endMs: number): void {
  // The clock goes back when a test's fake clock ends.
  if (Math.abs(startMs - load.windowStartMs) >= WINDOW_MS) {
    load.windowStartMs = startMs;
    load.workedMs = 0;
  }
  load.workedMs += endMs - startMs - sliceReplayMs;
  sliceReplayMs = 0;
  if (load.workedMs >= WINDOW_MS * BUSY_SHARE) load.busyUntilMs = endMs + BUSY_MS;
}
