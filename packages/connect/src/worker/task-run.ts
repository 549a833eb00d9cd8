/** The lifecycle of one task: its thread, loop, counters and status. */
import type { TargetState } from "../cluster/connector-table.ts";
import type { Progress, UnitStatus } from "../cluster/status-table.ts";
import { objectOf } from "@vitrine/core";
import { sleep } from "@vitrine/kafka-client";
import { type Calls, isRetriable } from "../thread/call-port.ts";
import { openPluginThread, type PluginThread } from "../thread/plugin-thread.ts";
import type { Counts, WorkerCalls } from "../thread/thread-calls.ts";
import { runSink } from "./sink-loop.ts";
import { runSource } from "./source-loop.ts";
import { TaskRestart } from "./task-restart.ts";
import type { Counters, TaskHost, TaskRuntime, TaskSpec } from "./task-host.ts";
import type { UnitRun } from "./units.ts";
import { isTransient } from "./transient-errors.ts";

/** After a transient error that no call could retry in place. */
const RESTART_MS = 2_000;
/** The status is written again whenever a counter changes. This is room for about 1,500 tables. */
const CAPTURED_LENGTH_MAX = 64_000;
const LAST_ERROR_LENGTH_MAX = 1_000;

export interface TaskRun extends UnitRun {
  readonly progress: Progress;
}

/** `onStatus` is called for each state change. */
export function startTask(
  host: TaskHost,
  spec: TaskSpec,
  target: TargetState,
  onStatus: (status: Pick<UnitStatus, "state" | "trace">) => void,
): TaskRun {
  const { connector, task, type, framework } = spec;
  const label = `${connector}-${task}`;
  const counters: Counters = {
    sinceMs: Date.now(),
    read: 0,
    written: 0,
    filtered: 0,
    skipped: 0,
    retries: 0,
    lag: null,
    lastError: null,
    connectionError: null,
  };
  const stopping = new AbortController();
  let isPaused = target === "PAUSED";
  let hasFailed = false;
  const listeners = new Set<() => void>();
  const changed = () => {
    for (const listener of listeners) listener();
  };
  const onChange = (listener: () => void) => {
    listeners.add(listener);
    return () => void listeners.delete(listener);
  };
  const nextChange = (waitMs: number) => {
    const { promise, resolve } = Promise.withResolvers<void>();
    const finish = () => {
      clearTimeout(timer);
      stop();
      resolve();
    };
    const stop = onChange(finish);
    const timer = waitMs === Infinity ? undefined : setTimeout(finish, waitMs);
    return promise;
  };
  let thread: PluginThread | null = null;
  /** Runs the task in a thread of its own until it stops or fails. */
  const runOnce = async () => {
    const ours: WorkerCalls = {
      offsets: host.offsets,
      allOffsets: host.allOffsets,
      log(level, message) {
        host.log(level, `${label}: ${message}`);
        if (level === "error") counters.lastError = message.slice(0, LAST_ERROR_LENGTH_MAX);
      },
      count: (counts) => count(counters, counts),
      connection(problem) {
        if (problem !== null && counters.connectionError === null) host.log("warn", `${label} is retrying: ${problem}`);
        if (problem === null) host.log("info", `${label} has recovered`);
        counters.connectionError = problem;
        counters.lastError = problem ?? counters.lastError;
      },
      problems(lines) {
        const added = lines.filter((line) => counters.problems?.includes(line) !== true);
        for (const line of added) host.log("warn", `${label}: ${line}`);
        // A problem that is fixed must not remain as the last error.
        const isLastError = counters.lastError !== null && counters.problems?.includes(counters.lastError) === true;
        if (added.length > 0 || isLastError) counters.lastError = added[0] ?? lines[0] ?? null;
        counters.problems = lines;
      },
      tables(captured) {
        counters.captured = JSON.stringify(captured).length > CAPTURED_LENGTH_MAX ? null : captured;
      },
      deadLetter: (record, failure) =>
        type === "source"
          ? Promise.resolve()
          : host.deadLetter({ connector, task, config: framework.sink, record, failure }),
    };
    thread = host.takeIdleThread(spec.plugin.module);
    thread?.calls.handle(ours as unknown as Calls);
    thread ??= openPluginThread(`task ${label}`, ours);
    const runtime: TaskRuntime = {
      host,
      spec,
      thread,
      counters,
      start: {
        connector,
        task,
        plugin: spec.plugin,
        settings: spec.settings,
        own: objectOf(spec.own),
        pipeline: framework.pipeline,
      },
      stopping: stopping.signal,
      isPaused: () => isPaused,
      onChange,
      nextChange,
    };
    try {
      await (type === "source" ? runSource(runtime) : runSink(runtime));
      await thread.calls.call("stop", []);
    } finally {
      await thread.end();
      counters.connectionError = null;
    }
  };
  const run = async () => {
    onStatus({ state: isPaused ? "PAUSED" : "RUNNING", trace: null });
    for (;;) {
      try {
        return await runOnce();
      } catch (error) {
        if (stopping.signal.aborted) {
          host.log("warn", `${label} did not stop cleanly: ${(error as Error).message}`);
          return;
        }
        if (error instanceof TaskRestart || isTransient(error) || isRetriable(error)) {
          const { message } = error as Error;
          counters.lastError = message;
          host.log("warn", `${label} is restarting: ${message}`);
          await sleep(error instanceof TaskRestart ? error.afterMs : RESTART_MS, stopping.signal);
          if (stopping.signal.aborted) return;
          continue;
        }
        hasFailed = true;
        counters.lag = null;
        const trace = traceOf(error);
        counters.lastError = trace.split("\n", 1)[0]!;
        host.log("error", `${label} failed: ${trace}`);
        onStatus({ state: "FAILED", trace });
        return;
      }
    }
  };
  const running = run();
  return {
    get progress() {
      return { ...counters };
    },
    get hasFailed() {
      return hasFailed;
    },
    setTarget(next) {
      const pauses = next === "PAUSED";
      if (pauses === isPaused) return;
      isPaused = pauses;
      changed();
      if (!hasFailed) onStatus({ state: isPaused ? "PAUSED" : "RUNNING", trace: null });
    },
    async stop() {
      thread?.calls.call("stopRetrying", []).catch(() => undefined);
      stopping.abort();
      changed();
      const timer = setTimeout(() => {
        host.log(
          "warn",
          `${label} did not stop within ${host.graceMs} ms and is being terminated; ` +
            "its unfinished records will be delivered again",
        );
        void thread?.end();
      }, host.graceMs);
      await running;
      clearTimeout(timer);
    },
  };
}

function count(
  counters: Counters,
  { filtered = 0, skipped = 0, retries = 0, lastError, lastFailedRecord }: Counts,
): void {
  counters.filtered += filtered;
  counters.skipped += skipped;
  counters.retries += retries;
  if (lastError !== undefined) counters.lastError = lastError;
  if (lastFailedRecord !== undefined) counters.lastFailedRecord = lastFailedRecord;
}

/** The error message, followed by the stack frames. */
export function traceOf(error: unknown): string {
  if (!(error instanceof Error)) return String(error);
  const frames = (error.stack ?? "").split("\n").filter((line) => /^\s+at /.test(line));
  return [error.message, ...frames].join("\n");
}
