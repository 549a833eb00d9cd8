/** Starts a connector's task. After a retriable error the task is stopped and a new one is started (CN33). */
import type { SinkTask, SourceTask, TaskContext } from "../plugin/connector.ts";
import type { CallPort } from "./call-port.ts";
import type { TaskHealth } from "./task-health.ts";
import type { TaskStart, WorkerCalls } from "./thread-calls.ts";

export interface TaskThread {
  readonly worker: CallPort<WorkerCalls>;
  readonly health: TaskHealth;
  /** Aborted when the task has to end. */
  readonly ending: AbortSignal;
  /** Aborted as soon as the worker wants the task to end: nothing is retried after that. */
  readonly stopping: AbortSignal;
}

export function startTask<Task extends SinkTask | SourceTask>(
  { worker, health, ending, stopping }: TaskThread,
  { connector, task: id }: TaskStart,
  create: () => Task,
  start: (task: Task, context: TaskContext) => Promise<void> | void,
): Promise<Task> {
  return health.retrying(async () => {
    const task = create();
    const abandoned = new AbortController();
    const abandon = () => abandoned.abort();
    stopping.addEventListener("abort", abandon);
    try {
      await start(task, {
        connector,
        task: id,
        signal: AbortSignal.any([ending, abandoned.signal]),
        log: (level, message) => void worker.call("log", [level, message]),
        reportConnection: health.report,
      });
      return task;
    } catch (error) {
      abandon();
      // A half-started task may hold connections. An error from `stop` must not hide the original error.
      await (async () => task.stop?.())().catch(() => undefined);
      throw error;
    } finally {
      stopping.removeEventListener("abort", abandon);
    }
  }, stopping);
}
