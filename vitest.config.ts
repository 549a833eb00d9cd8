import { join } from "node:path";
import { defineConfig } from "vitest/config";
import { GO_RUNTIME_ENV } from "./e2e/fixtures/system/go-env.ts";

// Shared by the test workers and by the threads and processes that tests start, which all load the same sources.
process.env["NODE_COMPILE_CACHE"] ??= join(import.meta.dirname, "node_modules/.cache/test-compile");
// As in a node's process. A test thread cannot set it for native code.
process.env["SQLITE_USE_URI"] = "1";
// For the tests that start the TypeScript compiler.
Object.assign(process.env, GO_RUNTIME_ENV);

const TEST_FILES = [
  "packages/**/*.test.ts",
  "apps/**/*.test.ts",
  "e2e/{bench,faults,fixtures,references,tools}/**/*.test.ts",
];
/**
 * They have JSX, and all share one window, which React and Radix look for only when they are first imported. A project
 * for the files that need no DOM would load the console's modules a second time, which costs more than it saves.
 */
const CONSOLE_FILES = ["apps/console/**/*.test.ts"];
/** Only Vite's module runner supports JSX and `vi.mock`. */
const TRANSFORMED_FILES = ["packages/storage/src/sqlite/recovery/open-directory.test.ts"];
/** In a shared thread, `vi.getTimerCount()` also counts a timer that is set when an earlier file's socket closes. */
const TIMER_COUNTING_FILES = [
  "packages/kafka-client/src/retry.test.ts",
  "packages/kafka-connections/test/call-timeouts.test.ts",
  "packages/live-client/src/queues/worker.test.ts",
  "packages/streams/src/async/async-mapper.test.ts",
];
/** These files need a module's own timer or clock to be fake, so they cannot share that module with other files. */
const ISOLATED_FILES = [
  ...TIMER_COUNTING_FILES,
  // All watches share one timer, and a server that an earlier file started may still have a real one.
  "apps/server/src/installation-watch.test.ts",
  // It shrinks the process's memory account for bodies, in which an earlier file's unfinished request would count.
  "packages/http-api/test/long-lists.test.ts",
  "packages/http-api/src/access/access-watch.test.ts",
  "packages/http-api/test/revocation.test.ts",
  "packages/http-api/src/reading/shared-tail/delivery-queue.test.ts",
  "packages/http-api/src/reading/subscriptions/session-access.test.ts",
];

/** Node loads the sources itself. Vite's runner turns each use of an import into getter calls, which slows hot code. */
const experimental = { viteModuleRunner: false, nodeLoader: false };

/** A link or a form that leaves the page fetches nothing. */
const happyDOM = {
  url: "http://console.test/",
  settings: { navigation: { disableMainFrameNavigation: true, disableChildPageNavigation: true } },
};

/** Unit and property tests, which need no cluster process. `e2e/tools/runner/tiers.ts` assigns their tiers. */
export default defineConfig({
  test: {
    projects: [
      {
        name: "shared",
        include: TEST_FILES,
        exclude: [...CONSOLE_FILES, ...TRANSFORMED_FILES, ...ISOLATED_FILES],
        experimental,
      },
      { name: "isolated", include: ISOLATED_FILES, isolate: true, experimental },
      { name: "transformed", include: TRANSFORMED_FILES },
      { name: "console", include: CONSOLE_FILES, environment: "happy-dom", environmentOptions: { happyDOM } },
    ].map((test) => ({ extends: true, test })),
    exclude: ["**/node_modules/**", "**/dist/**"],
    runner: "./e2e/tools/runner/unit-runner.ts",
    pool: "threads",
    // Reloading the modules for each file takes longer than the tests. `unit-runner.ts` cleans up between files.
    isolate: false,
    maxWorkers: "100%",
    // These limits detect hangs, and leave room for a busy machine.
    testTimeout: 60_000,
    hookTimeout: 60_000,
    expect: { poll: { timeout: 30_000 } },
  },
});
