/** Runs before each unit test file. Files share a thread and its modules, but must not affect each other. */
import { setSourceMapsSupport } from "node:module";
import { afterAll, inject } from "vitest";
import { useBundledThreads } from "./bundled-threads.ts";
import { beginFile } from "./file-cleanup.ts";

declare module "vitest" {
  interface ProvidedContext {
    buildDir: string;
  }
}

// Type stripping preserves positions, so this would only parse and retain the source maps of all dependencies.
setSourceMapsSupport(false);
useBundledThreads(inject("buildDir"));
// Registered first, so it runs after the file's own hooks.
afterAll(beginFile());
