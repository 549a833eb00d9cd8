/**
 * A whole tier of tests starts hundreds of threads, and a bundle loads much faster than the modules that it is built
 * from. Building it takes longer than a few tests do, however. So only `pnpm test` builds it, for a large selection.
 * Under plain `vitest`, threads run the sources, and their stack traces name those.
 */
import { syncBuiltinESMExports } from "node:module";
import { join } from "node:path";
import threads, { type WorkerOptions } from "node:worker_threads";

export const BUILD_DIR_VARIABLE = "VITRINE_TEST_BUILD_DIR";

const NodeWorker = threads.Worker;
const THREAD_SOURCE = /\/(?:packages|apps)\/[\w-]+\/src\/(?:[\w-]+\/)*([a-z]+-thread)\.ts$/;

/** Makes `new Worker` start the product's threads from the build, if the runner has provided one. */
export function useBundledThreads(): void {
  const buildDir = process.env[BUILD_DIR_VARIABLE];
  if (buildDir === undefined || threads.Worker !== NodeWorker) return;
  threads.Worker = class extends NodeWorker {
    constructor(entry: string | URL, options?: WorkerOptions) {
      const name = entry instanceof URL ? THREAD_SOURCE.exec(entry.pathname)?.[1] : undefined;
      super(name === undefined ? entry : join(buildDir!, `${name}.js`), options);
    }
  };
  syncBuiltinESMExports();
}
