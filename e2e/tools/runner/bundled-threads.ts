/** Tests start hundreds of threads, and a bundle loads much faster than the modules that it is built from. */
import { syncBuiltinESMExports } from "node:module";
import { join } from "node:path";
import threads, { type WorkerOptions } from "node:worker_threads";

const NodeWorker = threads.Worker;
const THREAD_SOURCE = /\/(?:packages|apps)\/[\w-]+\/src\/(?:[\w-]+\/)*([a-z]+-thread)\.ts$/;

/** Makes `new Worker` start the product's threads from the build of the current sources. */
export function useBundledThreads(buildDir: string): void {
  if (threads.Worker !== NodeWorker) return;
  threads.Worker = class extends NodeWorker {
    constructor(entry: string | URL, options?: WorkerOptions) {
      const name = entry instanceof URL ? THREAD_SOURCE.exec(entry.pathname)?.[1] : undefined;
      super(name === undefined ? entry : join(buildDir, `${name}.js`), options);
    }
  };
  syncBuiltinESMExports();
}
