/** A setup file that records which probes each test reaches. */
import { afterEach, beforeAll, beforeEach } from "vitest";
import { takeProbes } from "./shared-state.ts";

declare module "vitest" {
  interface TaskMeta {
    probes?: Record<"loading" | "before" | "during", Uint32Array>;
  }
}

// Discards what the previous file reached while it stopped.
let loading = takeProbes();
let before = loading;
beforeAll(() => void (loading = takeProbes()));
beforeEach(() => void (before = takeProbes()));
afterEach(({ task }) => {
  task.meta.probes = { loading, before, during: takeProbes() };
  loading = new Uint32Array();
});
