/** Describes plugins, validates settings and plans tasks, in a thread that runs only while there are such requests. */
import type { Position } from "../plugin/record.ts";
import { openPluginThread, type PluginThread } from "../thread/plugin-thread.ts";
import type { ThreadCalls, WorkerCalls } from "../thread/thread-calls.ts";

const IDLE_MS = 30_000;
/** Long enough for a connector to test a connection. */
const CALL_TIMEOUT_MS = 30_000;

export interface InspectorOptions {
  readonly offsets: (connector: string, partitions: readonly Position[]) => Promise<readonly (Position | null)[]>;
  readonly log: WorkerCalls["log"];
}

export class PluginInspector {
  readonly #options: InspectorOptions;
  #thread: PluginThread | null = null;
  #idle: NodeJS.Timeout | undefined;
  #pendingCount = 0;

  constructor(options: InspectorOptions) {
    this.#options = options;
  }

  /** Rejects with the plugin's error, or on a timeout. */
  async call<Name extends "describe" | "validate" | "validatePipeline" | "plan" | "cleanUp">(
    name: Name,
    args: Parameters<ThreadCalls[Name]>,
  ): Promise<Awaited<ReturnType<ThreadCalls[Name]>>> {
    clearTimeout(this.#idle);
    this.#pendingCount++;
    const thread = (this.#thread ??= this.#open());
    let timer: NodeJS.Timeout | undefined;
    try {
      const late = new Promise<never>((_resolve, reject) => {
        timer = setTimeout(() => {
          reject(new Error(`the connector did not respond within ${CALL_TIMEOUT_MS / 1_000} s`));
          if (this.#thread === thread) this.#thread = null;
          void thread.end();
        }, CALL_TIMEOUT_MS);
      });
      return await Promise.race([thread.calls.call(name, args), late]);
    } finally {
      clearTimeout(timer);
      if (--this.#pendingCount === 0) this.#idle = setTimeout(() => void this.close(), IDLE_MS).unref();
    }
  }

  /**
   * Gives the thread to a task if it is idle. Starting a thread and loading the task's module take longer than all the
   * rest of a task's start. The replacement does both in the background, for the next request.
   */
  release(module: string | null): PluginThread | null {
    const thread = this.#thread;
    if (thread === null || this.#pendingCount > 0) return null;
    this.#thread = null;
    if (module !== null) this.call("describe", [module]).catch(() => undefined);
    return thread;
  }

  async close(): Promise<void> {
    clearTimeout(this.#idle);
    const thread = this.#thread;
    this.#thread = null;
    await thread?.end();
  }

  #open(): PluginThread {
    const { offsets, log } = this.#options;
    const thread = openPluginThread("connector requests", {
      offsets,
      allOffsets: () => [],
      log,
      count: () => undefined,
      connection: () => undefined,
      problems: () => undefined,
      tables: () => undefined,
      deadLetter: () => Promise.resolve(),
    });
    void thread.ended.then(() => {
      if (this.#thread === thread) this.#thread = null;
    });
    return thread;
  }
}
