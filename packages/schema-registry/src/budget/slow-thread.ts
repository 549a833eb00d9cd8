/** A worker thread for slow steps. It starts with the first one and ends when it is idle. */
import { deserialize, serialize } from "node:v8";
import { Worker } from "node:worker_threads";
import type { Unfinished } from "@vitrine/formats/budget";
import type { Step } from "./run-steps.ts";

const IDLE_MS = 30_000;
const HEAP_MAX_MB = 512;

const OUT_OF_MEMORY: Unfinished = {
  unfinished: "budget",
  message: `schema processing exceeded its budget of ${HEAP_MAX_MB} MiB of memory; simplify the schema or the value`,
};

export class SlowThread {
  #worker: Worker | null = null;
  #idle: NodeJS.Timeout | undefined;
  #onDone: ((outputs: readonly object[] | Error) => void) | null = null;

  /** The outputs of at least one of the first steps. One call at a time; never rejects. */
  async run(steps: readonly Step[]): Promise<readonly object[]> {
    clearTimeout(this.#idle);
    const outputs = await new Promise<readonly object[] | Error>((resolve) => {
      this.#onDone = resolve;
      this.#worker ??= this.#start();
      this.#worker.ref();
      // A plain message would copy the whole buffer that each value is a view of.
      this.#worker.postMessage(serialize(steps));
    }).catch((error: unknown) => new Error("a schema thread could not be started", { cause: error }));
    this.#worker?.unref();
    this.#idle = setTimeout(() => this.#stop(), IDLE_MS).unref();
    if (!(outputs instanceof Error)) return outputs;
    this.#stop();
    if ((outputs as NodeJS.ErrnoException).code !== "ERR_WORKER_OUT_OF_MEMORY") return [outputs];
    // The step that used the memory is not known, so the first one runs alone.
    return steps.length === 1 ? [OUT_OF_MEMORY] : this.run(steps.slice(0, 1));
  }

  #start(): Worker {
    const worker = new Worker(new URL("./schema-thread.ts", import.meta.url), {
      name: "vitrine schemas",
      resourceLimits: { maxOldGenerationSizeMb: HEAP_MAX_MB },
    });
    worker.on("message", (message: Uint8Array) => this.#onDone?.(deserialize(message) as readonly object[]));
    worker.on("error", (error: Error) => this.#onDone?.(error));
    return worker;
  }

  #stop(): void {
    void this.#worker?.terminate();
    this.#worker = null;
  }
}
