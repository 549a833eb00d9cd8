import { join } from "node:path";
import { defineConfig } from "vitest/config";
import { SlowFilesFirst } from "./tools/runner/slow-files-first.ts";

// The tests start the same Node clients many times.
process.env["NODE_COMPILE_CACHE"] ??= join(import.meta.dirname, "../node_modules/.cache/test-compile");

/** Runs four files at a time, each with its own cluster, because the tests spend most of their time waiting. */
export default defineConfig({
  test: {
    root: join(import.meta.dirname, ".."),
    include: ["e2e/tests/**/*.test.ts"],
    globalSetup: ["e2e/tools/runner/build-console.ts"],
    setupFiles: [
      "e2e/tools/runner/no-source-maps.ts",
      "e2e/tools/runner/property-seed.ts",
      "e2e/tools/runner/fetch-connect-timeout.ts",
      "e2e/tools/runner/end-child-processes.ts",
    ],
    // As in the unit tests, Node loads the sources itself, from the same compile cache.
    experimental: { viteModuleRunner: false, nodeLoader: false },
    maxWorkers: 4,
    sequence: { sequencer: SlowFilesFirst },
    // Reloading the client libraries would cost a second of CPU time per file.
    isolate: false,
    // Otherwise the start of one concurrent test erases the calls that another has recorded.
    clearMocks: false,
    // These limits detect hangs. They do not assert speed.
    testTimeout: 300_000,
    hookTimeout: 300_000,
    expect: { poll: { timeout: 30_000 } },
  },
});
