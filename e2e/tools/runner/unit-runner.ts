/**
 * Runs unit test files that share a thread and its modules, but must not affect each other. Setup files could do the
 * same, but vitest loads them under a new URL for each test file, and Node compiles and caches every copy.
 */
import "./no-source-maps.ts";
import "./property-seed.ts";
import { pathToFileURL } from "node:url";
import { afterAll, chai, TestRunner } from "vitest";
import { useBundledThreads } from "./bundled-threads.ts";
import { useDirectResolution } from "./direct-resolution.ts";
import { beginFile } from "./file-cleanup.ts";

const importedPaths = new Set<string>();

useBundledThreads();
// The proxy doubles the cost of an assertion, only to report a misspelled matcher. The type check does that too.
chai.config.useProxy = false;

export default class UnitRunner extends TestRunner {
  override importFile(path: string, source: "collect" | "setup"): unknown {
    if (source === "setup") return super.importFile(path, source);
    // Registered first, so it runs after the file's own hooks.
    afterAll(beginFile());
    const { watch, experimental } = this.config;
    if (watch || experimental.viteModuleRunner || importedPaths.has(path)) return super.importFile(path, source);
    useDirectResolution();
    importedPaths.add(path);
    // Vitest would add the time to the URL, which defeats the compile cache. Only a second import needs that.
    return import(pathToFileURL(path).href);
  }
}
