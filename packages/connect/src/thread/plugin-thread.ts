/** The worker's handle on a connector thread. A failure in the thread affects only that thread. */
import { Worker } from "node:worker_threads";
import { type Calls, CallPort } from "./call-port.ts";
import type { ThreadCalls, WorkerCalls } from "./thread-calls.ts";

const YOUNG_MB = 64;

export interface PluginThread {
  readonly calls: CallPort<ThreadCalls>;
  /** Resolves with the reason when the thread exits. */
  readonly ended: Promise<Error>;
  /** Terminates the thread. */
  end(): Promise<void>;
}

export function openPluginThread(name: string, ours: WorkerCalls): PluginThread {
  const worker = new Worker(new URL("./connector-thread.ts", import.meta.url), {
    name,
    // Records are short-lived. With the default size, garbage collection took a fifth of the time.
    resourceLimits: { maxYoungGenerationSizeMb: YOUNG_MB },
  });
  const calls = new CallPort<ThreadCalls>(worker, ours as unknown as Calls);
  const ended = Promise.withResolvers<Error>();
  let reason: Error | null = null;
  // An uncaught exception or unhandled rejection in the thread.
  worker.on("error", (error: Error) => (reason = error));
  worker.once("exit", (code) => {
    const why = reason ?? new Error(`the connector thread exited${code === 0 ? "" : ` with exit code ${code}`}`);
    calls.end(why);
    ended.resolve(why);
  });
  return {
    calls,
    ended: ended.promise,
    async end() {
      await worker.terminate();
    },
  };
}
