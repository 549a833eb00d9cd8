/** Describes plugins, validates settings and plans tasks, in a thread that runs only while there are such requests. */
import type { Position } from "../plugin/record.ts";
import { openPluginThread, type PluginThread } from "../thread/plugin-thread.ts";
import type { ThreadCalls, WorkerCalls } from "../thread/thread-calls.ts";

const IDLE_MS = 30_000;
/** A connector may try a connection meanwhile. */
const ANSWER_MS = 30_000;

export interface DeskOptions {
  readonly offsets: (connector: string, partitions: readonly Position[]) => Promise<readonly (Position | null)[]>;
  readonly log: WorkerCalls["log"];
}

export class PluginDesk {
  readonly #options: DeskOptions;
  #thread: PluginThread | null = null;
  #idle: NodeJS.Timeout | undefined;
  #asked = 0;

  constructor(options: DeskOptions) {
    this.#options = options;
  }

  /** Rejects with what the plugin threw, and where it does not answer in time. */
  async ask<Name extends "describe" | "validate" | "validatePipeline" | "plan">(
    name: Name,
    args: Parameters<ThreadCalls[Name]>,
  ): Promise<Awaited<ReturnType<ThreadCalls[Name]>>> {
    clearTimeout(this.#idle);
    this.#asked++;
    const thread = (this.#thread ??= this.#open());
    let timer: NodeJS.Timeout | undefined;
    try {
      const late = new Promise<never>((_resolve, reject) => {
        timer = setTimeout(() => {
          reject(new Error(`the connector did not respond within ${ANSWER_MS / 1_000} s`));
          void thread.end();
        }, ANSWER_MS);
      });
      return await Promise.race([thread.calls.call(name, args), late]);
    } finally {
      clearTimeout(timer);
      if (--this.#asked === 0) this.#idle = setTimeout(() => void this.close(), IDLE_MS).unref();
    }
  }

  async close(): Promise<void> {
    clearTimeout(this.#idle);
    await this.#thread?.end();
  }

  #open(): PluginThread {
    const { offsets, log } = this.#options;
    const thread = openPluginThread("connector requests", {
      offsets,
      log,
      count: () => undefined,
      connection: () => undefined,
      deadLetter: () => Promise.resolve(),
    });
    void thread.ended.then(() => {
      if (this.#thread === thread) this.#thread = null;
    });
    return thread;
  }
}
